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
#[should_panic(expected = "To see why: cargo run --example simulate-mine -- test --draw -w ")]
fn a_failing_seed_comes_with_its_command() {
    let flags = "-w broadcast --node-count 5 --time-limit 20 --nemesis partition";
    Stage::with_flags("mine", flags).assert_meets_challenge::<broadcast_3b::Server>();
}

#[test]
#[should_panic(expected = "mine fails its challenge. Seed 4 is invalid")]
fn the_sweep_includes_the_races() {
    let flags = "-w broadcast --node-count 2 --time-limit 2 --races quiet-partition";
    Stage::with_flags("mine", flags).assert_meets_challenge::<broadcast_3b::Server>();
}

#[test]
#[should_panic(expected = "mine fails quorum. Checkpoint 1 of 5 (one copy) is not reached.")]
fn the_checkpoints_are_built_in() {
    Stage::with_challenge("mine", "quorum").assert_meets_challenge::<echo::Server>();
}

#[test]
#[should_panic(expected = "did you mean broadcast-3c?")]
fn a_misspelt_challenge_is_rejected() {
    Stage::with_challenge("mine", "3c");
}

/// Counts its requests in a static. Its IDs are unique whether or not nodes share that.
struct CountsInStatic(Node);

impl Handler for CountsInStatic {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        CountsInStatic(node)
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        Ok(json!({"type": "generate_ok", "id": [self.0.id(), count]}))
    }
}

#[test]
#[should_panic(expected = "  cargo run --example simulate-ids -- sweep --seeds ")]
fn a_server_with_a_static_gets_a_command_instead_of_a_verdict() {
    Stage::with_flags("ids", "-w unique-ids --time-limit 2")
        .assert_meets_challenge::<CountsInStatic>();
}
