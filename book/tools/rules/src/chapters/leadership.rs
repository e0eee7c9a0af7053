//! Raft: pre-vote and CheckQuorum.

use common::Message;

use crate::cluster::{Cluster, FOLLOW_THE_CHAPTER, Topic};
use crate::outcome::{assume, require};
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_follower_with_a_leader_rejects_pre_votes: "raft-leadership, rule 2"
        => "A node that has recently heard from its leader grants no pre-vote.",
    an_outdated_log_gets_no_pre_vote: "raft-leadership, rule 2"
        => "A node grants a pre-vote only if the sender's log is at least as up to date as its own.",
    each_attempt_counts_pre_votes_from_zero: "raft-leadership, rule 4"
        => "A pre-candidate counts its pre-votes from zero in each attempt.",
    a_leader_that_steps_down_elects_no_rival_in_its_term: "raft-leadership, rule 7"
        => "A leader that steps down keeps its term and its vote.",
    a_restarted_leader_elects_no_rival_in_its_term: "raft-election, rule 2"
        => "A candidate saves its new term and its own vote before it asks for votes.",
];

fn a_follower_with_a_leader_rejects_pre_votes(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    cluster.time_out("n2");
    cluster.round_trip("n2", "n1");
    require_same_leader(cluster);
}

fn an_outdated_log_gets_no_pre_vote(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    cluster.commit("n0", &["n1"]);
    ask_for_pre_vote(cluster, "n2", "n1");
    require_same_leader(cluster);
}

fn each_attempt_counts_pre_votes_from_zero(cluster: &mut Cluster) {
    cluster.start_with_leader(5);
    cluster.commit("n0", &["n1", "n2", "n3", "n4"]);
    ask_for_pre_vote(cluster, "n2", "n3");
    cluster.isolate("n2");
    ask_for_pre_vote(cluster, "n2", "n4");
    require_same_leader(cluster);
}

/// If n0 clears its vote when it steps down, n0 and n2 claim the same term.
fn a_leader_that_steps_down_elects_no_rival_in_its_term(cluster: &mut Cluster) {
    let vote_request = start_with_a_rival(cluster);
    ask_the_former_leader(cluster, &vote_request);

    // Only a node that has stepped down can be elected again.
    let why = "n0 doesn't step down when it is cut off. Add CheckQuorum.";
    assume(cluster.can_win("n0", &["n1"]), why);
    let has_same_term = cluster.without_disks(restart_the_leader).has_failed();
    let why = format!("n2 doesn't become a candidate in n0's term. {FOLLOW_THE_CHAPTER}");
    assume(has_same_term, &why);
}

/// Pre-vote hides an unsaved vote, unless the rival has already passed its pre-vote.
fn a_restarted_leader_elects_no_rival_in_its_term(cluster: &mut Cluster) {
    cluster.test_durability(restart_the_leader);
}

fn restart_the_leader(cluster: &mut Cluster) {
    let vote_request = start_with_a_rival(cluster);
    cluster.restart("n0");
    ask_the_former_leader(cluster, &vote_request);
}

fn ask_the_former_leader(cluster: &mut Cluster, vote_request: &[Message]) {
    cluster.isolate("n0");
    cluster.require_agreement_on(Topic::Leaders);
    cluster.deliver(vote_request);
    cluster.exchange("n2", &["n0"]);
}

/// n0 and n2 become candidates in the same term, and n0 wins. Returns n2's delayed request for n0's vote.
fn start_with_a_rival(cluster: &mut Cluster) -> Vec<Message> {
    cluster.start_raft(3);
    cluster.isolate("n1");
    cluster.time_out("n2");
    cluster.lose("n2", "n0");
    cluster.round_trip("n2", "n1");
    let vote_request = cluster.delay("n2", "n0");
    cluster.elect("n0", &["n1"]);
    vote_request
}

/// A node asks one voter, which has lost its leader too.
fn ask_for_pre_vote(cluster: &mut Cluster, node: &str, voter: &str) {
    cluster.isolate(voter);
    cluster.time_out(node);
    cluster.round_trip(node, voter);
}

/// If n2 has started a term, its next message deposes n0.
fn require_same_leader(cluster: &mut Cluster) {
    cluster.replicate("n0", &["n1", "n2"]);
    let still_leads = cluster.can_commit("n0", &["n1", "n2"]);
    let elections = cluster.wins("n0") + cluster.wins("n2");
    require(
        still_leads && elections == 1,
        "n0 was deposed, although n2's pre-vote should have failed.",
    );
}
