//! Detects a valid run that proves nothing about restarts, even though its nodes were killed.

use world::checker::Verdict;
use world::record::history::Kind;
use world::record::outages::{Outage, OutageKind};

use super::FinishedRun;
use crate::options::Options;

/// With this many clients for each node, some are usually free when the node restarts.
const ENOUGH_CLIENTS: usize = 20;

/// Returns a caveat for a valid run with kills, if none of the kills could have revealed a loss of state.
///
/// A kill can reveal lost state only if the node had state to lose, and answers a client after its restart. A node is
/// assumed to have state if it answered a client before the kill. If the servers exchange messages, they may share
/// state, so an earlier answer from any node is enough.
pub fn untried_restarts(run: &FinishedRun, options: &Options) -> Option<String> {
    let is_valid = run.results.as_ref()?.verdict == Verdict::Valid;
    let answers = || {
        run.history.pairs().filter_map(|(operation, _, end)| {
            let ok = end.filter(|end| end.kind == Kind::Ok)?;
            Some((&run.info.nodes[operation.node], ok.time))
        })
    };
    let share_state = run.info.traffic.servers.messages > 0;
    let is_tested = |kill: &Outage| {
        let Some(restart) = kill.until else { return false };
        answers().any(|(node, at)| at <= kill.from && (share_state || node == kill.node))
            && answers().any(|(node, at)| at >= restart && node == kill.node)
    };
    let is_kill = |outage: &&Outage| outage.kind == OutageKind::Killed;
    let mut kills = run.info.outages.iter().filter(is_kill).peekable();
    if !is_valid || kills.peek().is_none() || kills.any(is_tested) {
        return None;
    }

    let advice = if options.workers() < ENOUGH_CLIENTS * options.nodes.count() {
        format!("A client of a dead node waits for seconds: try --concurrency {ENOUGH_CLIENTS}n,")
    } else {
        "Try another seed,".to_owned()
    };
    Some(format!(
        "No node answered a client both before a kill and after the restart, so this run says nothing about \
         restarts. {advice} or a longer --time-limit. A program that is slow to start needs a longer --nemesis-interval."
    ))
}
