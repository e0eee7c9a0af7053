//! General races: small plans for three situations that random faults rarely produce. They take their requests from
//! the workload, so they suit any workload and any number of nodes.
//!
//! A plan can't react to what a node does. Instead, it sends a burst of requests, and starts a fault while the nodes
//! are probably still handling them:
//!
//! ```text
//! 0.400 s  requests to n1, n0 and n2
//! 0.403 s  kill n1                     n1 has handled its request, but its disk hasn't synced yet
//! 0.404 s  start n1
//! ```

use std::time::Duration;

use clap::ValueEnum;
use rand::RngExt;
use rand::rngs::StdRng;

use crate::network::partition::Partition;
use crate::plan::Draw;
use crate::plan::churn::DOWNTIME;
use crate::plan::generator::Assignment;
use crate::plan::scenario::Scenario;
use crate::plan::step::{Action, NodeFault, Step};
use crate::random;
use crate::record::outages::{OutageKind, Verb};
use crate::time::Time;
use crate::workload::{Request, Session};

/// How many requests are sent at once.
const BURST: u32 = 3;

/// How many bursts precede a long fault, and how many are sent during it.
const BURSTS_AROUND_LONG_FAULT: (u32, u32) = (4, 8);

/// A fault follows its burst within one of these times, in milliseconds. The first is shorter than a disk's sync, and
/// the second allows for a few round trips.
const FAULT_DELAYS: [u64; 2] = [4, 60];

/// A race that needs no particular workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum GeneralRace {
    /// One node is cut off, killed or paused for nearly the whole run.
    ///
    /// Finds nodes that give up after some retries.
    LongFault,
    /// Some messages arrive after their senders have timed out.
    ///
    /// Finds requests that do harm after their own retry.
    LateRequest,
    /// Nodes are killed just after requests.
    ///
    /// Finds nodes that send before they save, or save a change in two steps.
    SuddenKill,
}

impl GeneralRace {
    /// The race's name, as printed at the start of a run.
    pub fn name(self) -> &'static str {
        match self {
            GeneralRace::LongFault => "long fault",
            GeneralRace::LateRequest => "late request",
            GeneralRace::SuddenKill => "sudden kill",
        }
    }

    /// Generates the plan for `seed`. It may use `outages`, and also partitions if `draw.nemesis_interval` is set.
    /// The late messages of [`GeneralRace::LateRequest`] come from the network's latency, which the caller sets.
    pub fn plan(
        self,
        draw: &Draw,
        outages: &[OutageKind],
        session: &mut dyn Session,
        seed: u64,
    ) -> Scenario {
        let rng = random::generator(seed, "general race");
        let gap = (1_000.0 * f64::from(BURST) / draw.rate) as u64;
        let gap = Duration::from_millis(gap).min(draw.time_limit).max(DOWNTIME);
        let end = Time::ZERO + draw.time_limit;
        let mut plan = Bursts { draw, outages, session, rng, gap, end, steps: vec![] };
        match self {
            GeneralRace::LongFault => plan.long_fault(),
            GeneralRace::LateRequest => plan.restarts(0.25, &[gap.as_millis() as u64]),
            GeneralRace::SuddenKill => plan.restarts(1.0, &FAULT_DELAYS),
        }
        let mut steps = plan.steps;
        steps.retain(|step| step.at < end);
        Scenario { time_limit: Some(end), ..Scenario::new(steps) }
    }
}

struct Bursts<'a> {
    draw: &'a Draw,
    outages: &'a [OutageKind],
    session: &'a mut dyn Session,
    rng: StdRng,
    /// The time between two bursts.
    gap: Duration,
    end: Time,
    steps: Vec<Step>,
}

impl Bursts<'_> {
    /// Starts one fault, which only the end of the main phase ends.
    fn long_fault(&mut self) {
        let (before, during) = BURSTS_AROUND_LONG_FAULT;
        for round in 0..before + during {
            let at = Time::ZERO + self.gap * round;
            let node = self.burst(at);
            if round + 1 == before
                && let Some(action) = self.lasting_fault(node)
            {
                let at = at + self.delay(&FAULT_DELAYS[1..]);
                self.steps.push(Step { at, action });
            }
        }
    }

    fn lasting_fault(&mut self, node: usize) -> Option<Action> {
        let mut faults = vec![];
        for [verb, _] in self.outages.iter().filter_map(|kind| kind.verbs()) {
            faults.push(Action::Nodes(NodeFault { verb, nodes: vec![node] }));
        }
        let nodes = &self.draw.nodes;
        if self.draw.nemesis_interval.is_some() && nodes.count() > 1 {
            let others = (0..nodes.count()).filter(|other| *other != node);
            let links = others.flat_map(|other| [(node, other), (other, node)]);
            faults.push(Action::Partition(Partition::blocking(0, nodes, links)));
        }
        (!faults.is_empty()).then(|| faults.swap_remove(self.rng.random_range(0..faults.len())))
    }

    /// Sends bursts until the end. With the given `probability`, a burst is followed by a restart of one of its
    /// receivers, of a random node, or of all nodes.
    fn restarts(&mut self, probability: f64, delays: &[u64]) {
        let mut at = Time::ZERO;
        while at < self.end {
            let receiver = self.burst(at);
            if self.outages.contains(&OutageKind::Killed) && self.rng.random_bool(probability) {
                let nodes = match self.rng.random_range(0..4) {
                    0 => (0..self.draw.nodes.count()).collect(),
                    1 => vec![self.random_node()],
                    _ => vec![receiver],
                };
                let killed = at + self.delay(delays);
                for (verb, at) in [(Verb::Kill, killed), (Verb::Start, killed + DOWNTIME)] {
                    let action = Action::Nodes(NodeFault { verb, nodes: nodes.clone() });
                    self.steps.push(Step { at, action });
                }
            }
            at = at + self.gap;
        }
    }

    /// Sends requests to random nodes, and returns the first of those nodes.
    fn burst(&mut self, at: Time) -> usize {
        let nodes = [(); BURST as usize].map(|()| self.random_node());
        for node in nodes {
            let Request { f, value } = self.session.next(at, &mut self.rng);
            let action = Action::Operation { assignment: Assignment::Node(node), f, value };
            self.steps.push(Step { at, action });
        }
        nodes[0]
    }

    fn random_node(&mut self) -> usize {
        self.rng.random_range(0..self.draw.nodes.count())
    }

    /// A random delay of up to one of `limits`, which are in milliseconds.
    fn delay(&mut self, limits: &[u64]) -> Duration {
        let limit = limits[self.rng.random_range(0..limits.len())];
        Duration::from_millis(self.rng.random_range(1..=limit))
    }
}
