//! The challenges of atomic commit find its classic bugs, and accept its correct designs.

mod lists;
mod locks;
mod one_string;
mod primary;
mod serial;

use book_runs::mutations;
use book_runs::servers::named;
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use world::checker::Verdict;
use world::plan::scenario::ScenarioFile;

use self::locks::Twist::{self, *};
use self::primary::Primary::{self, *};
use self::serial::Serial::{self, *};
use super::design::twisted;
use super::{
    Is, SMALL, Solution, Table, WATCHED, assert_only_unseen_pass,
    assert_valid_with_a_thousand_seeds,
};

fn add_two_phase_commit(table: &mut Table) {
    let locks =
        |more: &[Twist]| twisted::<locks::Server, _>([&[DecisionLog], more].concat().leak());
    let serial = twisted::<serial::Server, Serial>;
    table.challenge("two-phase-commit");
    table.right("optimistic", locks(&[Optimistic]));
    table.right("no-wait", locks(&[NoWait]));
    table.right("wait-die", locks(&[WaitDie]));
    table.right("a counter in lin-kv", locks(&[CounterInLinKv]));
    table.large("one key", named("one-key"));
    table.large("one key, compact and batched", Program::of::<one_string::Server>());
    table.large("one lock", serial(&[GlobalLock]));
    table.wrong("one node", serial(&[OneNode]));
    table.large("Raft", named("raft-dedup"));
    table.wrong("commits key by key", locks(&[CommitsKeyByKey]));
    table.wrong("reads without locks", locks(&[ReadsWithoutLocks]));
    table.wrong("trusts concurrent reads", locks(&[TrustsConcurrentReads]));
    table.wrong("locks in the request's order", locks(&[LocksInRequestOrder]));
    table.wrong("locks without compare-and-set", locks(&[LocksWithoutCas]));
    table.wrong("fails on a conflict", locks(&[FailsOnConflict]));
    table.wrong("releases another transaction's lock", locks(&[ReleasesAnyLock]));
    table.wrong("breaks old locks", locks(&[BreaksOldLocks]));
    table.wrong("breaks locks after 1.5 s", locks(&[BreaksOldLocks, LockTimeout(1500)]));
    table.wrong("takes a timeout for a failure", locks(&[WaitsForOwnLock]));
    table.wrong("no recovery", locks(&[NoRecovery]));
    table.wrong("doesn't save the decision", locks(&[DecisionNotSaved]));
    table.wrong("recovery always commits", locks(&[RecoveryAlwaysCommits]));
    table.wrong("logs only after locking", locks(&[LogsAfterLocking]));
    table.wrong("doesn't sync the log", locks(&[LogNotSynced]));
    table.wrong("breaks locks after 30 s", locks(&[BreaksOldLocks, LockTimeout(30_000)]));
    table.wrong("doesn't fence delayed locks", locks(&[DoesNotFence]));
    table.wrong("no revision", mutations::named("commit-no-revision"));
}

fn add_commit_record(table: &mut Table) {
    let locks =
        |more: &[Twist]| twisted::<locks::Server, _>([&[CommitRecord], more].concat().leak());
    table.challenge("commit-record");
    table.right("optimistic", locks(&[Optimistic]));
    table.right("no-wait", locks(&[NoWait]));
    table.right("wait-die", locks(&[WaitDie]));
    table.right("a counter in lin-kv", locks(&[CounterInLinKv]));
    table.right("wound-wait", locks(&[WoundWait]));
    table.wrong("the previous stage", named("two-phase-commit"));
    table.large("one key", named("one-key"));
    table.large("one key, compact and batched", Program::of::<one_string::Server>());
    table.wrong("breaks old locks", locks(&[BreaksOldLocks]));
    table.wrong("commits without compare-and-set", locks(&[CommitsWithoutCas]));
    table.wrong("aborts without compare-and-set", locks(&[AbortsWithoutCas]));
    table.wrong("doesn't record an abort", locks(&[AbortIsNotRecorded]));
    table.wrong("never aborts the holder", locks(&[NeverAborts]));
    table.wrong("always rolls back", locks(&[AlwaysRollsBack]));
    table.wrong("a read-only transaction skips the record", locks(&[ReadOnlySkipsRecord]));
    table.wrong("acknowledges an aborted transaction", locks(&[AcknowledgesAborted]));
    table.wrong("retries with the same ID", locks(&[RetriesWithSameId]));
    table.wrong("takes a timeout for a failure", locks(&[TimeoutMeansAborted]));
    table.wrong("releases another transaction's lock", locks(&[ReleasesAnyLock]));
}

fn add_percolator(table: &mut Table) {
    let with = twisted::<locks::Server, Twist>;
    let primary = twisted::<primary::Server, Primary>;
    table.challenge("percolator");
    table.right("a primary lock", primary(&[]));
    table.right("a primary lock, concurrent prewrites", primary(&[PrewritesConcurrently]));
    table.right("no timestamps, reads twice", with(&[CommitRecord, ReadsTwice]));
    table.right("serializable", with(&[Snapshots, LocksReads]));
    table.large("the previous stage", named("commit-record"));
    table.large("one key", named("one-key"));
    table.large("one key, compact and batched", Program::of::<one_string::Server>());
    table.wrong("trusts concurrent reads", with(&[CommitRecord, TrustsConcurrentReads]));
    table.wrong("reads ignore locks", with(&[Snapshots, ReadsIgnoreLocks]));
    table.wrong("reads the latest version", with(&[Snapshots, ReadsLatestVersion]));
    table.wrong("no check for write conflicts", with(&[Snapshots, NoConflictCheck]));
    table.wrong("commit timestamp before locks", with(&[Snapshots, CommitTimestampBeforeLocks]));
    table.wrong("commits at the start timestamp", with(&[Snapshots, CommitsAtStartTimestamp]));
    table.wrong("reuses a timestamp for reads", with(&[Snapshots, ReusesTimestampForReads]));
    table.wrong("rolls forward at a new timestamp", with(&[Snapshots, RollsForwardAtNewTimestamp]));
    table.wrong("no rollback marker", primary(&[PrewritesConcurrently, NoRollbackMarker]));
    table.missing("no rollback marker, one prewrite at a time", without_rollback_marker());
    table.wrong("wall clocks instead of the oracle", with(&[Snapshots, WallClock]));
}

/// The servers at the first two checkpoints of `two-phase-commit`.
pub fn partial_servers() -> [Program; 2] {
    let with = twisted::<locks::Server, Twist>;
    [with(&[DecisionLog, CommitsKeyByKey, NoRecovery]), with(&[DecisionLog, NoRecovery])]
}

pub fn without_rollback_marker() -> Program {
    twisted::<primary::Server, Primary>(&[NoRollbackMarker])
}

/// A server for `percolator` whose bug needs a key with several versions.
pub fn checks_the_oldest_version() -> Program {
    twisted::<locks::Server, Twist>(&[Snapshots, ChecksOldestVersion])
}

fn table() -> Table {
    let mut table = Table::default();
    add_two_phase_commit(&mut table);
    add_commit_record(&mut table);
    add_percolator(&mut table);
    table
}

/// The servers of those kinds. `SOLUTIONS=percolator` chooses some.
pub fn servers(kinds: &[Is]) -> Vec<Solution> {
    table().chosen(kinds)
}

#[test]
fn bugs_and_shortcuts_are_found() {
    let mut missed = servers(&[Is::Wrong, Is::Large]);
    missed.retain(|wrong| !wrong.is_found(WATCHED));
    assert_eq!(missed.iter().map(Solution::name).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn bugs_that_need_an_interruption_shrink_to_at_most_three_operations() {
    let bugs =
        ["recovery always commits", "doesn't record an abort", "rolls forward at a new timestamp"];
    for wrong in servers(&[Is::Wrong]).iter().filter(|wrong| bugs.contains(&wrong.does)) {
        let seed = wrong.first_failing(WATCHED).expect("a failing seed").seed;
        assert!(wrong.smallest(seed) <= 3, "{}", wrong.name());
    }
}

/// Delta debugging alone leaves a dozen or more operations and slow messages of each of these runs.
#[test]
fn bugs_that_need_a_race_or_a_late_message_shrink_to_a_few_steps() {
    for name in [
        "two-phase-commit: no revision",
        "percolator: trusts concurrent reads",
        "percolator: no rollback marker",
    ] {
        let wrong = server(name);
        let seed = wrong.first_failing(WATCHED).expect("a failing seed").seed;
        let case =
            shrink(Effort::Full, &wrong.program, &wrong.options(), seed, |_| true).unwrap().case;
        assert!(
            case.operations().len() + case.scenario.message_faults.iter().count() <= 5,
            "{name}: {case:?}"
        );
    }
}

fn server(name: &str) -> Solution {
    table().solutions.into_iter().find(|wrong| wrong.name() == name).expect(name)
}

#[test]
fn a_rare_anomaly_shrinks_to_the_same_anomaly() {
    let wrong = server("commit-record: commits without compare-and-set");
    // Few seeds have such an anomaly, so the flags are fixed here, and don't follow the challenge.
    let flags = "-w txn-list-append --node-count 5 --concurrency 120n --time-limit 10 --rate 60 --latency 5 \
        --latency-dist spiky --key-count 4 --max-writes-per-key 2 --nemesis partition,kill,pause --nemesis-interval 0.5";
    let shrunk =
        shrink(Effort::Full, &wrong.program, &flags.parse().unwrap(), 62, |_| true).unwrap();
    let text = shrunk.describe(&shrunk.effort(0.0), None);
    assert!(text.starts_with("lost-update") && !text.contains("originally"), "{text}");
    assert!(shrunk.case.operations().len() <= 4, "{text}");
}

#[test]
fn the_explanation_of_a_deadlock_shows_that_nodes_keep_reading() {
    let wrong = server("two-phase-commit: locks in the request's order");
    let printed = judge_run(wrong.program.clone(), &wrong.options(), 1).unwrap().printed();
    let calls = printed.lines().find(|line| line.contains("to services, "));
    assert!(calls.is_some_and(|line| line.contains("sent read")), "{printed}");
}

/// n0's proposal to commit is delayed beyond its timeout, and n1 aborts the transaction meanwhile. n0 learns that, and
/// is killed before it has unlocked key 2. Then the proposal arrives.
const LATE_COMMIT: &str = r#"
workload = "txn-list-append"
node-count = 2
latency = 5
steps = [
  { at = 0, node = "n0", op = "txn", value = [["append", 1, 1], ["append", 2, 1]] },
  { at = 0.1, node = "n1", op = "txn", value = [["r", 1]] },
  { at = 1.075, kill = "n0" },
  { at = 2, node = "n1", op = "txn", value = [["r", 1], ["r", 2]] },
]
messages = [{ from = "n0", to = "lin-kv", nth = 5, latency = 1500 }]
"#;

#[test]
fn a_late_proposal_recreates_a_deleted_record_and_commits_half_a_transaction() {
    let options = Options::of_scenario(ScenarioFile::new("late commit", LATE_COMMIT)).unwrap();
    let run = |twists| judge_run(twisted::<locks::Server, Twist>(twists), &options, 1).unwrap();
    assert_eq!(run(&[CommitRecord]).results.verdict, Verdict::Valid);
    let printed = run(&[CommitRecord, DeletesAbortedRecord]).printed();
    assert!(printed.contains("read key 1 = [], read key 2 = [1]"), "{printed}");
}

/// Two servers that delete the record of an aborted transaction.
fn deleting_servers() -> [Solution; 2] {
    let twisted = twisted::<locks::Server, Twist>(&[CommitRecord, DeletesAbortedRecord]);
    let (challenge, does) = ("commit-record", "deletes an aborted record");
    [mutations::named("commit-deletes-record"), twisted].map(|program| Solution {
        challenge,
        does,
        program,
        is: Is::Wrong,
    })
}

/// Tries only the races, because this bug needs dozens of seeds.
#[test]
fn late_requests_expose_a_deleted_record() {
    for wrong in deleting_servers() {
        let (options, mut races) =
            (wrong.options(), WATCHED.rev().filter(|seed| seed.is_multiple_of(4)));
        assert!(races.any(|seed| judge_seed(&wrong.program, &options, seed).counts_against()));
    }
}

/// Delta debugging alone leaves about a hundred operations of this run.
#[test]
fn a_failure_among_many_late_requests_shrinks_to_a_small_run() {
    let wrong = server("commit-record: a read-only transaction skips the record");
    let seed = wrong.first_failing(WATCHED).expect("a failing seed").seed;
    assert!(wrong.options().for_seed(seed).introduction().contains("late request"));
    let shrunk = shrink(Effort::Full, &wrong.program, &wrong.options(), seed, |_| true).unwrap();
    let text = shrunk.describe(&shrunk.effort(0.0), None);
    assert!(shrunk.case.operations().len() <= SMALL, "{text}");
    assert!(text.starts_with("G-single") && text.contains("(originally G-nonadjacent"), "{text}");
}

#[test]
fn a_database_in_one_key_is_a_hot_key_in_every_challenge() {
    for wrong in table().solutions.iter().filter(|wrong| wrong.does.starts_with("one key")) {
        let missed = wrong.first_failing(WATCHED).expect("a failing seed").missed;
        let is_hot = missed.iter().any(|target| target.starts_with("hot-key-share 100%"));
        assert!(is_hot, "{}: {missed:?}", wrong.name());
    }
}

#[test]
fn correct_designs_are_valid() {
    let blamed = servers(&[Is::Right]).into_iter().filter_map(|right| right.blame(2..=4));
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
#[ignore = "measures: prints the first failing seed of each bug, and the size of its smallest run"]
fn only_the_bugs_that_pages_name_pass() {
    let mut wrong = servers(&[Is::Wrong, Is::Large, Is::Unseen]);
    wrong.extend(deleting_servers());
    assert_only_unseen_pass(wrong, WATCHED, SMALL);
}

#[test]
#[ignore = "takes minutes: for whoever changes a check or a challenge"]
fn correct_designs_are_valid_with_a_thousand_seeds() {
    assert_valid_with_a_thousand_seeds(servers(&[Is::Right]));
}
