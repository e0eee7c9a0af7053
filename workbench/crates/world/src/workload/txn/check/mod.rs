//! The transaction checker: finds the anomalies that a consistency model forbids.
//!
//! Clients write each value at most once per key, so the value that a read returns identifies the writer. The checker
//! infers what it can about the order of each key's versions (see `registers` and `lists`), and builds a dependency
//! `graph`. An edge from A to B means that B read A's write (wr), overwrote A's write (ww), or overwrote what A read
//! (rw). Some models add edges for process order or real-time order. A cycle proves that no serial order explains the
//! history. The types of the cycle's edges determine the anomaly's name:
//!
//! ```text
//! T1: read x = null, write y = 1      T1 -rw-> T2, because T2 overwrote the x that T1 read
//! T2: read y = null, write x = 1      T2 -rw-> T1, because T1 overwrote the y that T2 read
//! ```
//!
//! This cycle is write skew (`G2-item`), which serializability forbids and snapshot isolation allows. Other anomalies
//! need no cycle, such as reading an aborted write (`G1a`) or an intermediate write (`G1b`). The `judgement` module
//! declares the history invalid if it has an anomaly that `--consistency-models` forbids. A history can violate a model
//! even if no anomaly is found, because the order of versions is only partly known. `strict` decides such a history.
//!
//! Two further checks go beyond Maelstrom, and affect the verdict only if flags ask for them. `replication` checks that
//! replies match requests (`--strict`) and that nodes return each other's writes (`--max-staleness`). `final_state`
//! checks that the final reads agree and that no write was lost (`--final-reads`).
//!
//! The dependency analysis follows Elle, which Maelstrom uses: see Kingsbury and Alvaro, "Elle: Inferring Isolation
//! Anomalies from Experimental Observations" (2020). The graph and the `G` names come from Adya's thesis, "Weak
//! Consistency: A Generalized Theory and Optimistic Implementations for Distributed Transactions" (1999).

pub mod analysis;
pub mod anomaly;
mod cycles;
mod datum;
pub mod durability;
mod elle;
pub mod evidence;
mod final_state;
pub mod graph;
mod inferred;
pub mod judgement;
pub mod levels;
mod lists;
mod precedence;
pub mod reads;
mod registers;
pub mod replication;
pub mod rules;
pub mod schedule;
mod search;
pub mod strict;
#[cfg(test)]
pub mod tests;
pub mod transaction;

use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::time::Duration;

use self::analysis::{Analysis, analyse};
use self::anomaly::{Anomaly, CycleKind};
use self::elle::Writer;
use self::evidence::Evidence;
use self::judgement::{ModelJudgement, judge, order};
use self::levels::Levels;
use self::replication::Replication;
use super::model::Model;
use super::objects::Objects;
use crate::compact::CollectCompact;
use crate::edn::Edn;
use crate::record::measurements::FinalReader;
use crate::record::membership::MembershipHistory;
use crate::workload::Input;

/// The maximum number of examples of each anomaly in `results.edn`.
const MAX_ENTRIES: usize = 32;

/// The results of the transaction checker.
#[derive(Debug)]
pub struct TransactionResults {
    pub objects: Objects,
    pub models: Vec<Model>,
    /// Whether the run has `--strict`.
    pub strict: bool,
    pub analysis: Analysis,
    pub judgement: ModelJudgement,
    /// The strongest models that the history satisfies, computed on first use.
    pub levels: OnceLock<Levels>,
    /// Whether the models hold, if `proof` has decided that.
    pub is_proven: Option<bool>,
    /// A description of the final reads, if there were any.
    pub final_reads: Option<String>,
    /// The staleness of the worst stale read. A read is stale if it returns null for a key that was already written.
    /// Staleness is measured from the moment when the node could first have known of the write.
    pub staleness: Duration,
    /// Pairs of nodes that seem not to replicate. For example, `("n0", "n1")` means that clients wrote values at n0,
    /// but n1 never returned any of them, although n1 returned many other values.
    pub never_shown: Vec<(String, String)>,
    /// `:anomalies` in `results.edn`.
    pub entries: Edn,
}

/// Checks the transactions of a run.
///
/// An empty dependency graph leaves nothing to check, so it is normally reported as an anomaly. In a scenario, an empty
/// graph is reported only if a node also sent a wrong reply.
pub fn check(objects: Objects, input: &Input, is_scenario: bool) -> TransactionResults {
    let Input { nodes, history, .. } = *input;
    let models = input.options.consistency_models();
    let mut analysis = analyse(history, objects, order(&models));

    let max_staleness = input.options.max_staleness.map(Duration::from_millis);
    let Replication { anomalies, staleness, never_shown } =
        replication::check(history, &analysis.transactions, objects, max_staleness);
    add_anomalies(&mut analysis, anomalies);

    let readers =
        if history.measured::<FinalReader>().is_some() { 1 } else { nodes_to_read(input) };
    let final_state = final_state::check(history, &analysis.transactions, objects, readers);
    let has_final_reads = final_state.read + final_state.unread > 0;
    let final_reads = has_final_reads.then(|| final_state.to_string());
    add_anomalies(&mut analysis, final_state.anomalies);

    remove_needless_anomalies(&mut analysis, is_scenario);
    let judgement = judge(&analysis, objects, &models, input.strict);

    let writer = Writer { nodes, history, transactions: &analysis.transactions, objects };
    let entries = judgement.reported.iter().map(|anomaly| {
        (anomaly.name(), examples_as_edn(*anomaly, &analysis.anomalies[anomaly], &writer))
    });
    let entries = Edn::map(entries);
    let never_shown = never_shown
        .into_iter()
        .map(|(writer, reader)| (nodes[writer].to_owned(), nodes[reader].to_owned()))
        .collect();
    TransactionResults {
        objects,
        models,
        strict: input.strict,
        analysis,
        judgement,
        levels: OnceLock::new(),
        is_proven: None,
        final_reads,
        staleness,
        never_shown,
        entries,
    }
}

/// Adds what another check has found. An anomaly without evidence didn't occur.
fn add_anomalies(analysis: &mut Analysis, anomalies: Vec<(Anomaly, Vec<Evidence>)>) {
    for (anomaly, evidence) in anomalies {
        if !evidence.is_empty() {
            analysis.anomalies.entry(anomaly).or_default().extend(evidence);
        }
    }
}

fn remove_needless_anomalies(analysis: &mut Analysis, is_scenario: bool) {
    let anomalies = &mut analysis.anomalies;
    // An example of a write cycle says more than the fact that one exists.
    if anomalies.contains_key(&Anomaly::Cycle(CycleKind::Writes, None)) {
        anomalies.remove(&Anomaly::CycleExists(CycleKind::Writes, None));
    }
    // A scenario may be too small to have any dependencies.
    if is_scenario && !Anomaly::WRONG_REPLIES.iter().any(|wrong| anomalies.contains_key(wrong)) {
        anomalies.remove(&Anomaly::EmptyGraph);
    }
}

/// An anomaly's value in `results.edn`: a list of its first examples.
fn examples_as_edn(anomaly: Anomaly, examples: &[Evidence], writer: &Writer) -> Edn {
    if anomaly == Anomaly::EmptyGraph {
        return Edn::Bool(true);
    }
    Edn::list(examples.iter().take(MAX_ENTRIES).map(|example| writer.write(anomaly, example)))
}

/// How many nodes should answer the final reads. Spares and destroyed nodes aren't read.
fn nodes_to_read(Input { nodes, history, .. }: &Input) -> usize {
    let Some(membership) = MembershipHistory::of(history) else { return nodes.count() };
    let members = membership.last_members().iter().map(String::as_str);
    // If the last change has stalled, joining and removed nodes may still be running, and they are read too.
    let reads = history.pairs().filter(|(_, invoked, _)| invoked.is_final);
    let readers = reads.map(|(read, ..)| &nodes[read.node]);
    members.chain(readers).collect_compact::<BTreeSet<&str>>().len()
}
