//! The causes of a key that has diverged.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde_json::{Value as Json, json};
use tokio::time::sleep;

use super::explanation;
use crate::support::assert_contains;

/// Sends each write to n1 `COPIES` times, two seconds apart, but ignores the writes that it receives.
struct Replica<const COPIES: usize> {
    node: Node,
    values: Mutex<BTreeMap<String, Json>>,
}

impl<const COPIES: usize> Handler for Replica<COPIES> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Replica { node, values: Mutex::default() }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let mut steps = request["txn"].as_array().cloned().unwrap_or_default();
        for step in &mut steps {
            let key = step[1].to_string();
            if step[0] == "r" {
                step[2] = self.values.lock().get(&key).cloned().unwrap_or_default();
                continue;
            }
            self.values.lock().insert(key, step[2].clone());
            for _ in 0..COPIES {
                self.node.send("n1", &json!({"type": "copy", "write": step}));
                sleep(Duration::from_secs(2)).await;
            }
        }
        Ok(json!({"type": "txn_ok", "txn": steps}))
    }
}

#[test]
fn a_diverged_key_is_blamed_on_a_dropped_message_only_if_no_copy_arrived() {
    let scenario = r#"
        workload = "txn-rw-register"
        node-count = 2
        consistency-models = "read-uncommitted"
        final-reads = true
        steps = [
          { at = 0, partition = "n0 | n1" },
          { at = 1, node = "n0", op = "txn", value = [["w", 5, 2]] },
          { at = 2, heal = true },
        ]"#;
    let dropped = r#"["w",5,2]} to n1, but a partition dropped it"#;
    assert_contains(&explanation::<Replica<1>>(scenario), dropped);
    assert!(!explanation::<Replica<2>>(scenario).contains("dropped"));
}
