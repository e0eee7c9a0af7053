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

use serde::Serialize;

use super::frequencies::{Exchanges, MAX_OUTCOME_CHARS, most_frequent, outcome_in_words};
use super::one_node::OneNode;
use super::reconfiguration::LastChange;
use super::run_workload::progress_test;
use super::{Check, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::endpoint::Endpoint;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::liveness_probes;
use crate::record::history::History;
use crate::record::liveness::{LivenessStart, liveness_start};
use crate::record::membership::MembershipHistory;
use crate::record::message::read_messages;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, joined, listed};
use crate::time::Time;
use crate::workload::explanation::{
    Explanation, Focus, FocusMessages, Paragraph, Reason, not_shown,
};

const MAX_SHOWN: usize = 3;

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
            let ok = completed.filter(|event| shows_progress(event));
            let first: &mut Option<Duration> = successes.entry(invoked.f).or_default();
            *first = first.iter().copied().chain(ok.map(|ok| ok.time.since(start.at))).min();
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
        let (majority, limit) =
            (listed(self.start.majority.iter()), self.start.limit.as_secs_f64());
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

    fn no_progress(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<NoProgress> {
        let LivenessStart { at: from, majority, limit, .. } = &self.start;
        let (from, missing) = (*from, self.missing());
        let mut majority: BTreeMap<String, NodeActivity> =
            majority.iter().map(|name| (name.clone(), NodeActivity::default())).collect();
        for (operation, invoked, completed) in liveness_probes(history) {
            let node = majority.get_mut(&nodes[operation.node]);
            if let Some(node) = node.filter(|_| missing.contains(&invoked.f)) {
                *node
                    .outcomes
                    .entry(outcome_in_words(completed, "ok, but too late"))
                    .or_default() += 1;
                node.first_probe.get_or_insert(invoked.time);
            }
        }
        let membership = MembershipHistory::of(history);
        let is_member = |name: &str| {
            membership
                .as_ref()
                .is_none_or(|history| history.last_members().iter().any(|member| member == name))
        };
        read_messages(nodes, journal, &mut |message| {
            if let Endpoint::Service(_) = message.src
                && message.sent >= from
                && let Some(caller) = majority.get_mut(&*nodes.of_endpoint(message.dest))
            {
                caller.exchanges.add_reply(&message);
            }
            let is_during_check = message.sent >= from && message.sent.since(from) <= *limit;
            let is_to_majority = majority.contains_key(&*nodes.of_endpoint(message.dest));
            let sender = majority.get_mut(&*nodes.of_endpoint(message.src));
            let Some(sender) = sender.filter(|_| is_during_check) else { return };
            if let Endpoint::Node(dest) = message.dest
                && !is_member(&nodes[dest])
            {
                let description = format!("{} to {}", message.type_name(), &nodes[dest]);
                *sender.sent_to_others.entry(description).or_default() += 1;
            }
            if let Endpoint::Service(_) = message.dest {
                *sender.calls.entry(message.type_name()).or_default() += 1;
                sender.exchanges.add_request(&message);
            } else if is_to_majority {
                *sender.sent.entry(message.type_name()).or_default() += 1;
            }
        })?;
        let isolated = nodes.iter().filter(|name| is_member(name) && !majority.contains_key(*name));
        let isolated = isolated.map(str::to_owned).collect();
        let last_change = membership.as_ref().and_then(LastChange::of);
        Ok(NoProgress {
            from,
            limit_seconds: limit.as_secs_f64(),
            missing,
            majority,
            isolated,
            last_change,
        })
    }
}

impl Check for Liveness {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        (!self.is_live())
            .then(|| (Finding::NO_PROGRESS, format!("After the faults, {}", self.summary())))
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

    fn reads_journal(&self) -> bool {
        true
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        Ok(match &self.one_node {
            Some(one_node) => Explanation::new([one_node.clone()], []),
            None => Explanation::new([self.no_progress(nodes, history, journal)?], []),
        })
    }
}

/// A majority that did not answer in time.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
struct NoProgress {
    /// When the faults ended.
    from: Time,
    limit_seconds: f64,
    /// The kinds of operation that did not succeed in time.
    missing: Vec<&'static str>,
    majority: BTreeMap<String, NodeActivity>,
    isolated: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_change: Option<LastChange>,
}

/// What a node of the majority did during the check.
#[derive(Debug, Default, Serialize)]
struct NodeActivity {
    /// How often the node's probes had each outcome. Includes only the kinds of operation in `NoProgress::missing`.
    outcomes: BTreeMap<String, u64>,
    /// How many messages of each type the node sent within the majority.
    sent: BTreeMap<String, u64>,
    /// How many messages of each type the node sent to services.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    calls: BTreeMap<String, u64>,
    /// How many messages the node sent to nodes outside the cluster's current membership, by type and receiver.
    #[serde(rename = "sent-to-others", skip_serializing_if = "BTreeMap::is_empty")]
    sent_to_others: BTreeMap<String, u64>,
    #[serde(skip)]
    exchanges: Exchanges,
    #[serde(skip)]
    first_probe: Option<Time>,
}

impl Reason for NoProgress {
    fn noun(&self) -> &'static str {
        "liveness violation"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let NoProgress { from, limit_seconds, missing, majority, isolated, last_change } = self;
        // If the nodes talk only to services, they need no quorum, so don't mention a majority.
        let uses_only_services = majority.values().all(|node| node.sent.is_empty())
            && majority.values().any(|node| !node.calls.is_empty());
        let who = if uses_only_services { "nodes" } else { "majority" };
        let mut paragraph = Paragraph::new(format!("Why the {who} did not answer in time"), *from);
        let (names, missing) = (listed(majority.keys()), joined(missing.iter(), "or"));
        let others = match isolated.as_slice() {
            [] => String::new(),
            [node] => format!(", while {node} was cut off"),
            nodes => format!(", while {} were cut off", listed(nodes.iter())),
        };
        let failure = format!("no {missing} succeeded in the next {limit_seconds} s");
        paragraph.lines.extend(last_change.as_ref().map(LastChange::in_words));
        if uses_only_services {
            paragraph.line(format!(
                "from {from} on, every node could reach the services, but {failure}"
            ));
        } else {
            paragraph.line(format!(
                "from {from} on, the majority {names} was running and connected{others}"
            ));
            paragraph.line(format!("a majority must be able to make progress, but {failure}"));
        }
        for (name, node) in majority.iter().take(MAX_SHOWN) {
            let NodeActivity { outcomes, sent, calls, exchanges, .. } = node;
            if !outcomes.is_empty() {
                let probes = counted(outcomes.values().sum::<u64>(), "request");
                let outcomes = most_frequent(outcomes, MAX_OUTCOME_CHARS);
                paragraph.line(format!("{probes} to {name}: {outcomes}"));
            }
            if sent.is_empty() && !calls.is_empty() {
                paragraph.line(format!("to services, {name} sent {}", most_frequent(calls, ID)));
                paragraph
                    .lines
                    .extend(exchanges.most_repeated().map(|repeated| format!("{name} {repeated}")));
            } else if majority.len() > 1 {
                let sent = if sent.is_empty() { "nothing".into() } else { most_frequent(sent, ID) };
                paragraph.line(format!("within the majority, {name} sent {sent}"));
            }
            if !node.sent_to_others.is_empty() {
                let sent = most_frequent(&node.sent_to_others, 2 * ID);
                paragraph.line(format!("to nodes that are not members, {name} sent {sent}"));
            }
        }
        let others = majority.len().saturating_sub(MAX_SHOWN);
        paragraph.lines.extend(not_shown(others, "more node"));
        paragraph
    }

    fn focus(&self) -> Focus {
        let first =
            self.majority.iter().filter_map(|(name, node)| Some((name.clone(), node.first_probe?)));
        let words = "the first requests after the faults".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(first.collect()) }
    }
}
