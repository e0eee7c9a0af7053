//! Checks transactions on registers in the same way as Elle, the checker that Maelstrom uses. Only two facts are known
//! about the order of a key's versions. First, null comes before every other value. Second, if a transaction reads `a`
//! from the key and then writes `b` to it, `a` comes before `b`.

use std::collections::BTreeMap;

use petgraph::algo::kosaraju_scc;
use petgraph::graph::DiGraph;

use super::anomaly::Anomaly;
use super::datum::Datum;
use super::evidence::{Contradiction, Evidence, Findings};
use super::graph::Version;
use super::reads::{Hidden, collisions, seen};
use super::rules::Rules;
use super::transaction::{Access, KeyId, StepId, Transaction, Transactions, ValueId};
use crate::record::history::Kind;

/// Finds the versions of each register, and all anomalies except dependency cycles.
///
/// Fails if a key is not an integer, or if a read returned a value that two transactions both claim to have written.
pub fn check(transactions: &Transactions, rules: Rules) -> Result<Findings, Contradiction> {
    let is_odd = |name: &Datum| !matches!(name, Datum::Integer(_));
    if let Some(key) = transactions.known.keys.iter().position(|key| is_odd(&key.name)) {
        return Err(Contradiction::OddKey { key });
    }
    let (mut versions, orders) = versions(transactions, rules);
    let is_ambiguous = |version: &Version| version.writers.len() > 1 && !version.readers.is_empty();
    if let Some(value) = versions.iter().position(is_ambiguous) {
        return Err(Contradiction::WrittenTwice { value });
    }
    let cycles = cycles(transactions, orders);
    if !cycles.is_empty() {
        // If any key's versions form a cycle, discard every key's version order, except that null still comes first.
        for (value, version) in versions.iter_mut().enumerate() {
            if !transactions.known.is_initial(value) {
                version.overwriters.clear();
            }
        }
    }
    let hidden = Hidden::of(transactions);
    let internal = transactions.ok().filter_map(|ok| unexpected(transactions, ok, rules));
    let anomalies = vec![
        (Anomaly::CyclicVersions, cycles),
        (Anomaly::Internal, internal.collect()),
        (Anomaly::AbortedRead, seen(transactions, &hidden.aborted, |value| value)),
        (Anomaly::IntermediateRead, seen(transactions, &hidden.intermediate, |value| value)),
        (Anomaly::LostUpdate, collisions(transactions)),
    ];
    Ok(Findings { anomalies, versions })
}

/// The accesses to one key that other transactions can affect or observe. Each is `(value, index of the step)`.
#[derive(Default)]
struct External {
    /// The value that the transaction read, if its first access to the key was a read.
    read: Option<(ValueId, usize)>,
    /// The later reads before the transaction's first write.
    rereads: Vec<(ValueId, usize)>,
    /// The last value that the transaction wrote.
    write: Option<(ValueId, usize)>,
}

fn external(transaction: &Transaction) -> BTreeMap<KeyId, External> {
    let mut keys: BTreeMap<KeyId, External> = BTreeMap::new();
    for (step, operation) in transaction.steps().iter().enumerate() {
        let is_first = !keys.contains_key(&operation.key);
        let external = keys.entry(operation.key).or_default();
        match &operation.access {
            Access::Read(_) if transaction.kind != Kind::Ok || external.write.is_some() => {}
            Access::Read(shown) if is_first => {
                external.read = shown.first().map(|value| (*value, step));
            }
            Access::Read(shown) => {
                external.rereads.extend(shown.first().map(|value| (*value, step)))
            }
            Access::Write(value) => external.write = Some((*value, step)),
        }
    }
    keys
}

/// Finds the versions that committed transactions used. Also returns a pair `(a, b)` for each transaction that read a
/// non-null value `a` and overwrote it with `b`.
fn versions(transactions: &Transactions, rules: Rules) -> (Vec<Version>, Vec<(ValueId, ValueId)>) {
    let mut versions = vec![Version::default(); transactions.known.values.len()];
    let mut orders = vec![];
    for (transaction, committed) in rules.committed(transactions) {
        for (key, External { read, rereads, write }) in external(committed) {
            let initial = transactions.known.keys[key].initial;
            let rereads = rereads.into_iter().filter(|_| rules == Rules::Strict);
            for (value, step) in read.into_iter().chain(rereads) {
                versions[value].readers.push(StepId { transaction, step });
            }
            let Some((written, step)) = write else { continue };
            let id = StepId { transaction, step };
            versions[written].writers.push(id);
            if written == initial {
                continue;
            }
            versions[initial].overwriters.push(id);
            if let Some((value, _)) = read.filter(|(value, _)| *value != initial) {
                versions[value].overwriters.push(id);
                orders.push((value, written));
            }
        }
    }
    (versions, orders)
}

fn cycles(transactions: &Transactions, orders: Vec<(ValueId, ValueId)>) -> Vec<Evidence> {
    let graph = DiGraph::<(), (), usize>::from_edges(orders);
    let mut cycles: Vec<Vec<ValueId>> = vec![];
    for values in kosaraju_scc(&graph).into_iter().filter(|values| values.len() > 1) {
        cycles.push(values.into_iter().map(|value| value.index()).collect());
    }
    cycles.iter_mut().for_each(|values| values.sort());
    cycles.sort();
    let key = |values: &[ValueId]| transactions.known.values[values[0]].key;
    cycles.into_iter().map(|values| Evidence::Versions { key: key(&values), values }).collect()
}

/// Finds the first read that contradicts the transaction's own previous read or write of the same key.
fn unexpected(
    transactions: &Transactions,
    (transaction, ok): (usize, &Transaction),
    rules: Rules,
) -> Option<Evidence> {
    let mut latest: BTreeMap<KeyId, ValueId> = BTreeMap::new();
    ok.steps().iter().enumerate().find_map(|(step, operation)| {
        let (value, is_read) = match &operation.access {
            Access::Read(shown) => (*shown.first()?, true),
            Access::Write(value) => (*value, false),
        };
        let expected = latest.insert(operation.key, value).filter(|_| is_read)?;
        let is_excused = rules == Rules::Maelstrom && transactions.known.is_initial(expected);
        let is_unexpected = expected != value && !is_excused;
        let read = StepId { transaction, step };
        is_unexpected.then(|| Evidence::Unexpected {
            read,
            expected: vec![expected],
            is_end: false,
        })
    })
}
