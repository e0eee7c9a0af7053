//! The rule tests accept correct designs, and find bugs in servers whose messages differ from the stages'.

use std::assert_matches;
use std::env;
use std::hint::black_box;
use std::process::Command;
use std::sync::Arc;

use book_rules::{Outcome, Subject, rules_of};
use common::{Handler, Node, Result};

use super::design::{pause, twisted_subject};
use super::raft::Twist::{self, *};
use super::registers::Twist::{
    CountsLateReplies, LastReplyWins, OneWayMessages, Paxos, PromisesNotSaved, Retries, TakesTurns,
};
use super::{electives, multi_paxos, raft, registers};

const FIGURE_8: &str = "a_majority_does_not_commit_an_entry_from_an_earlier_term";
const RARE_HEARTBEATS: &str = "a_heartbeat_arrives_before_the_timer_expires";
const RESTARTED_VOTER: &str = "a_restarted_voter_elects_no_second_leader";

const REJECTING_LEADER: &[Twist] = &[EmptyEntryPerTerm, RejectsBeforeOwnEntry];
const WAITING_LEADER: &[Twist] = &[EmptyEntryPerTerm, WaitsForOwnEntry];

/// Correct designs, each with the last challenge that it meets.
const DESIGNS: [(&str, &[Twist]); 23] = [
    ("raft-dedup", &[]),
    ("raft-dedup", &[Batches]),
    ("raft-dedup", &[StepsBackByOne]),
    ("raft-dedup", &[NoForwarding]),
    ("raft-dedup", &[EmptyEntryPerTerm, MaxBatch(usize::MAX), Batches]),
    ("raft-dedup", &[StepsBackByTerm, MaxBatch(64)]),
    ("raft-dedup", &[PreVote, EmptyEntryPerTerm]),
    ("raft-dedup", REJECTING_LEADER),
    ("raft-dedup", WAITING_LEADER),
    ("raft-leadership", &[PreVote, CheckQuorum, EmptyEntryPerTerm, RejectsBeforeOwnEntry]),
    ("raft-snapshots", &[Snapshots(6), Sessions, EmptyEntryPerTerm, RejectsBeforeOwnEntry]),
    ("raft-leadership", &[PreVote, CheckQuorum]),
    ("raft-leadership", &[PreVote, CheckQuorum, Batches]),
    ("raft-leadership", &[PreVote, CheckQuorum, StickyVotes]),
    ("raft-reads", &[ReadIndex]),
    ("raft-reads", &[EmptyEntryPerTerm, Lease]),
    ("raft-reads", &[PreVote, CheckQuorum, EmptyEntryPerTerm, ReadIndex]),
    ("raft-reads", &[PreVote, CheckQuorum, EmptyEntryPerTerm, Lease, ReadIndex]),
    ("raft-snapshots", &[Snapshots(1), Sessions]),
    ("raft-snapshots", &[Snapshots(6), Sessions]),
    ("raft-snapshots", &[PreVote, CheckQuorum, ReadIndex, Snapshots(4), Sessions]),
    ("raft-membership", &[SingleServerChanges, EmptyEntryPerTerm]),
    (
        "raft-membership",
        &[SingleServerChanges, EmptyEntryPerTerm, PreVote, CheckQuorum, Snapshots(4)],
    ),
];

/// Unless the twists have another limit, batches have the chapter's.
fn raft(twists: &[Twist]) -> Subject {
    twisted_subject::<raft::Server, Twist>([twists, &[Claims, MaxBatch(64)]].concat().leak())
}

fn registers(twists: &'static [registers::Twist]) -> Subject {
    twisted_subject::<registers::Server, _>(twists)
}

#[test]
fn our_stages_reach_the_situation_of_every_rule() {
    let mut tested = vec![];
    for (challenge, subject) in [
        ("paxos", Subject::of::<stage_paxos::Server>()),
        ("raft-leadership", Subject::of::<stage_raft_leadership::Server>()),
        ("raft-reads", Subject::of::<stage_raft_reads::Server>()),
        ("raft-snapshots", Subject::of::<stage_raft_snapshots::Server>()),
        ("raft-membership", Subject::of::<stage_raft_membership::Server>()),
    ] {
        for rule in rules_of(challenge) {
            if !tested.contains(&rule.name) {
                assert_eq!(rule.test(&subject), Outcome::Passed, "{challenge}: {rule}");
                tested.push(rule.name);
            }
        }
    }
}

#[test]
fn a_bug_breaks_the_rule_that_forbids_it() {
    let rules = [rules_of("paxos"), rules_of("raft-leadership")].concat();
    for (subject, name) in [
        (registers(&[Paxos, PromisesNotSaved]), "a_promise_holds_even_after_a_restart"),
        (registers(&[Paxos, OneWayMessages, CountsLateReplies]), "a_late_promise_does_not_count"),
        (raft(&[NoHeartbeats]), "a_leader_keeps_sending_heartbeats"),
        (raft(&[Timers(1_500, 500)]), RARE_HEARTBEATS),
        (raft(&[VoteNotSaved]), RESTARTED_VOTER),
        (raft(&[PreVote, VoteNotSaved]), RESTARTED_VOTER),
        (raft(&[Lease, VoteNotSaved]), RESTARTED_VOTER),
        (raft(&[HalfIsMajority]), "half_of_the_votes_elect_no_leader"),
        (raft(&[PreVote, HalfElects]), "half_of_the_votes_elect_no_leader"),
        (raft(&[HalfIsMajority]), "half_of_the_nodes_commit_nothing"),
        (raft(&[CommitsOneBehind]), "the_first_transaction_succeeds"),
        (raft(&[StaleLogMayLead]), "a_candidate_without_a_committed_transaction_loses"),
        (raft(&[PreVote, VoteTrustsPoll]), "a_candidate_without_a_committed_transaction_loses"),
        (raft(&[PreVote, StickyVotes, VoteTrustsPoll]), "a_later_term_beats_a_higher_index"),
        (raft(&[LongerLogWins]), "a_later_term_beats_a_higher_index"),
        (raft(&[TruncatesAtEveryAppend]), "a_follower_keeps_what_it_has_acknowledged"),
        (raft(&[RejectionsAcknowledge]), "a_rejection_does_not_count"),
        (raft(&[HeartbeatAlwaysMatches]), "a_follower_commits_no_entry_that_it_must_replace"),
        (raft(&[CountsUnsentEntries]), "a_reply_acknowledges_only_what_its_request_carried"),
        (
            raft(&[StepsBackByTerm, MaxBatch(64), CommitsToOwnEnd]),
            "a_follower_commits_no_further_than_the_request_reaches",
        ),
        (raft(&[IdFromContents]), "equal_transactions_are_both_executed"),
        (raft(&[ReturnsLastError]), "a_rejected_copy_gives_the_client_no_definite_error"),
        (raft(&[Figure8]), FIGURE_8),
        (raft(&[PreVote, VoteNotSaved]), "a_restarted_leader_elects_no_rival_in_its_term"),
        (raft(&[PreVote, PollIgnoresLeader]), "a_follower_with_a_leader_rejects_pre_votes"),
        (
            raft(&[PreVote, CheckQuorum, SteppingDownClearsVote]),
            "a_leader_that_steps_down_elects_no_rival_in_its_term",
        ),
    ] {
        let outcome = rules.iter().find(|rule| rule.name == name).expect(name).test(&subject);
        assert_matches!(outcome, Outcome::Broken(_), "{name}");
    }
}

#[test]
fn a_wrong_answer_to_an_exercise_breaks_a_rule_that_the_right_answer_keeps() {
    const LEASES: &[Twist] = &[PreVote, CheckQuorum, EmptyEntryPerTerm, Lease];
    const SINGLE_SERVER: &[Twist] = &[SingleServerChanges, EmptyEntryPerTerm, NoClaimsOfVoters];
    let rules = [rules_of("raft-reads"), rules_of("raft-membership")].concat();
    for (design, bug, name) in [
        (LEASES, RestartForgetsLease, "a_restarted_follower_does_not_undercut_a_lease"),
        (SINGLE_SERVER, KeepsOverwrittenVoters, "an_overwritten_configuration_is_undone"),
        (SINGLE_SERVER, ChangesBeforeOwnEntry, "competing_changes_cannot_both_decide"),
    ] {
        let rule = rules.iter().find(|rule| rule.name == name).expect(name);
        assert_eq!(rule.test(&raft(design)), Outcome::Passed, "{name}");
        let outcome = rule.test(&raft(&[design, &[bug]].concat()));
        assert_matches!(outcome, Outcome::Broken(_), "{name}");
    }
}

#[test]
fn a_leader_that_resets_its_round_breaks_a_rule_of_reads() {
    let name = "a_heartbeat_from_an_earlier_term_confirms_no_read";
    let rules = rules_of("raft-reads");
    let rule = rules.iter().find(|rule| rule.name == name).expect(name);
    for subject in [
        Subject::of::<book_runs::mutations::raft_round_reset::Server>(),
        raft(&[PreVote, CheckQuorum, EmptyEntryPerTerm, ReadIndex, OldRoundsConfirmReads]),
    ] {
        let outcome = rule.test(&subject);
        assert_matches!(outcome, Outcome::Broken(_));
    }
}

#[test]
fn other_protocols_are_not_tested() {
    for (challenge, subject) in [
        ("paxos", raft(&[])),
        ("raft-dedup", Subject::of::<multi_paxos::Server>()),
        ("raft-election", twisted_subject::<raft::Server, Twist>(&[PreVote])),
    ] {
        for rule in rules_of(challenge) {
            let outcome = rule.test(&subject);
            assert_matches!(outcome, Outcome::NotTested(_), "{rule}");
        }
    }
}

#[test]
fn other_designs_of_paxos_and_raft_pass() {
    for (challenge, subject) in [
        ("paxos", registers(&[Paxos])),
        ("paxos", registers(&[Paxos, Retries, LastReplyWins])),
        ("paxos", registers(&[Paxos, TakesTurns])),
        ("paxos", registers(&[Paxos, TakesTurns, Retries])),
        ("paxos", registers(&[Paxos, OneWayMessages])),
        ("raft-reads", raft(&[Timers(50, 150), EmptyEntryPerTerm, Lease])),
        ("raft-sessions", raft(&[Sessions])),
        ("raft-membership", Subject::of::<electives::PlainMembership>()),
    ] {
        for rule in rules_of(challenge) {
            assert_eq!(rule.test(&subject), Outcome::Passed, "{rule}");
        }
    }
}

fn outcome(name: &str, twists: &[Twist]) -> Outcome {
    let rules = rules_of("raft-dedup");
    rules.iter().find(|rule| rule.name == name).expect(name).test(&raft(twists))
}

#[test]
fn a_leader_may_wait_for_its_no_op_entry() {
    for design in [REJECTING_LEADER, WAITING_LEADER] {
        for rule in rules_of("raft-dedup") {
            assert_eq!(rule.test(&raft(design)), Outcome::Passed, "{design:?}: {rule}");
        }
    }
}

#[test]
fn a_rule_whose_situation_cannot_arise_is_not_counted_as_passed() {
    for (name, design) in [
        (FIGURE_8, &[EmptyEntryPerTerm, MaxBatch(usize::MAX), Batches, Figure8][..]),
        ("a_lost_transaction_is_retried", &[NoForwarding]),
        ("a_node_without_a_leader_backs_off_and_retries", &[NoForwarding]),
    ] {
        assert_eq!(outcome(name, design), Outcome::DoesNotApply, "{name}");
    }
}

#[test]
fn bugs_are_found_in_a_leader_that_waits_for_its_no_op_entry() {
    for design in [REJECTING_LEADER, WAITING_LEADER] {
        for (bug, name) in [
            (StaleAcksCount, "a_reply_from_an_earlier_term_does_not_count"),
            (RejectionsAcknowledge, "a_rejection_does_not_count"),
            (LongerLogWins, "a_later_term_beats_a_higher_index"),
            (IgnoresPreviousTerm, "a_follower_commits_no_entry_that_it_must_replace"),
            (Figure8, FIGURE_8),
        ] {
            let outcome = outcome(name, &[design, &[bug]].concat());
            assert_matches!(outcome, Outcome::Broken(_), "{design:?}, {bug:?}");
        }
    }
}

#[test]
fn large_batches_do_not_hide_the_bug_of_figure_8() {
    let outcome = outcome(FIGURE_8, &[EmptyEntryPerTerm, MaxBatch(1_024), Batches, Figure8]);
    assert_matches!(outcome, Outcome::Broken(_));
}

/// This Raft answers with ordinary messages, which no RPC's timeout discards.
#[test]
fn a_late_answer_is_tested_despite_long_election_timeouts() {
    let rules = rules_of("raft-replication");
    let rule = rules.iter().find(|rule| rule.name == "a_rejection_does_not_count").unwrap();
    assert_eq!(rule.test(&raft(&[Timers(100, 1_000)])), Outcome::Passed);
}

#[test]
fn a_leader_without_heartbeats_fails_the_tests_that_need_them() {
    let rules = rules_of("raft-log");
    let rule = rules.iter().find(|rule| rule.name == FIGURE_8).expect(FIGURE_8);
    let outcome = rule.test(&raft(&[NoHeartbeats]));
    assert_matches!(outcome, Outcome::OtherBug(_));
}

#[test]
fn a_timer_that_is_never_reset_is_not_blamed_on_rare_heartbeats() {
    let rules = rules_of("raft-election");
    let rule = rules.iter().find(|rule| rule.name == RARE_HEARTBEATS).expect(RARE_HEARTBEATS);
    let outcome = rule.test(&raft(&[HeartbeatKeepsTimer]));
    assert_matches!(outcome, Outcome::NotTested(_));
}

/// Our Raft with a no-op entry, but it takes 2 ms to handle each request.
struct SlowRaft(Arc<stage_raft_snapshots::Server>);

impl Handler for SlowRaft {
    type Request = <stage_raft_snapshots::Server as Handler>::Request;
    type Response = <stage_raft_snapshots::Server as Handler>::Response;

    fn init(node: Node) -> Self {
        SlowRaft(Arc::new(Handler::init(node)))
    }

    fn start(self: Arc<Self>) {
        self.0.clone().start();
    }

    async fn handle_from(&self, src: &str, request: Self::Request) -> Result<Self::Response> {
        pause(2).await;
        self.0.handle_from(src, request).await
    }
}

#[test]
fn a_slow_server_reaches_the_situation_of_figure_8() {
    let rules = rules_of("raft-log");
    let rule = rules.iter().find(|rule| rule.name == FIGURE_8).expect(FIGURE_8);
    assert_eq!(rule.test(&Subject::of::<SlowRaft>()), Outcome::Passed);
}

#[test]
fn a_conflict_is_blamed_only_on_the_rule_whose_test_expects_it() {
    let rules = rules_of("raft-log");
    let subject = raft(&[VoteNotSaved]);
    for rule in rules.iter().filter(|rule| rule.name != RESTARTED_VOTER) {
        let outcome = rule.test(&subject);
        assert!(!matches!(outcome, Outcome::Broken(_)), "{rule}: {outcome:?}");
    }
}

#[test]
#[ignore = "slow: for whoever changes a rule test"]
fn correct_designs_pass_every_rule_with_any_timeout() {
    let mut blamed = String::new();
    for (challenge, design) in DESIGNS {
        for timers in [Timers(50, 150), Timers(100, 400), Timers(200, 1_000), Timers(500, 2_000)] {
            let twists = [&[timers], design].concat();
            for rule in rules_of(challenge) {
                match rule.test(&raft(&twists)) {
                    Outcome::Passed | Outcome::DoesNotApply => {}
                    Outcome::Broken(text)
                    | Outcome::OtherBug(text)
                    | Outcome::NotTested(text)
                    | Outcome::Unlucky(text) => blamed += &format!("{twists:?}: {rule}\n{text}\n"),
                }
            }
        }
    }
    assert!(blamed.is_empty(), "{blamed}");
}

#[test]
fn a_server_that_runs_away_fails_with_the_steps_so_far() {
    let subject = Subject::new(|_inbox, _outbox, _seed| async {
        std::hint::black_box(Vec::<u8>::with_capacity(1 << 30));
    });
    let outcome = rules_of("raft-election")[0].test(&subject);
    let Outcome::OtherBug(story) = outcome else { panic!("{outcome:?}") };
    assert!(story.contains("nodes start") && story.contains("n0 is asking for more"), "{story}");
    assert!(!story.contains("Look for"), "{story}");
}

/// A server whose `init` never stops recursing.
struct Recursive;

impl Handler for Recursive {
    type Request = ();
    type Response = ();

    fn init(node: Node) -> Recursive {
        if black_box(true) { black_box(Recursive::init(black_box(node))) } else { Recursive }
    }

    async fn handle(&self, (): ()) -> Result<()> {
        Ok(())
    }
}

#[test]
fn a_stack_overflow_in_a_rule_test_is_explained() {
    // The overflow ends the process, so the test runs itself as a child.
    const IS_CHILD: &str = "OVERFLOW_THE_STACK";
    if env::var_os(IS_CHILD).is_some() {
        rules_of("paxos")[0].test(&Subject::of::<Recursive>());
        return;
    }
    let mut child = Command::new(env::current_exe().unwrap());
    child.arg("a_stack_overflow_in_a_rule_test_is_explained").env(IS_CHILD, "1");
    let stderr = String::from_utf8(child.output().unwrap().stderr).unwrap();
    assert!(stderr.contains("has overflowed its stack"), "{stderr}");
}
