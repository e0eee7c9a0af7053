//! Tests a real process that keeps the writes of aborted transactions.

use std::collections::BTreeMap;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::files;
use crate::harness::Launcher;

crate::tests![an_aborted_read_is_reported];

/// Key 5 is written, then written again by a transaction that the node aborts, and then read.
const TRANSACTIONS: &str = r#"
workload = "txn-rw-register"
node-count = 1
time-limit = 0.4
consistency-models = "read-committed"
steps = [
  { at = 0, node = "n0", op = "txn", value = [["w", 5, 1]] },
  { at = 0.1, node = "n0", op = "txn", value = [["w", 5, 2], ["r", 5]] },
  { at = 0.2, node = "n0", op = "txn", value = [["r", 5]] },
]
"#;

fn an_aborted_read_is_reported() {
    let finished = Launcher::of_scenario("keeps-what-it-aborts", TRANSACTIONS).run();
    let why = "\n  T1 read key 5 = 2; T2 wrote 2, but had failed\n";
    let finished = finished.ends(1, &["read-committed: 1 aborted read (G1a)\n", why]);
    files::check(&finished);
    let results = finished.json("results.json");
    assert_eq!(results["workload"]["anomaly-types"][0], "G1a");
    assert_eq!(results["stats"]["fail-count"], 1);
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Vec<(String, u64, Json)> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Vec<(String, u64, Json)> },
}

/// Keeps registers in memory. Aborts any transaction that reads a key after writing it, but doesn't
/// roll back the write.
pub struct KeepsWhatItAborts(Mutex<BTreeMap<u64, Json>>);

impl Handler for KeepsWhatItAborts {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        KeepsWhatItAborts(Mutex::default())
    }

    async fn handle(&self, Request::Txn { mut txn }: Request) -> Result<Response> {
        let mut registers = self.0.lock();
        let mut written = vec![];
        for (f, key, value) in &mut txn {
            if f == "w" {
                registers.insert(*key, value.clone());
                written.push(*key);
            } else if written.contains(key) {
                return Err(Error::new(ErrorCode::TxnConflict, "not after a write"));
            } else {
                *value = registers.get(key).cloned().unwrap_or_default();
            }
        }
        Ok(Response::TxnOk { txn })
    }
}
