//! Searches for a linearization: an order in which each operation on a key takes effect between its invocation and its
//! completion.
//!
//! The algorithm is depth-first, just-in-time linearization (Lowe 2017). It goes through the events in order, and
//! postpones every write for as long as possible. If an operation completes but hasn't taken effect yet, the search
//! branches: it tries each pending write in turn. It never explores the same state (a `Configuration`) twice.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::key_history::{KeyAction, KeyOperation};
use crate::compact::{CollectCompact, SortCompact};
use crate::json::value::JsonValue;
use crate::record::history::Kind;

/// The result of the search for a linearization.
#[derive(Debug)]
pub enum SearchOutcome<'a> {
    /// A linearization exists, and leaves the key with this value.
    Linearizable(Option<&'a JsonValue>),
    /// No linearization exists.
    Stuck(Stuck<'a>),
    /// The search reached its step limit.
    GivenUp,
}

/// Where the search got stuck. Operations are indices into the key's history.
#[derive(Debug)]
pub struct Stuck<'a> {
    /// The first successful operation whose result is impossible in every order.
    pub operation: usize,
    /// Orders that were valid until `operation` completed, longest first. There are at most [`MAX_ORDERS`].
    pub orders: Vec<Order<'a>>,
}

/// How many orders a stuck search reports. Knossos, Jepsen's linearizability checker, has the same limit.
const MAX_ORDERS: usize = 10;

/// A linearization of the history up to some point.
#[derive(Debug)]
pub struct Order<'a> {
    /// The operations that took effect.
    pub operations: Vec<usize>,
    /// The key's value after these operations.
    pub held: Option<&'a JsonValue>,
    /// Operations that have started, but have not taken effect yet.
    pub pending: BTreeSet<usize>,
}

/// One possible state of the key and of its running operations. Operations are indices into the key's history.
#[derive(Debug, Clone, Default)]
struct Configuration<'a> {
    held: Option<&'a JsonValue>,
    /// Writes that have started, but have not taken effect yet.
    writes: BTreeSet<usize>,
    /// Reads that have started, but have not taken effect yet.
    reads: BTreeSet<usize>,
    /// Indeterminate writes (writes of unknown outcome) that have taken effect in this configuration.
    spent: BTreeSet<usize>,
    /// How many operations took effect.
    count: usize,
    /// The last operation that took effect, as an index into [`OrderSearch::effects`].
    last: Option<usize>,
}

impl Configuration<'_> {
    /// Whether the search can skip `other`, because every way to continue from `other` also works from `self`.
    fn covers(&self, other: &Configuration) -> bool {
        self.held == other.held
            && self.writes == other.writes
            && self.reads.is_subset(&other.reads)
            && self.spent.is_subset(&other.spent)
    }
}

struct KeyMoment {
    event: usize,
    operation: usize,
    is_end: bool,
}

struct OrderSearch<'a> {
    operations: &'a [KeyOperation<'a>],
    /// Writes of unknown outcome, in the order of their invocations.
    in_doubt: Vec<usize>,
    /// Linked lists that record each configuration's order. An entry is `(operation, index of the previous entry)`.
    effects: Vec<(usize, Option<usize>)>,
}

/// Searches for a linearization of the `operations` on one key, for at most `max_steps` steps.
pub fn search<'a>(operations: &'a [KeyOperation<'a>], max_steps: u64) -> SearchOutcome<'a> {
    let is_in_doubt = |index: &usize| {
        let operation = &operations[*index];
        operation.ending() == Kind::Info && !matches!(operation.action, KeyAction::Read(_))
    };
    let in_doubt = (0..operations.len()).filter(is_in_doubt).collect();
    let mut search = OrderSearch { operations, in_doubt, effects: vec![] };
    let moments = moments(operations);
    // The configurations that the search has already branched from, grouped by completion event.
    let mut seen: BTreeMap<usize, Vec<Configuration>> = BTreeMap::new();
    let mut open = vec![(0, Configuration::default())];
    let mut steps = 0;
    while let Some((index, mut configuration)) = open.pop() {
        steps += 1;
        if steps > max_steps {
            return SearchOutcome::GivenUp;
        }
        let Some(KeyMoment { event, operation, is_end }) = moments.get(index) else {
            return SearchOutcome::Linearizable(configuration.held);
        };
        if !is_end {
            search.start(*operation, &mut configuration);
        } else if configuration.writes.contains(operation)
            || configuration.reads.contains(operation)
        {
            let seen = seen.entry(index).or_default();
            steps += seen.len() as u64;
            if !seen.iter().any(|other| other.covers(&configuration)) {
                let next = search.next(&configuration, *event);
                open.extend(next.into_iter().map(|next| (index, next)));
                seen.push(configuration);
            }
            continue;
        }
        open.push((index + 1, configuration));
    }
    let (index, mut ends) = seen.pop_last().unwrap_or_default();
    ends.sort_compact_by_key(|configuration| Reverse(configuration.count));
    let orders = ends.into_iter().take(MAX_ORDERS).map(|end| search.order(end));
    SearchOutcome::Stuck(Stuck { operation: moments[index].operation, orders: orders.collect() })
}

/// The starts and ends of successful operations, in order. Omits `Read(None)`, which is always legal.
fn moments(operations: &[KeyOperation]) -> Vec<KeyMoment> {
    let mut moments = vec![];
    for (index, operation) in operations.iter().enumerate() {
        if operation.action != KeyAction::Read(None) && operation.ending() == Kind::Ok {
            for (event, is_end) in [(operation.invocation.index, false), (operation.end(), true)] {
                moments.push(KeyMoment { event, operation: index, is_end });
            }
        }
    }
    moments.sort_compact_by_key(|moment| moment.event);
    moments
}

impl<'a> OrderSearch<'a> {
    fn start(&mut self, operation: usize, configuration: &mut Configuration<'a>) {
        if self.operations[operation].action.writes().is_none() {
            configuration.reads.insert(operation);
            self.settle_reads(configuration);
        } else {
            configuration.writes.insert(operation);
        }
    }

    /// Every configuration that results from applying one more write before `event`. The most promising configuration
    /// comes last, because the search tries the last entry first.
    fn next(&mut self, configuration: &Configuration<'a>, event: usize) -> Vec<Configuration<'a>> {
        let operations = self.operations;
        let started =
            self.in_doubt.partition_point(|index| operations[*index].invocation.index < event);
        let unspent =
            self.in_doubt[..started].iter().filter(|index| !configuration.spent.contains(index));
        // Identical indeterminate writes are interchangeable, so try only the first.
        let unspent: BTreeMap<&KeyAction, usize> =
            unspent.rev().map(|index| (&operations[*index].action, *index)).collect_compact();
        let writes = unspent.into_values().chain(configuration.writes.iter().rev().copied());
        writes.filter_map(|write| self.take_effect(write, configuration)).collect()
    }

    fn take_effect(
        &mut self,
        write: usize,
        before: &Configuration<'a>,
    ) -> Option<Configuration<'a>> {
        let held = self.operations[write].action.apply(before.held)?;
        let mut after = Configuration { held, ..before.clone() };
        if !after.writes.remove(&write) {
            after.spent.insert(write);
        }
        self.record(write, &mut after);
        self.settle_reads(&mut after);
        Some(after)
    }

    /// Applies each pending read that matches the key's value. A read changes nothing, so postponing it never helps.
    fn settle_reads(&mut self, configuration: &mut Configuration<'a>) {
        let fits = |read: &usize| self.operations[*read].action.apply(configuration.held).is_some();
        let (fitting, others): (BTreeSet<usize>, _) =
            configuration.reads.iter().partition(|read| fits(read));
        configuration.reads = others;
        fitting.into_iter().for_each(|read| self.record(read, configuration));
    }

    fn record(&mut self, operation: usize, configuration: &mut Configuration) {
        self.effects.push((operation, configuration.last));
        configuration.last = Some(self.effects.len() - 1);
        configuration.count += 1;
    }

    fn order(&self, end: Configuration<'a>) -> Order<'a> {
        let effects = std::iter::successors(end.last, |index| self.effects[*index].1);
        let mut operations: Vec<usize> = effects.map(|index| self.effects[index].0).collect();
        operations.reverse();
        Order { operations, held: end.held, pending: &end.writes | &end.reads }
    }
}
