//! Raft, part 2: the leader executes transactions, and replicates its whole state.
//!
//! A transaction is committed once a majority has its result. A node only votes for a candidate that is
//! at least as up to date as itself, so every later leader has that result too.
//!
//! Names and section numbers are from the Raft paper, <https://raft.github.io/raft.pdf>.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, sleep_until, timeout};

/// How often a leader contacts its followers.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);
/// A node starts an election after a random time without a leader: between this and twice this.
const ELECTION_TIMEOUT: Duration = Duration::from_millis(500);
/// How long to wait for a peer's reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a leader waits for a transaction to be committed.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    raft: Mutex<Raft>,
    /// Tells the leader to replicate without waiting for the next heartbeat.
    proposed: Notify,
}

/// A node's state. Its methods never wait, so each is one atomic step of the algorithm.
struct Raft {
    node: Node,

    // Persistent: saved before any message depends on it.
    current_term: u64,
    voted_for: Option<String>,
    state: State,

    // Volatile.
    role: Role,
    /// The leader of the current term, if this node follows one.
    leader_id: Option<String>,
    election_deadline: Instant,

    // Volatile, on a leader.
    /// The highest index that each follower has acknowledged in this term.
    match_index: BTreeMap<String, usize>,
    /// The clients that wait for a commit, by index, and their results.
    waiting: BTreeMap<usize, (oneshot::Sender<Txn>, Txn)>,
}

#[derive(PartialEq, Serialize)]
enum Role {
    Follower,
    Candidate,
    Leader,
}

/// The data after some number of transactions, which may not all be committed yet.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    /// The term of the last transaction.
    term: u64,
    /// The index of the last transaction. The first has index 1.
    index: usize,
    lists: Lists,
}

/// The state machine. Its keys are strings, as in JSON: serde can't read integer keys in a tagged enum.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Lists(BTreeMap<String, Vec<u64>>);

type Txn = Vec<Operation>;

/// A read of a key, with the list that was read, or an append, with its element.
#[derive(Clone, Serialize, Deserialize)]
#[serde(untagged, expecting = r#"expected ["r", key, null] or ["append", key, element]"#)]
pub enum Operation {
    Read(Read, u64, Option<Vec<u64>>),
    Append(Append, u64, u64),
}

// Each of these two types matches one string.
#[derive(Clone, Serialize, Deserialize)]
pub enum Read {
    #[serde(rename = "r")]
    Tag,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Append {
    #[serde(rename = "append")]
    Tag,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Txn },
    // Sent between nodes.
    RequestVote(RequestVote),
    AppendEntries(AppendEntries),
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Txn },
    RequestVoteOk { term: u64, vote_granted: bool },
    AppendEntriesOk { term: u64, success: bool },
}

#[derive(Serialize, Deserialize)]
pub struct RequestVote {
    term: u64,
    candidate_id: String,
    last_log_index: usize,
    last_log_term: u64,
}

/// Also the heartbeat. In place of entries, it has the state that they lead to.
#[derive(Serialize, Deserialize)]
pub struct AppendEntries {
    term: u64,
    leader_id: String,
    state: State,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let raft = Mutex::new(Raft::load(node.clone()));
        Server { node, raft, proposed: Notify::new() }
    }

    fn start(self: Arc<Self>) {
        self.node.spawn(self.clone().run());
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => self.submit(txn).await,
            Request::RequestVote(request) => {
                let mut raft = self.raft.lock();
                let vote_granted = raft.on_request_vote(request);
                Ok(Response::RequestVoteOk { term: raft.current_term, vote_granted })
            }
            Request::AppendEntries(request) => {
                let mut raft = self.raft.lock();
                let success = raft.on_append_entries(request);
                Ok(Response::AppendEntriesOk { term: raft.current_term, success })
            }
        }
    }

    fn show(&self, view: &mut View) {
        let raft = self.raft.lock();
        view.field("role", &raft.role).field("term", raft.current_term);
        view.field("last term", raft.state.term).field("last index", raft.state.index);
    }
}

// Everything that waits: for a client's result, a timer, or a peer.
impl Server {
    /// Answers a transaction once it is committed. That includes reads: this node may have been deposed.
    async fn submit(&self, txn: Txn) -> Result<Response> {
        let Some(result) = self.raft.lock().propose(txn.clone()) else {
            return self.forward(&Request::Txn { txn }).await;
        };
        self.proposed.notify_one();
        let Ok(Ok(txn)) = timeout(COMMIT_TIMEOUT, result).await else {
            let text = "the transaction is not committed yet, but it may still take effect";
            return Err(Error::new(ErrorCode::Timeout, text));
        };
        Ok(Response::TxnOk { txn })
    }

    /// Forwards a client's request to the leader.
    async fn forward(&self, request: &Request) -> Result<Response> {
        let Some(leader_id) = self.raft.lock().leader_id.clone() else {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "no leader is known"));
        };
        self.node.rpc(&leader_id, request, RPC_TIMEOUT).await
    }

    /// Follows until the election timer expires, then campaigns, and leads if it wins.
    async fn run(self: Arc<Self>) {
        loop {
            let deadline = self.raft.lock().election_deadline;
            if Instant::now() < deadline {
                sleep_until(deadline).await;
            } else {
                self.campaign().await;
                self.lead().await;
            }
        }
    }

    /// Starts a term, and becomes its leader if a majority votes for this node.
    async fn campaign(&self) {
        let request = self.raft.lock().become_candidate();
        let election_term = request.term;
        // Votes count until the next election is due.
        let time_left = self.raft.lock().election_deadline - Instant::now();
        let mut replies = self.node.rpc_peers(&Request::RequestVote(request), time_left);
        let mut votes = 1;
        while votes < majority(&self.node) {
            let Some((_, reply)) = replies.next().await else { return };
            if let Ok(Response::RequestVoteOk { term, vote_granted }) = reply {
                self.raft.lock().observe_term(term);
                votes += usize::from(vote_granted);
            }
        }
        let mut raft = self.raft.lock();
        // A later term may have started while the votes were on their way.
        if raft.current_term == election_term {
            raft.become_leader();
        }
    }

    /// Contacts every follower periodically, for as long as this node is the leader.
    async fn lead(self: &Arc<Self>) {
        while self.raft.lock().role == Role::Leader {
            // Otherwise a deposed leader would start an election at once.
            self.raft.lock().reset_election_timer();
            for peer in self.node.peers() {
                self.node.spawn(self.clone().append_entries(peer.clone()));
            }
            let _ = timeout(HEARTBEAT_INTERVAL, self.proposed.notified()).await;
        }
    }

    /// Sends one `AppendEntries`, and handles the reply. The next heartbeat is the retry.
    async fn append_entries(self: Arc<Self>, peer: String) {
        let Some(request) = self.raft.lock().append_entries_request() else { return };
        let request_term = request.term;
        let last_index = request.state.index;
        let reply = self.node.rpc(&peer, &Request::AppendEntries(request), RPC_TIMEOUT).await;
        let Ok(Response::AppendEntriesOk { term, success }) = reply else { return };
        let mut raft = self.raft.lock();
        raft.observe_term(term);
        // A reply to a request of an earlier term says nothing about what the follower has now.
        if raft.current_term != request_term {
            return;
        }
        if success {
            raft.on_acknowledged(peer, last_index);
        }
    }
}

// Persistence.
impl Raft {
    fn load(node: Node) -> Raft {
        let saved = node.disk().load().expect("a disk that works");
        let (current_term, voted_for, state) = saved.unwrap_or_default();
        Raft {
            current_term,
            voted_for,
            state,
            role: Role::Follower,
            leader_id: None,
            election_deadline: next_election_deadline(&node),
            match_index: BTreeMap::new(),
            waiting: BTreeMap::new(),
            node,
        }
    }

    fn save(&self) {
        let persistent = (self.current_term, &self.voted_for, &self.state);
        self.node.disk().save(&persistent).expect("a disk that works");
    }
}

// Leader election (§5.2).
impl Raft {
    /// Checks the term of a request or reply. A later term makes this node a follower (§5.1).
    fn observe_term(&mut self, term: u64) {
        if term > self.current_term {
            self.current_term = term;
            self.voted_for = None;
            self.save();
            self.role = Role::Follower;
            self.leader_id = None;
            // The next leader may commit these transactions, or others at the same indexes.
            self.waiting.clear();
        }
    }

    fn reset_election_timer(&mut self) {
        self.election_deadline = next_election_deadline(&self.node);
    }

    fn become_candidate(&mut self) -> RequestVote {
        self.current_term += 1;
        self.voted_for = Some(self.node.id().to_owned());
        self.save();
        self.role = Role::Candidate;
        self.leader_id = None;
        self.reset_election_timer();
        RequestVote {
            term: self.current_term,
            candidate_id: self.node.id().to_owned(),
            last_log_index: self.last_index(),
            last_log_term: self.last_term(),
        }
    }

    /// Returns whether the candidate gets this node's vote.
    fn on_request_vote(&mut self, request: RequestVote) -> bool {
        self.observe_term(request.term);
        if request.term < self.current_term {
            return false;
        }
        if self.voted_for.as_ref().is_some_and(|id| *id != request.candidate_id) {
            return false;
        }
        // The election restriction (§5.4.1): the later term is more up to date, then the higher index.
        if (request.last_log_term, request.last_log_index) < (self.last_term(), self.last_index()) {
            return false;
        }
        self.voted_for = Some(request.candidate_id);
        self.save();
        self.reset_election_timer();
        true
    }

    fn become_leader(&mut self) {
        self.node.claim(format!("leader of term {}", self.current_term), self.node.id());
        self.role = Role::Leader;
        for peer in self.node.peers() {
            self.match_index.insert(peer.clone(), 0);
        }
    }
}

// Replication (§5.3).
impl Raft {
    fn last_index(&self) -> usize {
        self.state.index
    }

    fn last_term(&self) -> u64 {
        self.state.term
    }

    /// Executes a transaction, if this node is the leader. The result arrives once it is committed.
    fn propose(&mut self, txn: Txn) -> Option<oneshot::Receiver<Txn>> {
        if self.role != Role::Leader {
            return None;
        }
        let txn = self.state.lists.execute(txn);
        self.state.term = self.current_term;
        self.state.index += 1;
        self.save();
        let (client, result) = oneshot::channel();
        self.waiting.insert(self.last_index(), (client, txn));
        // A single node is its own majority.
        self.advance_commit_index();
        Some(result)
    }

    /// Returns the next request for a follower, if this node is still the leader.
    fn append_entries_request(&self) -> Option<AppendEntries> {
        if self.role != Role::Leader {
            return None;
        }
        Some(AppendEntries {
            term: self.current_term,
            leader_id: self.node.id().to_owned(),
            state: self.state.clone(),
        })
    }

    /// Returns whether this node accepts the request.
    fn on_append_entries(&mut self, request: AppendEntries) -> bool {
        self.observe_term(request.term);
        if request.term < self.current_term {
            return false;
        }
        self.role = Role::Follower;
        self.leader_id = Some(request.leader_id);
        self.reset_election_timer();
        // A delayed request must not undo what this node has acknowledged since.
        if (request.state.term, request.state.index) > (self.last_term(), self.last_index()) {
            self.state = request.state;
            self.save();
        }
        true
    }

    /// Records that a follower has everything up to `index`. Replies can arrive out of order.
    fn on_acknowledged(&mut self, peer: String, index: usize) {
        if index >= self.match_index[&peer] {
            self.match_index.insert(peer, index);
            self.advance_commit_index();
        }
    }

    /// Commits up to the highest index that a majority has.
    fn advance_commit_index(&mut self) {
        let mut indexes: Vec<usize> = self.match_index.values().copied().collect();
        indexes.push(self.last_index());
        indexes.sort();
        let index = indexes[indexes.len() - majority(&self.node)];
        self.commit(index);
    }

    /// Answers the clients of all transactions up to `index`.
    fn commit(&mut self, index: usize) {
        while let Some(first) = self.waiting.first_entry().filter(|first| *first.key() <= index) {
            self.node.claim(format!("term of entry {}", first.key()), self.current_term);
            let (client, txn) = first.remove();
            // The client's request may have timed out.
            let _ = client.send(txn);
        }
    }
}

impl Lists {
    /// Executes a transaction, and fills in the lists that it reads.
    fn execute(&mut self, mut txn: Txn) -> Txn {
        for operation in &mut txn {
            match operation {
                Operation::Read(_, key, list) => *list = self.0.get(&key.to_string()).cloned(),
                Operation::Append(_, key, element) => {
                    self.0.entry(key.to_string()).or_default().push(*element);
                }
            }
        }
        txn
    }
}

/// The timeout is random, so that one node usually starts its election well before the others.
fn next_election_deadline(node: &Node) -> Instant {
    Instant::now() + node.random_range(ELECTION_TIMEOUT..2 * ELECTION_TIMEOUT)
}

fn majority(node: &Node) -> usize {
    let cluster_size = node.peers().len() + 1;
    cluster_size / 2 + 1
}
