//! Logs in the memory of one node.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde_json::{Value as Json, json};

use crate::logs::{Commits, Request, Response, list};

/// `(offset, message)` pairs.
pub type Log = Vec<(usize, Json)>;

/// A bug in the node. The defaults are correct.
pub trait LogFlaw: Send + Sync + 'static {
    /// Stores a message, and returns its offset.
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        append(log, message)
    }

    /// Records a commit. The last commit of a key wins.
    fn commit(commits: &mut Commits, offsets: &Commits) {
        commits.extend(offsets.clone());
    }

    /// The reply to a poll that starts at offset `from`.
    fn poll(log: &Log, from: usize) -> Log {
        log.iter().filter(|(offset, _)| *offset >= from).cloned().collect()
    }
}

fn append(log: &mut Log, message: Json) -> Result<usize> {
    let offset = log.last().map_or(0, |(last, _)| last + 1);
    log.push((offset, message));
    Ok(offset)
}

/// Selects every fifth message, for flaws that affect only some.
fn is_fifth(message: &Json) -> bool {
    message.as_u64().is_some_and(|message| message % 5 == 0)
}

pub struct InMemory<F> {
    logs: Mutex<BTreeMap<String, Log>>,
    commits: Mutex<Commits>,
    flaw: PhantomData<F>,
}

impl<F: LogFlaw> Handler for InMemory<F> {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        InMemory { logs: Mutex::default(), commits: Mutex::default(), flaw: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let mut logs = self.logs.lock();
        Ok(match &request {
            Request::Send { key, msg } => {
                let log = logs.entry(key.clone()).or_default();
                Response::SendOk { offset: F::store(log, msg.clone())? }
            }
            Request::Poll { offsets } => {
                let polled = offsets
                    .iter()
                    .filter_map(|(key, from)| Some((key.clone(), F::poll(logs.get(key)?, *from))));
                Response::PollOk { msgs: polled.filter(|(_, log)| !log.is_empty()).collect() }
            }
            Request::CommitOffsets { offsets } => {
                F::commit(&mut self.commits.lock(), offsets);
                Response::CommitOffsetsOk
            }
            Request::ListCommittedOffsets { keys } => list(&self.commits.lock(), keys),
        })
    }
}

pub struct Faultless;
impl LogFlaw for Faultless {}

/// Gives every fifth message the previous message's offset.
pub struct SharesOffsets;
impl LogFlaw for SharesOffsets {
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        match log.last().map(|(last, _)| *last) {
            Some(last) if is_fifth(&message) => {
                log.push((last, message));
                Ok(last)
            }
            _ => append(log, message),
        }
    }
}

/// Stores every fifth message twice.
pub struct StoresTwice;
impl LogFlaw for StoresTwice {
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        if is_fifth(&message) {
            append(log, message.clone())?;
        }
        append(log, message)
    }
}

pub struct RejectsEveryFifth;
impl LogFlaw for RejectsEveryFifth {
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        match is_fifth(&message) {
            true => Err(Error::new(ErrorCode::TemporarilyUnavailable, "not now")),
            false => append(log, message),
        }
    }
}

/// Rejects every fifth message, but stores it.
pub struct StoresWhatItRejects;
impl LogFlaw for StoresWhatItRejects {
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        let is_rejected = is_fifth(&message);
        let offset = append(log, message)?;
        match is_rejected {
            true => Err(Error::new(ErrorCode::TemporarilyUnavailable, "not now")),
            false => Ok(offset),
        }
    }
}

/// Acknowledges every fifth message, and does not store it.
pub struct LosesEveryFifth;
impl LogFlaw for LosesEveryFifth {
    fn poll(log: &Log, from: usize) -> Log {
        let mut log = Faultless::poll(log, from);
        log.retain(|(_, message)| !is_fifth(message));
        log
    }
}

/// Never returns the newest message of a log.
pub struct KeepsTheNewest;
impl LogFlaw for KeepsTheNewest {
    fn poll(log: &Log, from: usize) -> Log {
        Faultless::poll(&log[..log.len() - 1].to_vec(), from)
    }
}

/// Returns nothing if a poll starts at the newest of several messages.
pub struct HidesTheLast;
impl LogFlaw for HidesTheLast {
    fn poll(log: &Log, from: usize) -> Log {
        if from > 0 && from + 1 == log.len() { vec![] } else { Faultless::poll(log, from) }
    }
}

/// Starts a poll after the requested offset instead of at it.
pub struct StartsTooLate;
impl LogFlaw for StartsTooLate {
    fn poll(log: &Log, from: usize) -> Log {
        Faultless::poll(log, from + 1)
    }
}

/// Omits the second of three or more messages, unless the poll is from the start of the log.
pub struct SkipsWithinAPoll;
impl LogFlaw for SkipsWithinAPoll {
    fn poll(log: &Log, from: usize) -> Log {
        let mut log = Faultless::poll(log, from);
        if from > 0 && log.len() > 2 {
            log.remove(1);
        }
        log
    }
}

pub struct NewestFirst;
impl LogFlaw for NewestFirst {
    fn poll(log: &Log, from: usize) -> Log {
        let mut log = Faultless::poll(log, from);
        log.reverse();
        log
    }
}

/// Returns the last message again with the next poll.
pub struct StartsTooEarly;
impl LogFlaw for StartsTooEarly {
    fn poll(log: &Log, from: usize) -> Log {
        Faultless::poll(log, from.saturating_sub(1))
    }
}

/// Assigns decreasing offsets.
pub struct CountsDown;
impl LogFlaw for CountsDown {
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        let offset = log.first().map_or(1_000, |(first, _)| first - 1);
        log.insert(0, (offset, message));
        Ok(offset)
    }
}

/// Returns strings instead of numbers.
pub struct ReturnsStrings;
impl LogFlaw for ReturnsStrings {
    fn poll(log: &Log, from: usize) -> Log {
        let log = Faultless::poll(log, from).into_iter();
        log.map(|(offset, message)| (offset, json!(message.to_string()))).collect()
    }
}

/// Stores the next message before it is sent, which is possible because clients send consecutive numbers.
pub struct ForeseesTheNext;
impl LogFlaw for ForeseesTheNext {
    fn store(log: &mut Log, message: Json) -> Result<usize> {
        if let Some((offset, _)) = log.iter().find(|(_, other)| *other == message) {
            return Ok(*offset);
        }
        let next = message.as_u64().map(|message| json!(message + 1));
        let offset = append(log, message)?;
        append(log, next.unwrap_or_default())?;
        Ok(offset)
    }
}

/// Remembers only the keys of the last commit.
pub struct ForgetsOtherKeys;
impl LogFlaw for ForgetsOtherKeys {
    fn commit(commits: &mut Commits, offsets: &Commits) {
        offsets.clone_into(commits);
    }
}

/// Ignores all commits of a key after the first.
pub struct CommitsOnce;
impl LogFlaw for CommitsOnce {
    fn commit(commits: &mut Commits, offsets: &Commits) {
        for (key, offset) in offsets {
            commits.entry(key.clone()).or_insert(*offset);
        }
    }
}

/// Stores the committed offset plus one, which no client has committed.
pub struct CommitsTheNext;
impl LogFlaw for CommitsTheNext {
    fn commit(commits: &mut Commits, offsets: &Commits) {
        commits.extend(offsets.iter().map(|(key, offset)| (key.clone(), offset + 1)));
    }
}
