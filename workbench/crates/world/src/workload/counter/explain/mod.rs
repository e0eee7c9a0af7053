//! Explains why a counter's final read returned a wrong sum: which adds were lost or counted twice, and by which node.

mod adds;
pub mod clue;
mod deltas;
pub(super) mod describe;
mod keys;
mod ledger;

use std::io::{self, BufRead};

use serde::{Deserialize, Serialize};

use self::adds::Adds;
use self::clue::Clue;
use self::deltas::Deltas;
use self::keys::{Keys, ReaderView, Reset};
use super::check::{CounterResults, WrongSum, whole};
use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::time::Time;
use crate::workload::causes::duplicated_cas::{self, DuplicatedCas};
use crate::workload::causes::service_requests;
use crate::workload::explanation::{Explained, MAX_EXPLAINED};

/// How many clues are described for a read. The rest are only counted.
const MAX_CLUES: usize = 3;

/// A wrong sum, as returned by one or more final reads.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct WrongRead {
    /// The nodes that returned this sum for the same reasons, each with the time of its reply.
    pub nodes: Vec<(String, Time)>,
    /// The sum that the nodes returned.
    pub value: i64,
    /// The valid sums, as text.
    pub acceptable: String,
    /// The difference from the nearest valid sum.
    pub off_by: i128,
    /// Whether the sum lies between two valid sums.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub between: bool,
    /// The evidence for the cause.
    pub clues: Vec<Clue>,
    /// How many clues were omitted from `clues`.
    pub more_clues: usize,
}

/// Explains the first `MAX_EXPLAINED` wrong reads in `results`.
///
/// `journal` is the record of the run's messages. It is read only if there are wrong reads. Fails if the journal is
/// unreadable or invalid.
pub fn explain(
    results: &CounterResults,
    nodes: &NodeNames,
    history: &History,
    journal: &mut dyn BufRead,
) -> io::Result<Vec<Explained>> {
    if results.errors.is_empty() {
        return Ok(vec![]);
    }

    let trail = Trail::read(nodes, history, journal)?;
    let mut diagnoses: Vec<Diagnosis> = vec![];
    for wrong in results.errors.iter().take(MAX_EXPLAINED) {
        let diagnosis = trail.diagnose(wrong, results, nodes, history);
        match diagnoses.iter_mut().find(|earlier| earlier.has_same_cause(&diagnosis)) {
            Some(earlier) => earlier.read.nodes.extend(diagnosis.read.nodes),
            None => diagnoses.push(diagnosis),
        }
    }
    Ok(diagnoses.into_iter().map(|diagnosis| diagnosis.into_reason(nodes)).collect())
}

/// A wrong sum, and everything that was found out about its cause.
struct Diagnosis {
    read: WrongRead,
    /// Sentences about duplicated `cas` requests, and about writes that set the counter back.
    causes: Vec<String>,
    /// When the counter was first set back, if it was.
    first_reset: Option<Time>,
}

impl Diagnosis {
    /// Whether both reads returned the same sum for the same reason. If the reason is unknown, the node must be the same.
    fn has_same_cause(&self, other: &Diagnosis) -> bool {
        let has_cause = !self.read.clues.is_empty() || !self.causes.is_empty();
        (has_cause || self.read.nodes[0].0 == other.read.nodes[0].0)
            && self.read.value == other.read.value
            && self.read.clues == other.read.clues
            && self.causes == other.causes
    }

    fn into_reason(mut self, nodes: &NodeNames) -> Explained {
        self.read.nodes.sort_by_key(|(node, _)| nodes.place(node));
        Explained { at: self.first_reset, ..Explained::new(self.read, self.causes) }
    }
}

/// The clients' adds, and the evidence of what the nodes did with them.
struct Trail<'a> {
    adds: Adds<'a>,
    keys: Keys,
    deltas: Deltas,
    duplicated: Vec<DuplicatedCas>,
}

impl<'a> Trail<'a> {
    fn read(
        nodes: &'a NodeNames,
        history: &'a History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Trail<'a>> {
        let mut deltas = Deltas::default();
        let requests =
            service_requests::read(nodes, journal, &mut |message| deltas.note(message, nodes))?;
        let duplicated = duplicated_cas::find(&requests);
        Ok(Trail {
            adds: adds::find(history, nodes),
            keys: Keys::follow(requests),
            deltas,
            duplicated,
        })
    }

    /// Traces a wrong sum to its source: a mistake in the node that returned it, a stale read, or a wrong stored value.
    /// Clues can mislead, because a node may compute its sum in an unexpected way. So this function prefers a set of
    /// clues that explains exactly the amount by which the sum is wrong.
    fn diagnose(
        &self,
        wrong: &WrongSum,
        results: &CounterResults,
        nodes: &NodeNames,
        history: &History,
    ) -> Diagnosis {
        let off_by = results.off_by(wrong.value);
        let view = self.keys.view(wrong);
        let mut clues = match &view {
            Some(view) => self.clues_in_service(wrong, results, view),
            None => self.clues_in_messages(wrong, results),
        };
        let mut causes = vec![];
        let mut resets = vec![];
        if let Some(view) = &view {
            causes = self.duplicated_adds(wrong, results, view, &clues);
            resets = self.resets(wrong, results, view, &mut clues);
        }
        causes.extend(resets.iter().map(|reset| reset.sentence.clone()));

        // Weaker clues are a last resort, and hold only if no client subtracts.
        if clues.is_empty() && causes.is_empty() && self.only_grows() {
            clues.extend(went_back(wrong, results, nodes, history));
            if clues.is_empty() && view.is_none() {
                clues.extend(self.deltas.cut_off(&wrong.node, -off_by, &self.adds));
            }
        }

        let more_causes = causes.len().saturating_sub(MAX_CLUES);
        if more_causes > 0 {
            causes.truncate(MAX_CLUES);
            causes.push(format!("and {more_causes} more like these"));
        }
        let more_clues = clues.len().saturating_sub(MAX_CLUES);
        clues.truncate(MAX_CLUES);

        let read = WrongRead {
            nodes: vec![(wrong.node.clone(), wrong.completion.time)],
            value: wrong.value,
            acceptable: results.acceptable_in_words(),
            off_by,
            between: results.is_between(wrong.value),
            clues,
            more_clues,
        };
        Diagnosis { read, causes, first_reset: resets.first().map(|reset| reset.at) }
    }

    /// The clues for a node that gets its sum from a key-value service. `view` is what the node had seen there.
    fn clues_in_service(
        &self,
        wrong: &WrongSum,
        results: &CounterResults,
        view: &ReaderView,
    ) -> Vec<Clue> {
        let altered = Vec::from_iter(view.altered(wrong.value));
        let stale = self.keys.stale(view);
        let miscounted = self.keys.miscounted(view, &self.adds);
        let mut lost_updates = miscounted.clone();
        lost_updates.retain(|clue| matches!(clue, Clue::Overwritten { .. }));

        let combinations: [&[&[Clue]]; 6] = [
            &[&altered],
            &[&stale],
            &[&miscounted],
            &[&miscounted, &stale],
            &[&altered, &stale],
            &[&altered, &miscounted, &stale],
        ];
        for combination in combinations {
            let clues = combination.concat();
            if results.is_accounted_for(wrong.value, &clues) {
                return clues;
            }
        }

        // No set of clues fits exactly. Report lost updates and stale reads anyway, because they did happen.
        let mut clues = lost_updates;
        if altered.is_empty() {
            clues.extend(stale);
        }
        clues
    }

    /// The clues for a node that gets its sum from other nodes' messages. Empty unless they explain the sum exactly.
    fn clues_in_messages(&self, wrong: &WrongSum, results: &CounterResults) -> Vec<Clue> {
        // We don't know whether the node ignores duplicate messages, so try both assumptions.
        let (miscounted, disregarded) = self.delta_clues(wrong, false);
        let (miscounted_deduplicated, disregarded_deduplicated) = self.delta_clues(wrong, true);

        let combinations: [&[&[Clue]]; 6] = [
            &[&miscounted],
            &[&miscounted_deduplicated],
            &[&disregarded],
            &[&disregarded_deduplicated],
            &[&miscounted, &disregarded],
            &[&miscounted_deduplicated, &disregarded_deduplicated],
        ];
        let mut candidates = combinations.into_iter().map(|combination| combination.concat());
        candidates.find(|clues| results.is_accounted_for(wrong.value, clues)).unwrap_or_default()
    }

    /// Returns two lists of clues: that the node received the wrong deltas, and that it disregarded what it received.
    fn delta_clues(&self, wrong: &WrongSum, deduplicates: bool) -> (Vec<Clue>, Vec<Clue>) {
        let answered = wrong.completion.time;
        let miscounted = self.deltas.miscounted(&wrong.node, answered, &self.adds, deduplicates);
        let disregarded =
            self.deltas.disregarded(&wrong.node, answered, wrong.value, &self.adds, deduplicates);
        (miscounted, Vec::from_iter(disregarded))
    }

    /// Describes the duplicated `cas` requests that help to explain the wrong sum. If the network duplicates a `cas`,
    /// one copy can succeed and the other can fail. The sender may then believe that its `cas` had no effect.
    fn duplicated_adds(
        &self,
        wrong: &WrongSum,
        results: &CounterResults,
        view: &ReaderView,
        clues: &[Clue],
    ) -> Vec<String> {
        let answered = wrong.completion.time;
        let seen =
            self.duplicated.iter().filter(|cas| view.contains(&cas.key) && cas.applied <= answered);
        let added: Vec<(&DuplicatedCas, i64)> = seen
            .filter_map(|cas| Some((cas, cas.to.parse::<i64>()?.checked_sub(cas.from.parse()?)?)))
            .collect();
        let without = added.iter().try_fold(wrong.value, |sum, (_, delta)| sum.checked_sub(*delta));
        let accounts =
            |sum| results.is_accounted_for(sum, &[]) || results.is_accounted_for(sum, clues);
        if !without.is_some_and(accounts) {
            return vec![];
        }
        let sentence = |&(cas, delta): &(&DuplicatedCas, i64)| match self
            .keys
            .was_retried(cas, delta, &self.adds)
        {
            true => format!("{}; {} retried, so it added {delta} twice", cas.in_words(), cas.node),
            false => cas.in_words(),
        };
        added.iter().map(sentence).collect()
    }

    /// Finds the writes that set the counter back, unless the `clues` already name single events. If those writes
    /// explain the sum exactly, they replace the clues. Otherwise, only the writes of nodes with a wrong total are shown.
    fn resets(
        &self,
        wrong: &WrongSum,
        results: &CounterResults,
        view: &ReaderView,
        clues: &mut Vec<Clue>,
    ) -> Vec<Reset<'_>> {
        let has_only_totals = clues.iter().all(|clue| matches!(clue, Clue::Miscounted { .. }));
        if !has_only_totals {
            return vec![];
        }
        let mut resets = self.keys.resets(view, self.only_grows());
        let has_wrong_total = |reset: &Reset| {
            clues
                .iter()
                .any(|clue| matches!(clue, Clue::Miscounted { node, .. } if node == reset.node))
        };
        if !self.only_grows() {
            // If clients subtract, a correct write can also bring a key to zero.
            resets.retain(|reset| has_wrong_total(reset) && !reset.was_requested(&self.adds));
        }
        let restored =
            resets.iter().try_fold(wrong.value, |sum, reset| sum.checked_add(reset.lost));
        if restored.is_some_and(|sum| results.is_accounted_for(sum, &[])) {
            clues.clear();
        } else {
            resets.retain(has_wrong_total);
        }
        resets
    }

    fn only_grows(&self) -> bool {
        self.adds.values().flatten().all(|add| add.delta >= 0)
    }
}

/// Returns a clue if the node's sum decreased. Ignores earlier reads that returned more than the highest valid sum.
fn went_back(
    wrong: &WrongSum,
    results: &CounterResults,
    nodes: &NodeNames,
    history: &History,
) -> Option<Clue> {
    let reads = history.pairs().filter_map(|(operation, invocation, completion)| {
        let completion = completion.filter(|event| event.kind == Kind::Ok)?;
        let is_before = completion.index < wrong.invocation.index;
        let is_read = invocation.f == "read" && nodes[operation.node] == wrong.node;
        (is_read && is_before).then(|| (whole(completion), completion.time))
    });
    let most = results.acceptable.last()?.high;
    let reads = reads.filter(|(value, _)| *value <= most);
    let (value, at) = reads.max_by_key(|(value, _)| *value)?;
    (value > wrong.value).then_some(Clue::WentBack { value, at })
}
