//! The races that need no leader: they combine writes, restarts and partitions. Each function plans one round.

use rand::RngExt;
use rand::seq::SliceRandom;

use super::planner::Group::{Left, Middle, Right};
use super::planner::Planner;

/// The writes overtake each other on the network, so replicas get them in different orders. Each read uses another
/// majority, which includes a replica that the previous read could not repair.
pub fn concurrent_writes(plan: &mut Planner) {
    plan.start_round();
    for _ in 0..plan.rng.random_range(2..=3) {
        plan.write(Left);
        plan.wait_up_to(plan.latency);
    }
    plan.settle();
    plan.settle();
    for mut groups in [[Left, Middle, Right], [Middle, Right, Left], [Right, Left, Middle]] {
        groups[1..].shuffle(&mut plan.rng);
        let [excluded, reader, _] = groups;
        plan.isolate(excluded);
        plan.read(reader);
        plan.settle();
    }
    plan.heal();
}

/// The restart is aimed between the first and the second round trip of both requests.
pub fn duel(plan: &mut Planner) {
    plan.start_round();
    let initial = plan.write(Middle);
    plan.settle();
    plan.cut(&[(Left, Right), (Right, Left)]);
    plan.update(Left, initial);
    plan.wait_up_to(plan.latency);
    plan.update(Right, initial);
    plan.wait(plan.latency);
    plan.wait_up_to(plan.latency);
    plan.restart(&[Middle]);
    plan.settle();
    plan.heal();
    plan.read_in_turn([Left, Right]);
}

/// The first restart makes both writes the first of an incarnation.
pub fn restarted_writer(plan: &mut Planner) {
    plan.start_round();
    plan.restart(&[Left]);
    if plan.rng.random() {
        plan.isolate(Middle);
    }
    plan.write(Left);
    plan.wait(plan.latency * 2);
    plan.wait_up_to(plan.latency * 6);
    plan.restart(&[Left]);
    plan.settle();
    plan.isolate(Right);
    plan.write(Left);
    plan.settle();
    plan.isolate(Left);
    plan.read_in_turn([Middle, Right]);
    plan.heal();
}

/// The requests are far apart, so that even slow servers have elected a leader for some of them.
pub fn blackout(plan: &mut Planner) {
    plan.start_round();
    for group in [Left, Middle, Right] {
        plan.wait(plan.timeout);
        plan.write(group);
    }
    plan.settle();
    plan.restart(&[Left, Middle, Right]);
    for group in [Left, Middle, Right] {
        plan.wait(plan.timeout);
        plan.read(group);
    }
}

/// A single round, which lasts until the liveness check probes `node`.
pub fn straggler(plan: &mut Planner, node: usize) {
    plan.start_round_with(node);
    plan.repeat_values();
    plan.isolate(Left);
    while !plan.is_over() {
        plan.write(Right);
        plan.settle();
    }
}
