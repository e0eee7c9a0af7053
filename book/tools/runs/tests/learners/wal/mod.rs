//! Write-ahead logs. The sweep finds most of their bugs, and the rule tests find the others.

mod format;
mod server;

use std::env;
use std::process::Command;

use book_rules::{Outcome, rules_of};

use self::server::Server;
use super::Table;
use super::design::{twisted, twisted_subject};
use Twist::*;

const CHALLENGE: &str = "kafka-wal";

/// By default, a record is a line with a checksum, and each is synced at once.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Twist {
    // Correct variations.
    /// A record starts with its length and its checksum.
    Binary,
    GroupCommit,
    /// With [`NoChecksum`]. The newline is appended only after the rest of its line is durable.
    CommitMarker,
    /// With [`SkipsDamage`]. Recovery ends a torn line, so that the next record starts a new one.
    SealsTornLine,
    RejectsDamageInTheMiddle,
    /// A snapshot replaces the records once they take more space than the last snapshot.
    Compacts,
    /// With [`Compacts`]. A snapshot consists of records, and not of JSON.
    SnapshotOfRecords,
    /// With [`Compacts`]. The first snapshot needs a megabyte of records.
    CompactsLate,
    CompactsAtStart,
    /// The file starts with a header, which recovery requires.
    Header,
    /// `Drop` appends a mark, and recovery rejects damage in a log with that mark.
    MarksCleanShutdown,
    /// `Drop` needs more than a thread's usual stack.
    DropsLongList,
    /// `init` panics as it would if another node had installed a logger.
    InstallsLogger,
    ExitsAfterFailure,
    /// A commit of a lower offset is logged, but changes nothing.
    KeepsHighestCommit,
    // Bugs.
    NeverSyncs,
    /// With [`GroupCommit`]. No request waits for its group's sync.
    RepliesAtOnce,
    SyncsBeforeAppend,
    CommitsNotSynced,
    KeepsTornTail,
    SkipsDamage,
    PanicsOnDamage,
    NoLengthCheck,
    NewlineIsOptional,
    NoChecksum,
    /// With [`Binary`]. The CRC of no bytes is 0, so eight zeros look like an intact record.
    AcceptsEmptyRecord,
    /// With [`GroupCommit`].
    ReadsDoNotWait,
    /// With [`GroupCommit`]: a commit that changes nothing doesn't wait.
    SkipsRepeatedCommit,
    SavesEverything,
    /// Recovery treats a file that isn't valid UTF-8 as empty.
    DecodesWholeFile,
    ReplaysOnlyFirstCommit,
    ReplaysOnlyLastCommit,
    /// Replay keeps the latest commit if the running node keeps the highest, and the other way round.
    ReplaysOtherCommit,
    CommitsHaveNoChecksum,
    ChecksOnlyLastRecord,
    ChecksumIsSum,
    ChecksumCoversOnlyStart,
    /// With [`Binary`].
    KindOutsideChecksum,
    /// With [`Binary`].
    KeyOutsideChecksum,
    /// With [`Binary`].
    KeyLengthIsOneByte,
    /// With [`Binary`]. Recovery allocates a buffer before it has checked the length.
    AllocatesLength,
    /// With [`Header`]. The header isn't written atomically.
    AppendsHeader,
    ExitsOnDamage,
    SyncsOnlyAfterDamage,
    /// The memory changes before the disk. That is correct with [`ExitsAfterFailure`].
    AppliesFirst,
    IgnoresFailure,
    IgnoresFailedRecovery,
    /// A failed sync gets a definite error, although its record may survive.
    RejectsAfterFailure,
    /// A compaction truncates the log, and then appends the snapshot.
    CompactsInPlace,
    OverwritesWithSnapshot,
    SnapshotIsEmpty,
    SnapshotOmitsCommits,
    /// With [`Compacts`]. The change that makes a snapshot due gets no record, so the memory changes before the disk.
    SnapshotReplacesRecord,
    /// With [`Compacts`]. A snapshot follows every 100 records, or every 500 with [`CompactsLate`].
    CompactsByCount,
}

const CORRECT: [(&str, &[Twist]); 15] = [
    ("lines with checksums", &[]),
    ("binary frames", &[Binary]),
    ("group commit", &[GroupCommit]),
    ("a commit marker and two syncs", &[NoChecksum, CommitMarker]),
    ("seals a torn line", &[SkipsDamage, SealsTornLine]),
    ("doesn't start after damage in the middle", &[RejectsDamageInTheMiddle]),
    ("compaction", &[Compacts]),
    ("compaction of binary frames", &[Binary, Compacts, SnapshotOfRecords]),
    ("compaction after a megabyte", &[Compacts, CompactsLate]),
    ("compaction at each start", &[CompactsAtStart]),
    ("group commit and compaction", &[GroupCommit, Compacts]),
    (
        "group commit and compaction of binary frames",
        &[Binary, GroupCommit, Compacts, SnapshotOfRecords],
    ),
    ("a header, and the highest commit", &[Header, KeepsHighestCommit]),
    ("a clean-shutdown mark", &[MarksCleanShutdown]),
    ("applies first, but exits if the disk fails", &[AppliesFirst, ExitsAfterFailure]),
];

const COST: &str = "a_send_costs_the_same_however_long_the_log_is";
const RECOVERY: &str = "the_node_recovers_from_every_crash";
const FAILED_SYNC: &str = "no_reply_reveals_a_change_whose_sync_has_failed";

/// The bugs that a sweep finds, each with the first rule that it breaks.
const FOUND_BY_SWEEP: [(&str, &[Twist], &str); 9] = [
    ("never syncs", &[NeverSyncs], RECOVERY),
    ("acknowledges before the group's sync", &[GroupCommit, RepliesAtOnce], RECOVERY),
    ("syncs before it appends", &[SyncsBeforeAppend], RECOVERY),
    ("doesn't sync committed offsets", &[CommitsNotSynced], RECOVERY),
    ("doesn't truncate the torn tail", &[KeepsTornTail], RECOVERY),
    ("skips damage, and appends after it", &[SkipsDamage], RECOVERY),
    ("panics on a torn tail", &[PanicsOnDamage], RECOVERY),
    ("replays only the last commit", &[ReplaysOnlyLastCommit], RECOVERY),
    ("has no length check", &[Binary, NoLengthCheck], RECOVERY),
];

/// The bugs that only a rule test finds.
const FOUND_BY_RULE: [(&str, &[Twist], &str); 5] = [
    ("binary, without a checksum", &[Binary, NoChecksum], RECOVERY),
    ("JSON, without a checksum", &[NoChecksum], RECOVERY),
    ("accepts a header of zeros", &[Binary, AcceptsEmptyRecord], RECOVERY),
    ("lets polls see unsynced messages", &[GroupCommit, ReadsDoNotWait], RECOVERY),
    ("rewrites everything with `save`", &[SavesEverything], COST),
];

/// More bugs for the rule tests. A sweep finds them rarely or never.
const RARE: [(&str, &[Twist], &str); 31] = [
    ("acknowledges a repeated commit at once", &[GroupCommit, SkipsRepeatedCommit], RECOVERY),
    ("serves polls after its recovery's sync has failed", &[IgnoresFailedRecovery], FAILED_SYNC),
    ("accepts a record without its newline", &[NewlineIsOptional], RECOVERY),
    ("decodes the whole file as text", &[DecodesWholeFile], RECOVERY),
    ("replays only the first commit", &[ReplaysOnlyFirstCommit], RECOVERY),
    ("doesn't check the checksums of commits", &[CommitsHaveNoChecksum], RECOVERY),
    ("keeps the latest commit, but replays the highest", &[ReplaysOtherCommit], RECOVERY),
    (
        "keeps the highest commit, but replays the latest",
        &[KeepsHighestCommit, ReplaysOtherCommit],
        RECOVERY,
    ),
    ("has a sum as its checksum", &[ChecksumIsSum], RECOVERY),
    ("checks only the start of a long record", &[Binary, ChecksumCoversOnlyStart], RECOVERY),
    ("doesn't check a record's kind", &[Binary, KindOutsideChecksum], RECOVERY),
    ("doesn't check a record's key", &[Binary, KeyOutsideChecksum], RECOVERY),
    ("stores a key's length in one byte", &[Binary, KeyLengthIsOneByte], RECOVERY),
    ("allocates a damaged length", &[Binary, AllocatesLength], RECOVERY),
    ("requires a header that a crash can damage", &[Header, AppendsHeader], RECOVERY),
    ("doesn't sync what it has recovered", &[SyncsOnlyAfterDamage], RECOVERY),
    ("checks only a group's last record", &[GroupCommit, ChecksOnlyLastRecord], RECOVERY),
    (
        "doesn't start after damage within a group",
        &[GroupCommit, RejectsDamageInTheMiddle],
        RECOVERY,
    ),
    (
        "shows unsynced messages, and syncs in `Drop`",
        &[GroupCommit, ReadsDoNotWait, MarksCleanShutdown],
        RECOVERY,
    ),
    ("compacts in place", &[Compacts, CompactsInPlace], RECOVERY),
    ("compacts in place after a megabyte", &[Compacts, CompactsLate, CompactsInPlace], RECOVERY),
    ("compacts in place when it starts", &[CompactsAtStart, CompactsInPlace], RECOVERY),
    ("overwrites its log with a snapshot", &[Compacts, OverwritesWithSnapshot], RECOVERY),
    ("takes an empty snapshot", &[Compacts, CompactsLate, SnapshotIsEmpty], RECOVERY),
    ("omits commits from its snapshot", &[Compacts, CompactsLate, SnapshotOmitsCommits], RECOVERY),
    ("takes a snapshot every 100 records", &[Compacts, CompactsByCount], COST),
    ("takes a snapshot every 500 records", &[Compacts, CompactsByCount, CompactsLate], COST),
    ("doesn't write ahead", &[AppliesFirst], FAILED_SYNC),
    (
        "doesn't write ahead when a late snapshot is due",
        &[Compacts, CompactsLate, SnapshotReplacesRecord],
        FAILED_SYNC,
    ),
    ("ignores a failed sync", &[IgnoresFailure], FAILED_SYNC),
    ("says that a failed sync had no effect", &[RejectsAfterFailure], FAILED_SYNC),
];

pub fn add(table: &mut Table) {
    table.challenge(CHALLENGE);
    for (does, twists) in CORRECT {
        table.right(does, twisted::<Server, Twist>(twists));
    }
    for (does, twists, _) in FOUND_BY_SWEEP {
        table.wrong(does, twisted::<Server, Twist>(twists));
    }
    for (does, twists, _) in FOUND_BY_RULE {
        table.unseen(does, twisted::<Server, Twist>(twists));
    }
}

/// The first rule that doesn't pass, with its outcome.
fn first_unmet_rule(twists: &'static [Twist]) -> Option<(&'static str, Outcome)> {
    let subject = twisted_subject::<Server, Twist>(twists);
    let mut outcomes = rules_of(CHALLENGE).into_iter().map(|rule| (rule.name, rule.test(&subject)));
    outcomes.find(|(_, outcome)| *outcome != Outcome::Passed)
}

#[test]
fn correct_logs_pass_every_rule_in_any_format() {
    for (does, twists) in CORRECT {
        assert_eq!(first_unmet_rule(twists), None, "{does}");
    }
}

#[test]
fn each_wrong_log_breaks_the_rule_that_forbids_its_bug() {
    for (does, twists, expected) in FOUND_BY_SWEEP.into_iter().chain(FOUND_BY_RULE).chain(RARE) {
        let (rule, outcome) = first_unmet_rule(twists).expect(does);
        assert!(
            rule == expected && matches!(outcome, Outcome::Broken(_)),
            "{does}: {rule}: {outcome:?}"
        );
    }
}

#[test]
fn a_second_logger_leaves_the_rules_untested() {
    let Some((_, Outcome::NotTested(why))) = first_unmet_rule(&[InstallsLogger]) else { panic!() };
    assert!(why.contains("try_init()"), "{why}");
}

/// The first rule's test drops only one node, so it is quick.
#[test]
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn a_recursive_drop_breaks_no_rule() {
    let subject = twisted_subject::<Server, Twist>(&[DropsLongList]);
    assert_eq!(rules_of(CHALLENGE)[0].test(&subject), Outcome::Passed);
}

#[test]
fn a_failure_shows_the_operation_the_damage_and_the_result() {
    let Some((_, Outcome::Broken(story))) = first_unmet_rule(&[NoChecksum]) else { panic!() };
    for words in [
        r#"n0 appends `{"is_commit":false,"key":"7","number":12}\n`"#,
        "In the 42 unsynced bytes, it flips a bit of byte 27.",
        r#"They are now `{"is_commit":false,"key":"6","number":12}\n`"#,
        r#"n0 has the message 12 at offset 0 of key "6", but no client sent it to that key."#,
    ] {
        assert!(story.contains(words), "{story}");
    }
    assert!(story.lines().count() < 16, "{story}");
}

#[test]
fn a_node_that_exits_during_recovery_fails_with_its_steps() {
    // The exit ends the process, so the test runs itself as a child.
    const IS_CHILD: &str = "EXIT_DURING_RECOVERY";
    if env::var_os(IS_CHILD).is_some() {
        first_unmet_rule(&[ExitsOnDamage]);
        return;
    }
    let mut child = Command::new(env::current_exe().unwrap());
    child.arg("a_node_that_exits_during_recovery_fails_with_its_steps").env(IS_CHILD, "1");
    let output = child.output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success(), "{stderr}");
    for words in ["Broken rule", "The power fails", "n0 ends its process, with the status 0"] {
        assert!(stderr.contains(words), "{stderr}");
    }
    assert!(!stderr.contains("delete"), "{stderr}");
}
