//! Raft: reads. A deposed leader's stopped clock would make a correct lease look wrong, so a test reads from such a
//! leader only if it has no lease, or after its clock has caught up.

use serde_json::json;

use super::replication::{assume_quick_reelection, is_too_late};
use crate::cluster::{Cluster, RequestId, describe_slow_commit};
use crate::outcome::{assume, require};
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_new_leader_serves_reads_before_any_client_writes: "raft-reads, rules 1 and 5"
        => "A new leader appends a no-op entry, and answers reads once that is committed.",
    a_heartbeat_from_an_earlier_term_confirms_no_read: "raft-reads, rule 4"
        => "A leader never resets `round`, because a reply in its term may answer a request from an earlier term.",
    a_restarted_follower_does_not_undercut_a_lease: "raft-reads, exercise 3"
        => "If leaders use leases, a restarted node supports no candidate until any lease that it has granted is over.",
];

/// More rounds than the reads of n0's second term need.
const EARLIER_READS: usize = 5;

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

/// n1 rejects a heartbeat from n0's first term, and its reply carries n0's second term.
fn a_heartbeat_from_an_earlier_term_confirms_no_read(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    cluster.summarise("n0 answers several reads.", |cluster| {
        for _ in 0..EARLIER_READS {
            read(cluster, "n0");
        }
    });
    cluster.exchange("n0", &["n1", "n2"]);
    cluster.await_heartbeat("n0", "n1");
    let sent = cluster.now("n0");
    let old_heartbeat = cluster.delay("n0", "n1");

    cluster.elect("n2", &["n1"]);
    cluster.commit("n2", &["n0", "n1"]);
    cluster.elect("n0", &["n1"]);
    cluster.take_office("n0", &["n1", "n2"]);
    // Only a leader with a lease answers a read without a reply from any follower.
    let probe = request_read(cluster, "n0");
    if cluster.has_succeeded(probe) {
        return;
    }
    cluster.deliver(&old_heartbeat);
    let is_late = is_too_late(cluster.link("n1", "n0"), cluster.now("n0") - sent);
    cluster.relay("n1", "n0");

    cluster.elect("n2", &["n1"]);
    cluster.take_office("n2", &["n1"]);
    let append = cluster.submit("n2", 1);
    assume(cluster.succeeds_with(append, "n2", &["n1"]), &describe_slow_commit("n2"));
    let late_read = request_read(cluster, "n0");
    let why = format!("n0 answers the read without {append}, which n2 has already acknowledged.");
    require(!cluster.has_succeeded(late_read), &why);
    assume_quick_reelection(is_late);
}

/// Without leases, n2 is elected too, but n0 then answers no read.
fn a_restarted_follower_does_not_undercut_a_lease(cluster: &mut Cluster) {
    cluster.start_with_leader(3);
    cluster.commit("n0", &["n1", "n2"]);
    cluster.replicate("n0", &["n1", "n2"]);
    cluster.restart("n1");
    let restarted = cluster.now("n1");
    if cluster.campaign("n2", &["n1"]).is_none() {
        return;
    }
    let elected = cluster.now("n2");
    cluster.take_office("n2", &["n1"]);
    cluster.commit("n2", &["n1"]);

    // Either node may have waited for the lease to end, so just as much time must pass for n0.
    let waited = (cluster.now("n1") - restarted) + (cluster.now("n2") - elected);
    cluster.note(format!("n0's clock runs for {} ms.", waited.as_millis()));
    cluster.wait("n0", waited);
    let late_read = request_read(cluster, "n0");
    let why = "n0 answers the read without the transaction that n2 has already acknowledged.";
    require(!cluster.has_succeeded(late_read), why);
}

fn request_read(cluster: &mut Cluster, node: &str) -> RequestId {
    cluster.request(node, json!({"type": "txn", "txn": [["r", 1, null]]}))
}

/// Reads the list that the transactions append to. Returns `None` if the read doesn't succeed.
pub fn read(cluster: &mut Cluster, node: &str) -> Option<Vec<u64>> {
    let request = request_read(cluster, node);
    cluster.succeeds_without_faults(request);
    let list = cluster.result(request)?["txn"][0][2].clone();
    Some(serde_json::from_value(list).unwrap_or_default())
}
