//! Chooses the outages (kills and pauses of nodes) that an explanation mentions.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::record::outages::{Outage, OutageKind};
use crate::text::{counted, listed, natural_order};
use crate::time::Time;

/// How many outages a paragraph describes. The others are only counted.
const MAX_DESCRIBED: usize = 3;

/// A pause can explain a violation for this long after the node resumes. A paused node loses no state, so the effects
/// of a pause don't last.
const PAUSE_MATTERS_FOR: Duration = Duration::from_secs(5);

/// Describes the `outages` that may explain a violation. `suspects` lists the nodes involved, each with a cutoff time.
/// A node's outages after its cutoff are ignored. `at` is the time of the violation.
/// The `notes` follow, and may describe more outages.
pub(super) fn describe(
    outages: &[Outage],
    suspects: &[(String, Time)],
    at: Time,
    notes: &[String],
) -> Vec<String> {
    let (mut described, mut omitted) = choose(outages, suspects, at, notes);
    if described.len() + omitted.len() <= MAX_DESCRIBED {
        described.append(&mut omitted);
    }
    described.sort_by_key(|outage| (outage.from, natural_order(&outage.node)));
    let mut lines: Vec<String> = described.into_iter().map(Outage::in_words).collect();
    lines.extend_from_slice(notes);
    lines.extend(count(&omitted));
    lines
}

/// The outages that [`describe`] describes, and those that it only counts if there are too many.
pub(super) fn choose<'a>(
    outages: &'a [Outage],
    suspects: &[(String, Time)],
    at: Time,
    notes: &[String],
) -> (Vec<&'a Outage>, Vec<&'a Outage>) {
    // A kill in the notes has interrupted an operation, so the outages before the violation would only distract.
    let (noted, mut outages): (Vec<&Outage>, Vec<&Outage>) =
        outages.iter().partition(|outage| !notes.is_empty() && notes.contains(&outage.in_words()));
    if noted.iter().any(is_kill) {
        outages.retain(|outage| outage.meets(at, Time::MAX));
    }
    let times = || suspects.iter().map(|(_, time)| *time);
    let Some(end) = times().max() else { return (vec![], vec![]) };
    let start = times().fold(at, Time::min);
    let relevant = by_relevance(&outages, suspects, start, end);
    let described = relevant[..relevant.len().min(MAX_DESCRIBED)].to_vec();
    // A killed replica can lose data even if no client talked to it. So the summary of omitted outages includes the
    // kills of nodes that aren't suspects.
    let matters = |outage: &&Outage| {
        relevant.contains(outage)
            || (outage.kind == OutageKind::Killed && (start..=end).contains(&outage.from))
    };
    let omitted = outages.into_iter().filter(matters).filter(|outage| !described.contains(outage));
    let omitted = omitted.collect();
    (described, omitted)
}

/// The outages that may explain a violation, most relevant first. `start` is the time when the violation begins.
fn by_relevance<'a>(
    outages: &[&'a Outage],
    suspects: &[(String, Time)],
    start: Time,
    end: Time,
) -> Vec<&'a Outage> {
    let mut suspects: Vec<_> = suspects.iter().collect();
    suspects.sort_by(|one, other| other.cmp(one));
    suspects.dedup_by(|(one, _), (other, _)| one == other);
    let distance = |outage: &&Outage| match outage.until {
        Some(until) if until < start => start.since(until),
        _ => outage.from.max(start).since(start),
    };
    let mut ranked = vec![];
    for (node, until) in suspects {
        let all =
            outages.iter().copied().filter(|outage| outage.node == *node && outage.from <= *until);
        let mut kills = all.clone().filter(is_kill);
        let mut chosen: Vec<_> = kills.clone().filter(|kill| kill.from >= start).collect();
        if chosen.is_empty() {
            let recent = all.filter(|pause| pause.meets(start - PAUSE_MATTERS_FOR, Time::MAX));
            chosen.extend(kills.next_back().or_else(|| recent.min_by_key(distance)));
        }
        // The nodes take turns in the ranking, so that one node with many outages doesn't crowd out the others.
        let rank = |turn, outage| (turn, !is_kill(&outage), *until < end, distance(&outage));
        ranked.extend((0..).zip(chosen).map(|(turn, outage)| (rank(turn, outage), outage)));
    }
    // If a node was killed after the violation began, omit the pauses that were over before the violation.
    // Those pauses would only distract from the kill.
    if ranked.iter().any(|(_, outage)| is_kill(outage) && outage.from >= start) {
        ranked.retain(|(_, outage)| is_kill(outage) || outage.meets(start, Time::MAX));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, outage)| outage).collect()
}

/// Summarises the omitted outages: `not shown: 8 kills from 3.100 s to 9.000 s, of n0 (3), n2 (5)`.
fn count(omitted: &[&Outage]) -> Option<String> {
    let (first, last) = (omitted.first()?.from, omitted.last()?.from);
    let mut by_node = BTreeMap::new();
    for outage in omitted {
        *by_node.entry(natural_order(&outage.node)).or_insert(0) += 1;
    }
    let nodes = listed(by_node.into_iter().map(|((.., node), count)| format!("{node} ({count})")));
    let all = counted(omitted.len(), if omitted.iter().all(is_kill) { "kill" } else { "outage" });
    let when =
        if first == last { format!("at {first}") } else { format!("from {first} to {last}") };
    Some(format!("not shown: {all} {when}, of {nodes}"))
}

fn is_kill(outage: &&Outage) -> bool {
    outage.kind.loses_memory()
}
