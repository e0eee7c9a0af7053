//! Which faults a run has.

use clap::ValueEnum;

use super::Options;
use crate::plan::scenario::Action;
use crate::record::outages::OutageKind;

/// A fault that the nemesis can inject (`--nemesis`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Fault {
    /// Partition the nodes, heal the network, and so on.
    Partition,
    /// Kill some nodes, start them again, and so on.
    Kill,
    /// Pause some nodes, resume them, and so on.
    Pause,
}

impl Options {
    /// Whether nodes may be killed or paused, by the nemesis or by the scenario.
    pub fn has_node_faults(&self) -> bool {
        let mut steps = self.scenario().into_iter().flatten().flat_map(|scenario| scenario.steps);
        !self.outage_kinds().is_empty() || steps.any(|step| matches!(step.action, Action::Nodes(_)))
    }

    /// The outages that the nemesis causes, in whichever order they were asked for.
    pub(super) fn outage_kinds(&self) -> Vec<OutageKind> {
        let all = [(Fault::Kill, OutageKind::Killed), (Fault::Pause, OutageKind::Paused)];
        let asked = all.into_iter().filter(|(fault, _)| self.nemesis.contains(fault));
        asked.map(|(_, kind)| kind).collect()
    }

    /// `, partitions, kills`
    pub(super) fn faults_in_words(&self) -> String {
        let all = [
            (Fault::Partition, ", partitions"),
            (Fault::Kill, ", kills"),
            (Fault::Pause, ", pauses"),
        ];
        let asked = all.into_iter().filter(|(fault, _)| self.nemesis.contains(fault));
        asked.map(|(_, words)| words).collect()
    }
}
