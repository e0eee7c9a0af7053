//! Tests the verdicts for the known-bad nodes. This is a package of its own, so that `make test`
//! needn't compile the workbench's other tests and their dependencies.

mod after_faults;
#[path = "../../../book/stages/causal-broadcast/workload.rs"]
mod causal_workload;
#[path = "../../../book/stages/heartbeat/workload.rs"]
mod detector_workload;
mod last_read;
mod requirements;
mod runaways;
#[path = "../../../book/stages/shard-routing/workload.rs"]
mod shards_workload;
mod storms;
mod table;

use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::run::check;
use workbench::simulation::simulate_run;
use world::error::Error;
use world::record::journal::Journal;
use world::workload::Results;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

/// Simulates and checks one seed. As in a sweep, no journal is kept.
fn results(program: &Program, options: &Options, seed: u64) -> Result<Results, Error> {
    let (recording, outcome) = simulate_run(program.clone(), options, seed, Journal::counting())?;
    outcome.map(|()| check(&recording, options))
}
