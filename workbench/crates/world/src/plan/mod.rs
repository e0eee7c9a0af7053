//! The plan of a run: when each operation and each fault happens. A plan is generated from the seed, or read from a
//! scenario file. It doesn't depend on replies, so a real run and a simulated run can follow the same plan.

pub mod churn;
pub mod clock_faults;
pub mod downtime;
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
use self::downtime::DowntimeCheck;
use self::generator::{Generator, ScheduledOperation};
use self::liveness::LivenessCheck;
use self::nemesis::Nemesis;
use self::node_faults::NodeNemesis;
use self::scenario::Scenario;
use self::step::{Action, Step, Track};
use crate::names::NodeNames;
use crate::network::delays::Delay;
use crate::network::faults::MessageFaults;
use crate::random;
use crate::record::outages::Verb;
use crate::record::serving::MustServe;
use crate::time::Time;
use crate::workload::{CustomWorkload, Session};

/// The time that nodes get to recover between the last heal and the final operations. Maelstrom waits just as long.
pub const RECOVERY: Duration = Duration::from_secs(10);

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
    /// The workload, if it is not built in.
    pub custom_workload: Option<&'static dyn CustomWorkload>,
    /// Latencies to use for specific messages. The shrinker sets this field while it minimises a failing run.
    /// If the field is `Some`, the run keeps a record of its messages' latencies.
    pub delays: Option<Vec<Delay>>,
    /// The liveness check that follows the main phase (`--liveness`).
    pub liveness: Option<LivenessCheck>,
    /// Who must serve clients once the faults have ended (`--must-serve`).
    pub must_serve: MustServe,
    /// Whether `must_serve` may be tested with extra requests. If not, it applies only to the final requests.
    pub has_serving_probes: bool,
    /// Limits the data on each disk after the liveness check (`--max-disk-overhead`). The limit is twice the size of
    /// the clients' data, plus this many bytes.
    pub max_disk_overhead: Option<u64>,
    /// Whether to test, after the liveness check, that reads need no disk writes (`--write-free-reads`).
    pub requires_write_free_reads: bool,
    /// The downtime check, which runs after all other checks (`--max-downtime`).
    pub downtime: Option<DowntimeCheck>,
    /// Whether nodes are forbidden to call services such as `lin-kv` (`--no-services`).
    pub forbids_services: bool,
    /// How many bytes of keys and values the services may hold (`--max-service-bytes`).
    pub max_service_bytes: Option<u64>,
    /// Whether a node can be killed between two consecutive saves to its disk (`--separate-saves`).
    pub has_separate_saves: bool,
    /// Whether each link delivers its messages in the order of sending (`--fifo`).
    pub has_fifo_links: bool,
    /// How many messages each node handles per second (`--capacity`). `None` means that there is no limit.
    pub capacity: Option<u32>,
    /// How often a custom workload's client may resend a request after a timeout (`--retries`).
    pub retries: u32,
    /// The share of operations that is made read-only (`--read-fraction`).
    pub read_fraction: Option<f64>,
    /// The limit on traffic between servers, in bytes received per operation (`--max-bytes-per-op`).
    pub max_bytes_per_op: Option<u64>,
    /// Whether a target limits the messages between servers (`--max-msgs-per-op`).
    pub limits_messages: bool,
    /// The value of that target.
    pub max_msgs_per_op: Option<f64>,
    /// One key may receive at most this percentage of all bytes written to the services (`--max-key-share`).
    pub max_key_share: Option<u64>,
    /// Overrides the time that nodes get to recover before the final operations (`--recovery-time`).
    pub recovery_time: Option<Duration>,
    /// Whether only node 0 gets final reads (`--one-final-reader`).
    pub has_one_final_reader: bool,
    /// Whether the clients of `lin-kv` only read and write (`--no-cas`).
    pub is_without_cas: bool,
    /// Whether a `lin-kv` read must find a key once that key has been written (`--consensus`).
    pub requires_keys: bool,
    /// How many nodes start as members of the cluster (`--initial-members`). The other nodes are spares.
    pub initial_members: Option<usize>,
    source: Source,
    seed: u64,
    workers: usize,
    end: Time,
    final_time: Option<Time>,
    has_kills: bool,
    /// The upcoming steps of each track that has any.
    faults: BTreeMap<Track, Peekable<Box<dyn Faults>>>,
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
                plan.with_track(Track::Partitions, Nemesis::new(nodes, interval, seed))
            }
            None => plan,
        }
    }

    fn new(source: Source, workers: usize, seed: u64, end: Time) -> Plan {
        Plan {
            source,
            seed,
            workers,
            custom_workload: None,
            delays: None,
            liveness: None,
            must_serve: MustServe::None,
            has_serving_probes: false,
            max_disk_overhead: None,
            requires_write_free_reads: false,
            downtime: None,
            forbids_services: false,
            max_service_bytes: None,
            has_separate_saves: false,
            has_fifo_links: false,
            capacity: None,
            retries: 0,
            read_fraction: None,
            max_bytes_per_op: None,
            limits_messages: false,
            max_msgs_per_op: None,
            max_key_share: None,
            recovery_time: None,
            has_one_final_reader: false,
            is_without_cas: false,
            requires_keys: false,
            initial_members: None,
            end,
            final_time: None,
            has_kills: false,
            faults: BTreeMap::new(),
        }
    }

    fn with_track(mut self, track: Track, steps: impl Faults + 'static) -> Plan {
        let steps: Box<dyn Faults> = Box::new(steps);
        self.faults.insert(track, steps.peekable());
        self
    }

    /// Adds the faults among `steps`, which must be in time order. They replace any earlier faults on their tracks.
    pub fn with_faults(mut self, steps: &[Step]) -> Plan {
        let mut tracks: BTreeMap<Track, Vec<Step>> = BTreeMap::new();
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
        Plan { has_kills: nemesis.kills(), ..self }.with_track(Track::Outages, nemesis)
    }

    /// Adds the clock faults of `nemesis`.
    pub fn with_clock_faults(self, nemesis: ClockNemesis) -> Plan {
        self.with_track(Track::Clocks, nemesis)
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
        self.faults.contains_key(&Track::Reconfigurations)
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
    pub fn tracks(&self) -> Vec<Track> {
        self.faults.keys().copied().collect()
    }

    /// When the next step of `track` is due, or `None` if the main phase has no more.
    pub fn next_fault_time(&mut self, track: Track) -> Option<Time> {
        let next = self.faults.get_mut(&track)?.peek()?;
        (next.at < self.end).then_some(next.at)
    }

    /// Takes the next step of `track`, if it is due by `time`. A fault that would outlast the main phase is cut short.
    pub fn take_fault(&mut self, track: Track, time: Time) -> Option<Step> {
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

    /// Whether the run can have a partition, either in the main phase or in a liveness check.
    pub fn has_partitions(&self) -> bool {
        self.faults.contains_key(&Track::Partitions) || self.liveness.is_some()
    }

    fn recovery(&self) -> Duration {
        self.recovery_time.unwrap_or(RECOVERY)
    }

    /// How long the serving check retries its probes. A short `--recovery-time` doesn't reduce it.
    pub fn serving_limit(&self) -> Duration {
        2 * self.recovery().max(RECOVERY)
    }

    /// When the final operations start, if the network healed at the time `healed`.
    pub fn final_time(&self, healed: Time) -> Time {
        // A scenario can set the time of the final operations. But a liveness check delays the heal, possibly past that
        // time. In that case, ignore the scenario's time, so that the nodes can still recover.
        let planned = self.final_time.filter(|time| self.liveness.is_none() || *time > healed);
        planned.map_or(healed + self.recovery(), |time| time.max(healed))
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
