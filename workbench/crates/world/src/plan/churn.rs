//! Churn: a plan in which nodes are cut off or restarted in quick succession.
//!
//! Subtle consensus bugs often appear only when the leader changes several times in a row, each time during a request.
//! Churn makes such sequences likely without knowing which node leads. At random intervals, it injects a fault at a
//! random node:
//!
//! ```text
//! 0.21 s  partition n1 | n0 n2   n1 is cut off with a minority,
//! 0.21 s  request to n1          and gets a request that it cannot complete
//! 0.48 s  partition n0 | n1 n2   this partition replaces the first, with no heal in between
//! 0.48 s  request to n0
//! 0.55 s  kill n2                a restart takes 1 ms, so the node only loses its memory
//! ```
//!
//! When the chosen node is cut off, it gets a request at once. Further requests go to random nodes at the run's request
//! rate. If all of a node's clients are busy, a new client sends the request. The plan is an ordinary `Scenario` (a
//! list of timed steps), so a failing run can be saved, reproduced and shrunk.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};

use super::Draw;
use super::generator::Assignment;
use super::scenario::Scenario;
use super::step::{Action, NodeFault, Step};
use crate::names::NodeNames;
use crate::network::partition::Partition;
use crate::random;
use crate::record::outages::{OutageKind, Verb};
use crate::time::Time;
use crate::workload::{Request, Session};

/// How long a killed node stays down before it restarts.
pub(super) const DOWNTIME: Duration = Duration::from_millis(1);

#[derive(Debug, Clone, Copy)]
enum Strike {
    CutOff,
    Outage(OutageKind),
}

/// Generates the churn plan for `seed`. `gap` is the mean time between faults. `outages` selects kills, pauses or both.
/// If `draw.nemesis_interval` is set, the plan also has partitions, which are twice as likely as each kind of outage.
pub fn churn(
    draw: &Draw,
    gap: Duration,
    outages: &[OutageKind],
    session: &mut dyn Session,
    seed: u64,
) -> Scenario {
    let end = Time::ZERO + draw.time_limit;
    let has_partitions = draw.nemesis_interval.is_some() && draw.nodes.count() > 1;
    let mut strikes = vec![Strike::CutOff; if has_partitions { 2 } else { 0 }];
    strikes.extend(outages.iter().copied().map(Strike::Outage));
    let (mut steps, mut requests) = faults(&draw.nodes, &strikes, gap, end, seed);

    let rng = &mut random::generator(seed, "churn operations");
    // With a rate of zero, the first gap is infinite, so the loop adds no requests.
    let next_gap = |rng: &mut StdRng| rng.random::<f64>() * 2.0 / draw.rate;
    let mut seconds = next_gap(rng);
    while seconds < end.seconds() {
        let at = Time::from_millis((seconds * 1000.0) as i64);
        requests.push((at, rng.random_range(0..draw.nodes.count())));
        seconds += next_gap(rng);
    }
    requests.sort_by_key(|(at, _)| *at);
    steps.extend(requests.into_iter().map(|(at, node)| {
        let Request { f, value } = session.next(at, rng);
        Step { at, action: Action::Operation { assignment: Assignment::Node(node), f, value } }
    }));
    // The sort is stable, so a partition stays ahead of an operation that has the same time.
    Scenario { time_limit: Some(end), ..Scenario::new(steps) }
}

/// Returns the faults, and the requests to send to the nodes that are cut off. Each request is a `(time, node)` pair.
fn faults(
    nodes: &NodeNames,
    strikes: &[Strike],
    gap: Duration,
    end: Time,
    seed: u64,
) -> (Vec<Step>, Vec<(Time, usize)>) {
    let rng = &mut random::generator(seed, "churn faults");
    let next_gap = |rng: &mut StdRng| {
        Duration::from_millis(rng.random_range(1..=(2 * gap.as_millis() as u64).max(1)))
    };
    let (mut steps, mut requests) = (vec![], vec![]);
    let mut at = Time::ZERO + next_gap(rng);
    while at < end
        && let Some(strike) = strikes.choose(rng)
    {
        let (node, next) = (rng.random_range(0..nodes.count()), at + next_gap(rng));
        let step =
            |at, verb| Step { at, action: Action::Nodes(NodeFault { verb, nodes: vec![node] }) };
        match strike {
            Strike::CutOff => {
                let partition = cut_off(node, requests.len(), nodes, rng);
                steps.push(Step { at, action: Action::Partition(partition) });
                requests.push((at, node));
            }
            Strike::Outage(OutageKind::Killed) => {
                steps.extend([step(at, Verb::Kill), step(at + DOWNTIME, Verb::Start)]);
            }
            Strike::Outage(OutageKind::Paused) => {
                steps.extend([step(at, Verb::Pause), step(next, Verb::Resume)]);
            }
            Strike::Outage(OutageKind::Destroyed) => {
                unreachable!("only a reconfiguration destroys a node")
            }
        }
        at = next;
    }
    steps.retain(|step| step.at < end);
    (steps, requests)
}

/// Creates a partition that puts `node` in a minority of random size. `number` is the partition's position in the run.
fn cut_off(node: usize, number: usize, nodes: &NodeNames, rng: &mut StdRng) -> Partition {
    let mut order: Vec<usize> = (0..nodes.count()).filter(|other| *other != node).collect();
    order.shuffle(rng);
    order.insert(0, node);
    let (minority, rest) = order.split_at(rng.random_range(1..=((order.len() - 1) / 2).max(1)));
    let pairs = minority.iter().flat_map(|&one| rest.iter().map(move |&other| (one, other)));
    Partition::blocking(number, nodes, pairs.flat_map(|(one, other)| [(one, other), (other, one)]))
}
