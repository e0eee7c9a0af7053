//! The liveness check: once the faults have ended, a bare majority of the nodes must answer requests in time.
//!
//! The safety checks alone would accept a cluster that rejects every request. But no protocol can guarantee progress
//! during faults. So the workbench ends the faults first. Then, every 0.2 s, it sends the majority a request (a
//! *probe*). Each kind of operation must succeed at least once within the time limit:
//!
//! ```text
//! 4.0 s  the faults end, and only n0 and n2 can communicate
//! 4.0 s  probe at n0: error 11
//! 4.2 s  probe at n2: error 11
//! 4.4 s  probe at n0: ok          the majority has answered after 0.4 s
//! ```
//!
//! The idea comes from the liveness mode of TigerBeetle's simulator.

use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::time::Duration;

use super::no_progress::NoProgress;
use super::one_node::OneNode;
use super::refusals::progress_test;
use super::{Check, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::classification::liveness_probes;
use crate::record::history::History;
use crate::record::liveness::{LivenessStart, liveness_start};
use crate::text::{joined, listed};
use crate::workload::explanation::Explanation;

/// Whether `history` has a liveness check, and the cluster passed it.
pub fn has_passed_liveness_check(history: &History) -> bool {
    Liveness::check(history).is_some_and(|liveness| liveness.is_live())
}

#[derive(Debug)]
pub struct Liveness {
    start: LivenessStart,
    /// How long each kind of operation took to succeed for the first time, measured from the start of the check.
    successes: BTreeMap<&'static str, Option<Duration>>,
    /// The results, if the check targeted a single node instead of a majority. They take precedence over `successes`.
    one_node: Option<OneNode>,
}

impl Liveness {
    /// Evaluates the probes. Returns `None` if the run had no liveness check.
    pub fn check(history: &History) -> Option<Liveness> {
        let start = liveness_start(history)?;
        let mut successes = BTreeMap::new();
        let shows_progress = progress_test(history);
        for (_, invoked, completed) in liveness_probes(history) {
            let first: &mut Option<Duration> = successes.entry(invoked.f).or_default();
            if let Some(success) = completed.filter(|event| shows_progress(event)) {
                let delay = success.time.since(start.at);
                *first = Some(first.map_or(delay, |earlier| earlier.min(delay)));
            }
        }
        let one_node = OneNode::of(&start, history);
        Some(Liveness { start, successes, one_node })
    }

    fn missing(&self) -> Vec<&'static str> {
        let is_late = |first: Option<Duration>| first.is_none_or(|first| first > self.start.limit);
        self.successes.iter().filter(|(_, first)| is_late(**first)).map(|(f, _)| *f).collect()
    }

    fn is_live(&self) -> bool {
        self.one_node.as_ref().map_or_else(|| self.missing().is_empty(), OneNode::is_live)
    }

    /// How long it took until every kind of operation had succeeded, if that happened.
    fn recovery(&self) -> Option<Duration> {
        if let Some(one_node) = &self.one_node {
            return one_node.first_success;
        }
        self.successes
            .values()
            .try_fold(Duration::ZERO, |latest, first| Some(latest.max((*first)?)))
    }

    /// Summarises the results: `the majority n0, n2 answered after 0.412 s, at most 5 s`.
    fn summary(&self) -> String {
        if let Some(one_node) = &self.one_node {
            return one_node.summary();
        }
        let majority = listed(self.start.majority.iter());
        let limit = self.start.limit.as_secs_f64();
        match self.recovery().filter(|_| self.is_live()).map(|time| time.as_secs_f64()) {
            Some(seconds) => {
                format!("the majority {majority} answered after {seconds:.3} s, at most {limit} s")
            }
            None => {
                let missing = joined(self.missing().iter(), "or");
                format!("the majority {majority} completed no {missing} within {limit} s")
            }
        }
    }
}

impl Check for Liveness {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        if self.is_live() {
            return None;
        }
        Some((Finding::NO_PROGRESS, format!("After the faults, {}", self.summary())))
    }

    fn row(&self) -> (&'static str, String) {
        ("Liveness", self.summary())
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        let seconds = |time: Duration| Edn::Float(time.as_secs_f64());
        let liveness = Edn::map([
            ("valid?", Edn::Bool(self.is_live())),
            ("majority", Edn::list(self.start.majority.iter().map(String::as_str))),
            ("limit", seconds(self.start.limit)),
            ("measured", self.recovery().map_or(Edn::Nil, seconds)),
        ]);
        Some(("liveness", liveness))
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        Ok(match &self.one_node {
            Some(one_node) => Explanation::new([one_node.clone()], []),
            None => Explanation::new(
                [NoProgress::find(&self.start, self.missing(), nodes, history, journal)?],
                [],
            ),
        })
    }
}
