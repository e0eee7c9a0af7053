//! Tests a real process that keeps the writes of aborted transactions.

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
  { at = 0.1, node = "n0", op = "txn", value = [["w", 5, 3]] },
  { at = 0.2, node = "n0", op = "txn", value = [["r", 5]] },
]
"#;

fn an_aborted_read_is_reported() {
    let finished = Launcher::of_scenario("keeps-what-it-aborts", TRANSACTIONS).run();
    let why = "\n  T1 read key 5 = 3; T2 wrote 3, but n0 answered error ";
    let finished = finished.ends(1, &["read-committed: 1 aborted read (G1a)\n", why]);
    files::check(&finished);
    let results = finished.json("results.json");
    assert_eq!(results["workload"]["anomaly-types"][0], "G1a");
    assert_eq!(results["stats"]["fail-count"], 1);
}
