//! What the workloads share whose clients hand values to the cluster and read them back.

pub mod check;
mod content;
mod copies;
mod incomplete;
mod missing;
mod odd_reads;
mod results;
mod session;
mod set_full;
mod words;

use std::rc::Rc;
use std::sync::Arc;

pub use check::ValuesResults;
pub use copies::SentCopy;
pub use missing::{MissingOn, MissingValue, NodeAt, Proof};
pub use odd_reads::OddReads;
use serde_json::value::RawValue;
pub use set_full::{Element, Outcome, SetFullResults, StaleElement};

use self::session::ValueSession;
use super::{Input, Session, SessionOptions, Workload, WorkloadResults};
use crate::fields::Fields;
use crate::json_key::JsonValue;
use crate::record::history::Value;
use crate::record::value_set::ValueSet;

/// How clients hand the values 0, 1, 2, … to the cluster, in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ValueOperation {
    /// The operation, which is the request's type as well: `broadcast`.
    pub f: &'static str,
    /// The field of the request that holds the value.
    pub field: &'static str,
    /// What was done to the value, in a word for people: `broadcast`.
    pub done: &'static str,
}

impl ValueOperation {
    /// The value that a client's request hands over, if it does.
    pub fn value_in(&self, body: &RawValue) -> Option<usize> {
        let body = Fields::read(body.get()).ok()?;
        let value = body.is("type", self.f).then(|| body.get(self.field))??;
        value.get().parse().ok()
    }
}

/// A workload of values.
#[derive(Debug, Clone, Copy)]
pub struct ValuesWorkload {
    /// Maelstrom's name for it.
    pub name: &'static str,
    /// The names of its operations in the history.
    pub operations: &'static [&'static str],
    /// Whether nodes receive a topology before it begins.
    pub has_topology: bool,
    /// Whether an operation may have happened whatever error it was answered with, as Maelstrom sees it.
    pub is_always_in_doubt: bool,
    /// The field of the reply to a read that holds the list of values.
    pub list: &'static str,
    /// How clients hand over values.
    pub values: ValueOperation,
}

impl Workload for ValuesWorkload {
    fn name(&self) -> &'static str {
        self.name
    }

    fn operations(&self) -> &'static [&'static str] {
        self.operations
    }

    fn values(&self) -> Option<ValueOperation> {
        Some(self.values)
    }

    fn has_topology(&self) -> bool {
        self.has_topology
    }

    fn reread(&self, f: &str, value: &RawValue, never_broadcast: usize) -> Option<Value> {
        match f {
            "read" if value.get().starts_with('[') => {
                elements(serde_json::from_str(value.get()).ok()?, never_broadcast)
            }
            _ => JsonValue::read(value).ok().map(Value::from),
        }
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(ValueSession { workload: *self, next: Rc::default() })
    }

    fn check(&self, input: &Input) -> Arc<dyn WorkloadResults> {
        Arc::new(results::check(self.values, input))
    }
}

/// What a read returned: values that had been broadcast, and then `others`.
fn elements(mut values: Vec<&RawValue>, others: usize) -> Option<Value> {
    let others = values.split_off(values.len().checked_sub(others)?);
    let others = others.into_iter().map(|other| JsonValue::read(other).ok()).collect::<Option<_>>();
    let issued = values.iter().map(|value| value.get().parse().ok());
    Some(Value::Set(ValueSet::of(issued.collect::<Option<Vec<usize>>>()?, others?)))
}
