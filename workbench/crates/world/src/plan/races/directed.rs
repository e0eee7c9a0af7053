//! Directed races: small plans that each test one of a challenge's guarantees, which ordinary traffic would hide.
//!
//! For example, clients usually write until the last heal. A node that sends its whole state after each change then
//! repairs every loss by accident, although it never retries. In a quiet partition, no later write helps it:
//!
//! ```text
//!  0.000 s  a partition starts: n2 | n0 n1
//!  1.100 s  the last request
//! 11.200 s  the network heals, and only a retry can deliver the values
//! ```

use std::time::Duration;

use clap::ValueEnum;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use serde_json::{Value as Json, json};

use crate::network::hold::Hold;
use crate::network::partition::Partition;
use crate::plan::generator::Assignment;
use crate::plan::scenario::Scenario;
use crate::plan::step::{Action, Step};
use crate::plan::{Draw, Plan};
use crate::random;
use crate::time::Time;
use crate::workload::kafka::{following_poll, send};
use crate::workload::{Request, Session};

/// The time between two requests.
const GAP: Duration = Duration::from_millis(100);

/// How many requests precede a quiet period. There are few, because a node may retry each of them for minutes.
const REQUESTS: u32 = 12;

/// How long a quiet partition outlasts the requests.
const QUIET: Duration = Duration::from_secs(10);

/// A race that a challenge's correct servers pass with all of its checks, except for the limits on costs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum DirectedRace {
    /// A partition outlasts the last request by ten seconds.
    ///
    /// Finds nodes that need a later write to repair a loss.
    QuietPartition,
    /// A partition outlasts the last request by several minutes.
    ///
    /// Finds nodes that give up, or whose exponential backoff has no cap.
    StretchedPartition,
    /// Partitions start and heal during the requests, even if the challenge has none.
    RandomPartitions,
    /// One node gets all requests, and the last ones overtake its peers' replies.
    ///
    /// Finds nodes that take an old acknowledgement for a new one.
    OneWriter,
    /// Consumers stop at different offsets, and continue after the recovery.
    ///
    /// Finds logs that can't be read from there.
    LaggingConsumers,
    /// Requests have legal but unusual values.
    ///
    /// Finds nodes that rely on the usual ones, for example that an echo is a string, or that writes increase.
    UnusualValues,
}

impl DirectedRace {
    /// The race's name, as printed at the start of a run.
    pub fn name(self) -> &'static str {
        match self {
            DirectedRace::QuietPartition => "quiet partition",
            DirectedRace::StretchedPartition => "stretched partition",
            DirectedRace::RandomPartitions => "random partitions",
            DirectedRace::OneWriter => "one writer",
            DirectedRace::LaggingConsumers => "lagging consumers",
            DirectedRace::UnusualValues => "unusual values",
        }
    }

    /// How long the main phase lasts.
    pub fn time_limit(self, seed: u64) -> Duration {
        match self {
            DirectedRace::QuietPartition => GAP * REQUESTS + QUIET,
            // The length varies, so that a long backoff can't always end just after the heal.
            DirectedRace::StretchedPartition => {
                Duration::from_secs(random::generator(seed, "stretch").random_range(240..=600))
            }
            DirectedRace::OneWriter => 2 * GAP * REQUESTS,
            DirectedRace::RandomPartitions
            | DirectedRace::LaggingConsumers
            | DirectedRace::UnusualValues => Duration::from_secs(5),
        }
    }

    /// Generates the plan for `seed`. Only the nodes and the workers of `draw` are used.
    pub fn plan(self, draw: &Draw, session: &mut dyn Session, seed: u64) -> Scenario {
        let time_limit = self.time_limit(seed);
        let (rng, end) = (random::generator(seed, "directed race"), Time::ZERO + time_limit);
        let mut script = Script { draw, session, rng, end, steps: vec![] };
        match self {
            DirectedRace::RandomPartitions => {
                let draw = Draw {
                    rate: 100.0,
                    time_limit,
                    nemesis_interval: Some(time_limit / 2),
                    ..draw.clone()
                };
                return Plan::drawn(draw, seed).to_scenario(session);
            }
            DirectedRace::QuietPartition | DirectedRace::StretchedPartition => {
                script.lasting_partition()
            }
            DirectedRace::OneWriter => script.one_writer(),
            DirectedRace::LaggingConsumers => script.lagging_consumers(),
            DirectedRace::UnusualValues => script.unusual_values(),
        }
        Scenario { time_limit: Some(end), ..Scenario::new(script.steps) }
    }
}

struct Script<'a> {
    draw: &'a Draw,
    session: &'a mut dyn Session,
    rng: StdRng,
    end: Time,
    steps: Vec<Step>,
}

impl Script<'_> {
    /// Splits the cluster until the end. Often only one side gets requests, so that the other has nothing to send.
    fn lasting_partition(&mut self) {
        let mut nodes: Vec<usize> = (0..self.draw.nodes.count()).collect();
        nodes.shuffle(&mut self.rng);
        let (one, other) = nodes.split_at(self.rng.random_range(1..nodes.len()));
        let links = one.iter().flat_map(|&a| other.iter().flat_map(move |&b| [(a, b), (b, a)]));
        let action = Action::Partition(Partition::blocking(0, &self.draw.nodes, links));
        let at = Time::ZERO + GAP * self.rng.random_range(0..REQUESTS / 3);
        self.steps.push(Step { at, action });
        let receivers = if self.rng.random() { one } else { &nodes };
        for (turn, &node) in (0..REQUESTS).zip(receivers.iter().cycle()) {
            self.generate(Time::ZERO + GAP * turn, node);
        }
    }

    /// Holds the messages to the writer until just after a last burst of requests, which probably includes a write.
    fn one_writer(&mut self) {
        const BURST: u32 = 4;
        let writer = self.rng.random_range(0..self.draw.nodes.count());
        let before_end =
            |millis| Time::ZERO + (self.end.since(Time::ZERO) - Duration::from_millis(millis));
        let (held, last) = (before_end(self.rng.random_range(300..=900)), before_end(10));
        for peer in (0..self.draw.nodes.count()).filter(|peer| *peer != writer) {
            let action = Action::Hold(Hold::new((peer, writer), self.end));
            self.steps.push(Step { at: held, action });
        }
        (0..REQUESTS).for_each(|turn| self.generate(Time::ZERO + 2 * GAP * turn, writer));
        (0..BURST).for_each(|_| self.generate(last, writer));
    }

    /// Fills some logs. Each consumer polls once, and so stops at its own offset in each log. The first consumer of each
    /// node misses only the last message.
    fn lagging_consumers(&mut self) {
        const KEYS: [&str; 6] = ["0", "1", "2", "3", "4", "5"];
        let gap = if self.rng.random_ratio(1, 3) { GAP / 5 } else { GAP };
        let sends = &self.times(gap)[1..];
        for worker in 0..self.draw.workers {
            let consumer = Assignment::Turn(worker);
            self.add(Time::ZERO, consumer, Request { f: "assign", value: Some(json!(KEYS)) });
            let missed = if worker < self.draw.nodes.count() {
                1
            } else {
                self.rng.random_range(2..sends.len())
            };
            self.add(sends[sends.len() - missed - 1] + gap / 2, consumer, following_poll());
        }
        for (message, &at) in (1..).zip(sends) {
            // Each log is about half as long as the one before it.
            let key = KEYS[self.rng.random::<u32>().trailing_zeros() as usize % KEYS.len()];
            let producer = Assignment::Turn(self.rng.random_range(0..self.draw.workers));
            self.add(at, producer, send(key, message));
        }
    }

    fn unusual_values(&mut self) {
        for (turn, at) in self.times(GAP).into_iter().enumerate() {
            let Request { f, value } = self.session.next(at, &mut self.rng);
            let value = if f == "echo" { Some(payload(turn)) } else { value.map(counting_down) };
            self.add(at, Assignment::Node(turn % self.draw.nodes.count()), Request { f, value });
        }
    }

    /// The times of requests that fill the main phase.
    fn times(&self, gap: Duration) -> Vec<Time> {
        (0..).map(|turn| Time::ZERO + gap * turn).take_while(|at| *at < self.end).collect()
    }

    /// Sends the workload's next request to `node`.
    fn generate(&mut self, at: Time, node: usize) {
        let request = self.session.next(at, &mut self.rng);
        self.add(at, Assignment::Node(node), request);
    }

    fn add(&mut self, at: Time, assignment: Assignment, Request { f, value }: Request) {
        self.steps.push(Step { at, action: Action::Operation { assignment, f, value } });
    }
}

/// A payload for an echo. It is never `null`, which a scenario can't express.
fn payload(turn: usize) -> Json {
    match turn % 7 {
        0 => json!(turn),
        1 => json!(false),
        2 => json!([turn, "two", []]),
        3 => json!({"turn": turn}),
        4 => json!(""),
        5 => json!(-1.5),
        _ => json!("a \"quoted\" word,\nand a café"),
    }
}

/// Makes a transaction's writes count down, so that the latest value of a key is no longer its largest.
fn counting_down(mut transaction: Json) -> Json {
    const START: i64 = 10_000;
    for step in transaction.as_array_mut().into_iter().flatten() {
        if let Some(written) = step[2].as_i64() {
            step[2] = json!(START - written);
        }
    }
    transaction
}
