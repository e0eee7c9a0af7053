//! The optional start of the final phase, in which consumers continue from their own positions: see `consumers`.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::compact::IndexMap;
use crate::record::history::{Event, Process};
use crate::time::Time;
use crate::workload::kafka::consumers::{Unread, unread};
use crate::workload::kafka::log_history::LogHistory;
use crate::workload::kafka::message::read_polled;

/// How long a consumer keeps polling without progress.
const PATIENCE: Duration = Duration::from_secs(10);

/// Ends the run even if a node keeps inventing messages.
const MAX_POLLS: usize = 1_000;

/// The consumers that are behind.
#[derive(Debug)]
pub struct CatchUp(IndexMap<Process, Consumer>);

#[derive(Debug, Default)]
struct Consumer {
    /// For each unfinished log, the offsets that remain.
    unread: BTreeMap<String, RangeInclusive<i64>>,
    last_progress: Option<Time>,
    polls: usize,
}

impl CatchUp {
    pub fn new(main_phase: &LogHistory) -> CatchUp {
        let mut consumers: IndexMap<Process, Consumer> = IndexMap::default();
        for Unread { process, key, position, end, .. } in unread(main_phase) {
            consumers
                .entry(process)
                .or_default()
                .unread
                .insert(main_phase.keys[key].clone(), position..=end);
        }
        CatchUp(consumers)
    }

    /// Whether the client that has just completed `poll` should poll again.
    pub fn continues_after(&mut self, poll: &Event) -> bool {
        let Some(Consumer { unread, last_progress, polls }) = self.0.get_mut(&poll.process) else {
            return false;
        };
        for (key, entries) in read_polled(&poll.value).unwrap_or_default() {
            let next = entries.iter().map(|(offset, _)| offset.saturating_add(1)).max();
            if let Some((offsets, next)) = unread.get_mut(&key).zip(next)
                && next > *offsets.start()
            {
                (*offsets, *last_progress) = (next..=*offsets.end(), Some(poll.time));
            }
        }
        unread.retain(|_, offsets| !offsets.is_empty());
        *polls += 1;
        !unread.is_empty()
            && *polls < MAX_POLLS
            && poll.time < *last_progress.get_or_insert(poll.time) + PATIENCE
    }
}
