//! The outages and nodes that a counter's explanation names. `wrong_sums.rs` tests its arithmetic.

use serde_json::json;
use world::workload::WorkloadKind::GCounter;

use super::{printed, restart};
use crate::checks::counter::final_read;
use crate::checks::run::Run;
use crate::support::assert_contains;

#[test]
fn an_unreplicated_add_is_explained_by_the_kill_of_its_node() {
    let mut run = Run::new();
    let add = run.invoke_json(0, 0, "add", json!(2));
    run.acknowledge(1, add);
    restart(&mut run, 1_000, "n0");
    final_read(&mut run, 1, 0);
    assert_contains(&printed(&run, GCounter), "n0 was killed at 1.000 s");
}

#[test]
fn a_node_with_two_wrong_final_reads_is_named_once() {
    let mut run = Run::new();
    let add = run.invoke_json(0, 0, "add", json!(2));
    run.acknowledge(1, add);
    final_read(&mut run, 1, 0);
    final_read(&mut run, 4, 0);
    assert_contains(&printed(&run, GCounter), "Why n1 returned a final sum of 0, not 2");
}
