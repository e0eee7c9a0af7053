//! The downtime check: operations must keep succeeding while a minority of the nodes has faulty network links.
//!
//! Requiring an occasional success would be too weak: a cluster that loses its leader every second still completes some
//! operations. Counting failures doesn't work either, because retries hide them. So this check measures the longest gap
//! between two successes. Unlike latency, that gap doesn't depend on how long each operation takes.

use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::time::Duration;

use serde::Serialize;

use super::frequencies::{describe_outcomes, outcome_in_words, types_in_words};
use super::refusals::may_keep_refusing;
use super::{Check, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::endpoint::Endpoint;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::is_success;
use crate::record::history::{History, Kind, Recorded};
use crate::record::message::{MessageRef, read_messages};
use crate::record::partitions::PartitionRecord;
use crate::record::steady_state::{DowntimeWindow, MinorityLinks};
use crate::text::{joined, listed};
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
        let Recorded { time: start, value: window, .. } = history.recorded::<DowntimeWindow>()?;
        let accepts_refusals = may_keep_refusing(history);

        let mut times = vec![start];
        for event in history.events() {
            let counts = event.kind == Kind::Ok && (accepts_refusals || is_success(event));
            if counts && (start..window.until).contains(&event.time) {
                times.push(event.time);
            }
        }
        times.push(window.until);

        // If several gaps are equally long, `max_by_key` returns the last one. Reverse them to get the first.
        let &[from, until] =
            times.array_windows().rev().max_by_key(|[from, until]| until.since(*from))?;
        Some(Downtime { from, until, window: window.clone() })
    }

    /// Says why the measurement proves nothing, if most of it was a gap that had not ended. The cluster may have stopped
    /// for good, although the gap is still within the limit.
    pub(super) fn why_undecided(&self) -> Option<String> {
        let measured = self.window.until.since(self.window.failed) / 2;
        let is_open = self.until == self.window.until && self.until.since(self.from) > measured / 2;
        if !is_open {
            return None;
        }
        let millis = self.millis();
        Some(format!(
            "--max-downtime, because the last {millis} ms had no success: raise --liveness"
        ))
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
        let millis = self.millis();
        if millis <= self.window.max_millis {
            return None;
        }
        let circumstances = self.circumstances();
        Some((Finding::DOWNTIME, format!("No operation succeeded for {millis} ms {circumstances}")))
    }

    fn row(&self) -> (&'static str, String) {
        let (millis, limit) = (self.millis(), self.window.max_millis);
        ("Downtime", format!("{millis} ms {}, at most {limit} ms", self.circumstances()))
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        Some(("downtime", super::limit_edn(self.window.max_millis, self.millis())))
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let mut gap = LongGap::new(self.clone(), nodes, history);
        read_messages(nodes, journal, &mut |message| gap.add_message(&message, nodes))?;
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

impl LongGap {
    /// Collects the requests that were sent in the gap.
    fn new(downtime: Downtime, nodes: &NodeNames, history: &History) -> LongGap {
        let mut outcomes = BTreeMap::new();
        let mut requests = vec![];
        for (operation, invoked, completed) in history.pairs() {
            if (downtime.from..downtime.until).contains(&invoked.time) {
                let outcome = outcome_in_words(completed, "ok, but only after the gap");
                *outcomes.entry(outcome).or_default() += 1;
                requests.push((nodes[operation.node].to_owned(), invoked.time));
            }
        }
        LongGap {
            downtime,
            outcomes,
            from_minority: BTreeMap::new(),
            within_majority: BTreeMap::new(),
            requests,
        }
    }

    /// Counts `message`, if the majority received it in the gap or shortly before.
    fn add_message(&mut self, message: &MessageRef, nodes: &NodeNames) {
        let Downtime { window, from, until } = &self.downtime;
        let is_near = message.delivered().is_some_and(|at| at + LEAD_TIME >= *from && at < *until);
        if !is_near || !is_among(&window.majority, message.dest, nodes) {
            return;
        }
        if is_among(&window.minority, message.src, nodes) {
            *self.from_minority.entry(message.type_name()).or_default() += 1;
        } else if is_among(&window.majority, message.src, nodes) {
            *self.within_majority.entry(message.type_name()).or_default() += 1;
        }
    }
}

fn is_among(side: &[String], endpoint: Endpoint, nodes: &NodeNames) -> bool {
    side.iter().any(|name| *name == *nodes.of_endpoint(endpoint))
}

fn fault_in_words(window: &DowntimeWindow) -> String {
    let minority = joined(window.minority.iter(), "and");
    let failed = window.failed;
    if let Some(bridge) = &window.bridge {
        format!("from {failed} on, {minority} could exchange messages only with {bridge}")
    } else if let Some(rejoins) = window.rejoins {
        format!("{minority} had no connection from {failed}, and rejoined at {rejoins}")
    } else {
        format!("from {failed} on, {minority} could send messages, but received none")
    }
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
        let statement = format!("no operation succeeded for {} ms", self.downtime.millis());
        let mut paragraph = Paragraph::why(statement, *from);
        paragraph.line(fault_in_words(window));
        paragraph.line(format!(
            "the majority {} stayed connected, so it must keep working, but the downtime started at {from}",
            listed(window.majority.iter())
        ));
        paragraph.lines.extend(describe_outcomes(&self.outcomes, "request", "in that time"));

        let minority = joined(window.minority.iter(), "and");
        let from_minority = types_in_words(&self.from_minority);
        let within_majority = types_in_words(&self.within_majority);
        paragraph.line(format!("from {minority}, the majority received {from_minority}"));
        paragraph.line(format!("from each other, its nodes received {within_majority}"));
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
