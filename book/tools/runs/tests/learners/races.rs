//! `--consensus` finds bugs that churn alone misses, and accepts the correct counterpart of each.

use runner::cluster::tasks::Program;
use workbench::sweep::judge_seed;

use super::consensus::{WATCHED, processor_time};
use super::design::twisted;
use super::raft::Twist::*;
use super::registers::Twist::*;
use super::{Is, Solution, Table, multi_paxos, raft, registers};

fn raft(twists: &'static [raft::Twist]) -> Program {
    twisted::<raft::Server, _>(twists)
}

fn registers(twists: &'static [registers::Twist]) -> Program {
    twisted::<registers::Server, _>(twists)
}

fn add_registers(table: &mut Table) {
    table.challenge("quorum");
    table.right("ABD", registers(&[Abd]));
    table.wrong("shared timestamps", registers(&[Abd, SharedTimestamps]));
    table
        .wrong("shared timestamps, last reply", registers(&[Abd, SharedTimestamps, LastReplyWins]));

    table.challenge("paxos");
    table.right("CASPaxos", registers(&[Paxos]));
    table.right("CASPaxos, retries", registers(&[Paxos, Retries, LastReplyWins]));
    table.right("CASPaxos, proposals take turns", registers(&[Paxos, TakesTurns]));
    table.right("CASPaxos, one-way messages", registers(&[Paxos, OneWayMessages]));
    table.wrong("promises not saved", registers(&[Paxos, PromisesNotSaved]));
    table.wrong("promises not saved, retries", registers(&[Paxos, PromisesNotSaved, Retries]));
    table.wrong("reuses ballots", registers(&[Paxos, ReusesBallots]));
    table.wrong(
        "reuses ballots, retries",
        registers(&[Paxos, ReusesBallots, Retries, LastReplyWins]),
    );
    table.wrong("retries an unacknowledged value", registers(&[Paxos, RetriesUnacknowledged]));
    table.large("ignores rejections", registers(&[Paxos, IgnoresRejections]));
}

/// Each bug comes with three election timeouts, because a race has to guess them.
fn add_logs(table: &mut Table) {
    const FAST: raft::Twist = Timers(50, 150);
    const SLOW: raft::Twist = Timers(200, 1_000);
    const NO_OP: raft::Twist = EmptyEntryPerTerm;

    table.challenge("raft-election");
    table.right("counting leader", raft(&[FAST, Claims]));
    table.wrong("stale votes, fast", raft(&[FAST, StaleVotesCount]));
    table.wrong("stale votes", raft(&[StaleVotesCount]));
    table.wrong("stale votes, slow", raft(&[SLOW, StaleVotesCount]));

    table.challenge("raft-replication");
    table.wrong("vote not saved", raft(&[VoteNotSaved]));
    table.wrong("vote not saved, no-op", raft(&[FAST, NO_OP, VoteNotSaved]));

    table.challenge("raft-log");
    table.wrong("any ack confirms, fast", raft(&[FAST, NO_OP, ReadIndex, AnyAckConfirmsReads]));
    table.wrong("any ack confirms", raft(&[NO_OP, ReadIndex, AnyAckConfirmsReads]));
    table.wrong("any ack confirms, slow", raft(&[SLOW, NO_OP, ReadIndex, AnyAckConfirmsReads]));
    table.wrong("voters ignore lease, fast", raft(&[FAST, NO_OP, Lease, VotersIgnoreLease]));
    table.wrong("voters ignore lease", raft(&[NO_OP, Lease, VotersIgnoreLease]));
    table.wrong("voters ignore lease, slow", raft(&[SLOW, NO_OP, Lease, VotersIgnoreLease]));

    table.challenge("raft-dedup");
    table.right("ReadIndex", raft(&[FAST, NO_OP, ReadIndex, Claims]));
    table.right("lease", raft(&[NO_OP, Lease, Claims]));
    table.right("Multi-Paxos", Program::of::<multi_paxos::Server>());
    table.right("no forwarding", raft(&[NoForwarding]));
    table.wrong("one node rejects", raft(&[OneNodeRejects]));

    table.challenge("raft-kv");
    table.right("no disk, 2 s timeouts", raft(&[Timers(1_000, 2_000), NoDisk]));
    table.challenge("raft-kv-restart");
    table.right("lease", raft(&[FAST, NO_OP, Lease]));
    table.wrong("no disk, 2 s timeouts", raft(&[Timers(1_000, 2_000), NoDisk]));
}

/// The servers of those kinds. `SOLUTIONS=lease` chooses some.
pub fn servers(kinds: &[Is]) -> Vec<Solution> {
    let mut table = Table::default();
    add_registers(&mut table);
    add_logs(&mut table);
    table.chosen(kinds)
}

/// The seeds of `make watch` that are races.
fn race_seeds() -> impl Iterator<Item = u64> {
    WATCHED.filter(|seed| seed.is_multiple_of(4))
}

#[test]
fn races_find_every_bug() {
    let missed = servers(&[Is::Wrong, Is::Large]).into_iter().filter(|wrong| {
        let options = wrong.options();
        race_seeds().all(|seed| !judge_seed(&wrong.program, &options, seed).counts_against())
    });
    assert_eq!(missed.map(|wrong| wrong.name()).collect::<Vec<_>>(), [""; 0]);
}

/// These seeds include every race.
#[test]
fn correct_counterparts_are_valid() {
    let blamed = servers(&[Is::Right]).into_iter().filter_map(|right| right.blame(1..=56));
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
#[ignore = "takes minutes: for whoever changes a check or a race"]
fn correct_counterparts_are_valid_with_a_thousand_seeds() {
    super::assert_valid_with_a_thousand_seeds(servers(&[Is::Right]));
}

#[test]
#[ignore = "measures: prints the first failing seed and the processor time, so run it alone"]
fn several_races_find_each_bug() {
    eprintln!("seed  time, s  failing races of 250");
    for wrong in servers(&[Is::Wrong, Is::Large]) {
        let (start, options) = (processor_time(), wrong.options());
        let first = wrong.first_failing(WATCHED).expect("a failing seed");
        let seconds = (processor_time() - start).as_secs_f64();
        let is_failing = |seed: &u64| judge_seed(&wrong.program, &options, *seed).counts_against();
        let failing = race_seeds().filter(is_failing).count();
        eprintln!("{:4}{seconds:9.2}{failing:5}  {}: {}", first.seed, wrong.name(), first.reason());
        assert!(failing >= 3, "{}", wrong.name());
    }
}
