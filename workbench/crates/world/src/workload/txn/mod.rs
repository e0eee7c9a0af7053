//! The workloads `txn-rw-register` and `txn-list-append`: transactions that read and write several keys.

mod check;
mod client;
mod explain;
mod imported;
mod model;
mod objects;
mod proof;
mod results;
#[cfg(test)]
mod tests;

use self::check::transaction::Transactions;
use self::client::TransactionSession;
pub use self::imported::check_imported;
pub use self::model::Model;
use self::objects::Objects;
use super::CheckedWorkload;
use super::{Input, Session, SessionOptions, Workload};
use crate::edn::Edn;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::record::history::{Event, History};
use crate::record::jepsen;

/// Transactions on registers or on lists.
pub struct Transactional {
    name: &'static str,
    objects: Objects,
}

pub const REGISTERS: Transactional =
    Transactional { name: "txn-rw-register", objects: Objects::Registers };

pub const LISTS: Transactional = Transactional { name: "txn-list-append", objects: Objects::Lists };

impl Workload for Transactional {
    fn name(&self) -> &'static str {
        self.name
    }

    fn operations(&self) -> &'static [&'static str] {
        &["txn"]
    }

    fn flags(&self) -> &'static [&'static str] {
        &[
            "key-count",
            "max-writes-per-key",
            "max-txn-length",
            "min-txn-length",
            "consistency-models",
            "max-search-steps",
            "max-staleness",
            "final-reads",
            "one-final-reader",
            "read-fraction",
        ]
    }

    fn value_to_edn(&self, event: &Event) -> Edn {
        jepsen::steps(event)
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        body.get("txn").and_then(|transaction| JsonValue::read(transaction).ok())
    }

    fn may_elect_leader(&self) -> bool {
        true
    }

    fn has_spread(&self, history: &History) -> bool {
        let transactions = Transactions::of(history, self.objects == Objects::Lists);
        transactions.reads().any(|(read, _, values)| {
            let reader = transactions.all[read.transaction].node;
            let mut writers =
                values.iter().filter_map(|value| transactions.known.values[*value].writer);
            writers.any(|writer| transactions.all[writer].node != reader)
        })
    }

    fn session(&self, options: &SessionOptions) -> Box<dyn Session> {
        Box::new(TransactionSession::new(self.objects, options))
    }

    fn check(&self, input: &Input) -> CheckedWorkload {
        proof::add(check::check(self.objects, input, false), input)
    }

    fn check_scenario(&self, input: &Input) -> CheckedWorkload {
        proof::add(check::check(self.objects, input, true), input)
    }
}
