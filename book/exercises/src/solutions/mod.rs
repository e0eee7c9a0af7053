//! Solutions to the book's exercises: whole servers, each started as a copy of a stage.

use workbench::cluster::tasks::Program;

/// A solution.
pub struct Solution {
    /// The name of the reader's own stage. Its file here has underscores instead of hyphens.
    pub name: &'static str,
    /// The challenge that it faces if a command names none: that of the stage that it was copied from, unless
    /// it was begun with another.
    pub from: &'static str,
    /// What its `Cargo.toml` adds to that challenge.
    pub flags: &'static str,
    /// The commands that show its effect, each with the name of its output.
    pub runs: &'static [(&'static str, &'static str)],
    /// The server.
    pub program: fn() -> Program,
}

/// The server of the solution of that name.
///
/// Panics if there is none: this is for tests.
#[track_caller]
pub fn named(name: &str) -> Program {
    let solution = ALL.iter().find(|solution| solution.name == name);
    (solution.unwrap_or_else(|| panic!("there is no solution {name}")).program)()
}

macro_rules! solutions {
    ($($module:ident, $name:literal from $from:literal $(with $flags:literal)?: $($snapshot:literal $run:literal)*;)*) => {
        $(#[allow(missing_docs)] pub mod $module;)*

        /// Every solution. A static: the servers of a constant are compiled again by each crate that uses it.
        pub static ALL: &[Solution] = &[$(Solution {
            name: $name,
            from: $from,
            flags: concat!($($flags)?),
            runs: &[$(($snapshot, $run)),*],
            program: Program::of::<$module::Server>,
        }),*];
    };
}

solutions! {
    counting_echo, "counting-echo" from "echo":
        "counting-echo" "make simulate MODULE=counting-echo SEED=1";
    slow_echo, "slow-echo" from "echo":
        "slow-echo" "make simulate MODULE=slow-echo SEED=1";
    random_ids, "random-ids" from "unique-ids":
        "random-ids" "make simulate MODULE=random-ids SEED=1";
    restarted_ids, "restarted-ids" from "unique-ids":
        "restarted-ids" "make simulate MODULE=restarted-ids SEED=1";
    ordered, "ordered" from "broadcast-3a":
        "ordered" "make simulate MODULE=ordered SEED=1";
    bounded, "bounded" from "broadcast-3a":
        "bounded" "make simulate MODULE=bounded SEED=1";
    neighbours, "neighbours" from "broadcast-3b":
        "neighbours" "make simulate MODULE=neighbours SEED=1"
        "neighbours-line" "make simulate MODULE=neighbours FLAGS=\"--topology line\" SEED=1";
    anti_entropy, "anti-entropy" from "broadcast-3b":
        "anti-entropy" "make sweep MODULE=anti-entropy WORKLOAD=broadcast-3c SEEDS=100 DRAW=no";
    patient, "patient" from "broadcast-3c":
        "patient-slow" "make simulate MODULE=patient WORKLOAD=broadcast-3b FLAGS=\"--latency 600\" SEED=1"
        "patient" "make sweep MODULE=patient SEEDS=20 DRAW=no";
    batches, "batches" from "broadcast-3c":
        "batches" "make simulate MODULE=batches SEED=1"
        "batches-sweep" "make sweep MODULE=batches SEEDS=20 DRAW=no"
        "batches-rate-100" "make simulate MODULE=batches FLAGS=\"--rate 100\" SEED=1";
    acknowledged, "acknowledged" from "broadcast-3b":
        "acknowledged" "make simulate MODULE=acknowledged SEED=1";
    my_tree, "my-tree" from "broadcast-3d" with "--topology tree4":
        "tree" "make simulate MODULE=my-tree SEED=1"
        "tree-partitioned" "make simulate MODULE=my-tree WORKLOAD=broadcast-3c SEED=1 FLAGS=\"--topology tree2\"";
    my_broadcast_3d, "my-broadcast-3d" from "broadcast-3d":
        "3d" "make simulate MODULE=my-broadcast-3d SEED=1"
        "3d-sweep" "make sweep MODULE=my-broadcast-3d SEEDS=20"
        "3d-partitioned" "make sweep MODULE=my-broadcast-3d WORKLOAD=broadcast-3c SEEDS=20 DRAW=no FLAGS=\"--node-count 25 --rate 100 --latency 100 --strict\"";
    my_broadcast_3e, "my-broadcast-3e" from "broadcast-3e":
        "3e" "make simulate MODULE=my-broadcast-3e SEED=1"
        "3e-sweep" "make sweep MODULE=my-broadcast-3e SEEDS=20"
        "3e-partitioned" "make sweep MODULE=my-broadcast-3e WORKLOAD=broadcast-3c SEEDS=20 DRAW=no FLAGS=\"--node-count 25 --rate 100 --latency 100 --strict\"";
    lossy_counter, "lossy-counter" from "counter":
        "lossy-counter" "make simulate MODULE=lossy-counter SEED=1";
    stale_counter, "stale-counter" from "counter":
        "stale-counter" "make sweep MODULE=stale-counter SEEDS=100";
    my_counter, "my-counter" from "counter":
        "my-counter" "make simulate MODULE=my-counter SEED=1"
        "my-counter-sweep" "make sweep MODULE=my-counter SEEDS=100";
    gossip_counter, "gossip-counter" from "counter":
        "gossip-counter" "make simulate MODULE=gossip-counter SEED=1"
        "gossip-counter-sweep" "make sweep MODULE=gossip-counter SEEDS=100";
    my_log_5a, "my-log-5a" from "kafka-5a":
        "log-5a" "make simulate MODULE=my-log-5a SEED=1"
        "log-5a-sweep" "make sweep MODULE=my-log-5a SEEDS=20";
    lossy_log, "lossy-log" from "kafka-5b":
        "lossy-log" "make sweep MODULE=lossy-log SEEDS=10";
    my_log_5b, "my-log-5b" from "kafka-5b":
        "log-5b" "make simulate MODULE=my-log-5b SEED=1"
        "log-5b-sweep" "make sweep MODULE=my-log-5b SEEDS=20";
    remembering_log, "remembering-log" from "kafka-5b":
        "remembering-log" "make simulate MODULE=remembering-log SEED=1";
    leaderless_log, "leaderless-log" from "kafka-5c":
        "leaderless-log" "make simulate MODULE=leaderless-log SEED=6 FLAGS=--committed-offsets=false"
        "leaderless-log-sweep" "make sweep MODULE=leaderless-log SEEDS=6 FLAGS=--committed-offsets=false";
    my_log_5c, "my-log-5c" from "kafka-5c":
        "log-5c" "make simulate MODULE=my-log-5c SEED=1"
        "log-5c-cut-off" "make simulate MODULE=my-log-5c SEED=1 FLAGS=\"--nemesis partition\""
        "log-5c-sweep" "make sweep MODULE=my-log-5c SEEDS=20";
    copied_log, "copied-log" from "kafka-5c":
        "copied-log" "make simulate MODULE=copied-log SEED=1";
    my_txn_6a, "my-txn-6a" from "txn-6a":
        "txn-6a" "make simulate MODULE=my-txn-6a SEED=1"
        "txn-6a-strict" "make simulate MODULE=my-txn-6a SEED=1 FLAGS=\"--consistency-models strict-serializable\"";
    my_txn_6b, "my-txn-6b" from "txn-6b":
        "txn-6b" "make simulate MODULE=my-txn-6b SEED=2"
        "txn-6b-sweep" "make sweep MODULE=my-txn-6b SEEDS=20"
        "txn-6b-valid" "make simulate MODULE=my-txn-6b WORKLOAD=txn-6c SEED=1"
        "txn-6b-invalid" "make sweep MODULE=my-txn-6b WORKLOAD=txn-6c SEEDS=10";
    my_txn_6c, "my-txn-6c" from "txn-6c":
        "txn-6c" "make simulate MODULE=my-txn-6c SEED=2"
        "txn-6c-sweep" "make sweep MODULE=my-txn-6c SEEDS=10"
        "txn-6c-snapshot" "make simulate MODULE=my-txn-6c SEED=2 FLAGS=\"--consistency-models snapshot-isolation\"";
    my_ids_restart, "my-ids-restart" from "ids-restart":
        "ids-restart-sweep" "make sweep MODULE=my-ids-restart SEEDS=20";
    my_broadcast_restart, "my-broadcast-restart" from "broadcast-restart":
        "broadcast-restart-sweep" "make sweep MODULE=my-broadcast-restart SEEDS=200 FAULTS=any";
}
