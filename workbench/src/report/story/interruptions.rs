//! Finds the *outages* (kills and pauses) that hit a node while it was executing an operation involved in a violation.

use std::cmp::Reverse;

use world::record::history::{History, Kind};
use world::record::outages::Outage;
use world::time::Time;

use super::line::{Importance, Line};
use crate::output::run_info::RunInfo;
use crate::report::violation::{FirstViolation, Symptom};

/// How the outages of a run relate to its violation.
pub(crate) struct Interruptions<'a> {
    /// For each operation in the violation, the first outage that interrupted it, if any.
    /// The list starts with the outages that hit an operation whose outcome is unknown.
    pub outages: Vec<&'a Outage>,
    /// When the evidence for the violation was complete, or `Time::MAX` if that is unknown.
    pub evidence_end: Time,
    /// When the last read revealed the violation, which can be long after the operations involved.
    revealed_at: Time,
    symptoms: Vec<Symptom>,
    info: &'a RunInfo,
}

impl<'a> Interruptions<'a> {
    pub fn of(violation: Option<&FirstViolation>, info: &'a RunInfo, history: &History) -> Self {
        let mut operations =
            violation.map_or(vec![], |violation| violation.operations(info, history));
        operations.sort_by_key(|(.., end)| end.is_some_and(|end| end.kind != Kind::Info));
        let (mut outages, mut ends) = (vec![], vec![]);
        for (operation, invoked, completed) in operations {
            let end = completed.map_or(Time::MAX, |event| event.time);
            ends.push(end);
            let first = info.outages.iter().find(|outage| {
                outage.node == info.nodes[operation.node]
                    && (invoked.time..end).contains(&outage.from)
            });
            outages.extend(first.filter(|first| !outages.contains(first)));
        }
        let symptoms = violation.map_or(vec![], |violation| violation.symptoms(info, history));
        ends.extend(symptoms.iter().map(|symptom| symptom.at));
        let evidence_end = ends.into_iter().max().unwrap_or(Time::MAX);
        let [_, last_read] =
            violation.map_or([Time::MAX; 2], |violation| violation.period(info, history));
        let revealed_at = evidence_end.max(last_read);
        Interruptions { outages, evidence_end, revealed_at, symptoms, info }
    }

    /// Marks each line in `faults` as essential if it describes one of these outages. Essential lines are never cut.
    pub(super) fn make_essential(&self, faults: &mut [Line]) {
        for line in faults {
            if self.outages.iter().any(|outage| outage.from == line.time) {
                line.importance = Importance::Essential;
            }
        }
    }

    /// The kills that may explain the violation, since a killed node keeps only what is on its disk. The result has at
    /// most one kill per node, and `(2, 0)` means the first kill of node 2.
    ///
    /// If the explanation has `mentioned` outages, only the kills among them count, because another kill would point the
    /// reader away from the explanation. They keep their order, except that a kill during an operation comes first.
    /// Otherwise, the result has the kills of the nodes involved in the violation, or else those of the other nodes.
    pub fn relevant_kills(&self, mentioned: &[(String, Time)]) -> Vec<(usize, usize)> {
        let position = |kill: &Outage| mentioned.iter().position(|start| *start == kill.start());
        let mut ranked = vec![];
        for node in 0..self.info.nodes.count() {
            let mut kills: Vec<(usize, &Outage)> = self.info.kills(node).enumerate().collect();
            // What a node has forgotten can't matter until the node has restarted.
            kills.retain(|(_, kill)| {
                let restarted = kill.until.unwrap_or(Time::MAX);
                if self.outages.contains(kill) {
                    true
                } else if mentioned.is_empty() {
                    restarted <= self.evidence_end
                } else {
                    position(kill).is_some() && restarted <= self.revealed_at
                }
            });
            if let Some((incarnation, kill)) = self.most_relevant(&kills) {
                let has_interrupted = self.outages.contains(&kill);
                ranked.push(((Reverse(has_interrupted), position(kill)), (node, incarnation)));
            }
        }
        ranked.sort();
        let mut kills: Vec<(usize, usize)> = ranked.into_iter().map(|(_, kill)| kill).collect();

        let is_involved = |(node, _): &_| self.symptoms.iter().any(|symptom| symptom.node == *node);
        if mentioned.is_empty() && kills.iter().any(is_involved) {
            kills.retain(is_involved);
        }
        kills
    }

    /// Chooses among the numbered `kills` of one node: the first kill that interrupted an operation, or else the latest
    /// kill before the last symptom, or else the earliest kill.
    fn most_relevant(&self, kills: &[(usize, &'a Outage)]) -> Option<(usize, &'a Outage)> {
        let interrupting = kills.iter().find(|(_, kill)| self.outages.contains(kill));
        let last_symptom = self.symptoms.last().map_or(Time::ZERO, |symptom| symptom.at);
        let latest = kills.iter().rfind(|(_, kill)| kill.from <= last_symptom);
        interrupting.or(latest).or(kills.first()).copied()
    }
}
