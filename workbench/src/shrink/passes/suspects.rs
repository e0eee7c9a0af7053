//! Shrinks a long failing run by rescheduling the few operations that are involved in a violation.
//!
//! Some bugs show only if an operation is interrupted at the wrong moment. In a busy run, that moment depends on every
//! earlier slow message and competing operation, so delta debugging can remove hardly any of them. This pass starts
//! again from an empty run instead. The *suspects* are the operations involved in a violation, plus a few nearby
//! operations. The pass tries them in many random schedules. If the run has outages, most schedules look like this:
//!
//! ```text
//! 0.000 s  operation at n0
//! 0.025 s  pause n0         after a random number of round trips
//! 0.025 s  operation at n1  finds whatever n0 has left half done
//! 1.010 s  operation at n1  is in progress when n0 returns
//! 1.025 s  resume n0
//! 2.025 s  operation at n1  sees the result
//! ```
//!
//! Other schedules delay one of n0's messages instead, or let the suspects race without any fault. Each schedule is so
//! short that dozens of them cost less than one attempt at the original run.

use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use world::endpoint::Endpoint;
use world::network::Distribution;
use world::network::delays::Delay;
use world::network::faults::{MessageFault, MessageFaults, MessagePlace};
use world::plan::generator::Assignment;
use world::plan::step::{Action, NodeFault, Step};
use world::random;
use world::record::outages::Verb;
use world::record::recording::Recording;
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::evidence::{Clue, clues_in_history};
use crate::shrink::failure::FailureKind;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// The other shrinking passes can cope with a run that has up to this many operations.
const MANAGEABLE: usize = 250;

/// How many operations a schedule has.
pub(super) const SUSPECTS: usize = 4;

/// How many operations on each side of a suspect count as its neighbours.
const NEIGHBOURS: usize = 8;

/// A schedule interrupts an operation within this many round trips of the operation's start.
const ROUND_TRIPS: u32 = 16;

/// The usual length of an interruption, and of the quiet period after it.
const SECOND: Duration = Duration::from_secs(1);

/// An outage that outlasts a client's timeout.
const LONG_OUTAGE: Duration = Duration::from_secs(6);

/// The mean latencies whose spikes make a request late.
const LATE_LATENCIES: RangeInclusive<Duration> =
    Duration::from_millis(100)..=Duration::from_millis(600);

/// For how long a schedule's messages can be late, if the original run has late requests.
const LATE_PERIOD: Duration = Duration::from_secs(8);

impl<J: Judge> Search<J> {
    /// Tries the random schedules with these `numbers`, and returns true if one of them becomes the new best run.
    /// `original` is the long run that provides the suspects, and `first` is its recording.
    pub fn reschedule_suspects(
        &mut self,
        original: &Case,
        first: &Recording,
        numbers: Range<usize>,
    ) -> Result<bool, Over> {
        let schedules = schedules(original, self.failure, first);
        for case in schedules.skip(numbers.start).take(numbers.len()) {
            if self.attempt_new_case(case)? == Some(self.failure) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// An endless sequence of random schedules of the suspects in `original`, whose recording is `first`.
pub(super) fn schedules(
    original: &Case,
    failure: FailureKind,
    first: &Recording,
) -> impl Iterator<Item = Case> + use<> {
    let clues = clues_in_history(original, failure, first);
    let with_fewer_checks = original.with_fewer_checks(failure, &first.history);
    let whole = with_fewer_checks.as_ref().unwrap_or(original);
    let mut scheduler = Scheduler::new(whole, &first.delays, failure);
    let operations = whole.operations();
    (1..).map(move |seed| {
        let suspects = suspects(&operations, &clues, &mut scheduler.rng);
        Case { seed, ..scheduler.schedule(suspects) }
    })
}

/// Chooses the operations for one schedule. Takes the operations of a random violation, and adds nearby operations.
fn suspects(operations: &[Step], clues: &[Clue], rng: &mut StdRng) -> Vec<Step> {
    let mut chosen = clues.choose(rng).map_or(vec![], |clue| clue.operations.clone());
    chosen.retain(|index| *index < operations.len());
    chosen.shuffle(rng);
    let centre = chosen.first().copied().unwrap_or_else(|| rng.random_range(0..operations.len()));
    let near = centre.saturating_sub(NEIGHBOURS)..operations.len().min(centre + NEIGHBOURS + 1);
    let mut neighbours: Vec<usize> = near.filter(|index| !chosen.contains(index)).collect();
    neighbours.shuffle(rng);
    chosen.extend(neighbours);
    chosen.truncate(SUSPECTS);
    // Sometimes shuffle all the suspects, sometimes all but the first, and sometimes none.
    let unshuffled = [0, 1, 1, SUSPECTS, SUSPECTS][rng.random_range(0..5)];
    chosen[unshuffled..].shuffle(rng);
    chosen.into_iter().map(|index| operations[index].clone()).collect()
}

/// Generates schedules. They contain only kinds of fault that occur in the original run.
struct Scheduler {
    rng: StdRng,
    /// The original run without its steps and message faults.
    empty: Case,
    /// The kinds of outage, each as a pair of actions: kill and start, or pause and resume.
    outages: Vec<[Verb; 2]>,
    lengths: Vec<Duration>,
    /// The messages that a schedule may delay. These are the first few messages that n0 sends on each link.
    /// Empty for failures such as a lack of progress, because a delay can cause those even in a correct server.
    messages: Vec<MessagePlace>,
}

impl Scheduler {
    /// `delays` are the latencies of all messages in `whole`.
    fn new(whole: &Case, delays: &[Delay], failure: FailureKind) -> Scheduler {
        let occurs = |verb| {
            let mut steps = whole.scenario.steps.iter();
            steps.any(|step| matches!(&step.action, Action::Nodes(fault) if fault.verb == verb))
        };
        let outages = [[Verb::Kill, Verb::Start], [Verb::Pause, Verb::Resume]];
        let lengths: &[Duration] = match failure.is_statistical() {
            true => &[LONG_OUTAGE],
            false => &[SECOND, SECOND, SECOND, LONG_OUTAGE],
        };
        let messages = delays.iter().map(|delay| delay.place).filter(|place| {
            place.src == Endpoint::Node(0)
                && place.nth <= ROUND_TRIPS.into()
                && failure.is_independent_of_latency()
        });
        let reliable = whole.with_faults_by_name(MessageFaults::default());
        let mut empty = reliable.with_faults(std::iter::empty()).with_operations_at_nodes();
        empty.options.network.latency_until = whole.has_late_requests().then_some(LATE_PERIOD);
        Scheduler {
            rng: random::generator(whole.seed, "suspects"),
            empty: empty.with_steps([]).with_default_ends(),
            outages: outages.into_iter().filter(|[start, _]| occurs(*start)).collect(),
            lengths: lengths.iter().map(|length| whole.longest_outage().min(*length)).collect(),
            messages: messages.collect(),
        }
    }

    fn schedule(&mut self, suspects: Vec<Step>) -> Case {
        if self.empty.has_late_requests() {
            return self.among_late_requests(suspects);
        }
        let percentile = self.rng.random_range(0..100);
        // Prefer to delay an early message, because a short run may never send the later ones.
        let message = self.messages.sample(&mut self.rng, 2).min_by_key(|place| place.nth).copied();
        match (percentile, message) {
            (0..25, _) => self.race(suspects),
            (25..45, Some(place)) => {
                let fault = MessageFault { latency: Some(SECOND), ..MessageFault::default() };
                let (case, _) = self.around_interruption(suspects, SECOND);
                case.with_faults([(place, fault)].into_iter())
            }
            _ if self.outages.is_empty() => self.race(suspects),
            _ => self.with_outage(suspects),
        }
    }

    /// Starts the suspects at nearly the same time, at different nodes. Random latencies stay random.
    fn race(&mut self, mut suspects: Vec<Step>) -> Case {
        suspects.truncate(self.rng.random_range(2..=SUSPECTS));
        for (node, suspect) in suspects.iter_mut().enumerate() {
            let at = Time::ZERO + self.time_into_operation();
            self.assign(suspect, at, node);
        }
        self.empty.with(&suspects, &[])
    }

    /// Starts the suspects at different nodes, and leaves it to the seed which of their messages are late.
    fn among_late_requests(&mut self, mut suspects: Vec<Step>) -> Case {
        for (node, suspect) in suspects.iter_mut().enumerate() {
            let at = Time::from_millis(self.rng.random_range(0..=node as i64) * 500);
            self.assign(suspect, at, node);
        }
        let mut case = self.empty.with(&suspects, &[]);
        case.scenario.time_limit = Some(Time::ZERO + LATE_PERIOD);
        case
    }

    /// Kills or pauses n0 while it executes the first suspect.
    fn with_outage(&mut self, suspects: Vec<Step>) -> Case {
        let length = self.lengths[self.rng.random_range(0..self.lengths.len())];
        let verbs = self.outages[self.rng.random_range(0..self.outages.len())];
        let (case, down) = self.around_interruption(suspects, length);
        let steps = verbs.into_iter().zip([down, down + length]).map(|(verb, at)| Step {
            at,
            action: Action::Nodes(NodeFault { verb, nodes: vec![0] }),
        });
        case.with(&case.operations(), &[steps.collect()])
    }

    /// Arranges the suspects as in the module's example, with a constant latency. Also returns the time at which the
    /// interruption starts.
    fn around_interruption(&mut self, mut suspects: Vec<Step>, length: Duration) -> (Case, Time) {
        let down = Time::ZERO + self.time_into_operation();
        let up = down + length;
        let overlapping = down.max(up - self.time_into_operation());
        let slots = [(Time::ZERO, 0), (down, 1), (overlapping, 1), (up + SECOND, 1)];
        for (suspect, (at, node)) in suspects.iter_mut().zip(slots) {
            self.assign(suspect, at, node);
        }
        let mut case = self.empty.with(&suspects, &[]);
        case.options.network.latency_dist = None;
        (case, down)
    }

    /// Chooses a moment during an operation, as the time since its start. The moment falls in the middle of a random
    /// round trip. Early round trips are more likely, because many operations are short.
    fn time_into_operation(&mut self) -> Duration {
        let limit = if self.rng.random() { ROUND_TRIPS / 2 } else { ROUND_TRIPS };
        self.empty.options.network.latency * (2 * self.rng.random_range(0..limit) + 1)
    }

    fn assign(&self, operation: &mut Step, at: Time, node: usize) {
        if let Action::Operation { assignment, .. } = &mut operation.action {
            (operation.at, *assignment) =
                (at, Assignment::Node(node % self.empty.options.nodes.count()));
        }
    }
}

impl Case {
    /// Whether the case has the random latencies of the race `late-request`. A scenario file doesn't name its race, so
    /// this looks at the conditions. Churn can have such latencies too, but it also has a liveness check.
    pub(super) fn has_late_requests(&self) -> bool {
        self.options.network.latency_dist == Some(Distribution::Spiky)
            && LATE_LATENCIES.contains(&self.options.network.latency)
            && self.options.checks.liveness.is_none()
    }

    /// Whether the case is a long run of several nodes, with both outages and random latencies. Delta debugging often
    /// gets stuck on such a run, so a few schedules of its suspects are tried first.
    pub(super) fn is_chaotic(&self) -> bool {
        self.operations().len() > MANAGEABLE
            && self.options.nodes.count() > 1
            && !self.longest_outage().is_zero()
            && self.options.network.conditions().draws_latencies()
    }
}
