//! Raft: retries and deduplication.

use serde_json::json;

use super::reads::read;
use crate::cluster::{Cluster, PATIENCE, TICK, contains, describe_slow_commit};
use crate::outcome::{Outcome, assume, require, stop};
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    equal_transactions_are_both_executed: "raft-dedup, rule 3"
        => "A node recognises a duplicate by its ID, and not by what the transaction does.",
    a_lost_transaction_is_retried: "raft-dedup, rule 4"
        => "A node retries a transaction that fails, with the same ID.",
    a_node_without_a_leader_backs_off_and_retries: "raft-dedup, rule 4"
        => "A node backs off after every failed attempt, and not only after a timeout.",
    a_rejected_copy_gives_the_client_no_definite_error: "raft-dedup, rule 5"
        => "If all attempts fail, a node returns an indefinite error, whatever errors it has received.",
];

/// The workload never appends a value twice, because its checker identifies an append by its value.
fn equal_transactions_are_both_executed(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    for _ in 0..2 {
        let append = cluster.request("n0", json!({"type": "txn", "txn": [["append", 1, 7]]}));
        assume(cluster.succeeds_with(append, "n0", &["n1", "n2"]), &describe_slow_commit("n0"));
    }
    let list = read(cluster, "n0");
    cluster.expect(list.is_some(), "n0 doesn't answer a read, although nothing fails.");
    let has_both = list.is_some_and(|list| list.ends_with(&[7, 7]));
    require(has_both, "Two appends of 7 have succeeded, but the list doesn't end with both.");
}

fn a_lost_transaction_is_retried(cluster: &mut Cluster) {
    start_with_attempts(cluster);
    let request = cluster.submit_for("n1", "n0");
    cluster.lose("n1", "n0");
    let why = "The transaction doesn't succeed, although only its first attempt was lost.";
    require(cluster.succeeds_without_faults(request), why);
}

fn a_node_without_a_leader_backs_off_and_retries(cluster: &mut Cluster) {
    start_with_attempts(cluster);
    cluster.restart("n1");
    let request = cluster.submit("n1", 1);
    cluster.replicate("n0", &["n1", "n2"]);
    let why =
        "The transaction doesn't succeed, although n1 knew the leader before any backoff ended.";
    require(cluster.succeeds_without_faults(request), why);
}

/// n0 commits a transaction, and restarts. It then rejects a duplicate of that transaction, and all of n1's retries.
fn a_rejected_copy_gives_the_client_no_definite_error(cluster: &mut Cluster) {
    start_with_attempts(cluster);
    let request = cluster.submit_for("n1", "n0");
    let duplicate: Vec<_> = cluster.link("n1", "n0").cloned().collect();
    cluster.note("n1's request to n0 is duplicated, and the copy is delayed.");
    cluster.relay("n1", "n0");
    let is_sent = |cluster: &Cluster| cluster.link("n0", "n2").any(|sent| contains(sent, request));
    assume(cluster.advance("n0", PATIENCE, is_sent), &describe_slow_commit("n0"));
    cluster.exchange("n0", &["n2"]);
    cluster.lose("n0", "n1");
    cluster.restart("n0");
    cluster.deliver(&duplicate);

    cluster.summarise("n1's clock runs, and it can reach only n0.", |cluster| {
        let deadline = cluster.now("n1") + PATIENCE;
        while !cluster.has_reply(request) && cluster.now("n1") < deadline {
            cluster.exchange("n1", &["n0"]);
            cluster.wait("n1", TICK);
        }
    });
    let why =
        "n1 gives its client a definite error, although n0 and n2 have committed the transaction.";
    require(!cluster.is_rejected(request), why);
}

/// Like [`start_with_forwarding`], but a follower may also reject clients. It then makes no attempts of its own, so the
/// rules about attempts don't apply.
fn start_with_attempts(cluster: &mut Cluster) {
    start(cluster, Outcome::DoesNotApply);
}

/// Starts three nodes, and checks that n1 forwards transactions to its leader, n0.
pub fn start_with_forwarding(cluster: &mut Cluster) {
    start(cluster, Outcome::NotTested(MUST_FORWARD.to_owned()));
}

const MUST_FORWARD: &str =
    "n1 doesn't serve its client. Let a follower forward transactions to its leader.";

fn start(cluster: &mut Cluster, if_rejected: Outcome) {
    cluster.start_with_leader(3);
    cluster.summarise("n1 forwards a transaction, which succeeds.", |cluster| {
        let request = cluster.submit("n1", 1);
        if cluster.is_rejected(request) && cluster.link("n1", "n0").next().is_none() {
            stop(if_rejected);
        }
        assume(cluster.succeeds_without_faults(request), MUST_FORWARD);
        cluster.replicate("n0", &["n1", "n2"]);
    });
}
