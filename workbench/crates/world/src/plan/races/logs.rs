//! The races against a replicated log and its leader. Each function plans one round.
//!
//! A race can't know which node leads. Most rounds assume that Left does, and are wasted otherwise.

use std::time::Duration;

use rand::RngExt;

use super::planner::Group::{self, Left, Middle, Right};
use super::planner::Planner;

/// Right is cut off until it wants to lead. Nothing is written meanwhile, so its log stays up to date.
pub fn handover(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    plan.isolate(Right);
    plan.wait(plan.timeout * 2);
    plan.isolate(Left);
    for _ in 0..8 {
        plan.wait(plan.timeout / 16);
        plan.write(Right);
        plan.wait(plan.timeout / 16);
        plan.read(Left);
    }
    plan.heal();
    plan.wait(plan.timeout * 2);
}

/// Only Middle reaches Left, and its replies date from before Left was cut off, unless it starts an election.
pub fn late_replies(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    plan.cut(&[(Left, Right), (Right, Left)]);
    let start = plan.now();
    plan.wait(plan.timeout / 3);
    plan.cut(&[(Left, Right), (Right, Left), (Left, Middle)]);
    for writer in [Right, Middle, Right, Middle] {
        plan.wait(plan.timeout / 2);
        plan.write(writer);
    }
    plan.wait(plan.timeout / 4);
    plan.read(Left);
    plan.wait(plan.latency);
    plan.hold_since(start, Middle, Left);
    plan.settle();
    plan.heal();
    plan.wait(plan.timeout);
}

/// Left and Right keep deposing each other through Middle. Both get requests when the replies are released.
pub fn slow_link(plan: &mut Planner) {
    plan.start_round();
    plan.cut(&[(Left, Right), (Right, Left)]);
    let start = plan.now();
    plan.wait(plan.timeout * 2);
    plan.wait_up_to(plan.timeout * 3);
    plan.write(Right);
    plan.hold_since(start, Middle, Left);
    plan.write(Left);
    plan.wait(plan.latency);
    plan.write(Left);
}

/// Restarting all nodes starts their timers together. Holding its vote keeps Left from changing Middle's log.
pub fn restarted_voter(plan: &mut Planner) {
    plan.start_round();
    plan.restart(&[Left, Middle, Right]);
    plan.cut(&[(Left, Right), (Right, Left)]);
    let start = plan.now();
    for _ in 0..8 {
        plan.wait(plan.timeout / 5);
        plan.restart(&[Middle]);
    }
    if plan.rng.random() {
        plan.hold_since(start, Middle, Left);
    }
    plan.settle();
    plan.write(Left);
    plan.write(Right);
    plan.settle();
    plan.read_in_turn([Left, Right]);
    plan.heal();
    plan.wait(plan.timeout * 2);
}

/// The last replies to Left are late, so a leader there notices its isolation later than its followers do.
pub fn stale_leader(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    let start = plan.now();
    plan.wait(plan.timeout / 4);
    plan.cut(&[(Left, Middle), (Left, Right)]);
    plan.wait(plan.timeout / 2);
    plan.hold_since(start, Middle, Left);
    plan.hold_since(start, Right, Left);
    plan.wait(plan.latency);
    plan.isolate(Left);
    for _ in 0..10 {
        plan.wait(plan.timeout / 8);
        plan.write(Right);
        plan.settle();
        plan.read(Left);
    }
    plan.heal();
    plan.wait(plan.timeout);
}

/// If Left leads, it commits the first writes with Right and the last write with Middle. In between, it compacts its
/// log, and sends Middle a snapshot without the last write. Middle and Right must then remember that write without Left.
pub fn needless_snapshot(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    let start = plan.now();
    for _ in 0..plan.rng.random_range(4..=12) {
        plan.write(Left);
    }
    plan.settle();
    plan.cut(&[(Left, Right)]);
    plan.write(Left);
    plan.settle();
    plan.hold_since(start, Right, Left);
    // Until the next heartbeat.
    plan.wait(plan.timeout / 3);
    plan.cut(&[(Left, Middle), (Left, Right)]);
    plan.hold_since(start, Middle, Left);
    plan.settle();
    plan.isolate(Left);
    plan.wait(plan.timeout * 3);
    plan.write(Right);
    plan.settle();
    plan.read(Right);
    plan.heal();
    plan.wait(plan.timeout);
}

/// A single round. The followers forward a write each, and retry it while the first attempt is held.
pub fn late_duplicate(plan: &mut Planner) {
    // Longer than a server can wait for a forwarded request, if it is to retry before its client times out.
    const RETRY_TIME: Duration = Duration::from_millis(2_500);
    const WRITES: usize = 128;

    plan.start_round();
    plan.use_ascending_values();
    plan.wait(plan.timeout * 3);
    let start = plan.now();
    for group in Group::ALL {
        plan.write(group);
    }
    plan.wait(plan.latency);
    let cutoff = plan.now();
    plan.wait(RETRY_TIME);
    plan.repeat_values();
    for group in Group::ALL.into_iter().cycle().take(WRITES) {
        plan.write(group);
        plan.wait(plan.latency * 2);
    }
    plan.settle();
    for (from, to) in Group::pairs() {
        plan.hold(start..cutoff, from, to, plan.now());
    }
    plan.settle();
    plan.settle();
    plan.read(Left);
    plan.wait_until_over();
}

/// During a burst of writes, every node is saving most of the time, and compacts its log often. The reads are far
/// apart, so that even slow servers have elected a leader for one of them.
pub fn interrupted_saves(plan: &mut Planner) {
    plan.start_round();
    plan.repeat_values();
    for _ in 0..plan.rng.random_range(8..=16) {
        plan.write(Left);
        plan.wait(plan.latency * 2);
    }
    plan.wait_up_to(plan.latency * 2);
    plan.restart(&Group::ALL);
    for group in Group::ALL {
        plan.wait(plan.timeout);
        plan.read(group);
    }
}

/// If Left leads, it loses its majority and steps down, but only Left can win the next election, because it has the
/// latest write. The last requests of its old term reach Middle after that election, so Middle rejects them with
/// Left's *current* term. The reads make sure that there are such requests, and that they have high numbers.
pub fn reelection(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    for _ in 0..16 {
        plan.read(Left);
        plan.wait(plan.latency);
    }
    plan.settle();
    plan.cut(&Group::pairs().filter(|pair| *pair != (Left, Middle)).collect::<Vec<_>>());
    plan.write(Left);
    let step = plan.timeout / 8;
    let delay = step * plan.rng.random_range(10..=18);
    for _ in 0..plan.rng.random_range(16..=24) {
        let start = plan.now();
        plan.read(Left);
        plan.wait(step);
        plan.hold(start..plan.now(), Left, Middle, start + delay);
    }
    plan.cut(&[(Middle, Right), (Right, Middle)]);
    plan.wait(delay);
    plan.heal();
    read_from_deposed_leader(plan);
}

/// Cuts Left off, and reads there while the other nodes elect a leader and write. Left gets Middle's last replies one
/// at a time, so it believes that it still has a majority, however often it checks.
fn read_from_deposed_leader(plan: &mut Planner) {
    const REPLIES: usize = 8;

    // A leader that sends no heartbeat for a read still sends a few in this time.
    let mut periods = vec![];
    for _ in 0..REPLIES {
        let start = plan.now();
        plan.read(Left);
        plan.wait(plan.timeout / 16);
        periods.push(start..plan.now());
    }
    plan.cut(&[(Left, Middle), (Left, Right), (Right, Left)]);
    let cut = plan.now();
    for period in periods {
        plan.write(Right);
        plan.wait(plan.timeout / 4);
        plan.read(Left);
        plan.wait(plan.latency);
        plan.hold(period, Middle, Left, plan.now());
    }
    plan.settle();
    // Middle's new messages would reveal the next term.
    plan.hold_since(cut, Middle, Left);
    plan.heal();
    plan.wait(plan.timeout);
}
