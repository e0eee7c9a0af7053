//! Converts another tool's events to a history that the built-in checkers can read.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use world::names::NodeNames;
use world::record::history::{Failure, History, Kind, OperationId, Value};
use world::text::{ID, cut, listed};
use world::time::Time;
use world::workload::WorkloadKind::{self, LinKv, TxnListAppend, TxnRwRegister};

use super::event::{ForeignEvent, keyword};

/// A history from another tool.
pub struct ImportedHistory {
    pub workload: WorkloadKind,
    pub nodes: NodeNames,
    pub history: History,
    /// Notes for the user about information that the file omits, and about what was assumed instead.
    pub notes: Vec<String>,
}

/// What a first pass over the events has found.
#[derive(Default)]
pub struct Survey {
    has_registers: bool,
    has_transactions: bool,
    has_lists: bool,
    has_invocations: bool,
    /// Whether any register operation has a plain value, rather than `[key value]`.
    has_unkeyed: bool,
    /// Whether any register operation has a value that looks like `[key value]`.
    has_keyed: bool,
    /// Whether the history certainly has only one register. For example, a write of a plain `3` proves this. A value of
    /// `nil` proves nothing, because it could be short for `[key nil]`.
    is_one_register: bool,
    has_untimed: bool,
    /// Whether there is a non-integer key. If so, all keys are numbered, because the checkers need integers.
    has_named_keys: bool,
    first_time: Option<i64>,
    /// Each process's node. If the history doesn't name the node, a name is made up, such as `p3` for process 3.
    nodes: BTreeMap<u64, String>,
}

impl Survey {
    pub fn add(&mut self, event: &ForeignEvent) -> Result<(), String> {
        let ForeignEvent { process, kind, f, value, time, node, .. } = event;
        if *f == "txn" {
            let is_list = |step: &Json| keyword(&step[0]) == "append" || step[2].is_array();
            self.has_transactions = true;
            self.has_named_keys |=
                value.as_array().into_iter().flatten().any(|step| !step[1].is_i64());
            self.has_lists |= value.as_array().is_some_and(|steps| steps.iter().any(is_list));
        } else {
            self.has_registers = true;
            let is_keyed = is_pair(value) && (*f != "cas" || is_pair(&value[1]));
            // A failed operation may have an error in place of its value.
            if matches!(kind, Kind::Invoke | Kind::Ok) {
                self.has_named_keys |= is_keyed && !value[0].is_i64();
                self.has_unkeyed |= !is_keyed;
                self.has_keyed |= is_keyed;
                let is_cas_from_pair = *f == "cas" && is_pair(&value[0]);
                self.is_one_register |= !is_keyed && !value.is_null() || is_cas_from_pair;
            }
        }
        self.has_invocations |= *kind == Kind::Invoke;
        self.has_untimed |= time.is_none();
        self.first_time = self.first_time.or(*time);
        self.nodes.entry(*process).or_insert_with(|| node.clone().unwrap_or(format!("p{process}")));
        match self.has_registers && self.has_transactions {
            true => Err(
                "the history mixes transactions with reads, writes or cas: check them separately"
                    .into(),
            ),
            false => Ok(()),
        }
    }
}

pub struct Converter {
    survey: Survey,
    imported: ImportedHistory,
    open: BTreeMap<u64, OperationId>,
    /// The key and the value of every write in a transaction.
    written: BTreeSet<String>,
    /// If the history has no invocations, its completions wait here until the end, so that all operations overlap.
    postponed: Vec<(OperationId, ForeignEvent)>,
    /// The number that replaces each key. Only used if the history has non-integer keys.
    keys: BTreeMap<String, usize>,
    events: i64,
}

impl Converter {
    pub fn new(survey: Survey, workload: Option<WorkloadKind>) -> Result<Converter, String> {
        let found = match survey {
            Survey { has_registers: true, .. } => LinKv,
            Survey { has_lists: true, .. } => TxnListAppend,
            Survey { has_transactions: true, .. } => TxnRwRegister,
            _ => return Err("it has no operations of clients".into()),
        };
        let workload = workload.unwrap_or(found);
        if (workload == LinKv) != (found == LinKv) {
            return Err(format!(
                "this is a history of {}, not of {}",
                found.name(),
                workload.name()
            ));
        }
        let names: BTreeSet<String> = survey.nodes.values().cloned().collect();
        // Fall back to a single node if the names are rejected, for example because there are too many.
        let nodes = NodeNames::try_from(Vec::from_iter(names))
            .or_else(|_| NodeNames::try_from(vec!["server".to_owned()]))?;
        let mut notes = vec![];
        if !survey.has_invocations {
            notes.push("The history has no invocations, so all operations count as concurrent.");
        }
        if survey.has_untimed {
            notes.push(
                "The history has no times, so its events are shown one second apart, from 0 s.",
            );
        }
        if survey.has_unkeyed {
            notes.push("The history has one register, which is shown as key 0.");
        }
        let notes = notes.into_iter().map(str::to_owned).collect();
        let imported = ImportedHistory { workload, nodes, history: History::new(), notes };
        let (open, written, postponed, keys) = Default::default();
        Ok(Converter { survey, imported, open, written, postponed, keys, events: 0 })
    }

    pub fn add(&mut self, mut event: ForeignEvent) -> Result<(), String> {
        let (process, f, is_alone) = (event.process, event.f, !self.survey.has_invocations);
        if is_alone || matches!(event.kind, Kind::Invoke | Kind::Ok) {
            event.value =
                if f == "txn" { self.transaction(&event.value)? } else { self.register(&event)? };
        }
        if is_alone {
            // Give each operation a new process, because all operations overlap, and a process runs only one at a time.
            let operation = self.invoke(&event, self.postponed.len() as u64)?;
            self.postponed.push((operation, event));
        } else if event.kind == Kind::Invoke {
            if self.open.contains_key(&process) {
                return Err(format!(
                    "process {process} invokes an operation before its previous one has completed"
                ));
            }
            let operation = self.invoke(&event, process)?;
            self.open.insert(process, operation);
        } else {
            let operation = self.open.remove(&process);
            let operation = operation.ok_or_else(|| {
                format!("process {process} completes an operation that it hasn't invoked")
            })?;
            let invoked = self.imported.history.invocation(operation).f;
            if invoked != f {
                return Err(format!(
                    "process {process} completes a {f}, but has invoked a {invoked}"
                ));
            }
            self.complete(operation, event);
        }
        Ok(())
    }

    pub fn finish(mut self) -> ImportedHistory {
        std::mem::take(&mut self.postponed)
            .into_iter()
            .for_each(|(operation, event)| self.complete(operation, event));
        let keys = self.keys.iter().map(|(key, number)| format!("{} is {number}", cut(key, ID)));
        let note = format!(
            "The keys are shown as numbers, in the order of their first use: {}.",
            listed(keys)
        );
        self.imported.notes.extend((!self.keys.is_empty()).then_some(note));
        self.imported
    }

    fn key(&mut self, key: &Json) -> Json {
        if !self.survey.has_named_keys {
            return key.clone();
        }
        let next = self.keys.len();
        json!(self.keys.entry(key.to_string()).or_insert(next))
    }

    fn invoke(&mut self, event: &ForeignEvent, process: u64) -> Result<OperationId, String> {
        let mut value = event.value.clone();
        for step in value.as_array_mut().into_iter().flatten().filter(|_| event.f == "txn") {
            if step[0] == "r" {
                step[2] = Json::Null;
            } else if !self.written.insert(json!([step[1], step[2]]).to_string()) {
                let [key, value] = [&step[1], &step[2]].map(|json| cut(json, ID));
                return Err(format!(
                    "{value} is written to key {key} again, but the checker needs unique values"
                ));
            }
        }
        let node = self.imported.nodes.place(&self.survey.nodes[&event.process]).unwrap_or(0);
        let time = self.time(event);
        Ok(self.imported.history.invoke(time, process, node, event.f, Value::Json(value), false))
    }

    fn complete(&mut self, operation: OperationId, event: ForeignEvent) {
        let time = self.time(&event);
        let outcome = match event.kind {
            Kind::Ok => Ok(Value::Json(event.value)),
            kind => Err((kind, Failure::Reply { code: Json::Null, text: event.error })),
        };
        self.imported.history.complete(operation, time, outcome);
    }

    /// The event's time. If the history seems to use absolute times, such as Unix time, its first event becomes time 0.
    fn time(&mut self, event: &ForeignEvent) -> Time {
        const YEAR: i64 = 365 * 24 * 3_600 * 1_000_000_000;
        self.events += 1;
        let origin = self.survey.first_time.filter(|first| !(0..YEAR).contains(first)).unwrap_or(0);
        match event.time.filter(|_| !self.survey.has_untimed) {
            Some(nanos) => Time::from_nanos(nanos.saturating_sub(origin).clamp(0, 100 * YEAR)),
            None => Time::from_millis(1_000 * (self.events - 1)),
        }
    }

    /// The value of a register operation, as `[key, argument]`.
    fn register(&mut self, ForeignEvent { f, value, .. }: &ForeignEvent) -> Result<Json, String> {
        let Survey { has_keyed, has_unkeyed, is_one_register, .. } = self.survey;
        if value.is_null() && has_keyed && has_unkeyed && !is_one_register {
            return Err(format!(
                "this {f} has no key, but other values look like [key value]: add its key, as in [0 nil]. \
                 If they are pairs in a single register, add a key to every operation"
            ));
        }
        let (key, argument) = match has_unkeyed {
            true => (json!(0), value),
            false => (self.key(&value[0]), &value[1]),
        };
        if *f == "cas" && !is_pair(argument) {
            return Err(format!("the value of a cas must be [from to], but is {}", cut(value, ID)));
        }
        Ok(json!([key, argument]))
    }

    /// Converts a transaction's steps to the checker's format, such as `["r", key, result]` and `["w", key, value]`.
    fn transaction(&mut self, value: &Json) -> Result<Json, String> {
        let has_lists = self.imported.workload == TxnListAppend;
        let write = if has_lists { "append" } else { "w" };
        let wrong = |found| {
            format!(
                "expected steps such as [:r key nil] and [:{write} key 1], but found {}",
                cut(found, ID)
            )
        };
        let is_result = |read: &Json| match read.as_array() {
            Some(list) => has_lists && list.iter().all(Json::is_i64),
            None => read.is_null() || !has_lists && read.is_i64(),
        };
        let convert = |step| match Json::as_array(step).map(Vec::as_slice) {
            Some([f, key, read]) if keyword(f) == "r" && is_result(read) => {
                Ok(json!(["r", self.key(key), read]))
            }
            Some([f, key, value]) if keyword(f) == write && value.is_i64() => {
                Ok(json!([write, self.key(key), value]))
            }
            _ => Err(wrong(step)),
        };
        value.as_array().ok_or_else(|| wrong(value))?.iter().map(convert).collect()
    }
}

fn is_pair(json: &Json) -> bool {
    json.as_array().is_some_and(|items| items.len() == 2)
}
