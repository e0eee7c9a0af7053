//! Checks transactions on lists in the same way as Elle, the checker that Maelstrom uses. For each key, the longest
//! list that any read returned shows the order in which the elements were appended.

use std::collections::{BTreeMap, BTreeSet};

use super::anomaly::Anomaly;
use super::evidence::{Contradiction, Evidence, Findings};
use super::graph::Version;
use super::reads::{Hidden, collisions, seen};
use super::rules::Rules;
use super::transaction::{Access, KeyId, StepId, Transaction, Transactions, ValueId};
use crate::record::history::Kind;

/// Finds the versions of each list, and all anomalies except cycles.
///
/// Under Maelstrom's rules, fails if a list has an element that no transaction claims to have appended.
pub fn check(transactions: &Transactions, rules: Rules) -> Result<Findings, Contradiction> {
    let lists = lists_read(transactions);
    let mut orders: Vec<Vec<ValueId>> = lists.iter().map(|lists| order(lists)).collect();
    let writers = writers(transactions);
    if rules == Rules::Strict {
        orders.iter_mut().for_each(|order| order.retain(|element| writers[*element].is_some()));
    }
    if let Some(&element) = orders.iter().flatten().find(|element| writers[**element].is_none()) {
        return Err(Contradiction::NeverAppended { element });
    }
    let hidden = Hidden::of(transactions);
    let ok = || transactions.ok();
    let anomalies = vec![
        (Anomaly::IncompatibleOrder, lists.iter().enumerate().filter_map(conflict).collect()),
        (
            Anomaly::DirtyUpdate,
            orders.iter().flat_map(|order| kept(transactions, order, &writers)).collect(),
        ),
        (Anomaly::DuplicateElements, repeated(transactions)),
        (Anomaly::Internal, ok().filter_map(|ok| unexpected(transactions, ok, rules)).collect()),
        (Anomaly::FutureRead, ok().filter_map(early).collect()),
        (Anomaly::AbortedRead, seen(transactions, &hidden.aborted, |elements| elements)),
        (Anomaly::IntermediateRead, seen(transactions, &hidden.intermediate, last)),
        (Anomaly::LostUpdate, collisions(transactions)),
    ];
    Ok(Findings { anomalies, versions: versions(transactions, &orders) })
}

fn last(elements: &[ValueId]) -> &[ValueId] {
    &elements[elements.len().saturating_sub(1)..]
}

/// For each key, the distinct non-empty lists that reads returned, from shortest to longest.
fn lists_read(transactions: &Transactions) -> Vec<Vec<&[ValueId]>> {
    let mut lists = vec![BTreeSet::new(); transactions.known.keys.len()];
    for (_, key, shown) in transactions.reads() {
        if shown.last().is_some_and(|last| !transactions.known.is_initial(*last)) {
            lists[key].insert((shown.len(), shown));
        }
    }
    lists.into_iter().map(|lists| lists.into_iter().map(|(_, list)| list).collect()).collect()
}

/// Finds two reads of a key that disagree on the order of appends, such as `[1, 2]` and `[1, 3]`.
fn conflict((key, lists): (KeyId, &Vec<&[ValueId]>)) -> Option<Evidence> {
    let pair = lists.array_windows().find(|[shorter, longer]| !longer.starts_with(shorter))?;
    Some(Evidence::Lists { key, lists: pair.map(<[ValueId]>::to_vec) })
}

/// The order of a key's appends: the longest list that was read, without duplicates.
fn order(lists: &[&[ValueId]]) -> Vec<ValueId> {
    let mut seen = BTreeSet::new();
    let longest = lists.last().into_iter().copied().flatten();
    longest.copied().filter(|element| seen.insert(*element)).collect()
}

/// The transaction that appended each element. If a transaction succeeded, its appends are taken from its reply.
/// Otherwise they are taken from its request.
fn writers(transactions: &Transactions) -> Vec<Option<usize>> {
    let mut writers = vec![None; transactions.known.values.len()];
    for (index, transaction) in transactions.all.iter().enumerate() {
        for element in transaction.writes() {
            writers[element] = Some(index);
        }
    }
    writers
}

/// The versions of each list. A version is identified by the list's last element, or by null for the empty list.
///
/// `orders` has each key's elements in the order in which reads showed them. An element may have been appended but
/// never read. Such an element is assumed to come after all the elements in `orders`.
fn versions(transactions: &Transactions, orders: &[Vec<ValueId>]) -> Vec<Version> {
    let known = &transactions.known;
    let mut before: Vec<Option<ValueId>> = vec![None; known.values.len()];
    for (key, order) in orders.iter().enumerate() {
        let earlier = [known.keys[key].initial].into_iter().chain(order.iter().copied());
        order.iter().zip(earlier).for_each(|(element, earlier)| before[*element] = Some(earlier));
    }
    let mut versions = vec![Version::default(); known.values.len()];
    for (read, key, shown) in transactions.reads() {
        versions[known.version(key, shown)].readers.push(read);
    }
    for (transaction, possible) in transactions.all.iter().enumerate() {
        if possible.kind == Kind::Fail {
            continue;
        }
        for (step, operation) in possible.steps().iter().enumerate() {
            let Access::Write(element) = operation.access else { continue };
            let latest = orders[operation.key].last().copied();
            let earlier = before[element].or(latest).unwrap_or(known.keys[operation.key].initial);
            let id = StepId { transaction, step };
            versions[element].writers.push(id);
            versions[earlier].overwriters.push(id);
        }
    }
    versions
}

/// Finds dirty updates: an aborted element followed by a committed one.
fn kept(
    transactions: &Transactions,
    order: &[ValueId],
    writers: &[Option<usize>],
) -> Vec<Evidence> {
    let mut cases = vec![];
    let mut aborted: Option<(usize, usize)> = None;
    for (index, element) in order.iter().enumerate() {
        let Some(writer) = writers[*element] else { continue };
        match (transactions.all[writer].kind, aborted) {
            (Kind::Fail, None) => aborted = Some((index, writer)),
            (Kind::Ok, Some((first, by))) => {
                let key = transactions.known.values[*element].key;
                let values = order[first..=index].to_vec();
                cases.push(Evidence::Kept { key, values, writers: [by, writer] });
                aborted = None;
            }
            _ => {}
        }
    }
    cases
}

/// One example for each element that a list has more than once: the first read that shows it.
fn repeated(transactions: &Transactions) -> Vec<Evidence> {
    let mut examples = vec![];
    let mut reported = BTreeSet::new();
    for (read, _, shown) in transactions.reads() {
        let mut counts = BTreeMap::new();
        shown.iter().for_each(|element| *counts.entry(*element).or_insert(0) += 1);
        for (element, count) in counts {
            if count > 1 && reported.insert(element) {
                examples.push(Evidence::Repeated { read, element, count });
            }
        }
    }
    examples
}

/// What a transaction expects a list to contain, given its own earlier reads and appends.
enum ExpectedList {
    /// The transaction read null. Elle then accepts any result from the next read, unless an append comes first.
    Anything,
    Exactly(Vec<ValueId>),
    EndingWith(Vec<ValueId>),
}

/// The first read that contradicts its transaction's earlier reads and appends.
fn unexpected(
    transactions: &Transactions,
    (transaction, ok): (usize, &Transaction),
    rules: Rules,
) -> Option<Evidence> {
    let mut lists: BTreeMap<KeyId, ExpectedList> = BTreeMap::new();
    for (step, operation) in ok.steps().iter().enumerate() {
        let expected = lists.remove(&operation.key);
        let next = match &operation.access {
            Access::Write(element) => {
                let mut expected = expected.unwrap_or(ExpectedList::EndingWith(vec![]));
                match &mut expected {
                    ExpectedList::Anything => expected = ExpectedList::Exactly(vec![*element]),
                    ExpectedList::Exactly(list) | ExpectedList::EndingWith(list) => {
                        list.push(*element)
                    }
                }
                expected
            }
            Access::Read(shown) => {
                let read = StepId { transaction, step };
                let is_null = *shown == [transactions.known.keys[operation.key].initial];
                let shown = if is_null && rules == Rules::Strict { &vec![] } else { shown };
                match expected {
                    Some(ExpectedList::Exactly(expected)) if expected != *shown => {
                        return Some(Evidence::Unexpected { read, expected, is_end: false });
                    }
                    Some(ExpectedList::EndingWith(expected)) if !shown.ends_with(&expected) => {
                        return Some(Evidence::Unexpected { read, expected, is_end: true });
                    }
                    _ if is_null && rules == Rules::Maelstrom => ExpectedList::Anything,
                    _ => ExpectedList::Exactly(shown.clone()),
                }
            }
        };
        lists.insert(operation.key, next);
    }
    None
}

/// Finds the first element that a transaction read before the same transaction appended it.
pub fn early((transaction, ok): (usize, &Transaction)) -> Option<Evidence> {
    let mut seen: BTreeMap<ValueId, usize> = BTreeMap::new();
    ok.steps().iter().enumerate().find_map(|(step, operation)| match &operation.access {
        Access::Read(shown) => {
            for element in shown {
                seen.entry(*element).or_insert(step);
            }
            None
        }
        Access::Write(element) => {
            let read = StepId { transaction, step: *seen.get(element)? };
            Some(Evidence::Early { read, element: *element })
        }
    })
}

/// Finds reads such as `[2]` or `[2, 1]`, where another transaction appended 1 and then 2.
pub fn misordered(transactions: &Transactions) -> Vec<Evidence> {
    // For each element, its writer and that writer's previous append to the key.
    let mut previous = vec![None; transactions.known.values.len()];
    for (writer, transaction) in transactions.committed() {
        let mut latest = BTreeMap::new();
        for element in transaction.writes() {
            let key = transactions.known.values[element].key;
            previous[element] = latest.insert(key, element).map(|earlier| (writer, earlier));
        }
    }
    let cases = transactions.reads().filter_map(|(read, _, shown)| {
        shown.iter().enumerate().find_map(|(index, &value)| {
            let (writer, earlier) = previous[value]?;
            let is_in_order = shown[..index].iter().rev().any(|element| *element == earlier);
            (!is_in_order && writer != read.transaction).then_some(Evidence::Seen {
                read,
                value,
                writer,
            })
        })
    });
    cases.collect()
}
