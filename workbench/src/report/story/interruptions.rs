//! Finds the *outages* (kills and pauses) that hit a node while it was executing an operation involved in a violation.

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
        Interruptions { outages, evidence_end, symptoms, info }
    }

    /// Marks each line in `faults` as essential if it describes one of these outages. Essential lines are never cut.
    pub(super) fn make_essential(&self, faults: &mut [Line]) {
        for line in faults {
            if self.outages.iter().any(|outage| outage.from == line.time) {
                line.importance = Importance::Essential;
            }
        }
    }

    /// The kills that may explain the violation, since a killed node keeps only what is on its disk. In the result,
    /// `(2, 0)` means the first kill of node 2.
    ///
    /// The best candidates are kills that interrupted the violation's operations. Next come kills of the nodes involved
    /// in the violation, and then kills of other nodes. Only the best group is returned, with one kill per node.
    /// Unless it interrupted an operation, a kill doesn't count if its node restarted only after the violation.
    pub fn relevant_kills(&self) -> Vec<(usize, usize)> {
        let nodes = 0..self.info.nodes.count();
        let has_restarted = |kill: &&Outage| kill.until.unwrap_or(Time::MAX) <= self.evidence_end;
        let kills = |node| self.info.kills(node).take_while(has_restarted);
        let interrupting = nodes.clone().filter_map(|node| {
            Some((node, self.info.kills(node).position(|kill| self.outages.contains(&kill))?))
        });
        let end = self.symptoms.last().map_or(Time::ZERO, |symptom| symptom.at);
        let latest = nodes.filter_map(|node| {
            let earlier = kills(node).filter(|kill| kill.from <= end).count();
            kills(node).next().map(|_| (node, earlier.saturating_sub(1)))
        });
        let is_involved = |(node, _): &_| self.symptoms.iter().any(|symptom| symptom.node == *node);
        let (involved, others) = latest.partition(is_involved);
        let choices: [Vec<_>; 3] = [interrupting.collect(), involved, others];
        choices.into_iter().find(|kills| !kills.is_empty()).unwrap_or_default()
    }
}
