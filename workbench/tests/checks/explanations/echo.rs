//! The explanations of wrong echoes.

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
fn a_rounded_echo_gets_a_hint() {
    for (returned, is_rounded) in [(ROUNDED, true), (ROUNDED / 2, false)] {
        let mut run = Run::new();
        let echo = run.invoke_json(0, 0, "echo", json!(ROUNDED - 11));
        run.ok(1, echo, json!(returned));
        assert_eq!(printed(&run, Echo).contains("was rounded"), is_rounded, "{returned}");
    }
}
