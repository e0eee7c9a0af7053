//! Builds the steps of a race. Each race is written in terms of groups, and the planner assigns nodes to the groups.

use std::ops::Range;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use serde_json::{Value as Json, json};

use super::RaceSetting;
use crate::names::NodeNames;
use crate::network::hold::Hold;
use crate::network::partition::Partition;
use crate::plan::Draw;
use crate::plan::churn::DOWNTIME;
use crate::plan::generator::Assignment;
use crate::plan::scenario::Scenario;
use crate::plan::step::{Action, NodeFault, Step};
use crate::random;
use crate::record::outages::Verb;
use crate::time::Time;
use crate::workload::WorkloadKind;

const TICK: Duration = Duration::from_millis(1);

/// How long a restarted node may take to receive its `init` message.
const STARTUP: Duration = Duration::from_millis(20);

/// How many message delays we allow for one operation: four for two round trips, two to forward the request and its
/// reply, and two more as a safety margin.
const LATENCIES_PER_OPERATION: u32 = 8;

/// In some rounds, the written values count down from this value.
const HIGHEST_VALUE: i64 = 99;

/// A part of the cluster. `Left` and `Right` are each the largest possible minority, and `Middle` is the rest. So
/// `Middle` forms a majority with either `Left` or `Right`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Group {
    Left,
    Middle,
    Right,
}

impl Group {
    pub const ALL: [Group; 3] = [Group::Left, Group::Middle, Group::Right];

    pub fn pairs() -> impl Iterator<Item = (Group, Group)> {
        let pairs = Group::ALL.into_iter().flat_map(|from| Group::ALL.map(|to| (from, to)));
        pairs.filter(|(from, to)| from != to)
    }
}

pub(super) struct Planner {
    pub rng: StdRng,
    pub latency: Duration,
    /// An estimate of the servers' election timeout.
    pub timeout: Duration,
    setting: RaceSetting,
    nodes: NodeNames,
    /// The nodes of `Left`, `Middle` and `Right`, in that order.
    order: Vec<usize>,
    now: Time,
    end: Time,
    steps: Vec<Step>,
    partitions: usize,
    key: i64,
    /// The value of the next write, and the amount to add to that value after each write.
    values: (i64, i64),
}

impl Planner {
    pub fn new(draw: &Draw, setting: RaceSetting, seed: u64) -> Planner {
        Planner {
            rng: random::generator(seed, "race"),
            latency: setting.latency.max(TICK),
            timeout: draw.nemesis_interval.unwrap_or_default().max(TICK),
            setting,
            nodes: draw.nodes.clone(),
            order: (0..draw.nodes.count()).collect(),
            now: Time::ZERO,
            end: Time::ZERO + draw.time_limit,
            steps: vec![],
            partitions: 0,
            key: -1,
            values: (1, 1),
        }
    }

    /// Returns the scenario. Keeps only the steps that end before the time limit.
    pub fn finish(mut self) -> Scenario {
        self.steps.retain(|step| step.until() < self.end);
        Scenario { time_limit: Some(self.end), ..Scenario::new(self.steps) }
    }

    /// Chooses new groups and a new key. In half of the rounds, the written values count down. If they always counted
    /// up, a server that breaks ties by picking the larger value would look correct.
    pub fn start_round(&mut self) {
        self.order.shuffle(&mut self.rng);
        self.key += 1;
        self.values = if self.rng.random() { (1, 1) } else { (HIGHEST_VALUE, -1) };
    }

    /// Like `start_round`, but makes `left` the first node of `Left`.
    pub fn start_round_with(&mut self, left: usize) {
        self.start_round();
        let index = self.order.iter().position(|node| *node == left);
        self.order.swap(0, index.expect("a node of the cluster"));
    }

    /// Makes this round's written values count up, so that they stay positive however many writes there are.
    pub fn use_ascending_values(&mut self) {
        self.values = (1, 1);
    }

    /// Makes the round's remaining writes use the same value. Many different writes with unknown outcomes would make
    /// the history too expensive to check. Only `lin-kv` is affected: `txn-list-append` requires unique elements.
    pub fn repeat_values(&mut self) {
        if self.setting.workload == WorkloadKind::LinKv {
            self.values.1 = 0;
        }
    }

    fn members(&self, group: Group) -> &[usize] {
        let (count, minority) = (self.order.len(), (self.order.len() - 1) / 2);
        match group {
            Group::Left => &self.order[..minority],
            Group::Middle => &self.order[minority..count - minority],
            Group::Right => &self.order[count - minority..],
        }
    }

    /// The node that receives the client requests for `group`.
    pub fn node(&self, group: Group) -> usize {
        self.members(group)[0]
    }

    fn links(&self, from: Group, to: Group) -> impl Iterator<Item = (usize, usize)> {
        let receivers = self.members(to);
        self.members(from).iter().flat_map(move |&from| receivers.iter().map(move |&to| (from, to)))
    }

    pub fn now(&self) -> Time {
        self.now
    }

    pub fn is_over(&self) -> bool {
        self.now >= self.end
    }

    pub fn wait(&mut self, time: Duration) {
        self.now = self.now + Duration::from_millis(time.as_millis() as u64);
    }

    pub fn wait_up_to(&mut self, limit: Duration) {
        let millis = self.rng.random_range(0..=limit.as_millis() as u64);
        self.wait(Duration::from_millis(millis));
    }

    pub fn wait_until_over(&mut self) {
        self.now = self.now.max(self.end);
    }

    /// Waits until an operation has probably ended.
    pub fn settle(&mut self) {
        self.wait(self.latency * LATENCIES_PER_OPERATION);
    }

    fn push(&mut self, action: Action) {
        self.steps.push(Step { at: self.now, action });
    }

    /// Starts a partition in which the first group of each pair can't reach the second.
    pub fn cut(&mut self, pairs: &[(Group, Group)]) {
        let links = pairs.iter().flat_map(|&(from, to)| self.links(from, to));
        let partition = Partition::blocking(self.partitions, &self.nodes, links);
        self.partitions += 1;
        self.push(Action::Partition(partition));
    }

    pub fn isolate(&mut self, group: Group) {
        let others = Group::ALL.into_iter().filter(|other| *other != group);
        self.cut(&others.flat_map(|other| [(group, other), (other, group)]).collect::<Vec<_>>());
    }

    pub fn heal(&mut self) {
        self.push(Action::Heal);
    }

    /// Holds back the messages that one group sends to another. The hold starts in the past, at `start`, and ends now.
    pub fn hold_since(&mut self, start: Time, from: Group, to: Group) {
        self.hold(start..self.now, from, to, self.now);
    }

    /// Holds back messages from one group to another until the time `release`. `sent` is the range of their send times.
    pub fn hold(&mut self, sent: Range<Time>, from: Group, to: Group, release: Time) {
        let hold = |link| Hold::new(link, release).only_sent_before(sent.end);
        let holds: Vec<Hold> =
            self.links(from, to).filter(|_| !sent.is_empty()).map(hold).collect();
        let step = |hold| Step { at: sent.start, action: Action::Hold(hold) };
        self.steps.extend(holds.into_iter().map(step));
    }

    /// Kills the nodes of `groups`, starts them again, and waits long enough for them to receive `init`.
    pub fn restart(&mut self, groups: &[Group]) {
        let is_member =
            |node: &usize| groups.iter().any(|group| self.members(*group).contains(node));
        let nodes: Vec<usize> = (0..self.nodes.count()).filter(is_member).collect();
        for (verb, time) in [(Verb::Kill, DOWNTIME), (Verb::Start, STARTUP)] {
            self.push(Action::Nodes(NodeFault { verb, nodes: nodes.clone() }));
            self.wait(time);
        }
    }

    pub fn read(&mut self, group: Group) {
        let key = self.key;
        self.request(group, ("read", json!([key, null])), json!(["r", key, null]));
    }

    /// Sends a read to each of the groups, one after another, in random order.
    pub fn read_in_turn<const N: usize>(&mut self, mut groups: [Group; N]) {
        groups.shuffle(&mut self.rng);
        for group in groups {
            self.read(group);
            self.settle();
        }
    }

    /// Writes or appends the round's next value, and returns that value.
    pub fn write(&mut self, group: Group) -> i64 {
        let (key, value) = (self.key, self.next_value());
        self.request(group, ("write", json!([key, value])), json!(["append", key, value]));
        value
    }

    /// Sends a compare-and-set that replaces `from` with a new value. Sends a write instead if `has_cas` is false.
    pub fn update(&mut self, group: Group, from: i64) {
        if !self.setting.has_cas {
            self.write(group);
            return;
        }
        let (key, to) = (self.key, self.next_value());
        self.request(group, ("cas", json!([key, [from, to]])), json!(["append", key, to]));
    }

    fn next_value(&mut self) -> i64 {
        let (value, difference) = self.values;
        self.values.0 += difference;
        value
    }

    /// Sends a request in the workload's format: `register` for `lin-kv`, or `list` for `txn-list-append`.
    fn request(&mut self, group: Group, register: (&'static str, Json), list: Json) {
        let (f, value) = match self.setting.workload {
            WorkloadKind::LinKv => (register.0, Some(register.1)),
            WorkloadKind::TxnListAppend => ("txn", Some(json!([list]))),
            _ => ("generate", None),
        };
        self.push(Action::Operation { assignment: Assignment::Node(self.node(group)), f, value });
    }
}
