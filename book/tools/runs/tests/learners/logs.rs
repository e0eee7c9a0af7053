//! Solutions to challenges 5a to 5c. A solution's first twist selects where it keeps the logs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use book_runs::mutations;
use book_runs::servers::named;
use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};

use super::Table;
use super::design::{RPC_TIMEOUT, Store, Twists, number, pause, twisted};
use Twist::*;

pub fn add(table: &mut Table) {
    let node = twisted::<Logs, Twist>;
    table.challenge("kafka-5a");
    table.right("a list for each key", node(&[Memory]));
    table.right(
        "one count for all keys; the highest commit counts",
        node(&[Memory, OneCount, HighestCommit]),
    );
    table.right(
        "answers after 3 ms, with two messages of a key at most",
        node(&[Memory, Slow, TwoAtMost]),
    );
    table.wrong("a commit forgets the other keys", node(&[Memory, ForgetsOtherKeys]));
    table.wrong("the first commit counts for ever", node(&[Memory, FirstCommit]));
    table.wrong("deletes what is committed", node(&[Memory, DeletesCommitted]));
    table.wrong("polls from after the offset", node(&[Memory, PollsAfter]));
    table.wrong("numbers the messages of a poll from 0", node(&[Memory, NumbersAgain]));
    table.wrong("returns the newest two messages", node(&[Memory, NewestTwo]));
    table.wrong("acknowledges the length of the log", node(&[Memory, AcknowledgesLength]));

    table.challenge("kafka-5b");
    table.right("a list in lin-kv, by compare-and-set", node(&[Lists]));
    table.right("a count and a cell for each message; a poll stops at a gap", node(&[Cells]));
    table.right("n0 has all logs", node(&[Leaders, OneLeader]));
    table.right("the exercise on skipping the read", named("remembering-log"));
    table.wrong("each node has logs of its own", node(&[Memory]));
    table.wrong("commits stay on one node", node(&[Lists, CommitsStay]));
    table.wrong("reads and writes the list, under a lock on each node", node(&[Lists, Locks]));
    table.wrong("tries its compare-and-set once", node(&[Lists, Attempts(1)]));
    table.wrong("a count and cells; a poll jumps over a gap", node(&[Cells, JumpsGaps]));
    table.wrong(
        "the same, and acknowledges before it stores",
        node(&[Cells, JumpsGaps, WritesBehind]),
    );
    table.wrong("remembers gaps as empty", node(&[Cells, RemembersGaps]));
    table.missing("retries after any error", mutations::named("log-retries-all"));
    table
        .missing("retries after a timeout, unless its message is last", node(&[Lists, ChecksLast]));
    table.missing("acknowledges a send after a timeout", assumes_success());
    table.missing("seq-kv for lin-kv", node(&[Lists, Sequential]));

    table.challenge("kafka-5c");
    table.right("a leader for each key", node(&[Leaders]));
    table.right("leaders send copies; a poll stops at a gap", node(&[Leaders, Copies]));
    table.right("n0 has all logs, and answers after 3 ms", node(&[Leaders, OneLeader, Slow]));
    table.right("the exercise on follower reads", named("copied-log"));
    table.wrong("commits stay on one node", node(&[Leaders, CommitsStay]));
    table
        .wrong("leaders send copies; a poll jumps over a gap", node(&[Leaders, Copies, JumpsGaps]));
    table.wrong("appends copies as they arrive", node(&[Leaders, Copies, AppendsCopies]));
    table.wrong("a cache that begins in the middle", node(&[Leaders, Caches]));
    table.wrong("leaders write their lists to lin-kv behind", node(&[Leaders, WritesBehind]));
    table.wrong("each node has a block of offsets", node(&[Leaders, Copies, JumpsGaps, Blocks]));
    table.large("a list in lin-kv, as in 5b", node(&[Lists]));
    table.missing("forwards a send again after a timeout", forwards_again());
    table.missing("executes a send itself after a timeout", node(&[Leaders, TakesOver]));
}

pub fn assumes_success() -> Program {
    twisted::<Logs, Twist>(&[Lists, AssumesSuccess])
}

pub fn forwards_again() -> Program {
    twisted::<Logs, Twist>(&[Leaders, ForwardsAgain])
}

pub fn gives_up_after_ten_conflicts() -> Program {
    twisted::<Logs, Twist>(&[Lists, Attempts(10)])
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    Memory,
    Lists,
    Cells,
    Leaders,
    // Sends.
    Slow,
    OneCount,
    OneLeader,
    AcknowledgesLength,
    Locks,
    /// How often a node tries its compare-and-set.
    Attempts(usize),
    ForwardsAgain,
    TakesOver,
    ChecksLast,
    AssumesSuccess,
    WritesBehind,
    Sequential,
    Copies,
    AppendsCopies,
    Blocks,
    // Polls.
    TwoAtMost,
    NewestTwo,
    PollsAfter,
    NumbersAgain,
    JumpsGaps,
    RemembersGaps,
    Caches,
    // Commits.
    HighestCommit,
    FirstCommit,
    ForgetsOtherKeys,
    DeletesCommitted,
    CommitsStay,
}

type Offsets = BTreeMap<String, u64>;

/// Offsets and messages.
type Entries = Vec<(u64, u64)>;

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Send { key: String, msg: u64 },
    Poll { offsets: Offsets },
    CommitOffsets { offsets: Offsets },
    ListCommittedOffsets { keys: Vec<String> },
    Copy { key: String, offset: u64, msg: u64 },
}

/// A response of any type. Fields that the type doesn't use are omitted.
#[derive(Default, Serialize, Deserialize)]
struct Response {
    r#type: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    offset: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    msgs: Option<BTreeMap<String, Entries>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    offsets: Option<Offsets>,
}

fn ok(request: &str) -> Response {
    Response { r#type: format!("{request}_ok"), ..Response::default() }
}

#[derive(Clone)]
struct Logs {
    node: Node,
    store: Store,
    twists: Twists<Twist>,
    state: Arc<Mutex<State>>,
    appending: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Default)]
struct State {
    logs: BTreeMap<String, BTreeMap<u64, u64>>,
    next: Offsets,
    committed: Offsets,
    gaps: BTreeSet<String>,
}

impl Handler for Logs {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let twists = Twists::of_this_node();
        let store = Store(node.clone(), if twists.has(Sequential) { "seq-kv" } else { "lin-kv" });
        Logs { node, store, twists, state: Arc::default(), appending: Arc::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        if self.twists.has(Slow) {
            pause(3).await;
        }
        match request {
            Request::Send { key, msg } => {
                if let Some(leader) = self.other_leader(&key).filter(|_| !self.twists.has(Blocks)) {
                    let reply = self.ask(&leader, Request::Send { key: key.clone(), msg }).await;
                    if reply.is_ok() || !self.twists.has(TakesOver) {
                        return reply;
                    }
                }
                Ok(Response { offset: Some(self.append(&key, msg).await?), ..ok("send") })
            }
            Request::Poll { offsets } => {
                Ok(Response { msgs: Some(self.poll(offsets).await?), ..ok("poll") })
            }
            Request::CommitOffsets { offsets } => {
                self.commit(offsets).await.map(|()| ok("commit_offsets"))
            }
            Request::ListCommittedOffsets { keys } => Ok(Response {
                offsets: Some(self.list(keys).await?),
                ..ok("list_committed_offsets")
            }),
            Request::Copy { key, offset, msg } => {
                let mut state = self.state.lock();
                let log = state.logs.entry(key).or_default();
                log.insert(
                    if self.twists.has(AppendsCopies) { log.len() as u64 } else { offset },
                    msg,
                );
                Ok(ok("copy"))
            }
        }
    }
}

impl Logs {
    /// The leader of a key, if there are leaders and it is not this node.
    fn other_leader(&self, key: &str) -> Option<String> {
        let leaders = if self.twists.has(OneLeader) { 1 } else { self.node.peers().len() + 1 };
        let leader = key.bytes().map(usize::from).sum::<usize>() % leaders;
        (self.twists.has(Leaders) && leader != number(&self.node)).then(|| format!("n{leader}"))
    }

    async fn ask(&self, leader: &str, request: Request) -> Result<Response> {
        let reply = self.node.rpc(leader, &request, RPC_TIMEOUT).await;
        if reply.is_err() && self.twists.has(ForwardsAgain) {
            return self.node.rpc(leader, &request, RPC_TIMEOUT).await;
        }
        reply
    }

    async fn write(&self, key: String, value: serde_json::Value) -> Result<()> {
        if !self.twists.has(WritesBehind) {
            return self.store.write(&key, value).await;
        }
        let store = self.store.clone();
        self.node.spawn(async move { drop(store.write(&key, value).await) });
        Ok(())
    }

    async fn append(&self, key: &str, msg: u64) -> Result<u64> {
        if self.twists.has(Lists) {
            return self.append_to_list(key, msg).await;
        }
        if self.twists.has(Cells) {
            let offset = self.store.add(key, 1).await?;
            return self.write(format!("{key}/{offset}"), msg.into()).await.map(|()| offset);
        }
        let offset = {
            let mut state = self.state.lock();
            let first = if self.twists.has(Blocks) { 1_000 * number(&self.node) as u64 } else { 0 };
            let count = if self.twists.has(OneCount) { "" } else { key }.to_owned();
            let offset = *state.next.entry(count).and_modify(|last| *last += 1).or_insert(first);
            state.logs.entry(key.to_owned()).or_default().insert(offset, msg);
            offset
        };
        for peer in self.node.peers().iter().filter(|_| self.twists.has(Copies)) {
            self.node.send(peer, &Request::Copy { key: key.to_owned(), offset, msg });
        }
        if self.twists.has(WritesBehind) {
            let list = self.known(key, 0).into_iter().map(|(_, msg)| msg).collect();
            self.write(key.to_owned(), list).await?;
        }
        Ok(offset + u64::from(self.twists.has(AcknowledgesLength)))
    }

    async fn append_to_list(&self, key: &str, msg: u64) -> Result<u64> {
        let lock = if self.twists.has(Locks) { Some(self.appending.lock().await) } else { None };
        for attempt in 1.. {
            let from: Vec<u64> = self.store.read(key).await?.unwrap_or_default();
            let (offset, to) = (from.len() as u64, [&from[..], &[msg]].concat());
            if lock.is_some() {
                return self.store.write(key, to).await.map(|()| offset);
            }
            let has_succeeded = match self.store.cas(key, from, to).await {
                Err(_) if self.twists.has(AssumesSuccess) => true,
                Err(_) if self.twists.has(ChecksLast) => {
                    self.read_list(key, 0).await?.last() == Some(&(offset, msg))
                }
                swapped => swapped?,
            };
            if has_succeeded {
                return Ok(offset);
            }
            if self.twists.has(Attempts(attempt)) {
                break;
            }
        }
        Err(Error::new(ErrorCode::PreconditionFailed, "the log has changed"))
    }

    async fn poll(&self, offsets: Offsets) -> Result<BTreeMap<String, Entries>> {
        let (mut msgs, mut of_others) = (BTreeMap::new(), BTreeMap::<String, Offsets>::new());
        for (key, from) in offsets {
            let (known, leader) = (self.known(&key, from), self.other_leader(&key));
            let entries = match leader {
                _ if self.twists.has(Cells) => self.read_cells(&key, from).await?,
                _ if self.twists.has(Lists) => self.read_list(&key, from).await?,
                Some(_) if self.twists.has(WritesBehind) => self.read_list(&key, from).await?,
                Some(leader) if known.is_empty() && !self.twists.has(Copies) => {
                    of_others.entry(leader).or_default().insert(key, from);
                    continue;
                }
                _ => known,
            };
            msgs.insert(key, entries);
        }
        for (leader, offsets) in of_others {
            let theirs =
                self.ask(&leader, Request::Poll { offsets }).await?.msgs.unwrap_or_default();
            for (key, entries) in theirs.iter().filter(|_| self.twists.has(Caches)) {
                self.state.lock().logs.entry(key.clone()).or_default().extend(entries.clone());
            }
            msgs.extend(theirs);
        }
        msgs.retain(|_, entries| !entries.is_empty());
        Ok(msgs)
    }

    /// The entries of a log that this node has in memory, starting at offset `from`.
    fn known(&self, key: &str, from: u64) -> Entries {
        let (state, has) = (self.state.lock(), |twist| self.twists.has(twist));
        let from = from + u64::from(has(PollsAfter));
        let entries = state.logs.get(key).into_iter().flat_map(|log| log.range(from..));
        let stops_at_gap = has(Copies) && !has(JumpsGaps);
        let entries = entries
            .zip(0..)
            .take_while(|((offset, _), place)| !stops_at_gap || **offset == from + place);
        let entries = entries
            .map(|((offset, msg), place)| (if has(NumbersAgain) { place } else { *offset }, *msg));
        let mut entries: Entries = entries.collect();
        if has(TwoAtMost) {
            entries.truncate(2);
        }
        entries.split_off(if has(NewestTwo) { entries.len().saturating_sub(2) } else { 0 })
    }

    async fn read_list(&self, key: &str, from: u64) -> Result<Entries> {
        let list: Vec<u64> = self.store.read(key).await?.unwrap_or_default();
        Ok((0..).zip(list).skip(from as usize).collect())
    }

    async fn read_cells(&self, key: &str, from: u64) -> Result<Entries> {
        let mut entries = vec![];
        for offset in from..self.store.read(key).await?.unwrap_or(0) {
            let cell = format!("{key}/{offset}");
            let is_empty = self.twists.has(RemembersGaps) && self.state.lock().gaps.contains(&cell);
            match if is_empty { None } else { self.store.read(&cell).await? } {
                Some(msg) => entries.push((offset, msg)),
                None if self.twists.has(JumpsGaps) => {}
                None => {
                    self.state.lock().gaps.insert(cell);
                    break;
                }
            }
        }
        Ok(entries)
    }

    fn keeps_commits(&self) -> bool {
        self.twists.has(Memory) || self.twists.has(CommitsStay)
    }

    async fn commit(&self, offsets: Offsets) -> Result<()> {
        if !self.keeps_commits() {
            for (key, offset) in offsets {
                Store(self.node.clone(), "lin-kv")
                    .write(&format!("committed {key}"), offset)
                    .await?;
            }
            return Ok(());
        }
        let mut state = self.state.lock();
        if self.twists.has(ForgetsOtherKeys) {
            state.committed.clear();
        }
        for (key, offset) in offsets {
            if self.twists.has(DeletesCommitted) {
                state.logs.entry(key.clone()).or_default().retain(|other, _| *other > offset);
            }
            let before = state.committed.entry(key).or_insert(offset);
            let stays =
                self.twists.has(FirstCommit) || self.twists.has(HighestCommit) && *before > offset;
            *before = if stays { *before } else { offset };
        }
        Ok(())
    }

    async fn list(&self, keys: Vec<String>) -> Result<Offsets> {
        let mut offsets = Offsets::new();
        for key in keys {
            let offset = match self.keeps_commits() {
                true => self.state.lock().committed.get(&key).copied(),
                false => {
                    Store(self.node.clone(), "lin-kv").read(&format!("committed {key}")).await?
                }
            };
            offsets.extend(offset.map(|offset| (key, offset)));
        }
        Ok(offsets)
    }
}
