//! Decides serializability and snapshot isolation, by searching for an order of each key's writes.
//!
//! A *schedule* orders the starts and commits of the transactions. A transaction reads what was committed before its
//! start, and two writers of one key never overlap. In a serial schedule, a transaction's start is also its commit.
//!
//! The dependency graph fixes part of the schedule. What remains is a choice for every two writers of a key, W and U.
//! If W comes first, then W commits before U starts, and every reader of W's value starts before U commits.
//!
//! The search begins with the order in which the transactions completed, and makes a choice only for writes that this
//! order doesn't explain. If a choice closes a cycle, the opposite order is *inferred*. So if W precedes U, then W's
//! readers precede U, and if U precedes a reader of W, then U precedes W. If both orders fail, the search reverses the
//! latest guess that the cycles depend on, and keeps all unrelated guesses. This is known as dynamic backtracking.

use std::collections::BTreeSet;
use std::mem::take;

use petgraph::visit::EdgeRef;

use super::analysis::Dependencies;
use super::graph::{Relation, Version};
use super::precedence::Precedence;
use super::transaction::{Access, Transactions, ValueId};
use crate::compact::CollectCompact;
use crate::record::history::Kind;
use crate::workload::txn::objects::Objects;

/// Visiting this many nodes or edges counts as one step.
const WORK_PER_STEP: u64 = 16;

/// Two versions of a key, the earlier one first.
pub type WritePair = [ValueId; 2];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Isolation {
    Serial,
    Snapshot,
}

/// An assumption about the transactions that write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WriterOrder {
    Any,
    /// They keep their real-time order, as on a primary whose replicas serve stale reads.
    Realtime,
}

/// Why the search found no schedule.
pub enum NoSchedule {
    /// Every way to order these pairs closes a cycle. Each pair is in its more plausible order.
    Cyclic(Vec<WritePair>),
    /// No order of whole transactions explains this transaction's reads, although no anomaly showed that.
    Unexplained(usize),
    GivenUp,
}

/// Succeeds if a schedule explains every read.
pub fn find(
    dependencies: &Dependencies,
    isolation: Isolation,
    writers: WriterOrder,
    max_steps: u64,
) -> Result<(), NoSchedule> {
    let precedence =
        isolation.precedence(dependencies, writers).ok_or(NoSchedule::Cyclic(vec![]))?;
    let mut search = ScheduleSearch {
        versions: dependencies.versions,
        isolation,
        first_positions: precedence.positions.clone(),
        precedence,
        choices: vec![],
        max_steps,
    };
    search.order_writes(unordered_versions(dependencies))?;
    isolation.replay(dependencies, &search.precedence.order)
}

/// For each key, the committed versions whose order may be unknown. For a list, those are the unread elements.
fn unordered_versions(
    &Dependencies { transactions, versions, objects, .. }: &Dependencies,
) -> Vec<Vec<ValueId>> {
    let mut keys = vec![vec![]; transactions.known.keys.len()];
    for value in transactions.committed().into_iter().flat_map(|(_, committed)| committed.writes())
    {
        let Version { writers, readers, overwriters } = &versions[value];
        if !writers.is_empty()
            && (objects == Objects::Registers || readers.is_empty() && overwriters.is_empty())
        {
            keys[transactions.known.values[value].key].push(value);
        }
    }
    keys
}

impl Isolation {
    /// The node for a transaction's start.
    fn start(self, transaction: usize) -> usize {
        transaction * self.nodes_per_transaction()
    }

    /// The node for a transaction's commit.
    fn commit(self, transaction: usize) -> usize {
        self.start(transaction + 1) - 1
    }

    fn nodes_per_transaction(self) -> usize {
        if self == Isolation::Serial { 1 } else { 2 }
    }

    /// Translates the dependency graph into an order of starts and commits. `None` if it has a forbidden cycle.
    fn precedence(self, dependencies: &Dependencies, writers: WriterOrder) -> Option<Precedence> {
        let graph = dependencies.graph();
        let mut times = vec![usize::MAX; self.start(graph.node_count())];
        let mut edges = vec![];
        for (index, transaction) in dependencies.transactions.all.iter().enumerate() {
            if let (Kind::Ok, Some(completed)) = (transaction.kind, transaction.completed) {
                times[self.commit(index)] = completed;
            }
            edges.extend(
                (self == Isolation::Snapshot).then_some([self.start(index), self.commit(index)]),
            );
        }
        for edge in graph.edge_references() {
            let [from, to] = [edge.source(), edge.target()].map(|node| node.index());
            match edge.weight() {
                Some(Relation::ReadWrite) => edges.push([self.start(from), self.commit(to)]),
                Some(_) => edges.push([self.commit(from), self.start(to)]),
                // A junction forwards both kinds of edge.
                None => edges.extend([
                    [self.start(from), self.start(to)],
                    [self.commit(from), self.commit(to)],
                ]),
            }
        }
        if writers == WriterOrder::Realtime {
            self.order_writers(dependencies.transactions, &mut times, &mut edges);
        }
        Precedence::new(&times, &edges)
    }

    /// Makes each writer start after the writers that had completed by then. To avoid an edge for every pair, this adds
    /// a chain of nodes, one for each completion.
    fn order_writers(
        self,
        transactions: &Transactions,
        times: &mut Vec<usize>,
        edges: &mut Vec<[usize; 2]>,
    ) {
        let mut events = vec![];
        for (index, transaction) in transactions.committed() {
            if transaction.writes().next().is_some() {
                let completed = transaction.completed.filter(|_| transaction.kind == Kind::Ok);
                events.push([transaction.invoked, index]);
                events.extend(completed.map(|completed| [completed, index]));
            }
        }
        events.sort();
        let mut latest = None;
        for [event, index] in events {
            if event == transactions.all[index].invoked {
                edges.extend(latest.map(|latest| [latest, self.start(index)]));
            } else {
                let node = times.len();
                times.push(event);
                edges.push([self.commit(index), node]);
                edges.extend(latest.replace(node).map(|previous| [previous, node]));
            }
        }
    }

    /// Executes a schedule, and compares every read with its recorded result.
    fn replay(self, dependencies: &Dependencies, schedule: &[usize]) -> Result<(), NoSchedule> {
        let Dependencies { transactions, objects, .. } = *dependencies;
        let committed = transactions.committed();
        // The values that have been written to each key, in order.
        let mut written: Vec<Vec<ValueId>> = vec![vec![]; transactions.known.keys.len()];
        for &node in schedule {
            let index = node / self.nodes_per_transaction();
            if committed.binary_search_by_key(&index, |(index, _)| *index).is_err() {
                continue;
            }
            let transaction = &transactions.all[index];
            for step in transaction.steps() {
                let values = &mut written[step.key];
                match &step.access {
                    Access::Write(value) => values.push(*value),
                    Access::Read(shown)
                        if node == self.start(index) && transaction.kind == Kind::Ok =>
                    {
                        let hidden = if objects == Objects::Lists {
                            0
                        } else {
                            values.len().saturating_sub(1)
                        };
                        let shown =
                            shown.iter().filter(|value| !transactions.known.is_initial(**value));
                        if shown.ne(&values[hidden..]) {
                            return Err(NoSchedule::Unexplained(index));
                        }
                    }
                    Access::Read(_) => {}
                }
            }
            // Until the commit, only the transaction itself sees its writes.
            for value in transaction.writes().filter(|_| node != self.commit(index)) {
                written[transactions.known.values[value].key].pop();
            }
        }
        Ok(())
    }
}

/// A guessed or inferred order of two writes. Its index among all choices labels its edges.
#[derive(Default)]
struct WriteChoice {
    pair: WritePair,
    /// The guesses that this choice depends on. A guess depends on itself.
    guesses: Vec<usize>,
    /// The choices on the cycle from which this choice was inferred.
    causes: Vec<usize>,
    /// The choices that depend on this guess.
    dependents: Vec<usize>,
    is_retracted: bool,
}

struct ScheduleSearch<'a> {
    versions: &'a [Version],
    isolation: Isolation,
    precedence: Precedence,
    /// Each node's position before the first choice.
    first_positions: Vec<usize>,
    choices: Vec<WriteChoice>,
    max_steps: u64,
}

impl ScheduleSearch<'_> {
    /// Makes choices until the schedule explains all consecutive versions of every key.
    fn order_writes(&mut self, mut keys: Vec<Vec<ValueId>>) -> Result<(), NoSchedule> {
        let mut has_changed = true;
        while take(&mut has_changed) {
            for versions in &mut keys {
                self.precedence.work += versions.len() as u64;
                versions.sort_by_key(|version| self.precedence.positions[self.commit(*version)]);
                for (&one, &other) in versions.iter().zip(versions.iter().skip(1)) {
                    let holds = |pair| {
                        self.edges(pair).into_iter().all(|edge| self.precedence.is_in_order(edge))
                    };
                    if self.commit(one) != self.commit(other)
                        && !holds([one, other])
                        && !holds([other, one])
                    {
                        has_changed = true;
                        self.guess(self.plausible([one, other]))?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Guesses the order of two writes, and then reverses guesses until no cycle remains.
    fn guess(&mut self, pair: WritePair) -> Result<(), NoSchedule> {
        let mut pending = vec![self.choose(pair, vec![self.choices.len()], vec![])];
        while let Some(choice) = pending.pop() {
            if self.precedence.work / WORK_PER_STEP >= self.max_steps {
                return Err(NoSchedule::GivenUp);
            }
            if self.choices[choice].is_retracted {
                continue;
            }
            let mut edges = self.edges(self.choices[choice].pair).into_iter();
            let Err(cycle) = edges.try_for_each(|edge| self.precedence.add(edge, choice)) else {
                continue;
            };
            let guesses =
                cycle.iter().flat_map(|cause| self.choices[*cause].guesses.iter().copied());
            let mut guesses: BTreeSet<usize> = guesses.collect_compact();
            let Some(latest) = guesses.pop_last() else { return Err(self.proof(cycle)) };
            self.retract(latest);
            let [earlier, later] = self.choices[latest].pair;
            pending.extend([choice, self.choose([later, earlier], Vec::from_iter(guesses), cycle)]);
        }
        Ok(())
    }

    /// Records a choice, and returns its index. It costs several steps, so that the step limit also bounds the memory.
    fn choose(&mut self, pair: WritePair, guesses: Vec<usize>, causes: Vec<usize>) -> usize {
        let index = self.choices.len();
        self.precedence.work += WORK_PER_STEP * (8 + guesses.len() as u64);
        self.choices.push(WriteChoice { pair, causes, ..WriteChoice::default() });
        guesses.iter().for_each(|guess| self.choices[*guess].dependents.push(index));
        self.choices[index].guesses = guesses;
        index
    }

    /// Removes a guess, and everything that was inferred from it.
    fn retract(&mut self, guess: usize) {
        for choice in take(&mut self.choices[guess].dependents) {
            self.choices[choice].is_retracted = true;
            for [_, to] in self.edges(self.choices[choice].pair) {
                self.precedence.remove(to, choice);
            }
        }
    }

    /// Collects the pairs of the choices on a cycle, and of all their causes.
    fn proof(&mut self, mut causes: Vec<usize>) -> NoSchedule {
        let mut pairs = vec![];
        while let Some(cause) = causes.pop() {
            pairs.push(self.plausible(self.choices[cause].pair));
            causes.append(&mut self.choices[cause].causes);
        }
        pairs.sort();
        pairs.dedup();
        NoSchedule::Cyclic(pairs)
    }

    /// The edges that this order of two writes implies.
    fn edges(&self, [earlier, later]: WritePair) -> Vec<[usize; 2]> {
        let overwriter = self.versions[later].writers[0].transaction;
        let readers =
            self.versions[earlier].readers.iter().filter(|read| read.transaction != overwriter);
        let reads =
            readers.map(|read| [self.isolation.start(read.transaction), self.commit(later)]);
        [[self.commit(earlier), self.isolation.start(overwriter)]]
            .into_iter()
            .chain(reads)
            .collect()
    }

    fn plausible(&self, [one, other]: WritePair) -> WritePair {
        let position = |version| self.first_positions[self.commit(version)];
        if position(one) < position(other) { [one, other] } else { [other, one] }
    }

    /// The node for the commit that created `version`.
    fn commit(&self, version: ValueId) -> usize {
        self.isolation.commit(self.versions[version].writers[0].transaction)
    }
}
