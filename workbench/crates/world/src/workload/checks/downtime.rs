//! The downtime check: operations must keep succeeding while a minority of the nodes has faulty network links.
//!
//! Requiring an occasional success would be too weak: a cluster that loses its leader every second still completes some
//! operations. Counting failures doesn't work either, because retries hide them. So this check measures the longest gap
//! between two successes. Unlike latency, that gap doesn't depend on how long each operation takes.

use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::time::Duration;

use serde::Serialize;

use super::frequencies::{MAX_OUTCOME_CHARS, most_frequent, outcome_in_words};
use super::run_workload::may_keep_refusing;
use super::{Check, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::is_success;
use crate::record::history::{History, Kind};
use crate::record::message::read_messages;
use crate::record::partitions::PartitionRecord;
use crate::record::steady_state::{DowntimeWindow, Measurement, MinorityLinks};
use crate::text::{ID, counted, joined, listed};
use crate::time::Time;
use crate::workload::explanation::{Explanation, Focus, FocusMessages, Paragraph, Reason};

/// How far before a gap to look for its cause. A gap starts at the last success, but the cluster may have stopped
/// working earlier: replies that were already in flight still reach their clients.
const LEAD_TIME: Duration = Duration::from_millis(100);

/// The longest gap between successes.
#[derive(Debug, Clone, Serialize)]
pub struct Downtime {
    window: DowntimeWindow,
    from: Time,
    until: Time,
}

impl Downtime {
    /// Finds the longest gap. Returns `None` if the run had no downtime check.
    pub fn check(history: &History) -> Option<Downtime> {
        let (start, window) = DowntimeWindow::find(history)?;
        let accepts_refusals = may_keep_refusing(history);
        let responses = history.events().iter().filter(|event| event.kind == Kind::Ok);
        let successes = responses.filter(|event| accepts_refusals || is_success(event));
        let times =
            successes.map(|event| event.time).filter(|time| (start..window.until).contains(time));
        let times: Vec<Time> = [start].into_iter().chain(times).chain([window.until]).collect();
        // If several gaps are equally long, `max_by_key` returns the last one. Reverse them to get the first.
        let longest = times.windows(2).rev().max_by_key(|gap| gap[1].since(gap[0]))?;
        Some(Downtime { from: longest[0], until: longest[1], window })
    }

    /// Says why the measurement proves nothing, if most of it was a gap that had not ended. The cluster may have stopped
    /// for good, although the gap is still within the limit.
    pub(super) fn why_undecided(&self) -> Option<String> {
        let measured = self.window.until.since(self.window.failed) / 2;
        let is_open = self.until == self.window.until && self.until.since(self.from) > measured / 2;
        is_open.then(|| {
            format!(
                "--max-downtime, because the last {} ms had no success: raise --liveness",
                self.millis()
            )
        })
    }

    fn millis(&self) -> u64 {
        self.until.since(self.from).as_millis() as u64
    }

    /// Describes the fault: `while n1 could send but not receive`.
    fn circumstances(&self) -> String {
        let minority = listed(self.window.minority.iter());
        match (self.window.links, &self.window.bridge) {
            (MinorityLinks::SendOnly, _) => format!("while {minority} could send but not receive"),
            (_, Some(bridge)) => format!("while {minority} could reach only {bridge}"),
            (_, None) => format!("while {minority} rejoined the cluster"),
        }
    }
}

impl Check for Downtime {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        let (millis, circumstances) = (self.millis(), self.circumstances());
        (millis > self.window.max_millis).then(|| {
            (Finding::DOWNTIME, format!("No operation succeeded for {millis} ms {circumstances}"))
        })
    }

    fn row(&self) -> (&'static str, String) {
        let (millis, limit) = (self.millis(), self.window.max_millis);
        ("Downtime", format!("{millis} ms {}, at most {limit} ms", self.circumstances()))
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        Some(("downtime", super::limit_edn(self.window.max_millis, self.millis())))
    }

    fn reads_journal(&self) -> bool {
        true
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let (mut outcomes, mut requests) = (BTreeMap::new(), vec![]);
        for (operation, invoked, completed) in history.pairs() {
            if (self.from..self.until).contains(&invoked.time) {
                let outcome = outcome_in_words(completed, "ok, but only after the gap");
                *outcomes.entry(outcome).or_default() += 1;
                requests.push((nodes[operation.node].to_owned(), invoked.time));
            }
        }
        let (mut from_minority, mut within_majority) = (BTreeMap::new(), BTreeMap::new());
        read_messages(nodes, journal, &mut |message| {
            let is_in =
                |side: &[String], end| side.iter().any(|name| *name == *nodes.of_endpoint(end));
            let is_near = |at: Time| at + LEAD_TIME >= self.from && at < self.until;
            let DowntimeWindow { majority, minority, .. } = &self.window;
            if message.delivered().is_some_and(is_near) && is_in(majority, message.dest) {
                if is_in(minority, message.src) {
                    *from_minority.entry(message.type_name()).or_default() += 1;
                } else if is_in(majority, message.src) {
                    *within_majority.entry(message.type_name()).or_default() += 1;
                }
            }
        })?;
        let downtime = self.clone();
        let gap = LongGap { downtime, outcomes, from_minority, within_majority, requests };
        Ok(Explanation::new([gap], []))
    }
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
struct LongGap {
    #[serde(flatten)]
    downtime: Downtime,
    /// How often each outcome occurred, among the requests that were sent in the gap.
    outcomes: BTreeMap<String, u64>,
    /// How many messages of each type the majority received from the minority.
    from_minority: BTreeMap<String, u64>,
    /// How many messages of each type the majority's nodes received from each other.
    within_majority: BTreeMap<String, u64>,
    #[serde(skip)]
    requests: Vec<(String, Time)>,
}

impl Reason for LongGap {
    fn noun(&self) -> &'static str {
        "liveness violation"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let Downtime { window, from, .. } = &self.downtime;
        let heading = format!("Why no operation succeeded for {} ms", self.downtime.millis());
        let mut paragraph = Paragraph::new(heading, *from);
        let (minority, failed) = (joined(window.minority.iter(), "and"), window.failed);
        paragraph.line(match (&window.bridge, window.rejoins) {
            (Some(bridge), _) => {
                format!("from {failed} on, {minority} could exchange messages only with {bridge}")
            }
            (_, Some(rejoins)) => {
                format!("{minority} had no connection from {failed}, and rejoined at {rejoins}")
            }
            _ => format!("from {failed} on, {minority} could send messages, but received none"),
        });
        paragraph.line(format!(
            "the majority {} stayed connected, so it must keep working, but the downtime started at {from}",
            listed(window.majority.iter())
        ));
        if !self.outcomes.is_empty() {
            let (requests, outcomes) = (counted(self.requests.len(), "request"), &self.outcomes);
            paragraph.line(format!(
                "{requests} in that time: {}",
                most_frequent(outcomes, MAX_OUTCOME_CHARS)
            ));
        }
        let types = |counts: &BTreeMap<String, u64>| match counts.is_empty() {
            true => "nothing".to_owned(),
            false => most_frequent(counts, ID),
        };
        paragraph
            .line(format!("from {minority}, the majority received {}", types(&self.from_minority)));
        paragraph
            .line(format!("from each other, its nodes received {}", types(&self.within_majority)));
        paragraph
    }

    fn focus(&self) -> Focus {
        let ends = self.requests.first().into_iter().chain(self.requests.last()).cloned();
        let words = "the first and last requests of the downtime".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(ends.collect()) }
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }
}
