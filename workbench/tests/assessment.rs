//! A test in a project outside the clone asks the same question as `make test`.

use std::sync::atomic::{AtomicU64, Ordering};

use common::{Handler, Node, Result};
use serde_json::{Value, json};
use workbench::Stage;

#[test]
fn a_correct_server_meets_a_challenge_by_name() {
    Stage::with_challenge("mine", "echo").assert_meets_challenge::<echo::Server>();
}

#[test]
#[should_panic(expected = "To see why: cargo run --example simulate-mine -- test -w broadcast ")]
fn a_failing_seed_comes_with_its_command() {
    Stage::with_challenge("mine", "broadcast-3c").assert_meets_challenge::<broadcast_3b::Server>();
}

#[test]
#[should_panic(expected = "mine fails its challenge. Seed 4 is invalid")]
fn the_sweep_includes_the_races() {
    let flags = "-w broadcast --node-count 2 --time-limit 2 --races quiet-partition";
    Stage::with_flags("mine", flags).assert_meets_challenge::<broadcast_3b::Server>();
}

#[test]
#[should_panic(expected = "mine fails quorum. Checkpoint 1 of 3 (one copy) is not reached.")]
fn the_checkpoints_are_built_in() {
    Stage::with_challenge("mine", "quorum").assert_meets_challenge::<echo::Server>();
}

#[test]
#[should_panic(expected = "did you mean broadcast-3c?")]
fn a_misspelt_challenge_is_rejected() {
    Stage::with_challenge("mine", "3c");
}

/// Counts its requests in a static. That is harmless for an echo, but real nodes would generate the same IDs.
struct CountsInStatic;

impl Handler for CountsInStatic {
    type Request = Value;
    type Response = Value;

    fn init(_: Node) -> Self {
        CountsInStatic
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        Ok(match request.get("echo") {
            Some(echo) => json!({"type": "echo_ok", "echo": echo}),
            None => json!({"type": "generate_ok", "id": count}),
        })
    }
}

#[test]
#[should_panic(expected = "This test cannot judge ids, which keeps state in a static")]
fn a_static_is_rejected_only_if_replies_depend_on_it() {
    Stage::with_challenge("echoes", "echo").assert_meets_challenge::<CountsInStatic>();
    Stage::with_challenge("ids", "unique-ids").assert_meets_challenge::<CountsInStatic>();
}
