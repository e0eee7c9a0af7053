//! What a node did while a request failed.

use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use super::explanation;
use crate::support::assert_contains;
use crate::support::servers::NeedsAll;

#[test]
fn the_messages_behind_a_failed_request_are_listed_with_their_receivers() {
    let scenario = "workload = 'unique-ids'\nnode-count = 3\nmax-failures = 0
        messages = [{ from = 'n1', to = 'n0', nth = 1, lost = true }]
        steps = [{ at = 1, node = 'n0', op = 'generate' }]";
    assert_contains(&explanation::<NeedsAll>(scenario), "n0 sent ping (2 messages to n1, n2)");
}

/// An echo server that rejects requests during its first `MILLIS` milliseconds.
struct WarmsUp<const MILLIS: u64>(Instant);

impl<const MILLIS: u64> Handler for WarmsUp<MILLIS> {
    type Request = Json;
    type Response = Json;

    fn init(_node: Node) -> Self {
        WarmsUp(Instant::now() + Duration::from_millis(MILLIS))
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        if Instant::now() < self.0 {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "starting"));
        }
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

#[test]
fn init_ok_is_mentioned_only_if_the_node_works_later() {
    let scenario = r#"
        workload = "echo"
        node-count = 1
        availability = "total"
        steps = [
          { at = 0, node = "n0", op = "echo", value = "a" },
          { at = 1, node = "n0", op = "echo", value = "b" },
        ]"#;
    assert_contains(&explanation::<WarmsUp<2>>(scenario), "init_ok");
    assert!(!explanation::<WarmsUp<9_000>>(scenario).contains("init_ok"));
}
