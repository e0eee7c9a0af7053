//! The sequence diagrams. Each shows a run of a scenario, with the results that clients got.

mod atomic_commit;
mod events;
mod label;
mod svg;

use std::fs;
use std::ops::Range;

use book_runs::{mutations, servers};
use runner::cluster::tasks::Program;

use self::events::events;
use self::svg::svg;
use crate::keep;
use crate::small_runs::{SHRINK_3B, run, shrunk};

struct Diagram {
    name: &'static str,
    server: fn() -> Program,
    /// A path from this folder.
    scenario: &'static str,
    /// The nodes and services, from left to right.
    columns: &'static [&'static str],
    /// The part of the run to show, in milliseconds.
    window: Range<i64>,
    /// The labels that show the failure. They must occur, and are drawn in red.
    failure: &'static [&'static str],
    /// For readers who can't see the picture.
    description: &'static str,
}

const DIAGRAMS: &[Diagram] = &[
    Diagram {
        name: "token-goes-backwards.svg",
        server: || servers::named("unique-tokens"),
        scenario: "token-goes-backwards.toml",
        columns: &["n0", "lin-kv", "n1"],
        window: 0..2500,
        failure: &["acquire → token 2"],
        description: "n1 grants token 3. Later, n0 takes over the lock and grants token 2.",
    },
    Diagram {
        name: "ids-partition.svg",
        server: || servers::named("unique-ids"),
        scenario: "ids-partition.toml",
        columns: &["n0", "n1"],
        window: 0..900,
        failure: &[],
        description: "Two partitioned nodes generate different IDs without exchanging messages.",
    },
    Diagram {
        name: "never-forwarded.svg",
        server: || servers::named("broadcast-3a"),
        scenario: "never-forwarded.toml",
        columns: &["n0", "n1"],
        window: 0..10_500,
        failure: &["read → []"],
        description: "n0 acknowledges value 0. Later, n0 returns it and n1 does not.",
    },
    Diagram {
        name: "batch.svg",
        server: || servers::named("broadcast-3e"),
        scenario: "batch.toml",
        columns: &["n0", "n1"],
        window: 0..900,
        failure: &[],
        description: "n1 sends three values to n0 in one message.",
    },
    Diagram {
        name: "lost-update.svg",
        server: || servers::named("lossy-counter"),
        scenario: "lost-update.toml",
        columns: &["n0", "lin-kv", "n1"],
        window: 1000..1900,
        failure: &["write 7"],
        description: "Two nodes read 5. One writes 6, and the other overwrites it with 7.",
    },
    Diagram {
        name: "stale-read.svg",
        server: || servers::named("stale-counter"),
        scenario: "stale-read.toml",
        columns: &["n0", "seq-kv", "n1"],
        window: 1000..2900,
        failure: &["read → 5"],
        description: "n0 raises the sum to 6. Afterwards, n1 still reads 5.",
    },
    Diagram {
        name: "cas-conflict.svg",
        server: || servers::named("kafka-5b"),
        scenario: "cas-conflict.toml",
        columns: &["n0", "lin-kv", "n1"],
        window: 1000..1900,
        failure: &["error 22"],
        description: "Two nodes append to one log. The second cas fails, and is retried.",
    },
    Diagram {
        name: "lost-reply.svg",
        server: || mutations::named("log-retries-all"),
        scenario: "lost-reply.toml",
        columns: &["n0", "lin-kv"],
        window: 1000..2900,
        failure: &["cas [1,2] to [1,2,2]"],
        description: "The reply to a cas is lost, so n0 appends message 2 again.",
    },
    Diagram {
        name: "leaders.svg",
        server: || servers::named("kafka-5c"),
        scenario: "leaders.toml",
        columns: &["n0", "n1"],
        window: 0..900,
        failure: &[],
        description: "n0 executes a send for key 8, and forwards a send for key 9 to n1.",
    },
    Diagram {
        name: "swapped-writes.svg",
        server: || mutations::named("txn-last-arrival"),
        scenario: "../small_runs/same-key.toml",
        columns: &["n0", "n1"],
        window: 0..10_500,
        failure: &["read x → 2", "read x → 1"],
        description: "After a partition, each node keeps the write of the other.",
    },
    Diagram {
        name: "write-skew.svg",
        server: || servers::named("txn-6b"),
        scenario: "write-skew.toml",
        columns: &["n0", "n1"],
        window: 0..900,
        failure: &["write x = 1\nread y → null", "write y = 1\nread x → null"],
        description: "During a partition, two transactions each miss the write of the other.",
    },
    Diagram {
        name: "intermediate-read.svg",
        server: || servers::named("txn-6b"),
        scenario: "intermediate-read.toml",
        columns: &["n0", "n1"],
        window: 0..900,
        failure: &["read x → 1"],
        description: "n1 reads x between the arrivals of two writes of one transaction.",
    },
    Diagram {
        name: "repeated-id.svg",
        server: || servers::named("unique-ids"),
        scenario: "repeated-id.toml",
        columns: &["n0"],
        window: 0..900,
        failure: &["generate → \"n0-1\""],
        description: "n0 issues its first ID again after a restart.",
    },
    Diagram {
        name: "forgotten.svg",
        server: || servers::named("broadcast-3c"),
        scenario: "forgotten.toml",
        columns: &["n0", "n1"],
        window: 0..10_900,
        failure: &["read → []"],
        description: "n1 acknowledges value 0, is killed, and never gets it again.",
    },
    Diagram {
        name: "duplicated-cas.svg",
        server: || servers::named("counter"),
        scenario: "duplicated-cas.toml",
        columns: &["n0", "seq-kv"],
        window: 1000..1900,
        failure: &["cas 6 to 7"],
        description: "The error for a duplicated cas arrives first, so n0 adds 1 twice.",
    },
    Diagram {
        name: "redirect.svg",
        server: || servers::named("shard-routing"),
        scenario: "redirect.toml",
        columns: &["n0", "n1"],
        window: 0..900,
        failure: &[],
        description: "n0 moves shard 0 to n1. A later get at n0 is redirected, and n1 answers it.",
    },
    Diagram {
        name: "handover.svg",
        server: || servers::named("shard-handover"),
        scenario: "../small_runs/handover.toml",
        columns: &["n0", "n1"],
        window: 100..1100,
        failure: &[],
        description: "The acknowledgement of a handover is lost. n1 ignores the second install, and keeps a newer append.",
    },
    Diagram {
        name: "read-index.svg",
        server: || servers::named("raft-reads"),
        scenario: "read-index.toml",
        columns: &["n0", "n1"],
        window: 1000..1100,
        failure: &[],
        description: "A read waits for the reply to a heartbeat that was sent after it arrived.",
    },
];

#[test]
fn sequence_diagrams_match_their_runs() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/pages/sequences");
    for Diagram { name, server, scenario, columns, window, failure, description } in DIAGRAMS {
        let scenario = fs::read_to_string(format!("{folder}/{scenario}")).expect(scenario);
        let events = events(run(server(), &scenario).whole_window(), window);
        keep(name, &svg(description, columns, &events, failure));
    }
}

#[test]
fn the_sequence_diagram_of_3b_in_a_partition_shows_the_shrunk_run() {
    let (_, run, printed) = shrunk(&servers::named("broadcast-3b"), SHRINK_3B);
    assert!(printed.contains("-> 1 operation, 2 nodes and 1 partition"), "{printed}");
    let description =
        "A partition drops the copy of a value. After the heal, n0 is still missing it.";
    let events = events(run.whole_window(), &(0..i64::MAX));
    keep("shrink-3b.svg", &svg(description, &["n0", "n1"], &events, &["read → []"]));
}
