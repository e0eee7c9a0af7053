//! A scenario's timeline: its steps of every kind, in one list.
//!
//! [`Scenario`] and [`Action`] were released before clock steps, holds and reconfigurations existed, and extending
//! either type would be a breaking change. So those steps are stored in private fields of `Scenario::faults`. The
//! timeline hides that detail, so always edit steps through it. For example, this code removes every fault step:
//!
//! ```
//! # use workbench_world::plan::scenario::Scenario;
//! # let scenario = Scenario::default();
//! let operations = scenario.timeline().into_iter().filter(|step| !step.is_fault());
//! let scenario = scenario.with_timeline(operations);
//! ```

use std::time::Duration;

use super::{Action, Scenario, Step};
use crate::clock::ClockStep;
use crate::membership::Reconfiguration;
use crate::names::NodeNames;
use crate::network::faults::{MessageFault, MessagePlace};
use crate::network::hold::Hold;
use crate::network::partition::Partition;
use crate::plan::generator::Assignment;
use crate::plan::node_faults::NodeFault;
use crate::record::outages::Verb;
use crate::time::Time;

/// A step of any kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TimedStep {
    /// An operation, a partition, a heal or a node fault.
    Action(Step),
    /// Sets a node's wall clock.
    Clock(ClockStep),
    /// A hold: delays the messages on a link, and releases them together.
    Hold(Hold),
    /// Asks the cluster for a new set of members.
    Reconfiguration(Reconfiguration),
}

/// A kind of fault that steps can inject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants are named as in a scenario")]
pub enum FaultKind {
    Partition,
    Kill,
    Pause,
    Hold,
    Clock,
    Reconfiguration,
}

impl FaultKind {
    /// All kinds, with the easiest to understand first.
    pub const ALL: &[Self] =
        &[Self::Partition, Self::Kill, Self::Pause, Self::Hold, Self::Clock, Self::Reconfiguration];

    /// The noun for one such fault, as in "2 clock faults".
    pub fn noun(self) -> &'static str {
        match self {
            FaultKind::Partition => "partition",
            FaultKind::Kill => "kill",
            FaultKind::Pause => "pause",
            FaultKind::Hold => "hold",
            FaultKind::Clock => "clock fault",
            FaultKind::Reconfiguration => "reconfiguration",
        }
    }
}

impl TimedStep {
    /// When the step starts.
    pub fn at(&self) -> Time {
        match self {
            Self::Action(Step { at, .. })
            | Self::Clock(ClockStep { at, .. })
            | Self::Hold(Hold { at, .. })
            | Self::Reconfiguration(Reconfiguration { at, .. }) => *at,
        }
    }

    /// When the step ends. Most steps take no time.
    pub fn until(&self) -> Time {
        match self {
            Self::Hold(hold) => hold.until,
            Self::Reconfiguration(step) => step.at + step.grace_period,
            Self::Action(_) | Self::Clock(_) => self.at(),
        }
    }

    /// The kind of fault that the step starts or ends, or `None` for an operation.
    pub fn fault_kind(&self) -> Option<FaultKind> {
        Some(match self {
            Self::Action(step) => match &step.action {
                Action::Operation { .. } => return None,
                Action::Partition(_) | Action::Heal => FaultKind::Partition,
                Action::Nodes(NodeFault { verb: Verb::Kill | Verb::Start, .. }) => FaultKind::Kill,
                Action::Nodes(_) => FaultKind::Pause,
            },
            Self::Clock(_) => FaultKind::Clock,
            Self::Hold(_) => FaultKind::Hold,
            Self::Reconfiguration(_) => FaultKind::Reconfiguration,
        })
    }

    /// Whether the step starts or ends a fault.
    pub fn is_fault(&self) -> bool {
        self.fault_kind().is_some()
    }

    /// Whether the step ends a fault: it heals the network, or starts or resumes nodes.
    pub fn is_recovery(&self) -> bool {
        let Self::Action(Step { action, .. }) = self else { return false };
        matches!(
            action,
            Action::Heal | Action::Nodes(NodeFault { verb: Verb::Start | Verb::Resume, .. })
        )
    }

    /// Maps the step's times through the function `time`. Returns `None` for a hold that would then delay nothing.
    pub fn retimed(self, time: impl Fn(Time) -> Time) -> Option<TimedStep> {
        let at = time(self.at());
        match self {
            Self::Action(step) => Some(Self::Action(Step { at, ..step })),
            Self::Clock(step) => Some(Self::Clock(ClockStep { at, ..step })),
            Self::Hold(hold) => hold.retimed(time).map(Self::Hold),
            Self::Reconfiguration(step) => {
                Some(Self::Reconfiguration(Reconfiguration { at, ..step }))
            }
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
    ) -> Option<TimedStep> {
        match &mut self {
            Self::Action(step) => match &mut step.action {
                Action::Operation { assignment: Assignment::Node(node), .. } => {
                    *node = index(*node)?
                }
                Action::Operation { .. } | Action::Heal => {}
                Action::Partition(partition) => {
                    let link = |(from, to)| Some((index(from)?, index(to)?));
                    *partition = Partition::blocking(
                        partition.number,
                        nodes,
                        partition.pairs().filter_map(link),
                    );
                }
                Action::Nodes(fault) => {
                    fault.nodes = fault.nodes.iter().copied().filter_map(index).collect();
                    return (!fault.nodes.is_empty()).then_some(self);
                }
            },
            Self::Clock(step) => step.node = index(step.node)?,
            Self::Hold(hold) => (hold.from, hold.to) = (index(hold.from)?, index(hold.to)?),
            Self::Reconfiguration(step) => {
                step.node = index(step.node).unwrap_or_default();
                step.members = step.members.iter().copied().filter_map(index).collect();
                return (!step.members.is_empty()).then_some(self);
            }
        }
        Some(self)
    }
}

impl Scenario {
    /// All steps in time order. At equal times, the order is clock steps, holds, reconfigurations, and then the rest.
    pub fn timeline(&self) -> Vec<TimedStep> {
        let actions = self.steps.iter().cloned().map(TimedStep::Action);
        let mut timeline: Vec<TimedStep> = self.hidden_steps().chain(actions).collect();
        if timeline.len() > self.steps.len() {
            timeline.sort_by_key(TimedStep::at);
        }
        timeline
    }

    /// Creates a scenario with only these steps. Steps of the same `TimedStep` variant must be in time order.
    pub fn from_timeline(timeline: impl IntoIterator<Item = TimedStep>) -> Scenario {
        let mut scenario = Scenario::default();
        for step in timeline {
            match step {
                TimedStep::Action(step) => scenario.steps.push(step),
                TimedStep::Clock(step) => scenario.faults.clock_steps.push(step),
                TimedStep::Hold(hold) => scenario.faults.holds.push(hold),
                TimedStep::Reconfiguration(step) => scenario.faults.reconfigurations.push(step),
            }
        }
        scenario
    }

    /// Replaces all steps, and keeps the message faults and the settings.
    pub fn with_timeline(self, timeline: impl IntoIterator<Item = TimedStep>) -> Scenario {
        let Scenario { steps, faults, .. } = Scenario::from_timeline(timeline);
        let mut scenario = Scenario { steps, ..self };
        (scenario.faults.clock_steps, scenario.faults.holds) = (faults.clock_steps, faults.holds);
        scenario.faults.reconfigurations = faults.reconfigurations;
        scenario
    }

    /// Replaces the message faults. Unlike assigning to `faults`, this keeps all steps.
    pub fn with_message_faults(
        mut self,
        faults: impl IntoIterator<Item = (MessagePlace, MessageFault)>,
    ) -> Scenario {
        self.faults.replace(faults);
        self
    }

    /// The clock steps of the timeline.
    pub fn clock_steps(&self) -> &[ClockStep] {
        &self.faults.clock_steps
    }

    /// Replaces the clock steps.
    pub fn with_clock_steps(mut self, steps: Vec<ClockStep>) -> Scenario {
        self.faults.clock_steps = steps;
        self
    }

    /// The reconfigurations of the timeline.
    pub fn reconfigurations(&self) -> &[Reconfiguration] {
        &self.faults.reconfigurations
    }

    /// The number of steps in the timeline.
    pub fn step_count(&self) -> usize {
        self.steps.len() + self.hidden_steps().count()
    }

    /// When the main phase ends. Any fault that is still in force ends then too.
    pub fn end(&self) -> Time {
        self.time_limit.unwrap_or_else(|| {
            let ends = self.hidden_steps().map(|step| step.until());
            let last = ends.chain(self.steps.last().map(|step| step.at)).max().unwrap_or_default();
            Time::ZERO + Duration::from_secs(last.since(Time::ZERO).as_secs() + 1)
        })
    }

    fn hidden_steps(&self) -> impl Iterator<Item = TimedStep> {
        let clocks = self.faults.clock_steps.iter().copied().map(TimedStep::Clock);
        let holds = self.faults.holds.iter().copied().map(TimedStep::Hold);
        clocks
            .chain(holds)
            .chain(self.reconfigurations().iter().cloned().map(TimedStep::Reconfiguration))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::ClockError;
    use crate::endpoint::Endpoint::Node;

    fn hold(link: (usize, usize)) -> TimedStep {
        TimedStep::Hold(Hold::new(link, Time::from_millis(1), Time::from_millis(9)))
    }

    fn clock(node: usize) -> TimedStep {
        TimedStep::Clock(ClockStep::new(Time::from_millis(2), node, ClockError::new(5, 0)))
    }

    #[test]
    fn steps_and_message_faults_can_be_replaced_independently() {
        let timeline = [
            TimedStep::Action(Step { at: Time::ZERO, action: Action::Heal }),
            hold((0, 1)),
            clock(1),
        ];
        let lost = MessageFault { is_lost: true, ..MessageFault::default() };
        let faults = [(MessagePlace { src: Node(0), dest: Node(1), nth: 1 }, lost)];
        let scenario = Scenario::from_timeline(timeline.clone()).with_message_faults(faults);
        assert_eq!(scenario.timeline(), timeline);
        let scenario = scenario.with_timeline([]);
        assert_eq!((scenario.step_count(), scenario.faults.iter().collect()), (0, faults.to_vec()));
    }

    #[test]
    fn removing_a_node_removes_its_steps_and_renumbers_the_rest() {
        let without_n0 =
            |step: TimedStep| step.renumbered(&NodeNames::numbered(2), |node| node.checked_sub(1));
        let steps = [hold((0, 1)), hold((2, 1)), clock(0), clock(2)].map(without_n0);
        assert_eq!(steps, [None, Some(hold((1, 0))), None, Some(clock(1))]);
    }
}
