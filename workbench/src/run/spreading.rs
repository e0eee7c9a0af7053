//! The summary's row about how long values took to reach every node.
//!
//! Usually the stable latency says that. But it is measured by reads, so it says nothing if no client reads while a
//! value spreads. This row uses the messages instead.

use std::time::Duration;

use world::endpoint::Endpoint;
use world::record::classification::{Purpose, operations_for};
use world::record::propagation::Propagation;

use super::FinishedRun;
use crate::output::rows::Rows;

/// The row for a run with a single value, or with only final reads. `None` unless every value reached every node.
pub(super) fn spreading_row(run: &FinishedRun) -> Option<String> {
    let results = &run.results.as_ref()?.workload;
    let add = results.operation()?;
    let (adds, reads): (Vec<_>, Vec<_>) = operations_for(&run.history, Purpose::WORKLOAD)
        .filter(|(_, invoked, _)| !invoked.is_final)
        .partition(|(_, invoked, _)| invoked.f == add.f);
    if (adds.len() > 1 && !reads.is_empty()) || !results.values()?.incomplete.is_empty() {
        return None;
    }
    let millis = slowest(run, adds.len()).filter(|time| !time.is_zero())?.as_millis();
    let which = if adds.len() == 1 { "the" } else { "the slowest" };
    let mut rows = Rows::default();
    rows.add("Propagation", format!("{which} value reached every node in {millis} ms"));
    Some(rows.to_string())
}

/// The longest time that one of the first `count` values took to reach every node. Any later values are probes.
fn slowest(run: &FinishedRun, count: usize) -> Option<Duration> {
    let add = run.info.workload.values()?;
    let (mut propagation, mut values) = (Propagation::new(run.info.nodes.count()), vec![]);
    run.messages(|message| {
        propagation.sent(message.src, message.dest, message.body.get());
        let (Endpoint::Node(node), Some(at)) = (message.dest, message.delivered()) else { return };
        if message.is_between_servers() {
            propagation.delivered(message.src, message.body.get(), node, at);
        } else if let Some(value) = add.value_in(message.body) {
            propagation.broadcast(value, node, at);
            values.push((value, at));
        }
    })
    .ok()?;
    values.into_iter().take(count).try_fold(Duration::ZERO, |slowest, (value, start)| {
        Some(slowest.max(propagation.complete(value)?.since(start)))
    })
}
