//! The outages and nodes that a counter's explanation names. `wrong_sums.rs` tests its arithmetic.

use std::time::Duration;

use serde_json::{Value as Json, json};
use workbench::output::seed_outcome::{PartitionOutcome, SeedOutcome};
use workbench::output::summary::{outage_entry, summary};
use workbench::output::tally::Tally;
use world::checker::{Availability, Finding, Verdict};
use world::clock::ClockError;
use world::network::partition::PartitionShape;
use world::record::history::{Failure, Value};
use world::record::outages::{self, Verb};
use world::record::{clocks, liveness};
use world::time::Time;
use world::workload::WorkloadKind::{
    self, Broadcast, Echo, GCounter, GSet, Kafka, LinKv, TxnListAppend, TxnRwRegister, UniqueIds,
};
use world::workload::lin_kv::LinKvResults;
use world::workload::{DuplicatedId, Explanation};

use super::{ROUNDED, explain, next, nouns, printed, printed_with, restart, then, transaction};
use crate::checks::counter::final_read;
use crate::checks::run::{Run, nemesis, nodes};
use crate::support::{assert_contains, unwrapped};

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
