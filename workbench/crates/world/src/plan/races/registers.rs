//! Races that don't assume a leader. A *race* is a plan that aims for one interleaving of requests and faults.
//!
//! Each function plans one round of a race. The nodes are split into three groups: `Left`, `Middle` and `Right`.
//! `Middle` forms a majority with `Left`, and also with `Right`.

use rand::RngExt;
use rand::seq::SliceRandom;

use super::planner::Group::{Left, Middle, Right};
use super::planner::Planner;

/// Sends writes so close together that replicas get them in different orders. Then reads three times.
///
/// A different group is cut off during each read. Otherwise, a read could repair all replicas and hide the bug.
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

/// Left and Right can't reach each other, so both update the key through Middle. Middle restarts during the updates.
/// The aim is to restart Middle after each update's first round trip, but before the second.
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

/// Left restarts and writes, then restarts again and writes to a different majority. If Left numbers its writes with a
/// counter that it doesn't save, both writes get the same number.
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

/// Sends writes, restarts all nodes, and sends reads. Requests are far apart, so slow servers can elect a leader first.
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

/// Cuts `node` off while the majority writes. There is only one round, which lasts until the main phase ends. The
/// liveness check then sends its requests to `node`.
pub fn straggler(plan: &mut Planner, node: usize) {
    plan.start_round_with(node);
    plan.repeat_values();
    plan.isolate(Left);
    while !plan.is_over() {
        plan.write(Right);
        plan.settle();
    }
}
