//! Races that target a replicated log and its leader. A race is a plan that aims for one interleaving of requests and
//! faults, and repeats it in rounds. Each public function plans one round.
//!
//! `Left`, `Middle` and `Right` are groups of nodes. Middle forms a majority with either of the other two. A race can't
//! know which node leads. Most rounds assume that the leader is in Left, and find no bug if the leader is elsewhere. A
//! message that is *held* stays in the network until the race releases it.

use std::time::Duration;

use rand::RngExt;

use super::planner::Group::{self, Left, Middle, Right};
use super::planner::Planner;

/// Moves the leadership from Left to Right. First, Right is cut off until it starts an election. Nothing is written
/// meanwhile, so Right's log stays up to date and Right can win. Then Left is cut off instead, and clients write to
/// Right and read from Left.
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

/// Lets Right rejoin just long enough to catch up, so that it misses the write that follows. Then only Right can reach
/// another node. It must not take over without that write, however recently the leader counted it as up to date.
pub fn brief_rejoin(plan: &mut Planner) {
    plan.start_round();
    plan.isolate(Right);
    plan.wait(plan.timeout * 2);
    plan.heal();
    plan.wait(plan.latency);
    plan.wait_up_to(plan.timeout / 2);
    plan.cut(&[(Left, Right), (Middle, Right)]);
    plan.write(Left);
    plan.settle();
    plan.cut(&Group::pairs().filter(|pair| *pair != (Right, Middle)).collect::<Vec<_>>());
    plan.wait(plan.timeout * 2);
    fail_over_from_left(plan);
}

/// Cuts Left off while the other groups write, and then reads from Left. The replies that Middle sent just before the
/// cut are held until the read. A leader must not take those replies as proof that it still leads.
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

/// Cuts the link between Left and Right. Both can still win Middle's vote, so they keep deposing each other. Middle's
/// replies to Left are held. When the replies are released, clients write to both Left and Right.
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

/// Restarts all nodes, so that Left and Right start elections at about the same time. Middle keeps restarting, so it
/// may vote for both if it doesn't save its vote. The bug stays hidden if Left wins and appends to Middle's log before
/// Right asks for a vote. To prevent that, Middle's replies to Left are held in half of the rounds.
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

/// Cuts Left off, and reads from Left while the majority writes. The last replies to Left arrive late, so a leader in
/// Left is slower than its followers to notice the partition.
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

/// Makes a leader in Left send Middle a snapshot that Middle doesn't need. Middle receives every write, but its
/// acknowledgements are held, so it appears to lag. Left commits the first writes with Right's acknowledgements,
/// compacts its log, and sends Middle a snapshot of those writes.
///
/// The last write isn't in the snapshot, and never reaches Right. Left commits that write when Middle's
/// acknowledgements are released. Then Left is cut off. If Middle discarded the write when it installed the snapshot, a
/// committed write is lost.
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
    // Wait for the leader's next heartbeat.
    plan.wait(plan.timeout / 3);
    plan.cut(&[(Left, Middle), (Left, Right)]);
    plan.hold_since(start, Middle, Left);
    plan.settle();
    fail_over_from_left(plan);
}

/// Cuts Left off until the other groups have a leader. A write and a read then show whether that leader has lost data.
fn fail_over_from_left(plan: &mut Planner) {
    plan.isolate(Left);
    plan.wait(plan.timeout * 3);
    plan.write(Right);
    plan.settle();
    plan.read(Right);
    plan.heal();
    plan.wait(plan.timeout);
}

/// Sends a write to each group, and holds the copies that followers forward to the leader. The followers retry, and the
/// held copies arrive only after many other writes. This race has a single round, which lasts for the whole run.
pub fn late_duplicate(plan: &mut Planner) {
    // A server must retry a forwarded request before the client times out. We assume that it retries within this time.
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

/// Restarts all nodes during a burst of writes, when the nodes are probably saving or compacting their logs. The reads
/// that follow are far apart, so that even slow servers elect a leader before the last read.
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

/// Makes a leader in Left receive replies to requests that it sent in an earlier term.
///
/// The race cuts every link except from Left to Middle. To serve reads, Left sends requests to Middle, and the race
/// holds them. Left gets no replies, so it loses its majority and steps down.
///
/// Only Left has the latest write, so only Left can win the next election. Then the old requests arrive. Middle rejects
/// them, and its replies carry the *new* term. Left may mistake these replies for answers to its newest requests.
///
/// The round starts with many reads, so that the old requests have high sequence numbers if Left numbers them.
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

/// Cuts Left off, and reads from Left while the other nodes elect a leader and write. Middle's last replies to Left are
/// held, and released one at a time. So whenever Left checks for a quorum, it has recently received a reply, and
/// believes that it still has a majority.
fn read_from_deposed_leader(plan: &mut Planner) {
    const REPLIES: usize = 8;

    // First, we need some replies from Middle to hold. Middle replies to the leader's heartbeats, and a read usually
    // triggers a heartbeat. The loop also lasts long enough for a few periodic heartbeats.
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
    // Hold Middle's newer messages, which would tell Left about the new term.
    plan.hold_since(cut, Middle, Left);
    plan.heal();
    plan.wait(plan.timeout);
}
