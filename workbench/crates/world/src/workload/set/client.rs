//! The clients of the workloads that add values to a set and read them back.

use std::cell::Cell;
use std::rc::Rc;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::value::RawValue;
use serde_json::{Value as Json, json};

use crate::json::fields::Fields;
use crate::record::history::{Failure, History, Kind, Value};
use crate::record::value_set::ValueSet;
use crate::time::Time;
use crate::workload::client::{fields, read_as, unreadable};
use crate::workload::session::{FinalRead, without_value};
use crate::workload::{Client, ClientStep, FinalOperations, MalformedReply, Request, Session};

/// The operation by which clients add the values 0, 1, 2, … in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ValueOperation {
    /// The operation's name, which is also the request's type: `broadcast`.
    pub f: &'static str,
    /// The field of the request that holds the value.
    pub field: &'static str,
    /// The operation as a past participle, for use in sentences: `broadcast` or `added`.
    pub done: &'static str,
}

impl ValueOperation {
    /// The value that a client's request adds, if any.
    pub fn value_in(&self, body: &RawValue) -> Option<usize> {
        let body = Fields::of(body).ok()?;
        let value = body.is("type", self.f).then(|| body.get(self.field))??;
        value.get().parse().ok()
    }
}

/// A workload whose clients add values to a set and read them back.
#[derive(Debug, Clone, Copy)]
pub struct ValuesWorkload {
    /// Maelstrom's name for the workload.
    pub name: &'static str,
    /// The names of the workload's operations, as they appear in the history.
    pub operations: &'static [&'static str],
    /// Whether nodes receive a topology before the workload starts.
    pub has_topology: bool,
    /// If true, every failed operation counts as indeterminate, even after a definite error. This matches Maelstrom.
    pub is_always_in_doubt: bool,
    /// The field of `read_ok` that holds the list of values.
    pub list: &'static str,
    /// The operation that adds a value.
    pub values: ValueOperation,
}

/// Generates adds and reads, equally often. The added values are 0, 1, 2, and so on. Each client is a clone.
#[derive(Clone)]
pub struct ValueSession {
    pub workload: ValuesWorkload,
    pub adds: Rc<AddCounts>,
}

/// The number of adds so far. The session shares it with its clients.
#[derive(Default)]
pub struct AddCounts {
    planned: Cell<usize>,
    /// `None` until a client prepares a request. Programs that drive a client themselves may never do that.
    sent: Cell<Option<usize>>,
}

impl ValueSession {
    fn next_add(&mut self) -> Request {
        let value = self.adds.planned.get();
        self.adds.planned.set(value + 1);
        Request { f: self.workload.values.f, value: Some(json!(value)) }
    }
}

impl Session for ValueSession {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        if rng.random_bool(0.5) {
            return Request::READ;
        }
        self.next_add()
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        if f == "read" {
            return without_value(f, value).map(|()| Request::READ);
        }
        let next = json!(self.adds.planned.get());
        match value.filter(|value| **value != next) {
            None => Ok(self.next_add()),
            Some(value) => Err(format!(
                "clients send 0, 1, 2, … in the order of the steps, so this value must be {next}, not {value}. \
                 You can omit `value`"
            )),
        }
    }

    /// The value is a placeholder, which the client's `prepare` replaces.
    fn probe_of_each_kind(&self, _history: &History, _number: usize) -> Vec<Request> {
        vec![Request { f: self.workload.values.f, value: Some(json!(0)) }]
    }

    fn probes_of_final_kinds(&self) -> Vec<Request> {
        vec![Request::READ]
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(self.clone())
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        Some(Box::new(FinalRead))
    }
}

impl Client for ValueSession {
    /// Renumbers the adds as they are sent, because the checkers expect values to be sent in ascending order. In a
    /// scenario, adds can be sent out of the planned order: while one waits for a free worker, another may overtake it.
    fn prepare(&mut self, request: &mut Request) {
        let mut sent = self.adds.sent.get().unwrap_or(0);
        if let Some(value) = &mut request.value {
            *value = json!(sent);
            sent += 1;
        }
        self.adds.sent.set(Some(sent));
    }

    fn ask(&mut self, request: &Request) -> ClientStep {
        let ValueOperation { f, field, .. } = self.workload.values;
        ClientStep::Send(match &request.value {
            Some(value) => json!({"type": f, (field): value}),
            None => json!({"type": "read"}),
        })
    }

    fn reply(&mut self, request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply> {
        if request.f == self.workload.values.f {
            let [] = fields(reply, &[request.f, "_ok"].concat(), [])?;
            // An acknowledgement has no result. `Value::None` makes the history reuse the invocation's value.
            return Ok(ClientStep::Done(Value::None));
        }
        let list = self.workload.list;
        let [values] = fields(reply, "read_ok", [list])?;
        let issued = self.adds.sent.get().unwrap_or(self.adds.planned.get());
        read_list(list, values, issued).map(ClientStep::Done)
    }

    /// A read changes nothing, so a failed read is `Fail`, unless `is_always_in_doubt` is set.
    fn after_failure(&mut self, request: &Request, failure: &Failure) -> Kind {
        match request.f {
            _ if self.workload.is_always_in_doubt => Kind::Info,
            "read" => Kind::Fail,
            _ => failure.ending(),
        }
    }
}

/// Parses the values in the reply to a read. `issued` is how many values clients have added so far.
/// As in Maelstrom, null counts as an empty list, because Go serialises a nil slice as null.
fn read_list(field: &str, list: &str, issued: usize) -> Result<Value, MalformedReply> {
    if let Some(values) = ValueSet::read_plain(list, issued) {
        return Ok(Value::Set(values));
    }
    let values: Option<Vec<&RawValue>> = read_as(list, format!("\"{field}\" should be an array"))?;
    let values = ValueSet::read(&values.unwrap_or_default(), issued);
    values.map(Value::Set).map_err(|error| unreadable(field, &error))
}
