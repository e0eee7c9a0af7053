//! Checks that the cluster acknowledges the last requested membership change once the faults have ended.
//!
//! Without this check, a cluster could pass by never changing its members. This check doesn't verify that an
//! acknowledged change really happened. Instead, the workbench destroys the removed nodes. If the cluster still needs
//! those nodes, other checks will find a problem.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde::Serialize;

use super::frequencies::describe_outcomes;
use super::{Check, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::faults::MembershipEvent;
use crate::record::history::History;
use crate::record::membership::{MembershipHistory, membership_events};
use crate::record::partitions::PartitionRecord;
use crate::text::{counted, listed};
use crate::time::Time;
use crate::workload::explanation::{Explanation, Focus, FocusMessages, Paragraph, Reason};

#[derive(Debug)]
pub struct Reconfigurations {
    history: MembershipHistory,
    stall: Option<Stall>,
}

/// A membership change that was requested, but not acknowledged in time.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
struct Stall {
    old_members: Vec<String>,
    new_members: Vec<String>,
    requested: Time,
    /// When the faults ended.
    since: Time,
    until: Time,
    /// How often each outcome occurred, among the attempts that were made after the faults.
    outcomes: BTreeMap<String, u64>,
    last_change: Option<LastChange>,
    /// The nodes that may have received the request: the initial members, and the members of every requested change.
    #[serde(skip)]
    involved: Vec<String>,
}

/// The last acknowledged membership change. Acknowledging a change too early can leave a cluster stuck.
#[derive(Debug, Clone, Serialize)]
pub(super) struct LastChange {
    requested: Time,
    acknowledged: Time,
    node: String,
    members: Vec<String>,
}

impl LastChange {
    pub fn of(history: &MembershipHistory) -> Option<LastChange> {
        let change = history.acknowledged().last()?.clone();
        let (acknowledged, node) = (change.until?, change.acknowledged_by?);
        Some(LastChange { requested: change.from, acknowledged, node, members: change.members })
    }

    pub fn in_words(&self) -> String {
        let LastChange { requested, acknowledged, node, members } = self;
        format!(
            "at {acknowledged}, {node} acknowledged the change to {} that was requested at {requested}, so the cluster \
             must work without the removed nodes",
            listed(members.iter())
        )
    }
}

impl Reconfigurations {
    /// Returns `None` if the cluster's membership is fixed in this run.
    pub fn check(history: &History) -> Option<Reconfigurations> {
        let members = MembershipHistory::of(history)?;
        let stall = match (membership_events(history).pop(), members.changes.last()) {
            (Some((until, MembershipEvent::Stalled { since, outcomes })), Some(change)) => {
                let proposed = members.changes.iter().flat_map(|change| &change.members);
                Some(Stall {
                    old_members: members.last_members().to_vec(),
                    new_members: change.members.clone(),
                    requested: change.from,
                    since,
                    until,
                    outcomes,
                    last_change: LastChange::of(&members),
                    involved: proposed.chain(&members.initial).cloned().collect(),
                })
            }
            _ => None,
        };
        Some(Reconfigurations { history: members, stall })
    }
}

impl Stall {
    fn summary(&self) -> String {
        let (members, seconds) =
            (listed(self.new_members.iter()), self.until.since(self.since).as_secs());
        format!("the change to {members} was not acknowledged within {seconds} s")
    }
}

impl Check for Reconfigurations {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        let line = format!("After the faults, {}", self.stall.as_ref()?.summary());
        Some((Finding::STALLED_RECONFIGURATION, line))
    }

    fn row(&self) -> (&'static str, String) {
        let [first, last] =
            [&self.history.initial, self.history.last_members()].map(|nodes| listed(nodes.iter()));
        let words = match (self.history.acknowledged().count(), &self.stall) {
            (_, Some(stall)) => format!("{last}; {}", stall.summary()),
            (0, None) => format!("{first} throughout"),
            (changes, None) => {
                format!("{first} at first, and {last} after {}", counted(changes, "change"))
            }
        };
        ("Members", words)
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        let entry = Edn::map([
            ("valid?", Edn::Bool(self.stall.is_none())),
            ("requested", (self.history.changes.len() as u64).into()),
            ("acknowledged", (self.history.acknowledged().count() as u64).into()),
            ("members", Edn::list(self.history.last_members().iter().map(String::as_str))),
        ]);
        Some(("membership", entry))
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new(self.stall.clone(), []))
    }
}

impl Reason for Stall {
    fn noun(&self) -> &'static str {
        "stalled reconfiguration"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let Stall { requested, since, until, outcomes, .. } = self;
        let [old, new] = [&self.old_members, &self.new_members].map(|nodes| listed(nodes.iter()));
        let mut paragraph = Paragraph::why("the members did not change".to_owned(), *requested);
        paragraph.lines.extend(self.last_change.as_ref().map(LastChange::in_words));
        paragraph.line(format!(
            "at {requested}, the workbench asked to change the members from {old} to {new}"
        ));
        paragraph.line(format!(
            "from {since} on, all these nodes were running and connected, but none sent reconfigure_ok by {until}"
        ));
        paragraph.lines.extend(describe_outcomes(outcomes, "attempt", "(at each node in turn)"));
        paragraph
    }

    fn focus(&self) -> Focus {
        let asked = self.involved.iter().map(|node| (node.clone(), self.requested));
        let words = "the first request for the change".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(asked.collect()) }
    }

    // No outage is to blame, because all outages had ended before the check started waiting for the acknowledgement.
    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }
}
