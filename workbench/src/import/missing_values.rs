//! Recognises a history that has its values in a field with another name, such as `result`.
//!
//! One missing value counts as nil, because Go's `omitempty` omits empty values. But if every value is missing, a
//! verdict would be about the recorder, and not about the database.

use world::record::history::Kind;

use super::edn::Value;
use super::event::Event;
use super::operation::{ClientOperation, Function};

/// Fails if the values of all successful reads, or of all writes, seem to be missing. `unused_fields` is a sentence.
pub fn reject(operations: &[ClientOperation], unused_fields: Option<String>) -> Result<(), String> {
    let mut reads = Sightings::default();
    let mut writes = Sightings::default();
    for operation in operations {
        let function = Function::of(operation.invocation).filter(|_| !operation.is_transaction());
        if function == Some(Function::Write) {
            for event in operation.descriptions() {
                writes.add(event, Some(without_key(&event.value)), event.other_values > 0);
            }
        }

        let Some(ok) = operation.ok() else { continue };
        // A field that the invocation has too, such as a thread's name, is not a result.
        let invocation = Some(operation.invocation).filter(|event| event.kind == Kind::Invoke);
        let has_other_result = ok.other_values > invocation.map_or(0, |event| event.other_values);
        if function == Some(Function::Read) {
            reads.add(ok, Some(without_key(&ok.value)), has_other_result);
        } else if operation.is_transaction() {
            let steps = ok.value.items().into_iter().flatten().filter_map(Value::items);
            for step in steps.filter(|step| step.first().and_then(Value::name) == Some("r")) {
                reads.add(ok, step.get(2), has_other_result);
            }
        }
    }

    for (sightings, subject) in
        [(reads, "successful read has a result"), (writes, "write has an argument")]
    {
        if let Some(first) = sightings.first.filter(|_| !sightings.has_value) {
            let unused = unused_fields.map(|fields| format!(". {}", fields.trim_end_matches('.')));
            return Err(first.rejection(format!(
                "no {subject} in the field `value`: record it there. If it is always nil, say so in `value`, and \
                 remove any unused fields{}",
                unused.unwrap_or_default()
            )));
        }
    }
    Ok(())
}

/// What the events of one kind of operation show.
#[derive(Default)]
struct Sightings<'a> {
    first: Option<&'a Event<'a>>,
    /// Whether any event has a value other than nil, or a nil that can't stand for anything else.
    has_value: bool,
}

impl<'a> Sightings<'a> {
    /// `has_candidate` says whether an unused field could hold the real value.
    fn add(&mut self, event: &'a Event<'a>, value: Option<&Value>, has_candidate: bool) {
        self.first.get_or_insert(event);
        let is_nil_meant = event.has_value && !has_candidate;
        self.has_value |= value.is_some_and(|value| !value.is_nil() || is_nil_meant);
    }
}

fn without_key<'a>(value: &'a Value<'a>) -> &'a Value<'a> {
    match value.items() {
        Some([_key, value]) => value,
        _ => value,
    }
}
