//! The consensus challenges find the classic bugs of Raft, and accept its correct designs.

use std::ops::RangeInclusive;
use std::time::Duration;

use book_runs::servers::named;
use rustix::time::{ClockId, clock_gettime};

use super::design::twisted;
use super::raft::Twist::{self, *};
use super::{Is, Solution, Table, raft};

/// The seeds that `make watch` sweeps for these challenges.
pub const WATCHED: RangeInclusive<u64> = 1..=1_000;

/// Each bug, and the challenge that must find it. `raft-election` has a different workload.
const BUGS: [(Twist, &str); 25] = [
    (ReadsFromAnyCopy, "raft-replication"),
    (MajorityTooSmall, "raft-replication"),
    (AnswersBeforeMajority, "raft-replication"),
    (DeposedLeaderReportsFailure, "raft-replication"),
    (RetriesWithNewId, "raft-dedup"),
    (LeaderReadsLocally, "raft-replication"),
    (StaleLogMayLead, "raft-replication"),
    (AnswersWithAnotherEntry, "raft-replication"),
    (VotesTwice, "raft-replication"),
    (KeepsVoteInNewTerm, "raft-replication"),
    (EqualTimeouts, "raft-replication"),
    (CountsUnsentEntries, "raft-log"),
    (KeepsConflictingEntries, "raft-log"),
    (IgnoresPreviousTerm, "raft-log"),
    (TruncatesAtEveryAppend, "raft-log"),
    (HeartbeatAlwaysMatches, "raft-log"),
    (LongerLogWins, "raft-replication"),
    (Figure8, "raft-log"),
    (LogNotSaved, "raft-replication"),
    (AppliesTwiceAfterRestart, "raft-log"),
    (SavesLate, "raft-replication"),
    (TermAndVoteNotSaved, "raft-replication"),
    (VoteNotSaved, "raft-replication"),
    (AnyVoteRequestResetsTimer, "raft-replication"),
    (AppliesDuplicates, "raft-dedup"),
];

const DESIGNS: [(&str, &[Twist]); 5] = [
    ("no bug", &[Claims]),
    ("short timeouts, batches", &[Timers(50, 150), Batches, Claims]),
    ("long timeouts, an empty entry per term", &[Timers(200, 1_000), EmptyEntryPerTerm, Claims]),
    ("pre-vote, an empty entry per term", &[PreVote, EmptyEntryPerTerm, Claims]),
    ("steps back by one entry", &[StepsBackByOne, Claims]),
];

fn with_bug(challenge: &'static str, twists: Vec<Twist>) -> Solution {
    let program = twisted::<raft::Server, Twist>(twists.leak());
    Solution { challenge, does: "has a bug", program, is: Is::Wrong }
}

/// A server for each bug. `SOLUTIONS=Figure8` chooses some.
pub fn bugs() -> Vec<Solution> {
    let named = |(bug, challenge)| Solution {
        does: format!("{bug:?}").leak(),
        ..with_bug(challenge, vec![bug])
    };
    Table { challenge: "", solutions: BUGS.map(named).into() }.chosen(&[Is::Wrong])
}

pub fn correct_designs() -> [Solution; 5] {
    DESIGNS.map(|(does, twists)| {
        let program = twisted::<raft::Server, Twist>(twists);
        Solution { challenge: "raft-dedup", does, program, is: Is::Right }
    })
}

pub fn processor_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap()
}

#[test]
fn every_raft_bug_is_found_without_claims() {
    let missed = bugs().into_iter().filter(|bug| !bug.is_found(WATCHED));
    assert_eq!(missed.map(|bug| bug.name()).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn correct_raft_designs_are_valid() {
    let blamed = correct_designs().into_iter().filter_map(|design| design.blame(1..=50));
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
fn each_stage_fails_the_next_challenge() {
    for (stage, challenge) in [
        ("quorum", "paxos"),
        ("unique-ids", "raft-election"),
        ("raft-election", "raft-replication"),
        ("raft-replication", "raft-log"),
        ("raft-log", "raft-dedup"),
    ] {
        let stage = Solution { challenge, does: stage, program: named(stage), is: Is::Wrong };
        assert!(stage.is_found(WATCHED), "{}", stage.name());
    }
}

#[test]
#[ignore = "takes minutes: for whoever changes a check or churn"]
fn correct_raft_designs_are_valid_with_a_thousand_seeds() {
    super::assert_valid_with_a_thousand_seeds(correct_designs().into());
}

#[test]
#[ignore = "measures: prints the first failing seed and the processor time, so run it alone"]
fn every_raft_bug_is_found_with_and_without_claims() {
    eprintln!("{:30}{:>15}{:>15}", "", "no claims", "claims");
    eprintln!("{:30}{1}{1}  first failure without claims", "bug", "  seed  time, s");
    let mut missed = vec![];
    for (number, (bug, challenge)) in (1..).zip(BUGS) {
        let [(plain, plain_run), (claims, claims_run)] =
            [vec![bug], vec![bug, Claims]].map(|twists| {
                let start = processor_time();
                let run = with_bug(challenge, twists).first_failing(WATCHED);
                let seed = run.as_ref().map_or("none".to_owned(), |run| run.seed.to_string());
                (format!("{seed:>6}{:9.2}", (processor_time() - start).as_secs_f64()), run)
            });
        let reason = plain_run.as_ref().map(|run| run.reason().to_string()).unwrap_or_default();
        eprintln!("{number:2} {:27}{plain}{claims}  {reason}", format!("{bug:?}"));
        if plain_run.is_none() || claims_run.is_none() {
            missed.push(bug);
        }
    }
    assert_eq!(missed, []);
}
