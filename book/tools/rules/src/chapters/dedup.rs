//! Raft: retries and deduplication.

use crate::cluster::Cluster;
use crate::outcome::{assume, require};
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_lost_transaction_is_retried: "raft-dedup, rule 4"
        => "A node retries a transaction that fails, with the same ID.",
    a_node_without_a_leader_backs_off_and_retries: "raft-dedup, rule 4"
        => "A node backs off after every failed attempt, and not only after a timeout.",
];

fn a_lost_transaction_is_retried(cluster: &mut Cluster) {
    start_with_forwarding(cluster);
    let request = cluster.submit_for("n1", "n0");
    cluster.lose("n1", "n0");
    let why = "The transaction doesn't succeed, although only its first attempt was lost.";
    require(cluster.succeeds_without_faults(request), why);
}

fn a_node_without_a_leader_backs_off_and_retries(cluster: &mut Cluster) {
    start_with_forwarding(cluster);
    cluster.restart("n1");
    let request = cluster.submit("n1", 1);
    cluster.replicate("n0", &["n1", "n2"]);
    let why =
        "The transaction doesn't succeed, although n1 knew the leader before any backoff ended.";
    require(cluster.succeeds_without_faults(request), why);
}

/// Starts three nodes, and checks that n1 forwards transactions to its leader, n0.
pub fn start_with_forwarding(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.summarise("n1 forwards a transaction, which succeeds.", |cluster| {
        let request = cluster.submit("n1", 1);
        let why = "n1 doesn't serve its client. Let a follower forward transactions to its leader.";
        assume(cluster.succeeds_without_faults(request), why);
        cluster.replicate("n0", &["n1", "n2"]);
    });
}
