//! The final phase of a run: each worker restarts its client, and then polls every log from the start up to the highest
//! known offset. The restarted client appears in the history as a new process.
//!
//! If nodes must remember committed offsets, one worker first lists them for all keys, before the final polls commit
//! them again.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::mem;
use std::rc::Rc;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::json;

use super::catch_up::CatchUp;
use super::log_client::poll;
use crate::compact::{CollectCompact, IndexMap};
use crate::record::history::{Event, History, Kind};
use crate::record::outages::outages;
use crate::time::Time;
use crate::workload::kafka::consumers::has_following_poll;
use crate::workload::kafka::log_history::LogHistory;
use crate::workload::kafka::message::read_polled;
use crate::workload::{FinalOperations, Request};

/// How long a worker keeps polling, as in Maelstrom. With `--strict`, a node that is still delivering messages in the
/// second half of that time gets as long again after each delivery.
const LIMIT: Duration = Duration::from_secs(10);

const LONGEST_GAP: Duration = Duration::from_millis(400);

/// The gap after a delivery beyond the [`LIMIT`]. It is short, because a node with small replies needs many polls.
const OVERTIME_GAP: Duration = Duration::from_millis(5);

/// The state of the final phase: the logs that each worker still has to read.
#[derive(Debug, Default)]
pub struct FinalPolls {
    /// Set when the final phase starts. `LogSession` reads this flag to decide which kind of client to create.
    is_final: Rc<Cell<bool>>,
    /// The highest offset of each key in the main phase, or -1 for a key without messages.
    highest: BTreeMap<String, i64>,
    /// The workers that have restarted their clients.
    readers: IndexMap<usize, FinalPoller>,
    strict: bool,
    /// How often a worker's deadline may be extended. This ends the run even if a node keeps inventing messages.
    max_extensions: usize,
    /// Precedes the restarts, if the run asks for it.
    catch_up: Option<CatchUp>,
    /// Whether a worker still has to list the committed offsets.
    must_list: bool,
    /// Only the workers with a lower index read the logs from the start.
    max_pollers: usize,
}

/// A worker that reads every log from the start.
#[derive(Debug)]
struct FinalPoller {
    started: Time,
    deadline: Time,
    extensions: usize,
    unread: BTreeMap<String, UnreadLog>,
}

#[derive(Debug)]
struct UnreadLog {
    /// The highest offset that a poll has returned, or -1.
    read: i64,
    highest: i64,
}

impl FinalPoller {
    fn new(started: Time, highest: &BTreeMap<String, i64>) -> FinalPoller {
        let logs =
            highest.iter().map(|(key, &highest)| (key.clone(), UnreadLog { read: -1, highest }));
        FinalPoller {
            started,
            deadline: started + LIMIT,
            extensions: 0,
            unread: logs.collect_compact(),
        }
    }

    /// Notes that a poll has returned the log `key` up to the offset `read`. Returns whether that is progress.
    fn advance(&mut self, key: &str, read: i64) -> bool {
        let Some(log) = self.unread.get_mut(key) else { return false };
        let is_progress = read > log.read;
        log.read = log.read.max(read);
        if log.read >= log.highest {
            self.unread.remove(key);
        }
        is_progress
    }
}

impl FinalPolls {
    /// Creates the final phase. `is_final` is set later, when the phase starts.
    pub fn new(
        is_final: Rc<Cell<bool>>,
        strict: bool,
        must_list: bool,
        max_pollers: usize,
    ) -> FinalPolls {
        FinalPolls { is_final, strict, must_list, max_pollers, ..FinalPolls::default() }
    }

    /// Ends the work of a client from the main phase. Unlike its successor, such a client lists the committed offsets
    /// of the keys that it is assigned. Returns `None` if the worker gets no successor.
    fn list_or_crash(&mut self, worker: usize) -> Option<(Duration, Request)> {
        if worker >= self.max_pollers {
            return None;
        }
        let request = if mem::take(&mut self.must_list) { self.assign_all_keys() } else { crash() };
        Some((Duration::ZERO, request))
    }

    fn assign_all_keys(&self) -> Request {
        let keys: Vec<&String> = self.highest.keys().collect();
        Request { f: "assign", value: Some(json!(keys)) }
    }
}

fn crash() -> Request {
    Request { f: "crash", value: None }
}

impl FinalOperations for FinalPolls {
    fn begin(&mut self, main_phase: &History) {
        self.is_final.set(true);
        let history = LogHistory::read(main_phase);
        self.catch_up = has_following_poll(main_phase).then(|| CatchUp::new(&history));
        self.max_extensions = history.operations.len();
        let mut highest = vec![None; history.keys.len()];
        for operation in &history.operations {
            for (key, offset) in operation.highest_offsets() {
                highest[key] = highest[key].max(Some(offset.unwrap_or(-1)));
            }
        }
        // If outages have hidden the outcome of every send, only a poll can show what the logs hold.
        if highest.iter().all(Option::is_none) && !outages(main_phase).is_empty() {
            highest.fill(Some(-1));
        }
        let highest = history.keys.into_iter().zip(highest);
        self.highest = highest.filter_map(|(key, highest)| Some((key, highest?))).collect_compact();
    }

    fn next(
        &mut self,
        worker: usize,
        last: Option<&Event>,
        rng: &mut StdRng,
    ) -> Option<(Duration, Request)> {
        if self.highest.is_empty() {
            return None;
        }
        let Some(last) = last else {
            return if self.catch_up.is_some() {
                Some((Duration::ZERO, poll()))
            } else {
                self.list_or_crash(worker)
            };
        };
        if last.f == "assign" && !self.readers.contains_key(&worker) {
            return Some((Duration::ZERO, crash()));
        }
        if let Some(catch_up) = &mut self.catch_up
            && last.f == "poll"
            && !self.readers.contains_key(&worker)
        {
            return if catch_up.continues_after(last) {
                Some((LONGEST_GAP, poll()))
            } else {
                self.list_or_crash(worker)
            };
        }
        let reader = self
            .readers
            .entry(worker)
            .or_insert_with(|| FinalPoller::new(last.time, &self.highest));
        match last.f {
            "crash" => return Some((Duration::ZERO, self.assign_all_keys())),
            "assign" => return Some((Duration::ZERO, poll())),
            _ => {}
        }

        let mut has_progress = false;
        if last.kind == Kind::Ok {
            for (key, entries) in read_polled(&last.value)? {
                let read = entries.iter().map(|(offset, _)| *offset).fold(-1, i64::max);
                has_progress |= reader.advance(&key, read);
            }
        }

        let mut gap = LONGEST_GAP.mul_f64(rng.random());
        let is_still_delivering = has_progress && last.time > reader.started + LIMIT / 2;
        if self.strict && is_still_delivering && reader.extensions < self.max_extensions {
            reader.deadline = last.time + LIMIT;
            reader.extensions += 1;
            if last.time > reader.started + LIMIT {
                gap = OVERTIME_GAP;
            }
        }
        let is_over = reader.unread.is_empty() || last.time + gap > reader.deadline;
        (!is_over).then(|| (gap, poll()))
    }
}
