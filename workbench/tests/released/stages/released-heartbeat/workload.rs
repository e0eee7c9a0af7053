//! The workload `failure-detector`: a node suspects exactly the nodes that it can't reach.
//!
//! No detector notices a change at once, so an answer is judged only if no fault has started or ended for a while. For
//! example, if n1 is down from 10 s to 30 s, the others must suspect it from 18 s to 30 s, and must trust it from 38 s.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use workbench::custom::{FaultKind, History, Operation, Random, Violation, Workload};

/// How long a detector may be wrong after the start of the run, and after the start or end of any fault.
const GRACE_PERIOD: Duration = Duration::from_secs(8);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Suspects,
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    SuspectsOk { nodes: BTreeSet<String> },
}

pub struct FailureDetector;

impl Workload for FailureDetector {
    const NAME: &str = "failure-detector";
    const MAY_KEEP_REFUSING: bool = false;
    const FINAL_REQUESTS_COME_LAST: bool = false;
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Suspects
    }

    fn final_requests() -> Vec<Request> {
        vec![Request::Suspects]
    }

    fn check(history: &History<Self>) -> Result<(), Violation> {
        let mut has_detected_failure = false;
        for (operation, Response::SuspectsOk { nodes: suspects }) in history.responses() {
            let Some(cluster) = StableCluster::during(operation, history) else { continue };
            cluster.check(&operation.node, suspects).map_err(|violation| {
                let since = cluster.since.as_secs_f64();
                let note = format!("the grace period, which started at {since:.3} s, was over");
                violation.with_note(note).with(operation)
            })?;
            has_detected_failure |= !cluster.cut_off_from(&operation.node).is_empty();
        }
        if !has_detected_failure {
            return Err(Violation::untested("completeness, because no answer had to list a node"));
        }
        Ok(())
    }
}

/// The true state of a cluster whose faults haven't changed for the grace period.
struct StableCluster<'a> {
    since: Duration,
    nodes: BTreeSet<&'a str>,
    faults: Vec<&'a FaultKind>,
}

impl<'a> StableCluster<'a> {
    /// Returns `None` if any answer to `operation` is acceptable.
    fn during(
        operation: &Operation<FailureDetector>,
        history: &'a History<FailureDetector>,
    ) -> Option<Self> {
        let now = operation.end?;
        let changes = history.faults().iter().flat_map(|fault| [Some(fault.start), fault.end]);
        let since = changes.flatten().filter(|time| *time <= now).max().unwrap_or_default();
        let active = history.faults().iter().filter(|fault| fault.is_active_at(now));
        let faults: Vec<_> = active.map(|fault| &fault.kind).collect();
        // A hold may delay only some messages, so its link neither works nor is cut.
        let has_hold = faults.iter().any(|fault| matches!(fault, FaultKind::Hold { .. }));
        let nodes = history.nodes().iter().map(String::as_str).collect();
        (since + GRACE_PERIOD <= operation.start && !has_hold).then_some(StableCluster {
            since,
            nodes,
            faults,
        })
    }

    fn check(&self, observer: &'a str, suspects: &BTreeSet<String>) -> Result<(), Violation> {
        let violation = |message: String| Err(Violation::new(message));
        let connected = self.connected_to(observer);
        for node in suspects.iter().map(String::as_str) {
            if !self.nodes.contains(node) {
                return violation(format!("{observer} suspects {node:?}, which is not a node"));
            }
            if connected.contains(node) {
                let how =
                    if self.works_both_ways(observer, node) { "" } else { " through other nodes" };
                return violation(format!(
                    "accuracy: {observer} suspects {node}, which is running and reachable{how}"
                ));
            }
        }
        for node in self.cut_off_from(observer) {
            if !suspects.contains(node) {
                let state = self.outage(node).unwrap_or("unreachable");
                return violation(format!(
                    "completeness: {observer} doesn't suspect {node}, which is {state}"
                ));
            }
        }
        Ok(())
    }

    /// The nodes that `observer` must trust. Their links must work both ways, because a detector may need replies.
    fn connected_to(&self, observer: &'a str) -> BTreeSet<&'a str> {
        self.with_path_to(observer, |from, to| self.works_both_ways(from, to))
    }

    /// The nodes that `observer` must suspect, because no message from them can reach it, even indirectly.
    fn cut_off_from(&self, observer: &'a str) -> BTreeSet<&'a str> {
        &self.nodes - &self.with_path_to(observer, |from, to| self.works(from, to))
    }

    fn with_path_to(
        &self,
        goal: &'a str,
        has_link: impl Fn(&str, &str) -> bool,
    ) -> BTreeSet<&'a str> {
        let (mut found, mut pending) = (BTreeSet::from([goal]), vec![goal]);
        while let Some(to) = pending.pop() {
            for &from in &self.nodes {
                if has_link(from, to) && found.insert(from) {
                    pending.push(from);
                }
            }
        }
        found
    }

    fn works_both_ways(&self, one: &str, other: &str) -> bool {
        self.works(one, other) && self.works(other, one)
    }

    fn works(&self, sender: &str, receiver: &str) -> bool {
        let is_cut = |fault: &&FaultKind| matches!(fault, FaultKind::Cut { from, to } if from == sender && to == receiver);
        self.outage(sender).is_none() && !self.faults.iter().any(is_cut)
    }

    /// The state of `node`, unless it is running.
    fn outage(&self, node: &str) -> Option<&'static str> {
        self.faults.iter().find_map(|fault| match fault {
            FaultKind::Kill(name) | FaultKind::Destruction(name) if name == node => Some("down"),
            FaultKind::Pause(name) if name == node => Some("paused"),
            _ => None,
        })
    }
}
