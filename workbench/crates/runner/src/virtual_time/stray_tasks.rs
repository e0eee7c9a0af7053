//! Decides whether each simulated node needs its own tokio runtime, which is slower than sharing one.
//!
//! A *stray task* is a task from `tokio::spawn`. On the shared runtime, the simulator can't tell which node owns it. So
//! the task would survive a kill, keep running during a pause, and ignore clock faults. Before a run with such faults,
//! a short trial run looks for stray tasks. The trial uses fixed flags and a fixed seed, so that a single run and a
//! sweep over many seeds reach the same decision.

use std::sync::Arc;
use std::time::Duration;

use world::names::NodeNames;
use world::network::NetworkFlags;
use world::plan::{Draw, FaultFlags, Plan};
use world::record::journal::Journal;
use world::record::serving::MustServe;
use world::workload::{AnyWorkload, SessionOptions};

use super::paused::in_virtual_time;
use crate::cluster::Cluster;
use crate::cluster::tasks::{Program, Tasks};
use crate::console::Console;
use crate::run::ctrl_c::CtrlC;
use crate::run::{RunInputs, RunSettings, run};
use crate::system::Use;

const NODES: usize = 3;
const WORKERS: usize = 2 * NODES;
const RATE: f64 = 10.0;
const LENGTH: Duration = Duration::from_secs(4);

/// Whether the nodes of this run need their own runtimes.
pub fn needs_runtimes(program: &Program, settings: &RunSettings, plan: &Plan) -> bool {
    let Some(server) = program.server.as_ref().filter(|_| !program.has_processes) else {
        return false;
    };
    plan.has_faults_inside_nodes()
        && server.has_stray_tasks(settings.workload.name(), || trial(program, settings.workload))
}

/// Runs a short simulation with a few operations and partitions. Returns whether any node called `tokio::spawn`.
fn trial(program: &Program, workload: AnyWorkload) -> bool {
    let (program, nodes) = (program.finding_stray_tasks(), NodeNames::numbered(NODES));
    let settings = RunSettings {
        workload,
        nodes: nodes.clone(),
        session: SessionOptions { nodes: nodes.clone(), workers: WORKERS, ..Default::default() },
        operations: (RATE * LENGTH.as_secs_f64()) as u64,
        network: NetworkFlags { latency: Duration::from_millis(10), ..Default::default() },
        faults: FaultFlags { recovery_time: Some(Duration::ZERO), ..Default::default() },
        targets: Default::default(),
        checks: Default::default(),
        must_serve: MustServe::None,
        topology: Default::default(),
        log_net_send: false,
        log_net_recv: false,
    };
    let draw = Draw {
        nodes: nodes.clone(),
        workers: WORKERS,
        rate: RATE,
        time_limit: LENGTH,
        nemesis_interval: Some(LENGTH / 4),
    };
    let plan = Plan::drawn(draw, 0);
    let tried = program.clone();
    // Ignore a failure here. The run itself will fail too, and the failure is reported then.
    let _ = in_virtual_time(&nodes, move |watchdog| async move {
        let tasks = Tasks::start(&tried, &settings.nodes, 0, &watchdog, None, None)?;
        let (cluster, console) = (Cluster::Tasks(tasks), Arc::new(Console::quiet()));
        let (journal, ctrl_c) = (Journal::counting(), &mut CtrlC::never());
        let inputs = RunInputs { seed: 0, plan, cluster, journal, console, ctrl_c, watchdog };
        run(&settings, inputs).await.1
    });
    program.has_used(Use::StrayTask)
}
