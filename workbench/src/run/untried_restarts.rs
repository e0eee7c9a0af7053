//! Notices a run that is valid only because no node has answered after its restart.

use world::checker::Verdict;
use world::record::history::Kind;
use world::record::outages::{Outage, OutageKind};

use super::FinishedRun;

/// A caveat, if the run is valid and has kills, and no operation has succeeded on a node that had been killed.
pub fn untried_restarts(run: &FinishedRun) -> Option<String> {
    let kills: Vec<&Outage> =
        run.info.outages.iter().filter(|outage| outage.kind == OutageKind::Killed).collect();
    let is_tried = run.history.pairs().any(|(operation, _, end)| {
        let node = &run.info.nodes[operation.node];
        let ok = end.filter(|end| end.kind == Kind::Ok);
        ok.is_some_and(|ok| {
            let is_before = |kill: &&Outage| kill.until.is_some_and(|restart| restart <= ok.time);
            kills.iter().any(|kill| kill.node == node && is_before(kill))
        })
    });
    let is_valid = run.results.as_ref()?.verdict == Verdict::Valid;
    (is_valid && !kills.is_empty() && !is_tried).then(|| {
        "No node has answered a client after a restart, so this run says nothing about restarts. A client of a dead \
         node waits for seconds: try --concurrency 20n, or a longer --time-limit. A program that is slow to start \
         needs a longer --nemesis-interval."
            .to_owned()
    })
}
