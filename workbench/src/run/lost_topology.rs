//! Detects broadcast nodes that stop forwarding values after a restart, because `topology` is not sent again.

use std::collections::BTreeSet;
use std::time::Duration;

use world::endpoint::Endpoint;
use world::json::fields::Fields;
use world::record::history::Kind;
use world::time::Time;

use super::FinishedRun;

/// How long a correct node may wait before it forwards a value, for example to collect a batch.
const PATIENCE: Duration = Duration::from_secs(1);

/// Looks for a *silent* node: one that acknowledged a broadcast but never contacted another node. If nodes are silent
/// only after a restart, they have probably forgotten the topology. In that case, returns an explanation for the user.
pub(super) fn lost_topology(run: &FinishedRun) -> Option<String> {
    let (info, values) = (&run.info, run.results.as_ref()?.workload.values()?);
    let kills: Vec<Vec<_>> =
        (0..info.nodes.count()).map(|node| info.kills(node).collect()).collect();
    if !info.workload.has_topology()
        || info.nodes.count() == 1
        || values.incomplete.is_empty()
        || kills.iter().all(Vec::is_empty)
    {
        return None;
    }
    let incarnation = |node: usize, time: Time| {
        kills[node].partition_point(|kill| kill.until.is_some_and(|restart| restart <= time))
    };
    let (mut contacting, mut requests) = (BTreeSet::new(), BTreeSet::new());
    run.messages(|message| {
        let (Endpoint::Node(node), Endpoint::Node(peer)) = (message.src, message.dest) else {
            return;
        };
        let fields = Fields::of(message.body).unwrap_or_default();
        let id = |name| fields.text(name)?.parse::<i64>().ok();
        requests.extend(id("msg_id").map(|id| (node, peer, id)));
        // Some libraries write `in_reply_to` in every message, so a reply must match a request.
        if !id("in_reply_to").is_some_and(|id| requests.contains(&(peer, node, id))) {
            contacting.insert((node, incarnation(node, message.sent)));
        }
    })
    .ok()?;
    let silent = run.history.pairs().filter_map(|(operation, _, end)| {
        let time = end.filter(|end| end.kind == Kind::Ok && end.f == "broadcast")?.time;
        let (node, incarnation) = (operation.node, incarnation(operation.node, time));
        let had_time = kills[node].get(incarnation).is_none_or(|kill| time + PATIENCE <= kill.from);
        (had_time && !contacting.contains(&(node, incarnation))).then_some((node, incarnation))
    });
    let silent: Vec<_> = silent.collect();
    if contacting.iter().any(|sender| sender.1 > 0) || silent.iter().any(|node| node.1 == 0) {
        return None;
    }
    let &(node, incarnation) = silent.first()?;
    let (name, restart) = (&info.nodes[node], kills[node][incarnation - 1].until?);
    Some(format!(
        "after its restart at {restart}, {name} acknowledged a broadcast, but contacted no other node. A restarted \
         node gets no second topology: save the first, or use the node_ids of init."
    ))
}
