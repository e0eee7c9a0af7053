//! Explains a failed liveness check, by showing what each node of the majority did in that time.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde::Serialize;

use super::frequencies::{
    Exchanges, describe_outcomes, most_frequent, outcome_in_words, types_in_words,
};
use super::reconfiguration::LastChange;
use crate::endpoint::Endpoint;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::liveness_probes;
use crate::record::history::History;
use crate::record::liveness::LivenessStart;
use crate::record::membership::MembershipHistory;
use crate::record::message::{MessageRef, read_messages};
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, joined, listed};
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason, not_shown};

const MAX_SHOWN: usize = 3;

/// A majority that did not serve requests in time.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct NoProgress {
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

impl NoProgress {
    /// `missing` lists the kinds of operation that did not succeed in time.
    pub fn find(
        start: &LivenessStart,
        missing: Vec<&'static str>,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<NoProgress> {
        let membership = MembershipHistory::of(history);
        let members = match &membership {
            Some(membership) => membership.last_members().to_vec(),
            None => nodes.iter().map(str::to_owned).collect(),
        };
        let majority = start.majority.iter().map(|name| (name.clone(), NodeActivity::default()));
        let mut observer = Observer { start, nodes, members, majority: majority.collect() };

        observer.add_probes(history, &missing);
        read_messages(nodes, journal, &mut |message| {
            observer.add_reply_of_service(&message);
            observer.add_sent(&message);
        })?;

        Ok(NoProgress {
            from: start.at,
            limit_seconds: start.limit.as_secs_f64(),
            missing,
            isolated: observer.isolated_members(),
            majority: observer.majority,
            last_change: membership.as_ref().and_then(LastChange::of),
        })
    }

    /// If the nodes talk only to services, they need no quorum, so the explanation mentions no majority.
    fn uses_only_services(&self) -> bool {
        self.majority.values().all(|node| node.sent.is_empty())
            && self.majority.values().any(|node| !node.calls.is_empty())
    }

    /// Sums the nodes' outcomes. A line for each node would push the run's events off the screen.
    fn outcomes(&self) -> BTreeMap<String, u64> {
        let mut outcomes = BTreeMap::new();
        for (outcome, count) in self.majority.values().flat_map(|node| &node.outcomes) {
            *outcomes.entry(outcome.clone()).or_default() += count;
        }
        outcomes
    }
}

/// Collects the activity of the majority's nodes from the history and the journal.
struct Observer<'a> {
    start: &'a LivenessStart,
    nodes: &'a NodeNames,
    /// The cluster's members at the end of the run.
    members: Vec<String>,
    majority: BTreeMap<String, NodeActivity>,
}

impl Observer<'_> {
    fn add_probes(&mut self, history: &History, missing: &[&str]) {
        for (operation, invoked, completed) in liveness_probes(history) {
            if missing.contains(&invoked.f)
                && let Some(node) = self.majority.get_mut(&self.nodes[operation.node])
            {
                let outcome = outcome_in_words(completed, "ok, but too late");
                *node.outcomes.entry(outcome).or_default() += 1;
                node.first_probe.get_or_insert(invoked.time);
            }
        }
    }

    fn add_reply_of_service(&mut self, message: &MessageRef) {
        if let Endpoint::Service(_) = message.src
            && message.sent >= self.start.at
            && let Some(caller) = self.majority.get_mut(&*self.nodes.of_endpoint(message.dest))
        {
            caller.exchanges.add_reply(message);
        }
    }

    /// Counts `message`, if a node of the majority sent it during the check.
    fn add_sent(&mut self, message: &MessageRef) {
        let LivenessStart { at, limit, .. } = *self.start;
        if message.sent < at || message.sent.since(at) > limit {
            return;
        }
        let dest = self.nodes.of_endpoint(message.dest);
        let is_to_majority = self.majority.contains_key(&*dest);
        let is_to_outsider = matches!(message.dest, Endpoint::Node(_)) && !self.is_member(&dest);
        let Some(sender) = self.majority.get_mut(&*self.nodes.of_endpoint(message.src)) else {
            return;
        };

        if is_to_outsider {
            let description = format!("{} to {dest}", message.type_name());
            *sender.sent_to_others.entry(description).or_default() += 1;
        }
        if let Endpoint::Service(_) = message.dest {
            *sender.calls.entry(message.type_name()).or_default() += 1;
            sender.exchanges.add_request(message);
        } else if is_to_majority {
            *sender.sent.entry(message.type_name()).or_default() += 1;
        }
    }

    fn is_member(&self, name: &str) -> bool {
        self.members.iter().any(|member| member == name)
    }

    fn isolated_members(&self) -> Vec<String> {
        self.nodes
            .iter()
            .filter(|name| self.is_member(name) && !self.majority.contains_key(*name))
            .map(str::to_owned)
            .collect()
    }
}

impl NodeActivity {
    /// `has_peers` says whether the majority has other nodes.
    fn describe(&self, name: &str, has_peers: bool) -> Vec<String> {
        let NodeActivity { sent, calls, sent_to_others, exchanges, .. } = self;
        let mut lines = vec![];
        if sent.is_empty() && !calls.is_empty() {
            lines.push(format!("to services, {name} sent {}", most_frequent(calls, ID)));
            if let Some(repeated) = exchanges.most_repeated() {
                lines.push(format!("{name} {repeated}"));
            }
        } else if has_peers && sent.is_empty() {
            // Counts by type would make a refusal look like a success, and the story has the messages themselves.
            lines.push(format!("within the majority, {name} sent {}", types_in_words(sent)));
        }

        if !sent_to_others.is_empty() {
            let sent = most_frequent(sent_to_others, 2 * ID);
            lines.push(format!("to nodes that are not members, {name} sent {sent}"));
        }
        lines
    }
}

impl Reason for NoProgress {
    fn noun(&self) -> &'static str {
        "liveness violation"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let NoProgress { from, limit_seconds, .. } = self;
        let (who, situation) = if self.uses_only_services() {
            ("nodes", "every node could reach the services".to_owned())
        } else {
            let names = listed(self.majority.keys());
            ("majority", format!("the majority {names} was running and connected"))
        };
        let missing = joined(self.missing.iter(), "or");

        let statement = format!("the {who} did not serve requests in time");
        let mut paragraph = Paragraph::why(statement, *from);
        paragraph.lines.extend(self.last_change.as_ref().map(LastChange::in_words));
        paragraph.line(format!(
            "from {from} on, {situation}, but no {missing} succeeded in the next {limit_seconds} s"
        ));
        let noun = format!("{missing} request");
        paragraph.lines.extend(describe_outcomes(&self.outcomes(), &noun, "in that time"));

        let has_peers = self.majority.len() > 1;
        let nodes = self.majority.iter().map(|(name, node)| node.describe(name, has_peers));
        let mut nodes = nodes.filter(|lines| !lines.is_empty());
        paragraph.lines.extend(nodes.by_ref().take(MAX_SHOWN).flatten());
        paragraph.lines.extend(not_shown(nodes.count(), "more node"));
        paragraph
    }

    fn focus(&self) -> Focus {
        let first =
            self.majority.iter().filter_map(|(name, node)| Some((name.clone(), node.first_probe?)));
        let words = "the first requests after the faults".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(first.collect()) }
    }
}
