//! Chooses the kills and pauses of an ordinary run.
//!
//! Random faults may leave a run nothing to judge, for example if its only kill comes before the first request. Such a
//! seed gets other kills and pauses. A run with `--draw` keeps its faults, because a sweep collects evidence from many runs.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::RngExt;
use world::network::partition::Partition;
use world::plan::Draw;
use world::plan::nemesis::Nemesis;
use world::plan::node_faults::NodeNemesis;
use world::plan::step::{Action, Step};
use world::random;
use world::record::outages::Verb;
use world::time::Time;

use crate::custom::registry;
use crate::options::{Drawing, Options};

/// If this many other choices are useless too, the run is probably too short for its `--nemesis-interval`.
const MAX_ATTEMPTS: usize = 20;

pub(super) fn nemesis(options: &Options, draw: &Draw, seed: u64) -> NodeNemesis {
    // Without `--strict`, a run gets a verdict however little it has tested.
    if !options.strict || options.drawing == Drawing::Done || options.outage_kinds().is_empty() {
        return options.node_nemesis(seed);
    }

    let is_useful = |outages| can_be_judged(options, draw, fault_steps(outages, draw, seed));
    if is_useful(options.node_nemesis(seed)) {
        return options.node_nemesis(seed);
    }

    let delayed = |other| options.node_nemesis(other).beginning_at(options.end_of_calm());
    let mut rng = random::generator(seed, "other outages");
    let mut others = (0..MAX_ATTEMPTS).map(|_| rng.random());
    match others.find(|other| is_useful(delayed(*other))) {
        Some(other) => delayed(other),
        None => options.node_nemesis(seed),
    }
}

/// The steps of `outages` and the partitions of `seed`, in time order.
fn fault_steps(outages: NodeNemesis, draw: &Draw, seed: u64) -> Vec<Step> {
    let is_planned = |step: &Step| step.at < Time::ZERO + draw.time_limit;
    let mut steps: Vec<Step> = outages.take_while(is_planned).collect();
    if let Some(interval) = draw.nemesis_interval {
        steps.extend(Nemesis::new(draw.nodes.clone(), interval, seed).take_while(is_planned));
    }
    steps.sort_by_key(|step| step.at);
    steps
}

/// Whether these faults can test a restart, and include as long a failure as the workload needs.
fn can_be_judged(options: &Options, draw: &Draw, steps: Vec<Step>) -> bool {
    let mut timeline = Timeline { nodes: draw.nodes.count(), ..Timeline::default() };
    for step in steps {
        let faults = timeline.faults.after(step.action);
        if faults != timeline.faults {
            timeline.change_at(step.at, faults);
        }
    }
    timeline.advance_to(Time::ZERO + draw.time_limit);

    let needed = registry::min_failure_time(options.workload.name());
    let tests_restart = timeline.tests_restart(options.checks.liveness.is_some());
    (tests_restart || !options.must_test_restart()) && timeline.longest_failure >= needed
}

/// Follows a run's faults from step to step.
#[derive(Default)]
struct Timeline {
    nodes: usize,
    elapsed: Duration,
    faults: ActiveFaults,
    /// Whether all nodes have run at the same time. Until then, a replicated server may have answered no client.
    has_run: bool,
    /// Whether a node was killed after that.
    has_useful_kill: bool,
    /// Whether such a node has restarted.
    has_restart: bool,
    /// The longest time between two changes in which a running node couldn't reach some other node.
    longest_failure: Duration,
}

impl Timeline {
    fn change_at(&mut self, time: Time, faults: ActiveFaults) {
        self.advance_to(time);
        let is_kill = faults.killed.len() > self.faults.killed.len();
        let is_start = faults.killed.len() < self.faults.killed.len();
        self.has_useful_kill |= is_kill && self.has_run;
        self.has_restart |= is_start && self.has_useful_kill;
        self.faults = faults;
    }

    /// Whether a node that may have lost state gets a request. The nodes that are down at the end restart then, but a
    /// liveness check asks only a majority of all nodes.
    fn tests_restart(&self, has_liveness_check: bool) -> bool {
        let is_asked_at_end = !has_liveness_check || 2 * self.faults.killed.len() > self.nodes;
        self.has_restart || (self.has_useful_kill && is_asked_at_end)
    }

    fn advance_to(&mut self, time: Time) {
        let period = time.since(Time::ZERO) - self.elapsed;
        self.elapsed += period;
        let stopped = self.faults.killed.len() + self.faults.paused.len();
        if period.is_zero() || stopped == self.nodes {
            return;
        }
        self.has_run |= stopped == 0;
        if stopped > 0 || self.faults.is_split() {
            self.longest_failure = self.longest_failure.max(period);
        }
    }
}

/// The faults at one moment. No node is both killed and paused.
#[derive(Clone, Default, PartialEq)]
struct ActiveFaults {
    killed: BTreeSet<usize>,
    paused: BTreeSet<usize>,
    partition: Option<Partition>,
}

impl ActiveFaults {
    fn after(&self, action: Action) -> ActiveFaults {
        let mut next = self.clone();
        match action {
            Action::Nodes(fault) => match fault.verb {
                Verb::Kill => next.killed.extend(fault.nodes),
                Verb::Pause => next.paused.extend(fault.nodes),
                Verb::Start => next.killed.clear(),
                Verb::Resume => next.paused.clear(),
            },
            Action::Partition(partition) => next.partition = Some(partition),
            Action::Heal => next.partition = None,
            _ => {}
        }
        next.paused = &next.paused - &next.killed;
        next
    }

    /// Whether the network has separate sides. In a ring, messages can still reach every node.
    fn is_split(&self) -> bool {
        self.partition.as_ref().and_then(Partition::sides).is_some_and(|sides| sides.len() > 1)
    }
}
