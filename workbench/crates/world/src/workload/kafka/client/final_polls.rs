//! The final phase of a run: each worker restarts its client, and then polls every log from the start up to the highest
//! known offset. The restarted client appears in the history as a new process.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::json;

use super::catch_up::CatchUp;
use super::log_client::poll;
use crate::compact::{CollectCompact, IndexMap};
use crate::record::history::{Event, History, Kind};
use crate::time::Time;
use crate::workload::kafka::consumers::has_following_poll;
use crate::workload::kafka::log_history::LogHistory;
use crate::workload::kafka::message::read_polled;
use crate::workload::{FinalOperations, Request};

/// How long a worker keeps polling.
const LIMIT: Duration = Duration::from_secs(10);

const LONGEST_GAP: Duration = Duration::from_millis(400);

/// The state of the final phase: the logs that each worker still has to read.
#[derive(Debug, Default)]
pub struct FinalPolls {
    /// Set when the final phase starts. `LogSession` reads this flag to decide which kind of client to create.
    is_final: Rc<Cell<bool>>,
    /// The highest offset of each key in the main phase, or -1 for a key without messages.
    highest: BTreeMap<String, i64>,
    /// When each worker started polling, and the logs that it hasn't finished. Each log maps to its highest offset.
    unread: IndexMap<usize, (Time, BTreeMap<String, i64>)>,
    /// Precedes the restarts, if the run asks for it.
    catch_up: Option<CatchUp>,
}

impl FinalPolls {
    /// Creates the final phase. `is_final` is set later, when the phase starts.
    pub fn new(is_final: Rc<Cell<bool>>) -> FinalPolls {
        FinalPolls { is_final, ..FinalPolls::default() }
    }
}

impl FinalOperations for FinalPolls {
    fn begin(&mut self, main_phase: &History) {
        self.is_final.set(true);
        let history = LogHistory::read(main_phase);
        self.catch_up = has_following_poll(main_phase).then(|| CatchUp::new(&history));
        let mut highest = vec![None; history.keys.len()];
        for operation in &history.operations {
            for (key, offset) in operation.highest_offsets() {
                highest[key] = highest[key].max(Some(offset.unwrap_or(-1)));
            }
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
        let crash = Request { f: "crash", value: None };
        let Some(last) = last else {
            return Some((Duration::ZERO, if self.catch_up.is_some() { poll() } else { crash }));
        };
        if let Some(catch_up) = &mut self.catch_up
            && last.f == "poll"
            && !self.unread.contains_key(&worker)
        {
            return Some(if catch_up.continues_after(last) {
                (LONGEST_GAP, poll())
            } else {
                (Duration::ZERO, crash)
            });
        }
        let (started, unread) =
            self.unread.entry(worker).or_insert_with(|| (last.time, self.highest.clone()));
        match last.f {
            "crash" => {
                let keys: Vec<&String> = self.highest.keys().collect();
                return Some((Duration::ZERO, Request { f: "assign", value: Some(json!(keys)) }));
            }
            "assign" => return Some((Duration::ZERO, poll())),
            _ => {}
        }
        if last.kind == Kind::Ok {
            for (key, entries) in read_polled(&last.value)? {
                let read = entries.iter().map(|(offset, _)| *offset).fold(-1, i64::max);
                if unread.get(&key).is_some_and(|highest| *highest <= read) {
                    unread.remove(&key);
                }
            }
        }
        let gap = LONGEST_GAP.mul_f64(rng.random());
        let is_over = unread.is_empty() || last.time + gap > *started + LIMIT;
        (!is_over).then(|| (gap, poll()))
    }
}
