//! A Raft with a switch for each classic bug, and for other correct designs.
//!
//! It shares no code or message names with the stages, and sends one-way messages where they use RPCs. It never
//! indexes past the end of its log, so that a check has to find each bug, not a panic.

mod reads;
mod replica;
mod sessions;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio::time::{sleep_until, timeout};

use self::replica::{Replica, Snapshot};
use self::sessions::Session;
use super::design::{RPC_TIMEOUT, Twists, number, pause};
use super::machine::{Command, Txn, apply, compare, existing, is_read_only, single};
use Twist::*;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Twist {
    // Bugs.
    ReadsFromAnyCopy,
    MajorityTooSmall,
    /// With an odd number of nodes, this makes no difference.
    HalfIsMajority,
    /// The leader applies an entry only once it has committed a later one.
    CommitsOneBehind,
    AnswersBeforeMajority,
    DeposedLeaderReportsFailure,
    RetriesWithNewId,
    LeaderReadsLocally,
    StaleLogMayLead,
    AnswersWithAnotherEntry,
    VotesTwice,
    KeepsVoteInNewTerm,
    EqualTimeouts,
    CountsUnsentEntries,
    KeepsConflictingEntries,
    IgnoresPreviousTerm,
    TruncatesAtEveryAppend,
    HeartbeatAlwaysMatches,
    HeartbeatKeepsTimer,
    LongerLogWins,
    Figure8,
    LogNotSaved,
    AppliesTwiceAfterRestart,
    SavesLate,
    TermAndVoteNotSaved,
    VoteNotSaved,
    AnyVoteRequestResetsTimer,
    AppliesDuplicates,
    StaleVotesCount,
    /// An acknowledgement from an earlier term counts.
    StaleAcksCount,
    /// The rejection of an earlier term's request counts as an acknowledgement of its entries.
    RejectionsAcknowledge,
    /// A follower limits its commit index only by the length of its log. With [`StepsBackByTerm`] and [`MaxBatch`].
    CommitsToOwnEnd,
    /// A node returns the error of its last attempt, even if that error is definite.
    ReturnsLastError,
    /// Equal transactions that write get the same ID.
    IdFromContents,
    /// With [`ReadIndex`].
    AnyAckConfirmsReads,
    /// With [`Lease`].
    VotersIgnoreLease,
    /// The last node rejects every client request.
    OneNodeRejects,
    // Bugs of `PreVote` and `CheckQuorum`.
    PollRaisesTerm,
    PollResetsTimer,
    PollIgnoresLeader,
    PollIgnoresTerms,
    PollElects,
    /// Only a pre-vote compares the logs.
    VoteTrustsPoll,
    /// A pre-vote needs a majority, but the election only half of the votes.
    HalfElects,
    /// A pre-vote that arrives during the election counts as a vote.
    LateSupportCounts,
    RepliesNeverExpire,
    QuorumOmitsLeader,
    SteppingDownClearsVote,
    // Bugs of `ReadIndex` and `Lease`.
    ReadsBeforeOwnEntry,
    OneAckConfirmsReads,
    /// Rounds start again at each election, and the rejection of an earlier term's request confirms its round.
    OldRoundsConfirmReads,
    AnyReadSkipsLog,
    LeaseOutlastsTimeout,
    RestartForgetsLease,
    // Bugs of `Snapshots` and `Sessions`.
    SnapshotOmitsTable,
    SnapshotOmitsTerm,
    CompactionClearsLog,
    CompactionWaitsForAll,
    SnapshotNeverSent,
    InstallsOldSnapshot,
    InstallClearsLog,
    InstallKeepsConflicts,
    InstallKeepsLists,
    InstallNotSaved,
    RestartIgnoresSnapshot,
    ExecutesForgottenCommands,
    /// Compaction saves the shortened log first, and the state machine second.
    TruncatesBeforeSnapshot,
    // Bugs of `SingleServerChanges`.
    AcknowledgesWithoutChange,
    SwitchesDirectly,
    AcknowledgesUncommittedChange,
    SnapshotOmitsVoters,
    KeepsOverwrittenVoters,
    /// The bug that Ongaro reported in 2015.
    ChangesBeforeOwnEntry,
    IgnoresVersions,
    RemovedLeaderCountsItself,
    // Rules that are still missing at a checkpoint.
    NoHeartbeats,
    NeverStepsBack,
    GrantsEveryPoll,
    CommitsOnlyAfterReplies,
    // Correct variations.
    /// Needs [`EmptyEntryPerTerm`].
    SingleServerChanges,
    Claims,
    /// With [`Claims`]. A node claims only leaders and entries.
    NoClaimsOfVoters,
    /// The heartbeat interval and the shortest election timeout, in milliseconds.
    Timers(u64, u64),
    /// New entries wait for the next heartbeat.
    Batches,
    /// A request has at most this many entries.
    MaxBatch(usize),
    EmptyEntryPerTerm,
    /// With [`EmptyEntryPerTerm`]. A leader rejects clients until that entry is committed.
    RejectsBeforeOwnEntry,
    /// Like [`RejectsBeforeOwnEntry`], but the clients wait.
    WaitsForOwnEntry,
    PreVote,
    /// Once per election timeout, a leader counts the followers that have replied since it last did.
    CheckQuorum,
    /// A node ignores candidates while it has a leader.
    StickyVotes,
    /// A node compacts its log when it has applied this many entries.
    Snapshots(usize),
    /// Each incarnation has a session with a random ID, which never expires.
    Sessions,
    /// The table also keeps the results of a session's last 40 finished commands.
    KeepsRecentResults,
    /// After a rejection, as in the paper. Otherwise the leader skips to the end of the follower's log.
    StepsBackByOne,
    /// After a conflict, the leader resends the whole term of the follower's entry.
    StepsBackByTerm,
    /// A read waits for a round of heartbeats instead of a log entry.
    ReadIndex,
    /// A leader reads locally while a majority has recently promised not to vote.
    Lease,
    /// Followers reject client requests.
    NoForwarding,
    /// Correct only without kills.
    NoDisk,
}

/// The micro-operation that generates an ID. The leader counts in memory, without the log.
const GENERATE: &str = "generate";

/// The micro-operation that names the voters. Its key is their version.
const MEMBERS: &str = "members";

type Client = oneshot::Sender<Result<Txn>>;

/// An entry's term, and the length of the log up to it.
type Position = (u64, usize);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Txn },
    Read { key: u64 },
    Write { key: u64, value: Value },
    Cas { key: u64, from: Value, to: Value },
    Generate,
    Reconfigure { version: u64, members: Value },
    Execute { command: Command },
    Peer { term: u64, message: Message },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Message {
    Poll { last: Position },
    Support,
    Elect { last: Position },
    Vote,
    Append { after: Position, entries: Vec<(u64, Command)>, committed: usize, round: usize },
    Appended { length: usize, round: usize },
    Mismatch { after: usize, length: usize },
    Install { snapshot: Snapshot, round: usize },
    Outdated,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[expect(clippy::enum_variant_names, reason = "the protocol's names")]
pub enum Response {
    TxnOk { txn: Txn },
    ReadOk { value: Value },
    WriteOk,
    CasOk,
    GenerateOk { id: Value },
    ReconfigureOk,
    PeerOk,
}

pub struct Server {
    node: Node,
    twists: Twists<Twist>,
    replica: Mutex<Replica>,
    session: Mutex<Session>,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let twists = Twists::of_this_node();
        let replica = Mutex::new(Replica::new(node.clone(), twists));
        Server { node, twists, replica, session: Mutex::default() }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                let next_tick = self.replica.lock().tick();
                sleep_until(next_tick).await;
            }
        });
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => self.serve_client(txn).await,
            Request::Read { key } => Ok(Response::ReadOk {
                value: existing(self.serve_one("get", key, Value::Null).await?)?,
            }),
            Request::Write { key, value } => {
                self.serve_one("put", key, value).await.map(|_| Response::WriteOk)
            }
            Request::Cas { key, from, to } => {
                let found = self.serve_one("cas", key, json!([from, to])).await?;
                compare(found, &from).map(|()| Response::CasOk)
            }
            Request::Generate => {
                Ok(Response::GenerateOk { id: self.serve_one(GENERATE, 0, Value::Null).await? })
            }
            Request::Reconfigure { version, members } => {
                self.serve_one(MEMBERS, version, members).await.map(|_| Response::ReconfigureOk)
            }
            Request::Execute { command } => self.execute(command).await,
            Request::Peer { term, message } => {
                self.replica.lock().receive(src, term, message);
                Ok(Response::PeerOk)
            }
        }
    }
}

impl Server {
    /// Executes one micro-operation, and returns its result.
    async fn serve_one(&self, kind: &str, key: u64, value: Value) -> Result<Value> {
        match self.serve_client(single(kind, key, value)).await? {
            Response::TxnOk { mut txn } => Ok(txn.remove(0).2),
            _ => Err(Error::new(ErrorCode::Crash, "unexpected reply")),
        }
    }

    async fn serve_client(&self, txn: Txn) -> Result<Response> {
        let is_last = number(&self.node) == self.node.peers().len();
        if self.twists.has(OneNodeRejects) && is_last
            || self.twists.has(NoForwarding) && !self.replica.lock().is_leader()
        {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "not leader"));
        }
        if self.twists.has(RejectsBeforeOwnEntry) && self.replica.lock().is_new_leader() {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "not ready"));
        }
        while self.twists.has(WaitsForOwnEntry) && self.replica.lock().is_new_leader() {
            pause(10).await;
        }
        if self.twists.has(ReadsFromAnyCopy) && is_read_only(&txn) {
            return Ok(Response::TxnOk { txn: apply(&mut self.replica.lock().lists, txn) });
        }
        if self.twists.has(IdFromContents) && !is_read_only(&txn) {
            let id = BuildHasherDefault::<DefaultHasher>::new().hash_one(json!(txn)) >> 11;
            return self.submit(Command { id, txn, oldest: None }).await;
        }
        if !self.twists.has(Sessions) {
            let id = self.node.random_range(1..1 << 53);
            return self.submit(Command { id, txn, oldest: None }).await;
        }
        let extra_results = if self.twists.has(KeepsRecentResults) { 40 } else { 0 };
        let command = self.session.lock().start(&self.node, txn, extra_results);
        let response = self.submit(command.clone()).await;
        self.session.lock().finish(&command);
        response
    }

    async fn submit(&self, mut command: Command) -> Result<Response> {
        let attempts = if self.twists.has(AppliesDuplicates) { 1 } else { 2 };
        for attempt in 1..=attempts {
            let leader = self.replica.lock().leader.clone();
            let request = Request::Execute { command: command.clone() };
            let result = match leader {
                Some(leader) if leader != self.node.id() => {
                    self.node.rpc(&leader, &request, RPC_TIMEOUT).await
                }
                _ => self.execute(command.clone()).await,
            };
            match result {
                Err(_) if attempt == attempts && self.twists.has(ReturnsLastError) => {
                    return result;
                }
                Err(error) if error.code != ErrorCode::Abort => pause(200).await,
                result => return result,
            }
            if self.twists.has(RetriesWithNewId) {
                command.id += 1;
            }
        }
        Err(Error::new(ErrorCode::Timeout, "outcome unknown"))
    }

    async fn execute(&self, command: Command) -> Result<Response> {
        let (client, result) = oneshot::channel();
        self.replica.lock().submit(command, client);
        match timeout(RPC_TIMEOUT, result).await {
            Ok(Ok(result)) => result.map(|txn| Response::TxnOk { txn }),
            _ => Err(Error::new(ErrorCode::Timeout, "outcome unknown")),
        }
    }
}
