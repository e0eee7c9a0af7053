//! A liveness check that sends test requests (*probes*) to a single node of a healthy cluster. That node must answer.
//!
//! A node that fails every probe may be stuck. But it may also be a correct follower, in a design where only the leader
//! serves requests. To find out, the check probes the other nodes. If two of them complete every probe, at least one of
//! the two is a follower. So followers do serve requests, and the original node is stuck.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use super::frequencies::{describe_outcomes, outcome_in_words};
use super::refusals::progress_test;
use crate::json::value::JsonValue;
use crate::record::classification::liveness_probes;
use crate::record::history::History;
use crate::record::liveness::LivenessStart;
use crate::record::membership::MembershipHistory;
use crate::record::partitions::PartitionRecord;
use crate::text::listed;
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};

/// The results of probing one node alone, and then its peers.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct OneNode {
    node: String,
    /// When the faults ended.
    from: Time,
    limit_seconds: f64,
    /// How often the node's probes failed in each way.
    outcomes: BTreeMap<String, u64>,
    /// The peers that completed every probe.
    serving: Vec<String>,
    /// The time from the start of the check to the node's first success, if it had one within the limit.
    #[serde(skip)]
    pub first_success: Option<Duration>,
    #[serde(skip)]
    has_peer_succeeded: bool,
    #[serde(skip)]
    has_fixed_members: bool,
}

impl OneNode {
    /// Evaluates the probes. Returns `None` unless the check targeted a single node.
    pub fn of(start: &LivenessStart, history: &History) -> Option<OneNode> {
        let mut results = OneNode {
            node: start.solo.clone()?,
            from: start.at,
            limit_seconds: start.limit.as_secs_f64(),
            outcomes: BTreeMap::new(),
            serving: vec![],
            first_success: None,
            has_peer_succeeded: false,
            has_fixed_members: MembershipHistory::of(history).is_none(),
        };

        // For each peer, whether it has completed every probe so far.
        let mut peers: BTreeMap<&String, bool> = BTreeMap::new();
        let shows_progress = progress_test(history);
        for (operation, _, completed) in liveness_probes(history) {
            // In a single-node check, `majority` holds the names of all nodes.
            let name = start.majority.get(operation.node)?;
            let success = completed.filter(|event| shows_progress(event));
            let delay = success.map(|success| success.time.since(start.at));
            if *name != results.node {
                *peers.entry(name).or_insert(true) &= success.is_some();
                results.has_peer_succeeded |= success.is_some();
            } else if let Some(delay) = delay.filter(|delay| *delay <= start.limit) {
                results.first_success.get_or_insert(delay);
            } else {
                let outcome = outcome_in_words(completed, "ok, but too late");
                *results.outcomes.entry(outcome).or_default() += 1;
            }
        }

        peers.retain(|_, has_completed_all| *has_completed_all);
        results.serving = peers.into_keys().cloned().collect();
        Some(results)
    }

    pub fn is_live(&self) -> bool {
        self.first_success.is_some() || (self.has_peer_succeeded && self.serving.len() < 2)
    }

    /// Summarises the results: `n2 answered after 0.412 s, at most 10 s`.
    pub fn summary(&self) -> String {
        let OneNode { node, limit_seconds: limit, .. } = self;
        match self.first_success.map(|time| time.as_secs_f64()) {
            Some(seconds) => format!("{node} answered after {seconds:.3} s, at most {limit} s"),
            None if self.is_live() => {
                format!(
                    "{node} completed no request in time, which is allowed if only the leader accepts them"
                )
            }
            None => format!("{node} completed no request within {limit} s in a healthy cluster"),
        }
    }
}

impl Reason for OneNode {
    fn noun(&self) -> &'static str {
        "liveness violation"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let OneNode { node, from, limit_seconds, outcomes, serving, .. } = self;
        let mut paragraph = Paragraph::why(format!("{node} did not serve requests in time"), *from);
        let nodes = if self.has_fixed_members { "nodes" } else { "members" };
        paragraph.line(format!(
            "from {from} on, all {nodes} were running and connected, and for {limit_seconds} s only {node} got requests"
        ));
        paragraph.lines.extend(describe_outcomes(outcomes, "request", &format!("to {node}")));
        paragraph.line(match serving.is_empty() {
            true => "afterwards, no other node completed a request either".to_owned(),
            false => format!(
                "afterwards, {} completed every request, so the cluster works, and not only at a leader",
                listed(serving.iter())
            ),
        });
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = format!("the first request to {} after the faults", self.node);
        Focus { words, messages: FocusMessages::AskedAt(vec![(self.node.clone(), self.from)]) }
    }
}
