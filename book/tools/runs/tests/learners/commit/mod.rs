//! The challenges of atomic commit find its classic bugs, and accept its correct designs.

mod lists;
mod locks;
mod serial;

use book_runs::servers::named;
use workbench::shrink::shrink;
use workbench::simulation::judge_run;

use self::locks::Twist::{self, *};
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
    table.large("one key", named("one-key"));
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
    table.wrong("no recovery", locks(&[NoRecovery]));
    table.wrong("doesn't save the decision", locks(&[DecisionNotSaved]));
    table.wrong("recovery always commits", locks(&[RecoveryAlwaysCommits]));
    table.wrong("logs only after locking", locks(&[LogsAfterLocking]));
    table.wrong("doesn't sync the log", locks(&[LogNotSynced]));
    table.unseen("recovery doesn't fence delayed locks", locks(&[RecoveryDoesNotFence]));
}

fn add_commit_record(table: &mut Table) {
    let locks =
        |more: &[Twist]| twisted::<locks::Server, _>([&[CommitRecord], more].concat().leak());
    table.challenge("commit-record");
    table.right("optimistic", locks(&[Optimistic]));
    table.wrong("the previous stage", named("two-phase-commit"));
    table.large("one key", named("one-key"));
    table.wrong("breaks old locks", locks(&[BreaksOldLocks]));
    table.wrong("commits without compare-and-set", locks(&[CommitsWithoutCas]));
    table.wrong("aborts without compare-and-set", locks(&[AbortsWithoutCas]));
    table.wrong("doesn't record an abort", locks(&[AbortIsNotRecorded]));
    table.wrong("never aborts the holder", locks(&[NeverAborts]));
    table.wrong("always rolls back", locks(&[AlwaysRollsBack]));
    table.wrong("a read-only transaction skips the record", locks(&[ReadOnlySkipsRecord]));
    table.wrong("acknowledges an aborted transaction", locks(&[AcknowledgesAborted]));
    table.wrong("retries with the same ID", locks(&[RetriesWithSameId]));
    table.wrong("releases another transaction's lock", locks(&[ReleasesAnyLock]));
}

fn add_percolator(table: &mut Table) {
    let with = twisted::<locks::Server, Twist>;
    table.challenge("percolator");
    table.right("no timestamps, reads twice", with(&[CommitRecord, ReadsTwice]));
    table.right("serializable", with(&[Snapshots, LocksReads]));
    table.large("the previous stage", named("commit-record"));
    table.large("one key", named("one-key"));
    table.wrong("trusts concurrent reads", with(&[CommitRecord, TrustsConcurrentReads]));
    table.wrong("reads ignore locks", with(&[Snapshots, ReadsIgnoreLocks]));
    table.wrong("reads the latest version", with(&[Snapshots, ReadsLatestVersion]));
    table.wrong("no check for write conflicts", with(&[Snapshots, NoConflictCheck]));
    table.wrong("commit timestamp before locks", with(&[Snapshots, CommitTimestampBeforeLocks]));
    table.wrong("commits at the start timestamp", with(&[Snapshots, CommitsAtStartTimestamp]));
    table.wrong("reuses a timestamp for reads", with(&[Snapshots, ReusesTimestampForReads]));
    table.wrong("rolls forward at a new timestamp", with(&[Snapshots, RollsForwardAtNewTimestamp]));
}

fn table() -> Table {
    let mut table = Table::default();
    add_two_phase_commit(&mut table);
    add_commit_record(&mut table);
    add_percolator(&mut table);
    table
}

/// The servers of those kinds. `SOLUTIONS=percolator` chooses some.
fn servers(kinds: &[Is]) -> Vec<Solution> {
    table().chosen(kinds)
}

#[test]
fn bugs_and_shortcuts_are_found() {
    let mut missed = servers(&[Is::Wrong, Is::Large]);
    missed.retain(|wrong| wrong.first_failing(WATCHED).is_none());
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

fn server(name: &str) -> Solution {
    table().solutions.into_iter().find(|wrong| wrong.name() == name).expect(name)
}

#[test]
fn a_rare_anomaly_shrinks_to_a_common_one_and_says_so() {
    let wrong = server("commit-record: commits without compare-and-set");
    let shrunk = shrink(&wrong.program, &wrong.options(), 62, |_, _| true).unwrap();
    let text = shrunk.in_words(0.0, None);
    assert!(text.starts_with("G0-realtime") && text.contains("(originally lost-update)"), "{text}");
    assert!(shrunk.case.operations().len() <= 4, "{text}");
}

#[test]
fn the_explanation_of_a_deadlock_shows_that_nodes_keep_reading() {
    let wrong = server("two-phase-commit: locks in the request's order");
    let printed = judge_run(wrong.program.clone(), &wrong.options(), 5).unwrap().printed();
    let calls = printed.lines().find(|line| line.contains("to services, "));
    assert!(calls.is_some_and(|line| line.contains("sent read")), "{printed}");
}

#[test]
fn correct_designs_are_valid() {
    let blamed = servers(&[Is::Right]).into_iter().filter_map(|right| right.blame(1..=10));
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
#[ignore = "measures: prints the first failing seed of each bug, and the size of its smallest run"]
fn only_the_bugs_that_pages_name_pass() {
    assert_only_unseen_pass(servers(&[Is::Wrong, Is::Large, Is::Unseen]), WATCHED, SMALL);
}

#[test]
#[ignore = "takes minutes: for whoever changes a check or a challenge"]
fn correct_designs_are_valid_with_a_thousand_seeds() {
    assert_valid_with_a_thousand_seeds(servers(&[Is::Right]));
}
