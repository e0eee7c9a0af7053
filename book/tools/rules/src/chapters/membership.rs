//! Raft: membership change.

use std::time::Duration;

use serde_json::json;

use crate::cluster::{Cluster, RequestId};
use crate::outcome::require;
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_new_leader_commits_inherited_entries_without_a_client: "raft-membership, rule 6"
        => "A new leader appends a no-op entry, which commits the entries that it has inherited.",
    an_overwritten_configuration_is_undone: "raft-membership, rule 1"
        => "A node uses the last configuration in its log, so it goes back to the previous one if that entry is replaced.",
    competing_changes_cannot_both_decide: "raft-membership, exercise 2"
        => "A leader that changes one server at a time starts no change until it has committed an entry of its own term.",
];

/// Long enough for a round of heartbeats, before which a leader takes the next step of a change.
const STEP_TIME: Duration = Duration::from_millis(250);

/// The inherited entry is a transaction here, but a configuration would be stuck in the same way.
fn a_new_leader_commits_inherited_entries_without_a_client(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    cluster.assume_claims_of_entries();
    let applied = cluster.applied_entries();
    cluster.submit_for("n0", "n1");
    cluster.relay("n0", "n1");
    cluster.elect("n1", &["n2"]);
    for _ in 0..5 {
        cluster.replicate("n1", &["n2"]);
    }
    let why = "No node applies the second transaction. Has n1 appended a no-op entry?";
    require(cluster.applied_entries() > applied, why);
}

fn an_overwritten_configuration_is_undone(cluster: &mut Cluster) {
    interrupt_a_change(cluster);
    cluster.take_office("n1", &["n0", "n2", "n3"]);
    cluster.commit("n1", &["n0", "n2"]);
    let why =
        "n0 is elected by only two of the four members, although its change has been overwritten.";
    require(!cluster.can_win("n0", &["n2"]), why);
}

/// n0 and n2 are a majority of n0's configuration, and n1 and n3 are a majority of n1's.
fn competing_changes_cannot_both_decide(cluster: &mut Cluster) {
    interrupt_a_change(cluster);
    let change = reconfigure(cluster, "n1", 2, ["n0", "n1", "n3"]);
    if !cluster.succeeds_with(change, "n1", &["n3"]) {
        return;
    }
    let why = "n0 leads without the change that n1 has acknowledged, so it can overwrite committed entries.";
    require(!cluster.can_win("n0", &["n2"]), why);
}

/// Starts four nodes. n0 starts to remove n3, but no other node learns of that. Then n1 is elected.
fn interrupt_a_change(cluster: &mut Cluster) {
    cluster.start_with_leader(4);
    cluster.commit("n0", &["n1", "n2", "n3"]);
    cluster.replicate("n0", &["n1", "n2", "n3"]);
    reconfigure(cluster, "n0", 1, ["n0", "n1", "n2"]);
    cluster.note("n0's clock runs, but its messages are lost.");
    cluster.wait("n0", STEP_TIME);
    // Otherwise, n0 could forward the request to its successor.
    cluster.restart("n0");
    cluster.elect("n1", &["n2", "n3"]);
}

fn reconfigure(cluster: &mut Cluster, node: &str, version: u64, members: [&str; 3]) -> RequestId {
    cluster.request(node, json!({"type": "reconfigure", "version": version, "members": members}))
}
