//! Primary-backup: a second design, and our last stage with each of the usual bugs.

mod chain;

use book_runs::mutations;
use book_runs::servers::named;
use runner::cluster::tasks::Program;
use workbench::Stage;

use super::design::{Twists, twisted};
use super::{Is, Table, assert_only_unseen_pass, sweep};

include!(concat!(env!("OUT_DIR"), "/backup_bugs.rs"));

/// A switch in `bugs.toml`.
#[derive(Clone, Copy, PartialEq)]
enum Bug {
    UncleanElection,
    RepliesAtOnce,
    FailsDefinitely,
    CountsAnyAcknowledgement,
    NoFencing,
    BackupDoesNotSave,
    OverwritesTheView,
    ReadsLocally,
    ServesBeforeStoring,
    AcceptsOlderCopies,
    TrustsATimeout,
    NeverFailsOver,
    ServesAlone,
    CopiesOnlyTheView,
    RejoinsWithoutPendingView,
    BackupsReadLocally,
    /// Not a bug: n2 has a shorter failover timeout than n1.
    LastNodeTakesOver,
}

fn with(bugs: &'static [Bug]) -> Program {
    twisted::<buggy::Server, Bug>(bugs)
}

pub fn add(table: &mut Table) {
    table.challenge("backup-async");
    table.right("starts with an election", named("raft-replication"));
    table.wrong("keeps the lists in lin-kv", named("one-key"));
    table.missing("a backup answers reads", mutations::named("backup-stale-reads"));

    table.challenge("backup-sync");
    table.wrong("keeps the lists in lin-kv", named("one-key"));
    table.wrong("the previous stage", named("backup-async"));
    let [first, second] = partial_sync_servers();
    table.missing("waits for any one backup", first);
    table.missing("waits for any one backup, and the last node takes over", second);
    table.missing("the primary reads without its backups", with(&[Bug::ReadsLocally]));
    table.missing("a backup answers reads", with(&[Bug::BackupsReadLocally]));

    table.challenge("backup-views");
    table.right("chain replication", Program::of::<chain::Server>());
    table.right("all bugs are switched off", with(&[]));
    table.wrong("the previous stage", named("backup-sync"));
    table.large("keeps the lists in lin-kv", named("one-key"));
    table.wrong("adds a backup without a pending view", with(&[Bug::RejoinsWithoutPendingView]));
}

/// The servers that reach only the first, and only the first two checkpoints of `backup-async`.
pub fn partial_async_servers() -> [Program; 2] {
    [with(&[Bug::NeverFailsOver]), with(&[Bug::CopiesOnlyTheView])]
}

/// The same for `backup-sync`.
pub fn partial_sync_servers() -> [Program; 2] {
    [
        with(&[Bug::CountsAnyAcknowledgement]),
        with(&[Bug::CountsAnyAcknowledgement, Bug::LastNodeTakesOver]),
    ]
}

/// The same for `backup-views`.
pub fn partial_view_servers() -> [Program; 2] {
    [with(&[Bug::ServesAlone, Bug::UncleanElection]), with(&[Bug::UncleanElection])]
}

#[test]
#[ignore = "measures: prints the first failing seed of each bug, and the size of its smallest run"]
fn each_bug_is_found_and_shrinks_to_at_most_five_operations() {
    let mut table = Table::default();
    table.challenge("backup-views");
    table.wrong("elects a node that is not in sync", with(&[Bug::UncleanElection]));
    table.wrong("replies before the backups", with(&[Bug::RepliesAtOnce]));
    table.wrong("returns a definite error after executing", with(&[Bug::FailsDefinitely]));
    table.wrong("waits for any one peer", with(&[Bug::CountsAnyAcknowledgement]));
    table.wrong("acknowledges an earlier view", with(&[Bug::NoFencing]));
    table.wrong("does not save on a backup", with(&[Bug::BackupDoesNotSave]));
    table.wrong("stores views without compare-and-set", with(&[Bug::OverwritesTheView]));
    table.wrong("reads without the backups", with(&[Bug::ReadsLocally]));
    table.wrong("serves before the view is stored", with(&[Bug::ServesBeforeStoring]));
    table.wrong("accepts reordered copies", with(&[Bug::AcceptsOlderCopies]));
    table.wrong("assumes that a timed-out cas succeeded", with(&[Bug::TrustsATimeout]));
    table.wrong("never fails over", with(&[Bug::NeverFailsOver]));
    table.wrong("lets the in-sync set shrink to one node", with(&[Bug::ServesAlone]));
    table.wrong("adds a backup without a pending view", with(&[Bug::RejoinsWithoutPendingView]));
    assert_only_unseen_pass(table.chosen(&[Is::Wrong]), 1..=1_000, 5);
}

/// Raft is not listed as a right solution of `backup-sync`. With that challenge's latency, votes often split, and a rare
/// seed, such as 307, has no leader within the 5 s.
#[test]
fn a_server_that_starts_with_an_election_passes_backup_sync_if_it_gets_more_time() {
    let flags = format!("{} --draw --liveness 10", Stage::named("backup-sync").flags);
    assert_eq!(sweep(&named("raft-replication"), &flags.parse().unwrap(), 301..=310), Ok(()));
}
