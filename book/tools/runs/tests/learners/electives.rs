//! The Raft challenges after `raft-dedup` find the classic bugs of their lessons, and accept other correct designs.

use book_runs::servers::named;
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::sweep::judge_seed;
use world::plan::scenario::ScenarioFile;

use super::consensus::WATCHED;
use super::design::twisted;
use super::raft::Twist::{self, *};
use super::{
    Is, Solution, Table, assert_only_unseen_pass, assert_valid_with_a_thousand_seeds, raft,
};

// The module `plain_membership`: our stage on membership change, without pre-vote, CheckQuorum, reads or snapshots.
include!(concat!(env!("OUT_DIR"), "/plain_membership.rs"));
pub type PlainMembership = plain_membership::Server;

const FAST: Twist = Timers(50, 150);
const SLOW: Twist = Timers(200, 1_000);

/// A Raft with the twists of a `design`, and `more`. Those come first, because `Timers` must.
fn raft(design: &[Twist], more: &[Twist]) -> Program {
    twisted::<raft::Server, Twist>([more, design].concat().leak())
}

fn add_leadership(table: &mut Table) {
    let with = |more| raft(&[PreVote, CheckQuorum], more);
    table.challenge("raft-leadership");
    table.right("pre-vote and CheckQuorum", with(&[Claims]));
    table.right("short timeouts, batches", with(&[FAST, Batches, Claims]));
    table.right("long timeouts, sticky votes", with(&[SLOW, StickyVotes, Claims]));
    table.wrong("the previous stage", named("raft-dedup"));
    table.wrong("keeps the lists in lin-kv", named("commit-record"));
    table.wrong("only pre-vote", raft(&[PreVote], &[]));
    table.wrong("only CheckQuorum", raft(&[CheckQuorum], &[]));
    table.wrong("only CheckQuorum, short timeouts", raft(&[CheckQuorum], &[FAST]));
    table.wrong("sticky votes instead of pre-vote", raft(&[CheckQuorum, StickyVotes], &[]));
    table.wrong("a pre-vote raises the term", with(&[PollRaisesTerm]));
    table.wrong("a pre-vote raises the term, short timeouts", with(&[FAST, PollRaisesTerm]));
    table.wrong("a pre-vote resets the voter's timer", with(&[PollResetsTimer]));
    table.unseen("grants pre-votes despite a leader", with(&[PollIgnoresLeader]));
    table.wrong("learns no term from a pre-vote", with(&[PollIgnoresTerms]));
    table.wrong("a pre-vote elects", with(&[PollElects, Claims]));
    table.wrong("a late pre-vote counts as a vote", with(&[LateSupportCounts, Claims]));
    table.wrong("replies never expire", with(&[RepliesNeverExpire]));
    table.wrong("the leader doesn't count itself", with(&[QuorumOmitsLeader]));
    table.unseen("stepping down clears the vote", with(&[SteppingDownClearsVote, Claims]));
}

fn add_reads(table: &mut Table) {
    let with = |more| raft(&[PreVote, CheckQuorum, EmptyEntryPerTerm], more);
    table.challenge("raft-reads");
    table.right("ReadIndex", with(&[ReadIndex, Claims]));
    table.right("ReadIndex alone, short timeouts", raft(&[ReadIndex], &[FAST, Claims]));
    table.right("ReadIndex, short timeouts", with(&[FAST, ReadIndex, Claims]));
    table.right("a lease", with(&[Lease, ReadIndex, Claims]));
    table.wrong("the previous stage", named("raft-leadership"));
    table.wrong("keeps the lists in lin-kv", named("commit-record"));
    table.wrong("batches reads in the log", with(&[Batches]));
    table.wrong("any node reads locally", with(&[ReadsFromAnyCopy]));
    table.wrong("the leader reads locally", with(&[LeaderReadsLocally]));
    table.wrong(
        "no no-op entry, and no wait for one",
        raft(&[PreVote, CheckQuorum], &[ReadIndex, ReadsBeforeOwnEntry]),
    );
    table.wrong("an old reply confirms a read", with(&[ReadIndex, AnyAckConfirmsReads]));
    table.wrong(
        "an old reply confirms a read, short timeouts",
        with(&[FAST, ReadIndex, AnyAckConfirmsReads]),
    );
    table.wrong("rounds start again", with(&[ReadIndex, OldRoundsConfirmReads]));
    table.wrong(
        "rounds start again, short timeouts",
        with(&[FAST, ReadIndex, OldRoundsConfirmReads]),
    );
    table.unseen(
        "a rejection acknowledges entries",
        with(&[ReadIndex, RejectionsAcknowledge, Claims]),
    );
    table.wrong("one reply confirms a read", with(&[ReadIndex, OneAckConfirmsReads]));
    table.wrong("a transaction with a read skips the log", with(&[ReadIndex, AnyReadSkipsLog]));
    table.wrong("a lease outlasts the timeout", with(&[Lease, LeaseOutlastsTimeout]));
    table.unseen("a restart forgets the lease", with(&[Lease, RestartForgetsLease, Claims]));
}

fn add_sessions(table: &mut Table) {
    let with = |more| raft(&[Sessions], more);
    table.challenge("raft-sessions");
    table.right("sessions in plain Raft", with(&[Claims]));
    table.unseen("never discards a result", named("raft-reads"));
    table.wrong("discards results, and executes late copies", with(&[ExecutesForgottenCommands]));
    table
        .large("keeps only recent results", with(&[KeepsRecentResults, ExecutesForgottenCommands]));
}

fn add_snapshots(table: &mut Table) {
    let with = |more| raft(&[PreVote, CheckQuorum, ReadIndex, Snapshots(4), Sessions], more);
    table.challenge("raft-snapshots");
    table.right("random sessions", with(&[Claims]));
    table.right("a snapshot per entry", raft(&[Snapshots(1), Sessions], &[FAST, Claims]));
    table.right("a snapshot per 6 entries", raft(&[Snapshots(6), Sessions], &[Claims]));
    table.right("snapshots in plain Raft", raft(&[Snapshots(4), Sessions], &[Claims]));
    table.large("the previous stage", named("raft-sessions"));
    table.wrong("keeps the lists in lin-kv", named("commit-record"));
    table.large("a snapshot per 100 entries", raft(&[Snapshots(100), Sessions], &[]));
    table.large("keeps every result", raft(&[Snapshots(4)], &[]));
    table.large("compacts only what all nodes have", with(&[CompactionWaitsForAll]));
    table.wrong("the snapshot omits the table", with(&[SnapshotOmitsTable]));
    table.wrong("votes omit the snapshot's term", with(&[SnapshotOmitsTerm]));
    table.wrong("compaction clears the log", with(&[CompactionClearsLog]));
    table.wrong("never sends a snapshot", with(&[SnapshotNeverSent]));
    table.wrong("installs an old snapshot", with(&[InstallsOldSnapshot]));
    table.wrong("installing clears the log", with(&[InstallClearsLog]));
    table.unseen("installing keeps conflicting entries", with(&[InstallKeepsConflicts]));
    table.wrong("installing keeps the old lists", with(&[InstallKeepsLists]));
    table.unseen("doesn't save an installed snapshot", with(&[InstallNotSaved]));
    table.wrong("a restart ignores the snapshot", with(&[RestartIgnoresSnapshot]));
    table.wrong("executes forgotten commands", with(&[ExecutesForgottenCommands]));
    table.large(
        "executes commands after 40 more",
        with(&[KeepsRecentResults, ExecutesForgottenCommands]),
    );
    table.wrong("truncates before the snapshot is saved", with(&[TruncatesBeforeSnapshot]));
}

fn add_membership(table: &mut Table) {
    let with = |more| {
        raft(&[SingleServerChanges, EmptyEntryPerTerm, PreVote, CheckQuorum, Snapshots(4)], more)
    };
    table.challenge("raft-membership");
    table.right("joint consensus in plain Raft", Program::of::<PlainMembership>());
    table.right("single-server changes", with(&[Claims]));
    table.right("single-server changes, short timeouts", with(&[FAST, Claims]));
    table.right("single-server changes, long timeouts", with(&[SLOW, Claims]));
    table.right(
        "single-server changes with only the no-op entry",
        raft(&[SingleServerChanges, EmptyEntryPerTerm], &[Claims]),
    );
    table.wrong("the previous stage", named("raft-snapshots"));
    table.wrong("acknowledges without a change", with(&[AcknowledgesWithoutChange]));
    table.wrong("switches directly", with(&[SwitchesDirectly]));
    table.wrong("switches directly, with claims", with(&[SwitchesDirectly, Claims]));
    table.wrong("acknowledges an uncommitted change", with(&[AcknowledgesUncommittedChange]));
    table.wrong("the snapshot omits the voters", with(&[SnapshotOmitsVoters]));
    table.wrong("keeps overwritten voters", with(&[KeepsOverwrittenVoters, Claims]));
    table.unseen("keeps overwritten voters, without claims", with(&[KeepsOverwrittenVoters]));
    table.wrong("ignores versions", with(&[IgnoresVersions, Claims]));
    table.wrong("a removed leader counts itself", with(&[RemovedLeaderCountsItself, Claims]));
    table.unseen(
        "changes before its own entry is committed",
        with(&[ChangesBeforeOwnEntry, Claims]),
    );
}

/// The intermediate steps that the chapters' hints suggest, and the exercise in "Where to go from here".
fn add_suggestions(table: &mut Table) {
    table.challenge("raft-dedup");
    table.right("quorums of a configuration", Program::of::<PlainMembership>());
    table.challenge("raft-kv-restart");
    table.right("a key-value store on Raft's log", raft(&[], &[Claims]));
}

fn table() -> Table {
    let mut table = Table::default();
    add_leadership(&mut table);
    add_reads(&mut table);
    add_sessions(&mut table);
    add_snapshots(&mut table);
    add_membership(&mut table);
    add_suggestions(&mut table);
    table
}

/// The servers of those kinds. `SOLUTIONS=raft-reads` chooses some.
pub fn servers(kinds: &[Is]) -> Vec<Solution> {
    table().chosen(kinds)
}

fn server(does: &str) -> Solution {
    table().solutions.into_iter().find(|server| server.does == does).expect(does)
}

#[test]
fn each_stage_fails_the_next_challenge() {
    let servers = servers(&[Is::Wrong, Is::Large]);
    for stage in servers.iter().filter(|server| server.does == "the previous stage") {
        assert!(stage.is_found(1..=100), "{}", stage.name());
    }
}

#[test]
fn bugs_and_shortcuts_are_found() {
    let mut missed = servers(&[Is::Wrong, Is::Large]);
    missed.retain(|wrong| !wrong.is_found(WATCHED));
    assert_eq!(missed.iter().map(Solution::name).collect::<Vec<_>>(), [""; 0]);
}

/// Other seeds or checks might fail these servers by luck. A named race must fail them for the bug itself.
#[test]
fn each_named_race_finds_its_bug() {
    for (race, bug, finding) in [
        ("slow election", "a pre-vote raises the term, short timeouts", "downtime"),
        ("reelection", "an old reply confirms a read, short timeouts", "G-single-item-realtime"),
        ("reelection", "rounds start again", "G-single-item-realtime"),
        ("late duplicate", "executes commands after 40 more", "duplicate-elements"),
        ("interrupted saves", "truncates before the snapshot is saved", "incompatible-order"),
    ] {
        let wrong = server(bug);
        let options = wrong.options();
        let mut seeds =
            WATCHED.filter(|seed| options.for_seed(*seed).introduction().contains(race));
        let fails =
            |seed| judge_seed(&wrong.program, &options, seed).deciding_finding() == Some(finding);
        assert!(seeds.any(fails), "{bug}");
    }
}

/// Sweeps miss this bug, because the same node has to lead twice, and lose entries in between.
#[test]
fn counting_a_rejection_as_an_acknowledgement_loses_a_committed_entry() {
    let file = ScenarioFile::new("late-rejection.toml", include_str!("late-rejection.toml"));
    let options = Options::of_scenario(file).unwrap();
    let fails = |does| {
        let program = server(does).program;
        (1..=20).any(|seed| judge_seed(&program, &options, seed).counts_against())
    };
    assert!(fails("a rejection acknowledges entries") && !fails("ReadIndex"));
}

/// Sweeps miss this bug, because three elections need the right winners.
#[test]
fn competing_single_server_changes_lose_a_committed_entry() {
    let file = ScenarioFile::new("competing-changes.toml", include_str!("competing-changes.toml"));
    let options = Options::of_scenario(file).unwrap();
    let fails = |more| {
        let program = raft(&[SingleServerChanges, EmptyEntryPerTerm, Claims], more);
        (1..=50).any(|seed| judge_seed(&program, &options, seed).counts_against())
    };
    assert!(fails(&[ChangesBeforeOwnEntry]) && !fails(&[]));
}

/// No client writes in this scenario, so only the no-op entry can commit the configuration that a new leader inherits.
#[test]
fn a_new_leader_finishes_an_inherited_change_without_any_writes() {
    let file = ScenarioFile::new("inherited-change.toml", include_str!("inherited-change.toml"));
    let options = Options::of_scenario(file).unwrap();
    let stalls = |program: Program| {
        let failure = |seed| judge_seed(&program, &options, seed).failure;
        (1..=20).filter_map(failure).any(|failure| failure.name() == "stalled-reconfiguration")
    };
    assert!(!stalls(server("joint consensus in plain Raft").program));
    assert!(stalls(raft(&[SingleServerChanges, ChangesBeforeOwnEntry], &[])));
}

#[test]
fn two_saves_are_atomic_without_the_flag() {
    let wrong = server("truncates before the snapshot is saved");
    let seed = wrong.first_failing(WATCHED).expect("a failing seed").seed;
    assert!(
        !judge_seed(&wrong.program, &wrong.options_with("--separate-saves=false"), seed)
            .counts_against()
    );
}

#[test]
fn correct_designs_are_valid() {
    let blamed = servers(&[Is::Right]).into_iter().filter_map(|right| right.blame(1..=7));
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
#[ignore = "takes minutes: for whoever changes a check or churn"]
fn correct_designs_are_valid_with_a_thousand_seeds() {
    assert_valid_with_a_thousand_seeds(servers(&[Is::Right]));
}

#[test]
#[ignore = "measures: prints the first failing seed of each bug, and the size of its smallest run"]
fn only_the_bugs_that_pages_name_pass() {
    // A snapshot needs several entries, so the smallest runs are larger than in other challenges.
    assert_only_unseen_pass(servers(&[Is::Wrong, Is::Large, Is::Unseen]), WATCHED, 25);
}
