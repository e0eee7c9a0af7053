//! Adapters that keep the function signatures of earlier releases.

use std::io::{self, BufRead, Write};
use std::path::Path;
use std::sync::Arc;

use anstyle::Style;
use runner::cluster::Cluster;
use runner::cluster::watchdog::Watchdog;
use runner::console::Console;
use runner::run::ctrl_c::CtrlC;
use world::error::Error;
use world::history_files;
use world::json::fields::Fields;
use world::names::NodeNames;
use world::record::history::{Failure, History, Kind, Value};
use world::record::partitions::{PartitionRecord, PartitionSpan};
use world::text::counted;
use world::workload::client::after_reply;
use world::workload::{ClientStep, Explanation, Request, Results, Session, WorkloadKind};

use crate::command::single_run::conclude::conclude_with;
use crate::command::single_run::run_and_judge;
use crate::command::watch::Took;
use crate::options::Options;
use crate::options::plan_source::PlanSource;
use crate::output::print::render_summary;
use crate::output::reread::read_history;
use crate::output::run_info::RunInfo;
use crate::report::diagram::busiest_window;
use crate::report::message_window::{MessageWindow, Window};
use crate::report::operations::{ShownOperation, operations};
use crate::run::FinishedRun;
use crate::store::Store;

/// Calls `start` to create a cluster, runs and judges the cluster, and prints the summary. Returns the exit status.
pub async fn bench(
    options: &Options,
    console: Arc<Console>,
    mut ctrl_c: CtrlC,
    watchdog: Watchdog,
    start: impl FnOnce(u64, &Store) -> Result<Cluster, Error>,
) -> u8 {
    run_and_judge(options, console, &mut ctrl_c, watchdog, start, Box::new(|_, _| vec![])).await
}

impl RunInfo {
    /// Runs the configured checks on the run's history.
    pub fn check(&self, history: &History) -> Results {
        PlanSource::inferred(self).check(&self.input(history))
    }
}

impl FinishedRun<'_> {
    /// Writes the files that record what happened in the run, such as the history and `run.json`.
    pub fn write_record(&self, store: &Store) -> Result<(), Error> {
        self.write_record_with(PlanSource::inferred(&self.info), store)
    }
}

/// Writes a run's files, except the journal of its messages, and renders the report. Returns the summary to print.
pub fn conclude_run(run: &FinishedRun, store: &Store, console: &Console) -> Result<String, Error> {
    conclude_with(run, PlanSource::inferred(&run.info), store, console)
}

/// Counts a sweep's failures, and says how long its round took.
pub fn not_valid(failed: usize, seeds: u64, first: u64, took: Took) -> String {
    let are = if failed == 1 { "is" } else { "are" };
    let runs = counted(seeds, "run");
    format!("{failed} of {runs} {are} not valid; the first is seed {first}. {took}")
}

/// The name of node number `index`: `n0`, `n1`, …
pub fn node_name(index: usize) -> String {
    format!("n{index}")
}

/// The nodes from `n0` up to the highest-numbered node that received a client request.
fn nodes_of(history: &History) -> NodeNames {
    NodeNames::numbered(
        history.operations().iter().map(|operation| operation.node + 1).max().unwrap_or(1),
    )
}

/// Calls [`Results::explain`].
pub fn explain(
    history: &History,
    results: &Results,
    journal: impl BufRead,
) -> io::Result<Explanation> {
    results.explain(&nodes_of(history), history, journal)
}

/// Calls [`history_files::write_text`] with a fixed workload, because the first release had only one text format.
pub fn write_text(history: &History, out: &mut impl Write) -> io::Result<()> {
    history_files::write_text(history, WorkloadKind::Broadcast, out)
}

/// Calls [`history_files::write_json`].
pub fn write_json(history: &History, out: &mut impl Write) -> io::Result<()> {
    history_files::write_json(history, &nodes_of(history), out)
}

/// Calls [`read_history`], and then [`operations`].
pub fn read_operations(mut file: impl BufRead) -> io::Result<Vec<ShownOperation>> {
    let (nodes, mut text) = (NodeNames::numbered(1000), vec![]);
    file.read_to_end(&mut text)?;
    let read = |workload| read_history(&text[..], &nodes, workload);
    let history = read(WorkloadKind::Broadcast)
        .or_else(|_| read(WorkloadKind::UniqueIds))
        .or_else(|_| read(WorkloadKind::Echo))?;
    Ok(operations(&history, &nodes))
}

/// Calls [`summary`](crate::output::summary::summary).
pub fn summary(results: &Results, partitions: &[PartitionSpan]) -> String {
    let partitions: Vec<PartitionRecord> = partitions.iter().map(Into::into).collect();
    crate::output::summary::summary(results, &partitions)
}

/// Calls [`render_summary`], without colours. The partitions come from `info`.
pub fn printed(
    info: &RunInfo,
    _partitions: &[PartitionSpan],
    results: &Results,
    explanation: &Explanation,
    store: &Path,
    report: Option<&Path>,
) -> String {
    let report = report.map(|report| report.display().to_string());
    render_summary(info, results, explanation, store, report.as_deref(), Style::new())
}

/// Calls [`busiest_window`] with an empty explanation.
pub fn telling(run: &MessageWindow) -> Window {
    busiest_window(run, &Explanation::default()).0
}

/// The outcome of the operation `f`, given its `reply`. Assumes that the request had no value. See [`after_reply`].
pub fn outcome(
    session: &dyn Session,
    f: &str,
    reply: Fields,
    written: &str,
) -> Result<Value, (Kind, Failure)> {
    match after_reply(&mut *session.client(), &request(f), reply, written)? {
        ClientStep::Done(value) => Ok(value),
        ClientStep::Send(_) | ClientStep::Crash => Err(timed_out(session, f)),
    }
}

/// The outcome of an operation `f` that times out.
pub fn timed_out(session: &dyn Session, f: &str) -> (Kind, Failure) {
    (session.client().after_failure(&request(f), &Failure::Timeout), Failure::Timeout)
}

fn request(f: &str) -> Request {
    let known =
        ["echo", "generate", "broadcast", "add", "read"].into_iter().find(|known| *known == f);
    Request { f: known.unwrap_or("unknown"), value: None }
}
