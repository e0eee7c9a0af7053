//! Raft: reads. No test reads from a deposed leader, because its stopped clock would make a correct lease look wrong.

use serde_json::json;

use crate::cluster::Cluster;
use crate::outcome::require;
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_new_leader_serves_reads_before_any_client_writes: "raft-reads, rules 1 and 5"
        => "A new leader appends a no-op entry, and answers reads once that is committed.",
];

/// n1 has the committed transaction, but after its restart it doesn't know that the transaction is committed.
fn a_new_leader_serves_reads_before_any_client_writes(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    cluster.restart("n1");
    cluster.elect("n1", &["n2"]);
    cluster.replicate("n1", &["n0", "n2"]);
    let list = read(cluster, "n1");
    require(list.is_some(), "The read doesn't succeed. Has n1 committed an entry of its own term?");
    require(list != Some(vec![]), "The read misses the committed transaction.");
}

/// Reads the list that the transactions append to. Returns `None` if the read doesn't succeed.
pub fn read(cluster: &mut Cluster, node: &str) -> Option<Vec<u64>> {
    let request = cluster.request(node, json!({"type": "txn", "txn": [["r", 1, null]]}));
    cluster.succeeds_without_faults(request);
    let list = cluster.result(request)?["txn"][0][2].clone();
    Some(serde_json::from_value(list).unwrap_or_default())
}
