//! The explanations of hand-made runs, by workload. They start with the root cause, name only the causes that the record
//! supports, and mark their omissions.

mod broadcast;
mod counter;
mod echo;
mod failed_requests;
mod formats;
mod ids;
mod kafka;
mod lin_kv;
mod missing_values;
mod omissions;
mod transactions;
mod wrong_sums;

use std::io::Cursor;

use serde_json::Value as Json;
use workbench::output::summary::summary;
use world::record::outages::Verb;
use world::workload::Explanation;
use world::workload::WorkloadKind;

use crate::checks::run::{Run, nemesis, nodes};
use crate::support::unwrapped;

/// 1790000000123456789 after a conversion to a float.
const ROUNDED: i64 = 1_790_000_000_123_456_800;

/// The summary and the explanation of a run without messages, on one line.
fn printed(run: &Run, workload: WorkloadKind) -> String {
    printed_with(run, workload, "")
}

fn printed_with(run: &Run, workload: WorkloadKind, journal: &str) -> String {
    let results = run.check(workload);
    let journal: String = journal.lines().map(|line| format!("{line}\n")).collect();
    let explanation = results.explain(&nodes(), &run.history, Cursor::new(journal)).unwrap();
    unwrapped(&(summary(&results, &[]) + &explanation.in_words(&[])))
}

fn explain(run: &Run, workload: WorkloadKind) -> Explanation {
    explain_with(run, workload, "")
}

fn explain_with(run: &Run, workload: WorkloadKind, journal: &str) -> Explanation {
    run.check(workload).explain(&nodes(), &run.history, Cursor::new(journal)).unwrap()
}

fn nouns(run: &Run, workload: WorkloadKind) -> Vec<&'static str> {
    explain(run, workload).reasons.iter().map(|explained| explained.reason.noun()).collect()
}

/// Kills a node, and restarts it 100 ms later.
fn restart(run: &mut Run, ms: i64, node: &str) {
    nemesis(run, ms, Verb::Kill, &[node]);
    nemesis(run, ms + 100, Verb::Start, &[node]);
}

/// The time of the next operation, in milliseconds.
fn next(run: &Run) -> i64 {
    run.history.events().last().map_or(0, |event| event.time.millis() + 9)
}

/// Adds an operation that starts after all others have ended.
fn then(run: &mut Run, process: u64, f: &'static str, request: Json, reply: Json) {
    let ms = next(run);
    let operation = run.invoke_json(ms, process, f, request);
    run.ok(ms + 1, operation, reply);
}

/// Adds a transaction whose request matches this reply.
fn transaction(run: &mut Run, process: u64, reply: Json) {
    let mut request = reply.as_array().unwrap().clone();
    request.iter_mut().filter(|step| step[0] == "r").for_each(|step| step[2] = Json::Null);
    then(run, process, "txn", request.into(), reply);
}
