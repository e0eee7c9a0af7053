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
pub mod step;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::iter::Peekable;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use self::clock_faults::ClockNemesis;
pub use self::fault_flags::{FaultFlags, RECOVERY};
use self::generator::{Generator, ScheduledOperation};
use self::nemesis::Nemesis;
use self::node_faults::NodeNemesis;
use self::scenario::Scenario;
use self::step::{Action, FaultTrack, Step};
use crate::names::NodeNames;
use crate::network::delays::Delay;
use crate::network::faults::MessageFaults;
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
    has_kills: bool,
    /// The upcoming steps of each track that has any.
    faults: BTreeMap<FaultTrack, Peekable<Box<dyn Faults>>>,
}

/// Steps in time order: a list from a scenario, or the endless sequence of a nemesis.
trait Faults: Iterator<Item = Step> + Debug + Send + Sync {}

impl<T: Iterator<Item = Step> + Debug + Send + Sync> Faults for T {}

#[derive(Debug)]
enum Source {
    Drawn {
        operations: Box<Generator>,
        is_idle: bool,
    },
    Written {
        operations: Vec<Step>,
        message_faults: MessageFaults,
        final_order: Option<Vec<usize>>,
    },
}

impl Plan {
    /// The random plan for `seed`.
    pub fn drawn(draw: Draw, seed: u64) -> Plan {
        let Draw { nodes, workers, rate, time_limit, nemesis_interval } = draw;
        let operations = Box::new(Generator::new(rate, workers, seed));
        let source = Source::Drawn { operations, is_idle: rate == 0.0 };
        let plan = Plan::new(source, workers, seed, Time::ZERO + time_limit);
        match nemesis_interval {
            Some(interval) => {
                plan.with_track(FaultTrack::Partitions, Nemesis::new(nodes, interval, seed))
            }
            None => plan,
        }
    }

    fn new(source: Source, workers: usize, seed: u64, end: Time) -> Plan {
        Plan {
            source,
            seed,
            workers,
            delays: None,
            end,
            final_time: None,
            has_kills: false,
            faults: BTreeMap::new(),
        }
    }

    fn with_track(mut self, track: FaultTrack, steps: impl Faults + 'static) -> Plan {
        let steps: Box<dyn Faults> = Box::new(steps);
        self.faults.insert(track, steps.peekable());
        self
    }

    /// Adds the faults among `steps`, which must be in time order. They replace any earlier faults on their tracks.
    pub fn with_faults(mut self, steps: &[Step]) -> Plan {
        let mut tracks: BTreeMap<FaultTrack, Vec<Step>> = BTreeMap::new();
        for step in steps {
            let Some(track) = step.kind().track() else { continue };
            tracks.entry(track).or_default().push(step.clone());
            self.has_kills |=
                matches!(&step.action, Action::Nodes(fault) if fault.verb == Verb::Kill);
        }
        tracks
            .into_iter()
            .fold(self, |plan, (track, steps)| plan.with_track(track, steps.into_iter()))
    }

    /// Adds the kills and pauses of `nemesis`.
    pub fn with_node_faults(self, nemesis: NodeNemesis) -> Plan {
        if nemesis.is_idle() {
            return self;
        }
        Plan { has_kills: nemesis.kills(), ..self }.with_track(FaultTrack::Outages, nemesis)
    }

    /// Adds the clock faults of `nemesis`.
    pub fn with_clock_faults(self, nemesis: ClockNemesis) -> Plan {
        self.with_track(FaultTrack::Clocks, nemesis)
    }

    /// Gives each node's wall clock a constant random offset, of up to `max_millis` ahead or behind.
    pub fn with_clock_skew(self, nodes: usize, max_millis: u64) -> Plan {
        let steps = clock_faults::skew(nodes, max_millis, self.seed);
        self.with_faults(&steps)
    }

    /// The plan of a scenario. If the scenario doesn't order the final operations, `seed` chooses their order.
    pub fn written(scenario: &Scenario, workers: usize, seed: u64) -> Plan {
        let operations = scenario.steps.iter().rev().filter(|step| step.is_operation());
        let source = Source::Written {
            operations: operations.cloned().collect(),
            message_faults: scenario.message_faults.clone(),
            final_order: scenario.final_order.clone(),
        };
        let plan = Plan::new(source, workers, seed, scenario.end()).with_faults(&scenario.steps);
        Plan { final_time: scenario.final_time, ..plan }
    }

    /// Whether the plan can kill a node.
    pub fn has_kills(&self) -> bool {
        self.has_kills || self.has_reconfigurations()
    }

    /// Whether the plan can kill or pause a node, or make its clock wrong.
    pub fn has_faults_inside_nodes(&self) -> bool {
        self.faults.keys().any(|track| track.acts_inside_nodes())
    }

    /// Whether the plan can change the members.
    pub fn has_reconfigurations(&self) -> bool {
        self.faults.contains_key(&FaultTrack::Reconfigurations)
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

    /// The tracks that have faults, in order.
    pub fn tracks(&self) -> Vec<FaultTrack> {
        self.faults.keys().copied().collect()
    }

    /// When the next step of `track` is due, or `None` if the main phase has no more.
    pub fn next_fault_time(&mut self, track: FaultTrack) -> Option<Time> {
        let next = self.faults.get_mut(&track)?.peek()?;
        (next.at < self.end).then_some(next.at)
    }

    /// Takes the next step of `track`, if it is due by `time`. A fault that would outlast the main phase is cut short.
    pub fn take_fault(&mut self, track: FaultTrack, time: Time) -> Option<Step> {
        self.next_fault_time(track).filter(|due| *due <= time)?;
        let mut step = self.faults.get_mut(&track)?.next()?;
        step.cut_short(self.end);
        Some(step)
    }

    /// Takes the faults that a scenario specifies for individual messages.
    pub fn take_message_faults(&mut self) -> MessageFaults {
        match &mut self.source {
            Source::Drawn { .. } => MessageFaults::default(),
            Source::Written { message_faults, .. } => std::mem::take(message_faults),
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
        self.faults.contains_key(&FaultTrack::Partitions)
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
        // Faults come first, so that they stay ahead of an operation that has the same time, as they do in a run.
        let mut steps = vec![];
        for track in self.tracks() {
            steps.extend(std::iter::from_fn(|| self.take_fault(track, Time::MAX)));
        }
        steps.extend(std::iter::from_fn(|| self.next_operation(session)).map(Step::from));
        Scenario {
            message_faults: self.take_message_faults(),
            time_limit: Some(self.end),
            final_time: self.final_time,
            final_order: session.final_operations().map(|_| self.final_order()),
            ..Scenario::new(steps)
        }
    }
}
