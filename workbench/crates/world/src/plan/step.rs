//! A step: an operation or a fault, and its time. Scenarios, plans, the lab and the shrinker all use this type.

use serde_json::Value as Json;

use super::generator::{Assignment, ScheduledOperation};
use crate::clock::ClockChange;
use crate::membership::Reconfiguration;
use crate::names::NodeNames;
use crate::network::hold::Hold;
use crate::network::partition::Partition;
use crate::record::outages::Verb;
use crate::time::Time;
use crate::workload::Request;

/// An action and its time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// When the action happens.
    pub at: Time,
    /// What happens.
    pub action: Action,
}

/// What happens in a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// A client sends a request to a node.
    Operation {
        /// Which client sends it.
        assignment: Assignment,
        /// The name of the operation in the history: `broadcast`, `read`, …
        f: &'static str,
        /// Its argument, if it takes one.
        value: Option<Json>,
    },
    /// A partition starts, and replaces any other.
    Partition(Partition),
    /// The network heals.
    Heal,
    /// Nodes are killed, started, paused or resumed.
    Nodes(NodeFault),
    /// A node's wall clock is set.
    Clock(ClockChange),
    /// A link starts to hold back its messages.
    Hold(Hold),
    /// The cluster is asked for a new set of members.
    Reconfigure(Reconfiguration),
}

/// A step that kills, starts, pauses or resumes some nodes. Nodes in the wrong state are skipped: for example, starting
/// a node that is already running does nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeFault {
    /// What happens to the nodes.
    pub verb: Verb,
    /// The indices of the nodes, in ascending order.
    pub nodes: Vec<usize>,
}

/// What a step is about. A step that ends a fault has the kind of that fault, so a heal is a `Partition`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants are named as in a scenario")]
pub enum StepKind {
    Operation,
    Partition,
    Kill,
    Pause,
    Hold,
    Clock,
    Reconfiguration,
}

impl StepKind {
    /// All kinds of fault, with the easiest to understand first.
    pub const FAULTS: &[Self] =
        &[Self::Partition, Self::Kill, Self::Pause, Self::Hold, Self::Clock, Self::Reconfiguration];

    /// The noun for one such step, as in "2 clock faults".
    pub fn noun(self) -> &'static str {
        match self {
            Self::Operation => "operation",
            Self::Partition => "partition",
            Self::Kill => "kill",
            Self::Pause => "pause",
            Self::Hold => "hold",
            Self::Clock => "clock fault",
            Self::Reconfiguration => "reconfiguration",
        }
    }

    /// Whether this is a fault that a single step describes. In contrast, a partition needs a heal, and a kill a start.
    pub fn is_standalone(self) -> bool {
        match self {
            Self::Hold | Self::Clock | Self::Reconfiguration => true,
            Self::Operation | Self::Partition | Self::Kill | Self::Pause => false,
        }
    }

    /// Whether such a fault ends without another step.
    pub fn ends_by_itself(self) -> bool {
        match self {
            Self::Hold => true,
            Self::Operation
            | Self::Partition
            | Self::Kill
            | Self::Pause
            | Self::Clock
            | Self::Reconfiguration => false,
        }
    }

    /// A scenario lists simultaneous steps by this rank. Steps of equal rank keep the order in which they were written.
    pub(super) fn rank(self) -> u8 {
        match self {
            Self::Clock => 0,
            Self::Hold => 1,
            Self::Reconfiguration => 2,
            Self::Operation | Self::Partition | Self::Kill | Self::Pause => 3,
        }
    }

    /// The track on which a plan keeps such steps, or `None` for operations.
    pub(super) fn track(self) -> Option<FaultTrack> {
        match self {
            Self::Operation => None,
            Self::Partition => Some(FaultTrack::Partitions),
            Self::Kill | Self::Pause => Some(FaultTrack::Outages),
            Self::Clock => Some(FaultTrack::Clocks),
            Self::Hold => Some(FaultTrack::Holds),
            Self::Reconfiguration => Some(FaultTrack::Reconfigurations),
        }
    }
}

/// One of a plan's independent sequences of faults.
///
/// The event loop schedules a track's next step once it has injected the previous one, and simultaneous events run in
/// the order of scheduling. A run starts its tracks in the order of these variants. Reordering or merging them would
/// therefore change the runs of existing seeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultTrack {
    /// Partitions and heals.
    Partitions,
    /// Kills, starts, pauses and resumes.
    Outages,
    /// Changes to the nodes' wall clocks.
    Clocks,
    /// Holds on links.
    Holds,
    /// Changes of membership.
    Reconfigurations,
}

impl FaultTrack {
    /// Whether all of the track's steps that are due are injected together, and ahead of a simultaneous operation.
    /// Otherwise, each step waits for its turn in the queue of events.
    pub fn is_eager(self) -> bool {
        match self {
            Self::Outages | Self::Clocks | Self::Holds => true,
            Self::Partitions | Self::Reconfigurations => false,
        }
    }

    /// Whether the track's faults affect the nodes themselves, rather than the network between them.
    pub(super) fn acts_inside_nodes(self) -> bool {
        match self {
            Self::Outages | Self::Clocks | Self::Reconfigurations => true,
            Self::Partitions | Self::Holds => false,
        }
    }
}

impl Step {
    /// What the step is about.
    pub fn kind(&self) -> StepKind {
        match &self.action {
            Action::Operation { .. } => StepKind::Operation,
            Action::Partition(_) | Action::Heal => StepKind::Partition,
            Action::Nodes(fault) => match fault.verb {
                Verb::Kill | Verb::Start => StepKind::Kill,
                Verb::Pause | Verb::Resume => StepKind::Pause,
            },
            Action::Clock(_) => StepKind::Clock,
            Action::Hold(_) => StepKind::Hold,
            Action::Reconfigure(_) => StepKind::Reconfiguration,
        }
    }

    /// Whether the step is a client's request. Every other step starts or ends a fault.
    pub fn is_operation(&self) -> bool {
        self.kind() == StepKind::Operation
    }

    /// Whether the step starts a fault. A step that heals the network, or that starts or resumes nodes, ends one.
    pub fn starts_fault(&self) -> bool {
        match &self.action {
            Action::Operation { .. } | Action::Heal => false,
            Action::Nodes(fault) => fault.verb.begins().is_some(),
            Action::Partition(_) | Action::Clock(_) | Action::Hold(_) | Action::Reconfigure(_) => {
                true
            }
        }
    }

    /// When the step ends. Most steps take no time.
    pub fn until(&self) -> Time {
        match &self.action {
            Action::Hold(hold) => hold.until,
            Action::Reconfigure(change) => self.at + change.grace_period,
            Action::Operation { .. }
            | Action::Partition(_)
            | Action::Heal
            | Action::Nodes(_)
            | Action::Clock(_) => self.at,
        }
    }

    /// Ends the step's fault by `end`, if the step says when the fault ends.
    pub(super) fn cut_short(&mut self, end: Time) {
        match &mut self.action {
            Action::Hold(hold) => hold.until = hold.until.min(end),
            Action::Operation { .. }
            | Action::Partition(_)
            | Action::Heal
            | Action::Nodes(_)
            | Action::Clock(_)
            | Action::Reconfigure(_) => {}
        }
    }

    /// Maps the step's times through the function `time`. Returns `None` for a hold that would then delay nothing.
    pub fn retimed(mut self, time: impl Fn(Time) -> Time) -> Option<Step> {
        self.at = time(self.at);
        match &mut self.action {
            Action::Hold(hold) => {
                *hold = hold.retimed(time);
                (self.at < hold.cutoff()).then_some(self)
            }
            Action::Operation { .. }
            | Action::Partition(_)
            | Action::Heal
            | Action::Nodes(_)
            | Action::Clock(_)
            | Action::Reconfigure(_) => Some(self),
        }
    }

    /// Adapts the step to a cluster that has shrunk to `nodes`. Returns `None` if the step needs a removed node.
    ///
    /// The function `index` maps a node's old index to its new index, or to `None` for a removed node. A partition step
    /// is kept even if it no longer cuts any link, because it still ends the previous partition.
    pub fn renumbered(
        mut self,
        nodes: &NodeNames,
        index: impl Fn(usize) -> Option<usize>,
    ) -> Option<Step> {
        match &mut self.action {
            Action::Operation { assignment: Assignment::Node(node), .. } => *node = index(*node)?,
            Action::Operation { .. } | Action::Heal => {}
            Action::Partition(partition) => {
                let link = |(from, to)| Some((index(from)?, index(to)?));
                let links = partition.pairs().filter_map(link);
                *partition = Partition::blocking(partition.number, nodes, links);
            }
            Action::Nodes(fault) => {
                fault.nodes = fault.nodes.iter().copied().filter_map(index).collect();
                return (!fault.nodes.is_empty()).then_some(self);
            }
            Action::Clock(change) => change.node = index(change.node)?,
            Action::Hold(hold) => (hold.from, hold.to) = (index(hold.from)?, index(hold.to)?),
            Action::Reconfigure(change) => {
                change.node = index(change.node).unwrap_or_default();
                change.members = change.members.iter().copied().filter_map(index).collect();
                return (!change.members.is_empty()).then_some(self);
            }
        }
        Some(self)
    }
}

impl From<ScheduledOperation> for Step {
    fn from(planned: ScheduledOperation) -> Step {
        let ScheduledOperation { time, assignment, request: Request { f, value } } = planned;
        Step { at: time, action: Action::Operation { assignment, f, value } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::ClockError;
    use crate::plan::scenario::Scenario;

    fn at_start(action: Action) -> Step {
        Step { at: Time::ZERO, action }
    }

    fn hold(link: (usize, usize)) -> Step {
        at_start(Action::Hold(Hold::new(link, Time::from_millis(9))))
    }

    fn clock(node: usize) -> Step {
        at_start(Action::Clock(ClockChange { node, error: ClockError::new(5, 0) }))
    }

    #[test]
    fn simultaneous_steps_are_listed_as_clocks_holds_and_the_rest_as_written() {
        let heal = at_start(Action::Heal);
        let kill = at_start(Action::Nodes(NodeFault { verb: Verb::Kill, nodes: vec![0] }));
        let scenario = Scenario::new([kill.clone(), hold((0, 1)), heal.clone(), clock(1)]);
        assert_eq!(scenario.steps, [clock(1), hold((0, 1)), kill, heal]);
    }

    #[test]
    fn removing_a_node_removes_its_steps_and_renumbers_the_rest() {
        let without_n0 =
            |step: Step| step.renumbered(&NodeNames::numbered(2), |node| node.checked_sub(1));
        let steps = [hold((0, 1)), hold((2, 1)), clock(0), clock(2)].map(without_n0);
        assert_eq!(steps, [None, Some(hold((1, 0))), None, Some(clock(1))]);
    }
}
