//! The plan of a run: when each operation and each fault happens. A plan is generated from the seed, or read from a
//! scenario file. It doesn't depend on replies, so a real run and a simulated run can follow the same plan.

pub mod churn;
pub mod clock_faults;
pub mod downtime;
mod fault_flags;
pub mod generator;
pub mod liveness;
pub mod nemesis;
pub mod node_faults;
pub mod races;
pub mod reconfigurations;
pub mod scenario;

use std::collections::VecDeque;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use self::clock_faults::ClockNemesis;
pub use self::fault_flags::{FaultFlags, RECOVERY};
use self::generator::{Generator, ScheduledOperation};
use self::nemesis::{Nemesis, NemesisAction};
use self::node_faults::{NodeFault, NodeNemesis};
use self::scenario::{Action, Scenario, Step, TimedStep};
use crate::clock::ClockStep;
use crate::membership::Reconfiguration;
use crate::names::NodeNames;
use crate::network::delays::Delay;
use crate::network::faults::MessageFaults;
use crate::network::hold::Hold;
use crate::random;
use crate::record::outages::Verb;
use crate::time::Time;
use crate::workload::Session;

/// The parameters of a random plan, apart from the seed.
#[derive(Debug, Clone)]
pub struct Draw {
    /// The nodes.
    pub nodes: NodeNames,
    /// The number of workers. A worker is a client that runs one operation at a time.
    pub workers: usize,
    /// Operations per second, on average.
    pub rate: f64,
    /// How long the main phase lasts. The nodes' recovery and the final operations come after this phase.
    pub time_limit: Duration,
    /// The mean duration of a partition, and of the gap between partitions. `None` means no partitions.
    pub nemesis_interval: Option<Duration>,
}

/// The plan of a run.
#[derive(Debug)]
pub struct Plan {
    /// Latencies to use for specific messages. The shrinker sets this field while it minimises a failing run.
    /// If the field is `Some`, the run keeps a record of its messages' latencies.
    pub delays: Option<Vec<Delay>>,
    source: Source,
    seed: u64,
    workers: usize,
    end: Time,
    final_time: Option<Time>,
    has_partitions: bool,
    /// The upcoming node faults: all of them in a scenario's plan, but only the next one in a random plan.
    node_faults: VecDeque<(Time, NodeFault)>,
    node_nemesis: Option<Box<NodeNemesis>>,
    /// The upcoming clock steps: all of them in a scenario's plan, but only the next one in a random plan.
    clock_steps: VecDeque<ClockStep>,
    clock_nemesis: Option<Box<ClockNemesis>>,
    holds: VecDeque<Hold>,
    reconfigurations: VecDeque<Reconfiguration>,
}

#[derive(Debug)]
enum Source {
    Drawn {
        operations: Box<Generator>,
        nemesis: Option<Box<Nemesis>>,
        is_idle: bool,
    },
    Written {
        operations: Vec<Step>,
        partitions: Vec<(Time, NemesisAction)>,
        faults: Box<MessageFaults>,
        final_order: Option<Vec<usize>>,
    },
}

impl Plan {
    /// The random plan for `seed`.
    pub fn drawn(draw: Draw, seed: u64) -> Plan {
        let Draw { nodes, workers, rate, time_limit, nemesis_interval } = draw;
        let has_partitions = nemesis_interval.is_some();
        let nemesis =
            nemesis_interval.map(|interval| Box::new(Nemesis::new(nodes, interval, seed)));
        let operations = Box::new(Generator::new(rate, workers, seed));
        let source = Source::Drawn { operations, nemesis, is_idle: rate == 0.0 };
        Plan { has_partitions, ..Plan::new(source, workers, seed, Time::ZERO + time_limit) }
    }

    fn new(source: Source, workers: usize, seed: u64, end: Time) -> Plan {
        Plan {
            source,
            seed,
            workers,
            delays: None,
            end,
            final_time: None,
            has_partitions: false,
            node_faults: VecDeque::new(),
            node_nemesis: None,
            clock_steps: VecDeque::new(),
            clock_nemesis: None,
            holds: VecDeque::new(),
            reconfigurations: VecDeque::new(),
        }
    }

    /// Adds the kills and pauses of `nemesis`.
    pub fn with_node_faults(self, mut nemesis: NodeNemesis) -> Plan {
        let node_faults = nemesis.next().into_iter().collect();
        Plan { node_faults, node_nemesis: Some(Box::new(nemesis)), ..self }
    }

    /// Adds the clock faults of `nemesis`.
    pub fn with_clock_faults(self, mut nemesis: ClockNemesis) -> Plan {
        let clock_steps = nemesis.next().into_iter().collect();
        Plan { clock_steps, clock_nemesis: Some(Box::new(nemesis)), ..self }
    }

    /// Gives each node's wall clock a constant random offset, of up to `max_millis` ahead or behind.
    pub fn with_clock_skew(self, nodes: usize, max_millis: u64) -> Plan {
        Plan { clock_steps: clock_faults::skew(nodes, max_millis, self.seed), ..self }
    }

    /// Replaces the reconfigurations. They must be in time order.
    pub fn with_reconfigurations(self, reconfigurations: Vec<Reconfiguration>) -> Plan {
        Plan { reconfigurations: reconfigurations.into(), ..self }
    }

    /// The plan of a scenario. If the scenario doesn't order the final operations, `seed` chooses their order.
    pub fn written(scenario: &Scenario, workers: usize, seed: u64) -> Plan {
        let (mut operations, mut partitions) = (vec![], vec![]);
        let (mut node_faults, mut clock_steps, mut holds): (VecDeque<_>, VecDeque<_>, VecDeque<_>) =
            Default::default();
        for step in scenario.timeline().into_iter().rev() {
            match step {
                TimedStep::Action(step) => match step.action {
                    Action::Operation { .. } => operations.push(step),
                    Action::Partition(cut) => partitions.push((step.at, NemesisAction::Start(cut))),
                    Action::Heal => partitions.push((step.at, NemesisAction::Stop)),
                    Action::Nodes(fault) => node_faults.push_front((step.at, fault)),
                },
                TimedStep::Clock(step) => clock_steps.push_front(step),
                TimedStep::Hold(hold) => holds.push_front(hold),
                TimedStep::Reconfiguration(_) => {}
            }
        }
        let (has_partitions, final_time) = (!partitions.is_empty(), scenario.final_time);
        let faults = Box::new(scenario.faults.without_steps());
        let final_order = scenario.final_order.clone();
        let source = Source::Written { operations, partitions, faults, final_order };
        let plan = Plan::new(source, workers, seed, scenario.end())
            .with_reconfigurations(scenario.reconfigurations().to_vec());
        Plan { node_faults, clock_steps, holds, has_partitions, final_time, ..plan }
    }

    /// Whether the rest of the plan can kill a node.
    pub fn has_kills(&self) -> bool {
        self.node_nemesis.as_deref().is_some_and(NodeNemesis::kills)
            || self.node_faults.iter().any(|(_, fault)| fault.verb == Verb::Kill)
            || self.has_reconfigurations()
    }

    /// Whether the rest of the plan can kill or pause a node, or make its clock wrong.
    pub fn has_faults_inside_nodes(&self) -> bool {
        !self.node_faults.is_empty() || !self.clock_steps.is_empty() || self.has_reconfigurations()
    }

    /// Whether the rest of the plan can change the members.
    pub fn has_reconfigurations(&self) -> bool {
        !self.reconfigurations.is_empty()
    }

    /// The next operation, or `None` if the main phase has no more.
    pub fn next_operation(&mut self, session: &mut dyn Session) -> Option<ScheduledOperation> {
        let planned = match &mut self.source {
            Source::Drawn { is_idle: true, .. } => return None,
            Source::Drawn { operations, .. } => operations.next(session),
            Source::Written { operations, .. } => {
                let Step { at, action } = operations.pop()?;
                let Action::Operation { assignment, f, value } = action else { return None };
                let request = session.request(f, value.as_ref());
                let request = request.expect("a scenario is checked before it is run");
                ScheduledOperation { time: at, assignment, request }
            }
        };
        (planned.time < self.end).then_some(planned)
    }

    /// The next start or heal of a partition, or `None` if the main phase has no more.
    pub fn next_action(&mut self) -> Option<(Time, NemesisAction)> {
        let (time, action) = match &mut self.source {
            Source::Drawn { nemesis, .. } => nemesis.as_mut()?.next()?,
            Source::Written { partitions, .. } => partitions.pop()?,
        };
        (time < self.end).then_some((time, action))
    }

    /// When the next node fault is due, if there is one.
    pub fn next_node_fault_time(&self) -> Option<Time> {
        self.node_faults.front().map(|(time, _)| *time).filter(|time| *time < self.end)
    }

    /// Takes the next node fault, if it is due by `time`.
    pub fn take_node_fault(&mut self, time: Time) -> Option<(Time, NodeFault)> {
        self.next_node_fault_time().filter(|due| *due <= time)?;
        self.node_faults.extend(self.node_nemesis.as_mut().and_then(Iterator::next));
        self.node_faults.pop_front()
    }

    /// When the next clock step is due, if there is one.
    pub fn next_clock_step_time(&self) -> Option<Time> {
        self.clock_steps.front().map(|step| step.at).filter(|time| *time < self.end)
    }

    /// Takes the next clock step, if it is due by `time`.
    pub fn take_clock_step(&mut self, time: Time) -> Option<ClockStep> {
        self.next_clock_step_time().filter(|due| *due <= time)?;
        self.clock_steps.extend(self.clock_nemesis.as_mut().and_then(Iterator::next));
        self.clock_steps.pop_front()
    }

    /// When the next hold starts, if there is one. A hold is a fault that delays the messages on one link.
    pub fn next_hold_time(&self) -> Option<Time> {
        self.holds.front().map(|hold| hold.at).filter(|time| *time < self.end)
    }

    /// Takes the next hold, if it starts by `time`. A hold that would outlast the main phase is cut short.
    pub fn take_hold(&mut self, time: Time) -> Option<Hold> {
        self.next_hold_time().filter(|due| *due <= time)?;
        self.holds.pop_front().map(|hold| Hold { until: hold.until.min(self.end), ..hold })
    }

    /// Takes the next reconfiguration, or returns `None` if the main phase has no more.
    pub fn next_reconfiguration(&mut self) -> Option<Reconfiguration> {
        self.reconfigurations.pop_front().filter(|step| step.at < self.end)
    }

    /// Takes the faults that a scenario specifies for individual messages.
    pub fn take_faults(&mut self) -> MessageFaults {
        match &mut self.source {
            Source::Drawn { .. } => MessageFaults::default(),
            Source::Written { faults, .. } => std::mem::take(faults.as_mut()),
        }
    }

    /// How many operations a scenario has left. Always 0 for a random plan.
    pub fn written_operations(&self) -> usize {
        match &self.source {
            Source::Drawn { .. } => 0,
            Source::Written { operations, .. } => operations.len(),
        }
    }

    /// When the main phase ends. Steps that are planned for a later time are skipped.
    pub fn end(&self) -> Time {
        self.end
    }

    /// Whether the main phase can have a partition.
    pub fn has_partitions(&self) -> bool {
        self.has_partitions
    }

    /// When the final operations start, if a scenario sets that time.
    pub fn final_time(&self) -> Option<Time> {
        self.final_time
    }

    /// The order in which the workers start their final operations.
    pub fn final_order(&mut self) -> Vec<usize> {
        match &mut self.source {
            Source::Drawn { operations, .. } => operations.round(),
            Source::Written { final_order: Some(order), .. } => order.clone(),
            Source::Written { .. } => {
                let mut order: Vec<usize> = (0..self.workers).collect();
                order.shuffle(&mut random::generator(self.seed, "final operations"));
                order
            }
        }
    }

    /// The random generator for the final operations. It is independent of the generators of the main phase.
    pub fn final_randomness(&self) -> StdRng {
        random::generator(self.seed, "final gaps")
    }

    /// Converts the whole plan to a scenario.
    pub fn to_scenario(mut self, session: &mut dyn Session) -> Scenario {
        let mut steps = vec![];
        while let Some((at, action)) = self.next_action() {
            let action = match action {
                NemesisAction::Start(partition) => Action::Partition(partition),
                NemesisAction::Stop => Action::Heal,
            };
            steps.push(Step { at, action });
        }
        while let Some((at, fault)) = self.take_node_fault(Time::MAX) {
            steps.push(Step { at, action: Action::Nodes(fault) });
        }
        while let Some(planned) = self.next_operation(session) {
            steps.push(Step { at: planned.time, action: planned.into() });
        }
        // The sort is stable, so faults stay ahead of an operation that has the same time, as they do in a run.
        steps.sort_by_key(|step| step.at);
        let faults = self.take_faults();
        let final_order = session.final_operations().map(|_| self.final_order());
        let (time_limit, final_time) = (Some(self.end), self.final_time);
        let mut timeline: Vec<TimedStep> = steps.into_iter().map(TimedStep::Action).collect();
        timeline
            .extend(std::iter::from_fn(|| self.take_clock_step(Time::MAX)).map(TimedStep::Clock));
        timeline.extend(std::iter::from_fn(|| self.take_hold(Time::MAX)).map(TimedStep::Hold));
        timeline.extend(
            std::iter::from_fn(|| self.next_reconfiguration()).map(TimedStep::Reconfiguration),
        );
        Scenario { steps: vec![], faults, time_limit, final_time, final_order }
            .with_timeline(timeline)
    }
}
