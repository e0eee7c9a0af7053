//! Formats the evidence for an anomaly in the same way as Elle, the transaction checker that Maelstrom uses.

use super::anomaly::{Anomaly, TransactionOrder};
use super::evidence::{Dependency, Evidence};
use super::graph::Relation;
use super::transaction::{Access, KeyId, MicroOperation, StepId, Transactions, ValueId};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::jepsen::{operation, steps};
use crate::workload::txn::objects::Objects;

pub struct Writer<'a> {
    pub nodes: &'a NodeNames,
    pub history: &'a History,
    pub transactions: &'a Transactions,
    pub objects: Objects,
}

impl Writer<'_> {
    /// Formats one example of `anomaly` for `results.edn`.
    pub fn write(&self, anomaly: Anomaly, evidence: &Evidence) -> Edn {
        let kind = || Edn::keyword(anomaly.name());
        match evidence {
            Evidence::Certain => Edn::map([("type", kind())]),
            Evidence::NeverShown { writer, reader } => {
                let [writer, reader] = [*writer, *reader].map(|node| Edn::from(&self.nodes[node]));
                Edn::map([("writer", writer), ("reader", reader)])
            }
            Evidence::Cycle(links) => {
                let closed = links.iter().chain(links.first());
                let cycle = closed.map(|link| self.transaction(link.before.transaction));
                let steps = links.iter().map(|link| self.link(link));
                let (cycle, steps) = (Edn::Vector(cycle.collect()), Edn::list(steps));
                Edn::map([("cycle", cycle), ("steps", steps), ("type", kind())])
            }
            Evidence::Seen { read, value, writer } => {
                let entry = self.read(read).with([("writer", self.transaction(*writer))]);
                match self.objects {
                    Objects::Registers => entry,
                    Objects::Lists => entry.with([("element", self.value(*value))]),
                }
            }
            Evidence::Unexpected { read, expected, is_end } => {
                let before = is_end.then(|| Edn::from("...")).into_iter();
                let expected = match self.objects {
                    Objects::Registers => self.value(expected[0]),
                    Objects::Lists => Edn::Vector(before.chain(self.values(expected)).collect()),
                };
                self.read(read).with([("expected", expected)])
            }
            Evidence::Altered(transaction) => Edn::map([("op", self.transaction(*transaction))]),
            Evidence::Unwritten(read) => self.read(read),
            Evidence::Missing { read, writer, .. } => {
                self.read(read).with([("writer", self.transaction(*writer))])
            }
            Evidence::Diverged { key, reads } => {
                Edn::map([("key", self.key(*key)), ("final-reads", self.final_reads(reads))])
            }
            Evidence::LostWrite { key, lost, reads, .. } => Edn::map([
                ("key", self.key(*key)),
                ("writer", self.transaction(lost.transaction)),
                ("final-reads", self.final_reads(reads)),
            ]),
            Evidence::Early { read, element } => {
                self.read(read).with([("element", self.value(*element))])
            }
            Evidence::Collision { key, value, transactions } => Edn::map([
                ("key", self.key(*key)),
                ("value", self.shown(*key, value)),
                ("txns", self.all(transactions)),
            ]),
            Evidence::Versions { key, values } => Edn::map([
                ("key", self.key(*key)),
                ("scc", Edn::Set(self.values(values).collect())),
                ("sources", Edn::Vector(["initial-state", "wfr-keys"].map(Edn::keyword).into())),
            ]),
            Evidence::Repeated { read, element, count } => {
                let counts = [(self.value(*element), Edn::from(*count))];
                self.read(read).with([("duplicates", Edn::Map(counts.into()))])
            }
            Evidence::Lists { key, lists } => {
                let lists = lists.iter().map(|list| self.shown(*key, list));
                Edn::map([("key", self.key(*key)), ("values", Edn::Vector(lists.collect()))])
            }
            Evidence::Kept { key, values, writers } => Edn::map([
                ("key", self.key(*key)),
                ("values", Edn::Vector(self.values(values).collect())),
                ("txns", self.all(writers)),
            ]),
        }
    }

    /// Formats a transaction as Jepsen does: as its completion event, or as its invocation if it never completed.
    fn transaction(&self, transaction: usize) -> Edn {
        let transaction = &self.transactions.all[transaction];
        let event = transaction.completed.unwrap_or(transaction.invoked);
        let event = &self.history.events()[event];
        operation(event, steps(event))
    }

    fn all(&self, transactions: &[usize]) -> Edn {
        Edn::Vector(transactions.iter().map(|index| self.transaction(*index)).collect())
    }

    fn link(&self, link: &Dependency) -> Edn {
        let kind = match link.relation {
            Relation::WriteRead => "wr",
            Relation::WriteWrite => "ww",
            Relation::ReadWrite => "rw",
            Relation::Ordered(TransactionOrder::Process) => "process",
            Relation::Ordered(TransactionOrder::Realtime) => "realtime",
        };
        let kind = Edn::map([("type", Edn::keyword(kind))]);
        if matches!(link.relation, Relation::Ordered(_)) {
            return kind;
        }
        let [before, after] =
            [link.before, link.after].map(|step| self.transactions.micro_operation(step));
        let known = &self.transactions.known;
        let version = match &before.access {
            Access::Read(shown) => known.version(before.key, shown),
            Access::Write(value) => *value,
        };
        let entry = kind.with([("key", self.key(before.key)), ("value", self.value(version))]);
        let entry = entry.with(after.written().map(|value| ("value'", self.value(value))));
        let ids = [("a-mop-index", link.before), ("b-mop-index", link.after)];
        entry.with(ids.map(|(name, id)| (name, Edn::from(id.step))))
    }

    /// Formats a read as `:mop` (micro-operation), with its transaction as `:op`.
    fn read(&self, read: &StepId) -> Edn {
        let step = self.transactions.micro_operation(*read);
        let shown = self.shown(step.key, step.shown().unwrap_or_default());
        let step = Edn::Vector(vec![Edn::keyword("r"), self.key(step.key), shown]);
        Edn::map([("op", self.transaction(read.transaction)), ("mop", step)])
    }

    fn final_reads(&self, reads: &[StepId]) -> Edn {
        let returned = reads.iter().map(|read| {
            let node = &self.nodes[self.transactions.all[read.transaction].node];
            let MicroOperation { key, access } = self.transactions.micro_operation(*read);
            let Access::Read(shown) = access else { return (node, Edn::Nil) };
            (node, self.shown(*key, shown))
        });
        Edn::Map(returned.map(|(node, shown)| (Edn::from(node), shown)).collect())
    }

    fn shown(&self, key: KeyId, shown: &[ValueId]) -> Edn {
        match self.objects {
            Objects::Lists if shown != [self.transactions.known.keys[key].initial] => {
                Edn::Vector(self.values(shown).collect())
            }
            _ => shown.first().map_or(Edn::Nil, |value| self.value(*value)),
        }
    }

    fn key(&self, key: KeyId) -> Edn {
        Edn::from(&self.transactions.known.keys[key].name)
    }

    fn value(&self, value: ValueId) -> Edn {
        Edn::from(&self.transactions.known.values[value].name)
    }

    fn values(&self, values: &[ValueId]) -> impl Iterator<Item = Edn> {
        values.iter().map(|value| self.value(*value))
    }
}
