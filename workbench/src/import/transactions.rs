//! Interprets operations as transactions in Elle's form, such as `[[:r :x nil] [:append :y 1]]`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use world::text::{ID, counted, cut};
use world::workload::WorkloadKind::{self, TxnListAppend, TxnRwRegister};

use super::edn::Value;
use super::event::{Event, Location};
use super::operation::ClientOperation;
use super::terms::{Numbered, Terms, to_json};

/// One read or write of a transaction.
#[derive(Clone, Copy)]
struct Step<'a> {
    is_read: bool,
    key: &'a Value<'a>,
    value: &'a Value<'a>,
}

/// Infers whether the keys hold registers or lists: from the first write or, without writes, from the reads.
pub fn workload(operations: &[ClientOperation]) -> WorkloadKind {
    let values =
        operations.iter().flat_map(ClientOperation::descriptions).map(|event| &*event.value);
    let mut has_read_list = false;
    for step in values.filter_map(Value::items).flatten().filter_map(Value::items) {
        match step.first().and_then(Value::name) {
            Some("append") => return TxnListAppend,
            Some("w") => return TxnRwRegister,
            _ => has_read_list |= step.get(2).is_some_and(|value| value.items().is_some()),
        }
    }
    if has_read_list { TxnListAppend } else { TxnRwRegister }
}

/// Converts each transaction to steps such as `["r", key, result]` and `["w", key, value]`.
pub fn convert<'a>(
    operations: &[ClientOperation<'a>],
    workload: WorkloadKind,
    terms: &mut Terms<'a>,
    notes: &mut Vec<String>,
) -> Result<Vec<Numbered>, String> {
    let has_lists = workload == TxnListAppend;
    let mut converter = Converter { has_lists, terms, writes: BTreeMap::new(), altered: vec![] };
    let mut numbered = vec![];
    for operation in operations {
        numbered.push(converter.convert(operation)?);
    }

    if let Some(first) = converter.altered.first() {
        notes.push(format!(
            "{} completed with other keys or writes than were invoked, starting at {first}. The completions count.",
            counted(converter.altered.len(), "transaction")
        ));
    }
    let mut events = operations.iter().flat_map(ClientOperation::descriptions);
    if let Some(event) = events.find(|event| event.key().is_some()) {
        notes.push(format!(
            "The field `key` ({}) is not used, because each step names its key.",
            event.location
        ));
    }
    Ok(numbered)
}

/// Converts transactions one at a time, and remembers what concerns the whole history.
struct Converter<'a, 't> {
    has_lists: bool,
    terms: &'t mut Terms<'a>,
    /// Where each pair of a key and a value was written. Both are numbered.
    writes: BTreeMap<(i64, i64), Location>,
    /// The completions whose keys or writes differ from their invocations.
    altered: Vec<Location>,
}

impl<'a> Converter<'a, '_> {
    fn convert(&mut self, operation: &ClientOperation<'a>) -> Result<Numbered, String> {
        let event = description(operation, self.has_lists);
        let steps = parse(event, self.has_lists)?;
        self.check_completion(operation, event, &steps)?;

        let mut argument = vec![];
        let mut result = vec![];
        for step in steps {
            let key = self.terms.number(step.key);
            let value = number(step, self.has_lists, self.terms);
            if step.is_read {
                argument.push(json!(["r", key, null]));
                result.push(Json::Array(vec!["r".into(), key.into(), value]));
            } else {
                self.check_unique(event, step, key, &value)?;
                let write = json!([write_name(self.has_lists), key, value]);
                argument.push(write.clone());
                result.push(write);
            }
        }
        Ok(Numbered { f: "txn", argument: argument.into(), result: Some(result.into()) })
    }

    /// Fails if the results of a successful transaction's reads are missing. Also notes if the `steps` that `event`
    /// describes aren't those that were invoked.
    fn check_completion(
        &mut self,
        operation: &ClientOperation<'a>,
        event: &Event,
        steps: &[Step<'a>],
    ) -> Result<(), String> {
        if let Some(ok) = operation.ok()
            && ok.value.is_nil()
            && steps.iter().any(|step| step.is_read)
        {
            return Err(ok.rejection(
                "this transaction has no value, so the results of its reads are missing",
            ));
        }

        if !operation.invocation.value.is_nil() {
            let invoked_steps = parse(operation.invocation, self.has_lists)?;
            if !is_same_request(&invoked_steps, steps) {
                self.altered.push(event.location);
            }
        }
        Ok(())
    }

    /// Fails if `write` stores the initial value, or a value that its key has had before. `key` and `value` are its
    /// numbered terms.
    fn check_unique(
        &mut self,
        event: &Event,
        write: Step,
        key: i64,
        value: &Json,
    ) -> Result<(), String> {
        let Some(value) = value.as_i64() else {
            return Err(event.rejection(
                "this transaction writes the initial value, but the checker needs unique values. If it sets up \
                 the keys, remove --initial-value",
            ));
        };

        if let Some(first) = self.writes.insert((key, value), event.location) {
            let [key, value] = [write.key, write.value].map(|term| cut(term, ID));
            return Err(event.rejection(format!(
                "{value} is written to key {key} again, as at {first}, but the checker needs unique values"
            )));
        }
        Ok(())
    }
}

/// The event that says what a transaction did. As in Elle, that is the completion of a successful transaction. Another
/// completion counts only if it adds writes, as when a client chooses its steps during the transaction.
fn description<'a>(operation: &ClientOperation<'a>, has_lists: bool) -> &'a Event<'a> {
    let writes = |event| {
        parse(event, has_lists)
            .unwrap_or_default()
            .into_iter()
            .filter(|step| !step.is_read)
            .map(|step| (step.key, step.value))
            .collect::<BTreeSet<_>>()
    };
    let completion = operation.completion.filter(|completion| match operation.ok() {
        Some(ok) => !ok.value.is_nil(),
        None => !writes(*completion).is_subset(&writes(operation.invocation)),
    });
    completion.unwrap_or(operation.invocation)
}

fn write_name(has_lists: bool) -> &'static str {
    if has_lists { "append" } else { "w" }
}

fn parse<'a>(event: &'a Event<'a>, has_lists: bool) -> Result<Vec<Step<'a>>, String> {
    let write = write_name(has_lists);
    let wrong = |found: &Value| {
        let (read, found) = (if has_lists { "[1 2]" } else { "1" }, cut(found, ID));
        event.rejection(format!(
            "expected steps such as [:r key {read}] and [:{write} key 1], but found {found}"
        ))
    };
    let step = |step: &'a Value<'a>| {
        let (f, key, value) = match step.items() {
            Some([f, key]) => (f.name(), key, &Value::Nil),
            Some([f, key, value]) => (f.name(), key, value),
            _ => return Err(wrong(step)),
        };
        let is_read = f == Some("r");
        let is_valid = match is_read {
            true => !has_lists || value.is_nil() || value.items().is_some(),
            // Nil is every key's initial value, so a write of it isn't unique.
            false => f == Some(write) && !value.is_nil(),
        };
        if is_valid { Ok(Step { is_read, key, value }) } else { Err(wrong(step)) }
    };
    event.value.items().ok_or_else(|| wrong(&event.value))?.iter().map(step).collect()
}

/// Whether two lists of steps are equal, apart from the results of their reads.
fn is_same_request<'a>(one: &[Step<'a>], other: &[Step<'a>]) -> bool {
    let request = |step: &Step<'a>| (step.key, (!step.is_read).then_some(step.value));
    one.iter().map(request).eq(other.iter().map(request))
}

/// The value of a step, with a number in place of each term.
fn number<'a>(step: Step<'a>, has_lists: bool, terms: &mut Terms<'a>) -> Json {
    match step.value.items().filter(|_| has_lists && step.is_read) {
        Some(elements) => elements.iter().map(|element| terms.number(element)).collect(),
        None => to_json(terms.number(step.value)),
    }
}
