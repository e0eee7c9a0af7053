//! CASPaxos. A proposer counts itself, so with three nodes, each phase is a round trip to one peer.

use common::Message;
use serde_json::json;

use crate::cluster::{Cluster, RequestId};
use crate::outcome::{assume, require};
use crate::rule::{Rule, rules};

pub const RULES: &[Rule] = rules![
    a_promise_holds_even_after_a_restart: "paxos, the acceptor"
        => "An acceptor saves its promise before it replies, and rejects every lower ballot from then on.",
    accepting_a_ballot_also_promises_it: "paxos, the acceptor"
        => "An acceptor that accepts a proposal also raises `promised` to its ballot.",
    a_late_promise_does_not_count: "paxos, rule 3"
        => "A proposer counts only the replies that name its current key and ballot.",
];

/// Enough failed requests to raise a proposer's ballot above that of one write by a rival.
const FAILED_REQUESTS: usize = 3;

fn a_promise_holds_even_after_a_restart(cluster: &mut Cluster) {
    cluster.test_durability(restart_after_a_promise);
}

fn restart_after_a_promise(cluster: &mut Cluster) {
    let (first, old_accept) = interrupt_a_cas(cluster);
    let second = cluster.request("n1", json!({"type": "cas", "key": 0, "from": 0, "to": 2}));
    cluster.round_trip("n1", "n2");
    cluster.restart("n2");
    cluster.deliver(&old_accept);
    cluster.relay("n2", "n0");
    cluster.exchange("n1", &["n2"]);
    assume_success(cluster, second, "n1's cas");
    require(!cluster.has_succeeded(first), "Both cas operations succeed, but only one can find 0.");
}

/// n2 accepts n1's ballot without having seen its `prepare`, and must then reject n0's lower ballot.
fn accepting_a_ballot_also_promises_it(cluster: &mut Cluster) {
    let (_, old_accept) = interrupt_a_cas(cluster);
    let cas = cluster.request("n1", json!({"type": "cas", "key": 0, "from": 1, "to": 2}));
    cluster.lose("n1", "n2");
    cluster.round_trip("n1", "n0");
    cluster.round_trip("n1", "n2");
    assume_success(cluster, cas, "n1's cas");
    cluster.deliver(&old_accept);
    // A node's proposals may take turns, so n0's cas must end before its read can start.
    cluster.isolate("n0");
    let read = cluster.request("n0", json!({"type": "read", "key": 0}));
    cluster.exchange("n0", &["n2"]);
    assume_success(cluster, read, "n0's read");
    let is_current = cluster.result(read).is_some_and(|reply| reply["value"] == 2);
    require(is_current, "The cas from 1 to 2 has succeeded, but the read doesn't return 2.");
}

/// n1's promise reports the value 0, but reaches n0 only after n1 and n2 have chosen 1.
fn a_late_promise_does_not_count(cluster: &mut Cluster) {
    start_with_zero(cluster);
    cluster.request("n0", json!({"type": "read", "key": 0}));
    cluster.relay("n0", "n1");
    let old_promise = cluster.delay("n1", "n0");
    cluster.isolate("n0");
    let write = cluster.request("n1", json!({"type": "write", "key": 0, "value": 1}));
    cluster.exchange("n1", &["n2"]);
    cluster.lose("n1", "n0");
    assume_success(cluster, write, "n1's write");
    cluster.summarise(
        "Several requests fail at n0, which is cut off. They raise its ballot.",
        |cluster| {
            for _ in 0..FAILED_REQUESTS {
                cluster.request("n0", json!({"type": "read", "key": 0}));
                cluster.isolate("n0");
            }
        },
    );

    let read = cluster.request("n0", json!({"type": "read", "key": 0}));
    cluster.lose("n0", "n1");
    cluster.lose("n0", "n2");
    cluster.deliver(&old_promise);
    cluster.exchange("n0", &["n2"]);
    let is_stale = cluster.result(read).is_some_and(|reply| reply["value"] != 1);
    require(!is_stale, "The write of 1 has succeeded, but the read doesn't return 1.");
}

/// Starts a cas from 0 to 1, which only n0 accepts. Returns the request, and the delayed `accept` for n2.
fn interrupt_a_cas(cluster: &mut Cluster) -> (RequestId, Vec<Message>) {
    start_with_zero(cluster);
    let cas = cluster.request("n0", json!({"type": "cas", "key": 0, "from": 0, "to": 1}));
    cluster.lose("n0", "n2");
    cluster.round_trip("n0", "n1");
    cluster.lose("n0", "n1");
    (cas, cluster.delay("n0", "n2"))
}

/// Starts three nodes, and writes 0 to key 0.
fn start_with_zero(cluster: &mut Cluster) {
    cluster.start(3);
    let write = cluster.request("n1", json!({"type": "write", "key": 0, "value": 0}));
    cluster.exchange("n1", &["n0", "n2"]);
    assume_success(cluster, write, "A write");
    // If n0 counts its own ballots, this read lets it catch up with n1's.
    cluster.request("n0", json!({"type": "read", "key": 0}));
    cluster.exchange("n0", &["n1", "n2"]);
}

fn assume_success(cluster: &Cluster, request: RequestId, name: &str) {
    let why = format!(
        "{name} doesn't succeed while the clocks are stopped. Let each node propose at once, ask all peers in each \
         phase, and continue as soon as a majority has answered."
    );
    assume(cluster.has_succeeded(request), &why);
}
