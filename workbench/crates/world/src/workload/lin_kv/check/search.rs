//! Runs the search for a linearization on the operations of one key, and translates its result.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use foldhash::fast::FixedState;
use indexmap::IndexMap;

use super::key_history::{KeyAction, KeyOperation};
use crate::checker::linearizability::{Call, CallKind, Decision, MAX_ORDERS, search_register};
use crate::compact::CollectCompact;
use crate::json::value::JsonValue;
use crate::record::history::Kind;

/// The number of the value that a key holds before its first write.
const EMPTY: usize = 0;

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
    /// Orders that were valid until `operation` completed, longest first. There are from 1 to [`MAX_ORDERS`].
    pub orders: Vec<Order<'a>>,
}

/// A linearization of the history up to some point.
#[derive(Debug, Clone)]
pub struct Order<'a> {
    /// The operations that took effect.
    pub operations: Vec<usize>,
    /// The key's value after these operations.
    pub held: Option<&'a JsonValue>,
    /// Operations that have started, but have not taken effect yet.
    pub pending: BTreeSet<usize>,
}

/// The operations on one key, with a number in place of each value.
pub struct NumberedKey<'a> {
    pub operations: &'a [KeyOperation<'a>],
    /// One call for each operation.
    pub calls: Vec<Call>,
    /// The number of the key's initial value.
    pub initial: usize,
    /// The value that each number represents.
    pub values: Vec<Option<&'a JsonValue>>,
}

impl<'a> NumberedKey<'a> {
    /// Numbers the values of a key that starts with the value `initial`, or empty.
    pub fn new(operations: &'a [KeyOperation<'a>], initial: Option<&'a JsonValue>) -> Self {
        let mut values = vec![None];
        // Comparing JSON values is slow, and nearly all of them are integers.
        let mut integers = IndexMap::with_hasher(FixedState::default());
        let mut others = BTreeMap::new();
        let mut number = |value: &'a JsonValue| {
            let add = || {
                values.push(Some(value));
                values.len() - 1
            };
            match value.text().parse::<i64>() {
                Ok(integer) => *integers.entry(integer).or_insert_with(add),
                // As in Knossos, an empty key holds null. Only imported histories write or expect null.
                Err(_) if value.text() == "null" => EMPTY,
                Err(_) => *others.entry(value).or_insert_with(add),
            }
        };
        let initial = initial.map_or(EMPTY, &mut number);
        let call = |operation: &'a KeyOperation<'a>| {
            let kind = match &operation.action {
                KeyAction::Read(Some(value)) => CallKind::Read(number(value)),
                KeyAction::Read(None) | KeyAction::ReadNothing => CallKind::Read(EMPTY),
                KeyAction::Write(value) => CallKind::Write(number(value)),
                KeyAction::Cas { from, to } => CallKind::Cas { from: number(from), to: number(to) },
            };
            let start = operation.invocation.index;
            match (operation.ending(), &operation.action) {
                (Kind::Fail, _) | (_, KeyAction::Read(None)) => Call::without_effect(start, kind),
                (Kind::Ok, _) => Call::new(start, Some(operation.end()), kind),
                (Kind::Info | Kind::Invoke, _) => Call::new(start, None, kind),
            }
        };
        let calls = operations.iter().map(call).collect();
        NumberedKey { operations, calls, initial, values }
    }

    /// Searches for a linearization, for at most `max_steps` steps.
    pub fn search(&self, max_steps: u64) -> SearchOutcome<'a> {
        match search_register(&self.calls, self.initial, max_steps) {
            Decision::Linearizable(held) => SearchOutcome::Linearizable(self.values[held]),
            Decision::GivenUp => SearchOutcome::GivenUp,
            Decision::Stuck { rejected, orders } => {
                let end = self.calls[rejected].end;
                let orders = orders.into_iter().map(|order| self.order(order, end)).collect();
                SearchOutcome::Stuck(Stuck { operation: rejected, orders: self.extended(orders) })
            }
        }
    }

    /// Completes the description of an order that is valid until the event `end`.
    fn order(&self, operations: Vec<usize>, end: usize) -> Order<'a> {
        let is_running = |index: &usize| {
            let call = self.calls[*index];
            !call.is_optional && (call.start..=call.end).contains(&end)
        };
        let mut pending: BTreeSet<usize> =
            (0..self.calls.len()).filter(is_running).collect_compact();
        for index in &operations {
            pending.remove(index);
        }
        let written = operations.iter().rev().find_map(|index| self.calls[*index].kind.writes());
        Order { operations, held: self.values[written.unwrap_or(self.initial)], pending }
    }

    /// Adds the orders that continue with pending writes, and sorts all orders by length. The search skips writes that
    /// can't help, but Knossos reports them, and they show a reader that no pending write explains the result.
    fn extended(&self, mut orders: Vec<Order<'a>>) -> Vec<Order<'a>> {
        let mut next = 0;
        while next < orders.len() {
            for write in orders[next].pending.clone() {
                if orders.len() < MAX_ORDERS
                    && let Some(new) = self.followed_by(&orders[next], write)
                    && !orders.iter().any(|old| old.held == new.held && old.pending == new.pending)
                {
                    orders.push(new);
                }
            }
            next += 1;
        }
        orders.sort_by_key(|order| Reverse(order.operations.len()));
        orders
    }

    /// `order`, followed by `write` and by the pending reads of its value. `None` if `write` can't come next.
    fn followed_by(&self, order: &Order<'a>, write: usize) -> Option<Order<'a>> {
        let kind = self.calls[write].kind;
        let is_possible = kind.needs().is_none_or(|value| self.values[value] == order.held);
        let written = kind.writes().filter(|_| is_possible)?;
        let reads = order.pending.iter().copied();
        let reads = reads.filter(|index| self.calls[*index].kind == CallKind::Read(written));
        let mut longer = Order { held: self.values[written], ..order.clone() };
        for index in [write].into_iter().chain(reads) {
            longer.pending.remove(&index);
            longer.operations.push(index);
        }
        Some(longer)
    }
}
