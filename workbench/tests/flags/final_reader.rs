//! `--one-final-reader`: only the first node gets final reads.

use known_bad::transactions::one_node::{OneNode, Serial};
use workbench::simulation::JudgedRun;
use world::checker::Verdict;

use super::findings;
use crate::support::run_scenario;

/// One append at that `node`, in a cluster whose nodes share nothing.
fn append_at(node: &str, has_one_reader: bool) -> JudgedRun {
    run_scenario::<OneNode<Serial>>(&format!(
        "workload = 'txn-list-append'\nnode-count = 3\nfinal-reads = true\none-final-reader = {has_one_reader}
        steps = [{{ at = 0, node = '{node}', op = 'txn', value = [['append', 1, 1]] }}]"
    ))
}

#[test]
fn the_other_nodes_are_not_read() {
    assert!(findings(&append_at("n0", false)).contains(&"diverged"));
    let run = append_at("n0", true);
    assert_eq!(run.results.verdict, Verdict::Valid);
    assert_eq!(run.recording.history.operations().len(), 2);
}

#[test]
fn one_final_read_is_enough_to_find_a_lost_write() {
    assert!(findings(&append_at("n1", true)).contains(&"lost-write"));
}
