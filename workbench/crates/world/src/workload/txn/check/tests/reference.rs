//! A slow reference checker that follows each model's definition directly. The real checker must
//! agree with it on small random histories.

use std::collections::BTreeSet;

use crate::record::history::Kind;
use crate::workload::txn::check::transaction::{Access, KeyId, Transaction, Transactions, ValueId};
use crate::workload::txn::objects::Objects;

/// For each transaction, a bit mask of its successors.
type Successors = [u8; 8];

/// The edges and anomalies of a history.
pub struct Reference {
    writes: Successors,
    reads: Successors,
    overwritten: Successors,
    processes: Successors,
    times: Successors,
    /// The names of the anomalies that are not cycles.
    anomalies: BTreeSet<&'static str>,
}

/// Which edges must not form a cycle.
#[derive(Clone, Copy)]
enum Acyclic {
    Writes,
    WritesAndReads,
    AtMostOneOverwritten,
    NoTwoOverwrittenInARow,
    All,
}

const COMMITTED: [&str; 5] = ["G1a", "G1b", "dirty-update", "incompatible-order", "future-read"];

/// The non-cycle anomalies that a model forbids, and the edges that must not form a cycle.
fn definition(model: &str) -> (Vec<&'static str>, Acyclic) {
    let mut forbidden = vec!["cyclic-versions", "duplicate-elements"];
    let is_one_of = |models: &[&str]| models.contains(&model);
    if model != "read-uncommitted" {
        forbidden.extend(COMMITTED);
    }
    if is_one_of(&[
        "read-atomic",
        "causal-cerone",
        "prefix",
        "update-atomic",
        "parallel-snapshot-isolation",
        "snapshot-isolation",
        "serializable",
    ]) {
        forbidden.push("internal");
    }
    if is_one_of(&[
        "cursor-stability",
        "update-atomic",
        "parallel-snapshot-isolation",
        "consistent-view",
        "forward-consistent-view",
        "update-serializable",
        "repeatable-read",
        "snapshot-isolation",
        "serializable",
    ]) {
        forbidden.push("lost-update");
    }
    let acyclic = match model {
        "read-uncommitted" => Acyclic::Writes,
        "consistent-view" | "forward-consistent-view" | "update-serializable" => {
            Acyclic::AtMostOneOverwritten
        }
        "snapshot-isolation" => Acyclic::NoTwoOverwrittenInARow,
        "repeatable-read" | "serializable" => Acyclic::All,
        _ => Acyclic::WritesAndReads,
    };
    (forbidden, acyclic)
}

impl Reference {
    /// Finds the edges and anomalies by examining every pair of transactions.
    pub fn new(transactions: &Transactions, objects: Objects) -> Reference {
        let mut reference = Reference {
            writes: Successors::default(),
            reads: Successors::default(),
            overwritten: Successors::default(),
            processes: Successors::default(),
            times: Successors::default(),
            anomalies: BTreeSet::new(),
        };
        for (a, first) in transactions.all.iter().enumerate() {
            for (b, second) in transactions.all.iter().enumerate() {
                if first.kind == Kind::Ok && first.completed < Some(second.invoked) {
                    reference.times[a] |= 1 << b;
                    if first.process == second.process && second.kind == Kind::Ok {
                        reference.processes[a] |= 1 << b;
                    }
                }
            }
        }
        match objects {
            Objects::Registers => reference.registers(transactions),
            Objects::Lists => reference.lists(transactions),
        }
        reference
    }

    /// Whether a history satisfies a model.
    pub fn satisfies(&self, model: &str) -> bool {
        let (model, order) = match model {
            "strict-serializable" => ("serializable", self.times),
            _ => match (model.strip_prefix("strong-session-"), model.strip_prefix("strong-")) {
                (Some(model), _) => (model, self.processes),
                (None, Some(model)) => (model, self.times),
                (None, None) => (model, Successors::default()),
            },
        };
        let (forbidden, acyclic) = definition(model);
        if forbidden.iter().any(|name| self.anomalies.contains(name)) {
            return false;
        }
        // A self-loop counts only inside a component with other transactions.
        let reach = closure(union([self.writes, self.reads, self.overwritten, order]));
        let inside = |relation: Successors| {
            let component = |a: usize| {
                let both = (0..reach.len()).filter(|b| has(&reach, a, *b) && has(&reach, *b, a));
                let component: Vec<usize> = both.collect();
                let is_large = component.iter().any(|b| *b != a);
                component.into_iter().filter(|_| is_large).fold(0, |all, b| all | 1 << b)
            };
            std::array::from_fn(|a| relation[a] & component(a))
        };
        let overwritten = inside(self.overwritten);
        let flow = inside(union([self.writes, self.reads, order]));
        let has_cycle = |relation| (0..reach.len()).any(|a| has(&closure(relation), a, a));
        !match acyclic {
            Acyclic::Writes => has_cycle(inside(union([self.writes, order]))),
            Acyclic::WritesAndReads => has_cycle(flow),
            Acyclic::AtMostOneOverwritten => {
                let reach = closure(flow);
                let mut pairs =
                    (0..reach.len()).flat_map(|a| (0..reach.len()).map(move |b| (a, b)));
                has_cycle(flow) || pairs.any(|(a, b)| has(&overwritten, a, b) && has(&reach, b, a))
            }
            Acyclic::NoTwoOverwrittenInARow => {
                let after = |next: u8| {
                    (0..8).filter(|b| next & 1 << b != 0).fold(0, |all, b| all | overwritten[b])
                };
                has_cycle(union([flow, flow.map(after)]))
            }
            Acyclic::All => has_cycle(union([flow, overwritten])),
        }
    }
}

fn has(relation: &Successors, a: usize, b: usize) -> bool {
    relation[a] & 1 << b != 0
}

fn union<const N: usize>(all: [Successors; N]) -> Successors {
    std::array::from_fn(|a| all.iter().fold(0, |union, relation| union | relation[a]))
}

/// The transitive closure.
fn closure(mut relation: Successors) -> Successors {
    for via in 0..relation.len() {
        for from in 0..relation.len() {
            if has(&relation, from, via) {
                relation[from] |= relation[via];
            }
        }
    }
    relation
}

/// The reads of a transaction, in order: their indices, keys and results.
fn reads(transaction: &Transaction) -> Vec<(usize, KeyId, &[ValueId])> {
    let steps = transaction.steps().iter().enumerate();
    let reads = steps.filter_map(|(index, step)| match &step.access {
        Access::Read(shown) => Some((index, step.key, &**shown)),
        Access::Write(_) => None,
    });
    reads.collect()
}

/// The writes of a transaction, in order: their indices, keys and values.
fn writes(transaction: &Transaction) -> Vec<(usize, KeyId, ValueId)> {
    let steps = transaction.steps().iter().enumerate();
    let writes = steps.filter_map(|(index, step)| match &step.access {
        Access::Read(_) => None,
        Access::Write(value) => Some((index, step.key, *value)),
    });
    writes.collect()
}

/// Whether a transaction writes `value`, and later writes the same key again.
fn overwrites_itself(transaction: &Transaction, value: ValueId) -> bool {
    let writes = writes(transaction);
    let write = writes.iter().find(|(_, _, written)| *written == value);
    write.is_some_and(|(at, key, _)| {
        writes.iter().any(|(later, other, _)| later > at && other == key)
    })
}

/// The result of a transaction's first read of `key`, if it comes before a write of `key`.
fn read_before_write(transaction: &Transaction, key: KeyId) -> Option<&[ValueId]> {
    let (write, ..) = *writes(transaction).iter().find(|(_, written, _)| *written == key)?;
    let reads = reads(transaction);
    reads.iter().find(|(at, read, _)| *read == key && *at < write).map(|(_, _, shown)| *shown)
}

impl Reference {
    /// Finds the anomalies that apply to both registers and lists.
    fn single_reads(&mut self, transactions: &Transactions, part: fn(&[ValueId]) -> &[ValueId]) {
        for (index, reader) in transactions.ok() {
            let others = transactions.all.iter().enumerate().filter(|(other, _)| *other != index);
            for (_, writer) in others {
                for (_, _, shown) in reads(reader) {
                    let is_written = |value: &ValueId| {
                        writes(writer).iter().any(|(_, _, written)| written == value)
                    };
                    if writer.kind == Kind::Fail && shown.iter().any(is_written) {
                        self.anomalies.insert("G1a");
                    }
                    if part(shown).iter().any(|value| overwrites_itself(writer, *value)) {
                        self.anomalies.insert("G1b");
                    }
                }
                for key in 0..transactions.known.keys.len() {
                    let both =
                        [reader, writer].map(|transaction| read_before_write(transaction, key));
                    if writer.kind == Kind::Ok && both[0].is_some() && both[0] == both[1] {
                        self.anomalies.insert("lost-update");
                    }
                }
            }
        }
    }

    fn registers(&mut self, transactions: &Transactions) {
        self.single_reads(transactions, |shown| shown);
        let known = &transactions.known;
        let first_read = |transaction: &Transaction, key: KeyId| {
            let first = transaction.steps().iter().find(|step| step.key == key)?;
            match &first.access {
                Access::Read(shown) => shown.first().copied(),
                Access::Write(_) => None,
            }
        };
        let last_write = |transaction: &Transaction, key: KeyId| {
            let writes = writes(transaction);
            writes.iter().rev().find(|(_, written, _)| *written == key).map(|(_, _, value)| *value)
        };
        let mut after = BTreeSet::new();
        for (_, ok) in transactions.ok() {
            for (at, key, shown) in reads(ok) {
                let earlier = ok.steps()[..at].iter().rev().find(|step| step.key == key);
                let expected = earlier.and_then(|step| match &step.access {
                    Access::Read(shown) => shown.first().copied(),
                    Access::Write(value) => Some(*value),
                });
                if expected
                    .is_some_and(|expected| !known.is_initial(expected) && shown != [expected])
                {
                    self.anomalies.insert("internal");
                }
            }
            for key in 0..known.keys.len() {
                if let (Some(read), Some(written)) = (first_read(ok, key), last_write(ok, key)) {
                    after.extend(
                        (read != written && !known.is_initial(read)).then_some((read, written)),
                    );
                }
            }
        }
        let mut closure = after.clone();
        for _ in 0..known.values.len() {
            let longer: Vec<_> = closure
                .iter()
                .flat_map(|(a, b)| {
                    after.iter().filter(move |(from, _)| from == b).map(move |(_, c)| (*a, *c))
                })
                .collect();
            closure.extend(longer);
        }
        let is_circular = closure.iter().any(|(a, b)| a == b);
        if is_circular {
            self.anomalies.insert("cyclic-versions");
        }
        for (a, first) in transactions.ok() {
            for (b, second) in transactions.ok() {
                for key in 0..known.keys.len() {
                    let (read, written) = (first_read(second, key), last_write(second, key));
                    if read.is_some() && last_write(first, key) == read {
                        self.reads[a] |= 1 << b;
                        if written.is_some() && a != b && !is_circular {
                            self.writes[a] |= 1 << b;
                        }
                    }
                    let seen = first_read(first, key);
                    let is_next = seen.is_some_and(|seen| {
                        known.is_initial(seen) || (read == Some(seen) && !is_circular)
                    });
                    if a != b && written.is_some() && is_next {
                        self.overwritten[a] |= 1 << b;
                    }
                }
            }
        }
    }

    fn lists(&mut self, transactions: &Transactions) {
        self.single_reads(transactions, |shown| &shown[shown.len().saturating_sub(1)..]);
        let known = &transactions.known;
        let initial = |key: KeyId| known.keys[key].initial;
        for (_, ok) in transactions.ok() {
            for (at, key, shown) in reads(ok) {
                let different: BTreeSet<_> = shown.iter().collect();
                if different.len() < shown.len() {
                    self.anomalies.insert("duplicate-elements");
                }
                if writes(ok)
                    .iter()
                    .any(|(later, _, element)| *later > at && shown.contains(element))
                {
                    self.anomalies.insert("future-read");
                }
                // The transaction's previous read of this key, and its appends since then.
                let earlier = reads(ok)
                    .into_iter()
                    .rev()
                    .find(|(before, other, _)| *before < at && *other == key);
                let since = earlier.map_or(0, |(before, ..)| before);
                let appended = writes(ok)
                    .into_iter()
                    .filter(|(write, other, _)| (since..at).contains(write) && *other == key);
                let appended: Vec<ValueId> = appended.map(|(_, _, element)| element).collect();
                let fits = match earlier {
                    Some((_, _, list)) if list == [initial(key)] => {
                        appended.is_empty() || shown == appended
                    }
                    Some((_, _, list)) => shown == [list, &appended].concat(),
                    None => shown.ends_with(&appended),
                };
                if !fits {
                    self.anomalies.insert("internal");
                }
            }
        }
        for key in 0..known.keys.len() {
            let of_key = |transaction| {
                reads(transaction).into_iter().filter(move |(_, other, _)| *other == key)
            };
            let lists: BTreeSet<&[ValueId]> = transactions
                .ok()
                .flat_map(|(_, ok)| of_key(ok))
                .map(|(_, _, shown)| shown)
                .filter(|shown| !shown.is_empty() && *shown != [initial(key)])
                .collect();
            for (a, b) in lists.iter().flat_map(|a| lists.iter().map(move |b| (a, b))) {
                if !a.starts_with(b) && !b.starts_with(a) {
                    self.anomalies.insert("incompatible-order");
                }
            }
            let longest =
                lists.iter().max_by_key(|list| (list.len(), **list)).copied().unwrap_or_default();
            let mut order: Vec<ValueId> = vec![initial(key)];
            for element in longest {
                if !order.contains(element) {
                    order.push(*element);
                }
            }
            let wrote = |transaction: &Transaction, element: ValueId| {
                transaction.kind != Kind::Fail
                    && writes(transaction).iter().any(|(_, _, written)| *written == element)
            };
            let writer_kind = |element: ValueId| {
                transactions
                    .all
                    .iter()
                    .find(|transaction| {
                        writes(transaction).iter().any(|(_, _, written)| *written == element)
                    })
                    .map(|transaction| transaction.kind)
            };
            for (index, element) in order.iter().enumerate() {
                let is_ok = |later: &ValueId| writer_kind(*later) == Some(Kind::Ok);
                if writer_kind(*element) == Some(Kind::Fail) && order[index..].iter().any(is_ok) {
                    self.anomalies.insert("dirty-update");
                }
            }
            for (a, first) in transactions.all.iter().enumerate() {
                for (b, second) in transactions.all.iter().enumerate().filter(|(b, _)| *b != a) {
                    let seen = |transaction: &Transaction| -> Vec<ValueId> {
                        let is_ok = transaction.kind == Kind::Ok;
                        let reads = reads(transaction)
                            .into_iter()
                            .filter(|(_, other, _)| is_ok && *other == key);
                        reads
                            .map(|(_, _, shown)| shown.last().copied().unwrap_or(initial(key)))
                            .collect()
                    };
                    if seen(second).into_iter().any(|element| wrote(first, element)) {
                        self.reads[a] |= 1 << b;
                    }
                    for (_, other, element) in writes(second) {
                        if other != key || second.kind == Kind::Fail {
                            continue;
                        }
                        let before = match order.iter().position(|ordered| *ordered == element) {
                            Some(index) => order[index - 1],
                            None => order[order.len() - 1],
                        };
                        if wrote(first, before) {
                            self.writes[a] |= 1 << b;
                        }
                        if seen(first).contains(&before) {
                            self.overwritten[a] |= 1 << b;
                        }
                    }
                }
            }
        }
    }
}
