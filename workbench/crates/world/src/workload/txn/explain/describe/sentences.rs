//! The sentences for each kind of evidence.
//!
//! `named` lists the transactions that the explanation shows. The sentences call them T1, T2 and so on.

use super::Explainer;
use crate::text::{MAX_LISTED, counted, joined, listed};
use crate::workload::explanation::not_shown;
use crate::workload::txn::check::anomaly::Anomaly;
use crate::workload::txn::check::evidence::{Dependency, Evidence};
use crate::workload::txn::check::transaction::{Access, KeyId, MicroOperation, StepId, ValueId};
use crate::workload::txn::objects::Objects;

impl Explainer<'_> {
    /// Says what `evidence` shows. Returns `None` if it holds no example.
    pub(super) fn sentences(
        &self,
        anomaly: Anomaly,
        evidence: &Evidence,
        named: &[usize],
    ) -> Option<Vec<String>> {
        Some(match evidence {
            Evidence::Certain => return None,
            Evidence::Cycle(links) => self.cycle(links, named),
            Evidence::Seen { read, value, writer } => {
                vec![self.forbidden_read(anomaly, *read, *value, *writer)]
            }
            Evidence::Unexpected { read, expected, is_end } => {
                vec![self.unexpected_read(*read, expected, *is_end)]
            }
            Evidence::Early { read, element } => vec![self.early_read(*read, *element)],
            Evidence::Collision { key, value, transactions } => {
                self.collision(*key, value, transactions, named)
            }
            Evidence::Versions { key, values } => vec![self.cyclic_versions(*key, values)],
            Evidence::Repeated { read, element, .. } => {
                vec![self.repeated_element(*read, *element)]
            }
            Evidence::Lists { key, lists } => vec![self.incompatible_lists(*key, lists, named)],
            Evidence::Kept { key, values, .. } => vec![self.dirty_update(*key, values)],
            Evidence::Altered(transaction) => self.altered(*transaction),
            Evidence::Unwritten(read) => vec![self.unwritten_value(*read)],
            Evidence::Missing { read, since, .. } => vec![format!(
                "T1 {}, though T2 had written it, and this node could have known since {since}",
                self.did(*read)
            )],
            Evidence::NeverShown { writer, reader } => vec![format!(
                "{} returned many values, but none that {} had written",
                &self.nodes[*reader], &self.nodes[*writer]
            )],
            Evidence::Diverged { reads, .. } => {
                vec![format!("In the end, {}", self.final_values(reads, named))]
            }
            Evidence::LostWrite { lost, known, reads, .. } => {
                self.missing_from_final_reads(*lost, *known, reads, named)
            }
        })
    }

    /// A sentence for each dependency that starts at a named transaction, and a count of the rest.
    fn cycle(&self, links: &[Dependency], named: &[usize]) -> Vec<String> {
        let mut sentences = vec![];
        for link in links.iter().take(named.len()) {
            let before = name_of(named, link.before.transaction);
            let after = name_of(named, link.after.transaction);
            sentences.push(self.dependency(link, &before, &after));
        }
        sentences.extend(not_shown(links.len() - named.len(), "more transaction"));
        sentences
    }

    /// Describes a read of an aborted, intermediate or misordered `value`, which the transaction `writer` wrote.
    fn forbidden_read(
        &self,
        anomaly: Anomaly,
        read: StepId,
        value: ValueId,
        writer: usize,
    ) -> String {
        let is_own_write = read.transaction == writer;
        let read = self.did(read);
        if is_own_write {
            return format!(
                "T1 {read}; its request overwrites that value, but its reply omits the write"
            );
        }

        let value = self.value(value);
        let wrote = self.wrote();
        match anomaly {
            Anomaly::AbortedRead => {
                format!("T1 {read}; T2 {wrote} {value}, but {}", self.failure_of(writer))
            }
            Anomaly::MisorderedAppend => format!(
                "T1 {read}; the element that T2 appended before {value} is missing or comes later"
            ),
            _ => format!("T1 {read}; T2 {wrote} {value}, but then wrote to the key again"),
        }
    }

    /// How a transaction has failed: `n0 answered error 11, a definite error`.
    fn failure_of(&self, transaction: usize) -> String {
        let transaction = &self.transactions.all[transaction];
        let completion = transaction.completed.map(|index| &self.history.events()[index]);
        match completion.and_then(|event| event.failure.as_ref()) {
            Some(failure) if failure.is_definite() && !self.notation.is_imported() => {
                format!(
                    "{} answered {}, a definite error",
                    &self.nodes[transaction.node],
                    failure.name()
                )
            }
            _ => "had failed".to_owned(),
        }
    }

    fn unexpected_read(&self, read: StepId, expected: &[ValueId], is_end: bool) -> String {
        let expected = self.shown(self.transactions.micro_operation(read).key, expected);
        let end = if is_end { "a list that ends with " } else { "" };
        format!("T1 {}, but its own earlier reads and writes imply {end}{expected}", self.did(read))
    }

    fn early_read(&self, read: StepId, element: ValueId) -> String {
        let element = self.value(element);
        format!("T1 {}, and {} {element} only after that", self.did(read), self.wrote())
    }

    /// Describes `transactions` that each read the same `value` of a key, and then wrote to that key.
    fn collision(
        &self,
        key: KeyId,
        value: &[ValueId],
        transactions: &[usize],
        named: &[usize],
    ) -> Vec<String> {
        let names = joined((1..=named.len()).map(|number| format!("T{number}")), "and");
        let value = self.shown(key, value);
        let key = self.key(key);
        let wrote = self.wrote();
        let others = if transactions.len() == 2 { "the other" } else { "the others" };
        let mut sentences = vec![format!(
            "{names} each read {key} = {value} and then {wrote} to it, without seeing what {others} {wrote}"
        )];

        let unnamed = transactions.len() - named.len();
        if unnamed > 0 {
            sentences.push(format!("{} did the same", counted(unnamed, "more transaction")));
        }
        sentences
    }

    fn cyclic_versions(&self, key: KeyId, values: &[ValueId]) -> String {
        let values = values.iter().map(|value| self.value(*value));
        let values = if values.len() > MAX_LISTED { listed(values) } else { joined(values, "and") };
        let key = self.key(key);
        format!(
            "The values {values} of {key} follow each other in a circle: each was written by a transaction that had read another of them"
        )
    }

    fn repeated_element(&self, read: StepId, element: ValueId) -> String {
        format!("T1 {}, which has {} more than once", self.did(read), self.value(element))
    }

    fn incompatible_lists(&self, key: KeyId, lists: &[Vec<ValueId>; 2], named: &[usize]) -> String {
        let [first, second] = lists.each_ref().map(|list| self.shown(key, list));
        let key = self.key(key);
        let other = if named.len() == 1 { "also" } else { "T2" };
        format!(
            "T1 read {key} = {first} and {other} read {second}: neither is a prefix of the other"
        )
    }

    fn dirty_update(&self, key: KeyId, values: &[ValueId]) -> String {
        let values = self.shown(key, values);
        let key = self.key(key);
        format!("{key} holds {values}: T1, which had failed, appended the first, and T2 the last")
    }

    /// Describes a read of a value that no client wrote. For an imported list, names the elements in question.
    fn unwritten_value(&self, read: StepId) -> String {
        if self.objects != Objects::Lists || !self.notation.is_imported() {
            return format!("T1 {}, which nobody had written", self.did(read));
        }

        let known = &self.transactions.known;
        let list = self.transactions.micro_operation(read).shown().unwrap_or_default();
        let unwritten = list.iter().filter(|element| known.values[**element].writer.is_none());
        let unwritten = listed(unwritten.map(|element| self.value(*element)));
        format!("T1 {}, but nobody had appended {unwritten}", self.did(read))
    }

    /// Describes the acknowledged write `lost`, which the final `reads` don't show. `proof` is an earlier step, which
    /// rules out that the write was merely overwritten.
    fn missing_from_final_reads(
        &self,
        lost: StepId,
        proof: Option<StepId>,
        reads: &[StepId],
        named: &[usize],
    ) -> Vec<String> {
        let writer = name_of(named, lost.transaction);
        let wrote = self.did(lost);
        let ending = format!("yet in the end, {}", self.final_values(reads, named));
        let Some(proof) = proof else {
            return vec![format!("{writer} {wrote}, and was acknowledged; {ending}")];
        };

        let did = self.did(proof);
        if proof.transaction == lost.transaction {
            return vec![format!("{writer} {did}, and after that {wrote}; {ending}")];
        }

        let earlier = name_of(named, proof.transaction);
        let node = &self.nodes[self.transactions.all[lost.transaction].node];
        vec![
            format!("{writer} {wrote} at {node}, after {earlier} {did} there"),
            format!("{writer} was acknowledged; {ending}"),
        ]
    }

    /// Describes final reads: `n0 returns key 5 = 2, written by T1, and n1 returns key 5 = null`.
    fn final_values(&self, reads: &[StepId], named: &[usize]) -> String {
        let transactions = self.transactions;
        let mut values: Vec<(&MicroOperation, StepId, Vec<String>)> = vec![];
        for read in reads {
            let returned = transactions.micro_operation(*read);
            let node = self.nodes[transactions.all[read.transaction].node].to_owned();
            match values.iter_mut().find(|(other, ..)| *other == returned) {
                Some((.., nodes)) => nodes.push(node),
                None => values.push((returned, *read, vec![node])),
            }
        }
        let values = values.into_iter().map(|(MicroOperation { key, access }, read, nodes)| {
            let Access::Read(shown) = access else { return String::new() };
            let returns = if nodes.len() == 1 { "returns" } else { "return" };
            let (nodes, value) = (joined(nodes.into_iter(), "and"), self.shown(*key, shown));
            let writer = transactions.writer(read).filter(|_| self.objects == Objects::Registers);
            let writer = writer.map(|writer| format!(", written by {}", name_of(named, writer)));
            format!("{nodes} {returns} {} = {value}{}", self.key(*key), writer.unwrap_or_default())
        });
        values.collect::<Vec<_>>().join(", and ")
    }
}

/// The name of a transaction in the sentences, such as `T1`.
fn name_of(named: &[usize], transaction: usize) -> String {
    let index = named.iter().position(|named| *named == transaction);
    index.map_or_else(|| "another".to_owned(), |index| format!("T{}", index + 1))
}
