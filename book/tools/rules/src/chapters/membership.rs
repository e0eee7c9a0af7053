//! Raft: membership change.

use crate::cluster::Cluster;
use crate::outcome::require;
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_new_leader_commits_inherited_entries_without_a_client: "raft-membership, rule 6"
        => "A new leader appends a no-op entry, which commits the entries that it has inherited.",
];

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
