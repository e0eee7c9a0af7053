//! Interprets operations as reads, writes and compare-and-sets of registers.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use world::text::{ID, counted, cut};
use world::workload::imported::Notation;

use super::edn::Value;
use super::event::Event;
use super::operation::{ClientOperation, Function};
use super::order::Occurrence;
use super::terms::{Numbered, Terms, to_json};

/// How a history says which register an operation accesses.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keys {
    /// There is only one register.
    None,
    /// Each value is `[key value]`, as with Jepsen's `independent` checker.
    InValues,
    /// Each operation has a `key` field.
    InField,
}

/// The argument of an operation, or the result of a read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Operand<'a> {
    One(&'a Value<'a>),
    Cas(&'a Value<'a>, &'a Value<'a>),
}

/// An operation on a register, with numbers in place of its key and values.
#[derive(Clone, Copy)]
pub struct RegisterAccess {
    pub key: i64,
    pub action: RegisterAction,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RegisterAction {
    /// A read, and its result if that is known.
    Read(Option<i64>),
    Write(i64),
    Cas(i64, i64),
}

impl RegisterAccess {
    /// The operation in the form `[key, argument]`.
    pub fn numbered(self) -> Numbered {
        let key = self.key;
        let (f, argument, result) = match self.action {
            RegisterAction::Read(Some(Notation::NIL)) => ("read", Json::Null, Some(json!([key]))),
            RegisterAction::Read(value) => {
                ("read", Json::Null, value.map(|value| json!([key, value])))
            }
            RegisterAction::Write(value) => ("write", to_json(value), None),
            RegisterAction::Cas(from, to) => ("cas", json!([to_json(from), to_json(to)]), None),
        };
        Numbered { f, argument: json!([key, argument]), result }
    }
}

/// Interprets each operation. With `is_nil_strict`, a read of nil means that the register was empty.
pub fn convert<'a>(
    operations: &[ClientOperation<'a>],
    is_nil_strict: bool,
    terms: &mut Terms<'a>,
) -> Result<Vec<RegisterAccess>, String> {
    let functions = operations.iter().map(function).collect::<Result<Vec<_>, _>>()?;
    let keys = Keys::of(operations, &functions)?;
    let convert = |(operation, f): (&ClientOperation<'a>, Function)| {
        let key = keys.key(operation, f)?.map_or(Notation::ONLY_REGISTER, |key| terms.number(key));
        let action = match keys.operand(operation, f)? {
            Operand::Cas(from, to) => RegisterAction::Cas(terms.number(from), terms.number(to)),
            Operand::One(value) if f == Function::Write => {
                RegisterAction::Write(terms.number(value))
            }
            Operand::One(Value::Nil) if !is_nil_strict || operation.ok().is_none() => {
                RegisterAction::Read(None)
            }
            Operand::One(value) => RegisterAction::Read(Some(terms.number(value))),
        };
        Ok(RegisterAccess { key, action })
    };
    operations.iter().zip(functions).map(convert).collect()
}

/// Sentences about the reads that `--strict-nil=false` leaves unchecked: reads of nil from a register that should have a value.
pub fn lenient_reads(
    operations: &[ClientOperation],
    accesses: &[RegisterAccess],
    occurrences: &[Occurrence],
    has_initial_value: bool,
) -> Option<String> {
    let (mut written_keys, mut reads) = (BTreeSet::new(), vec![]);
    for &Occurrence { operation, is_completion, .. } in occurrences {
        let RegisterAccess { key, action } = accesses[operation as usize];
        let Some(ok) = operations[operation as usize].ok() else { continue };
        if !matches!(action, RegisterAction::Read(_)) && is_completion {
            written_keys.insert(key);
        } else if action == RegisterAction::Read(None) && !is_completion {
            reads.extend((has_initial_value || written_keys.contains(&key)).then_some(ok));
        }
    }
    let (first, reads) = (reads.first()?.location, counted(reads.len(), "read"));
    Some(format!(
        "Not checked: {reads} of nil from a register that had a value, starting at {first}. As in Knossos, nil means \
         that the result is unknown. If it means that the register was empty, pass --strict-nil=true"
    ))
}

fn function(operation: &ClientOperation) -> Result<Function, String> {
    let event = operation.invocation;
    Function::of(event).ok_or_else(|| {
        event.rejection(format!(
            "`f` must be read, write or cas for registers, or txn for transactions, but is {}",
            cut(&event.f, ID)
        ))
    })
}

/// The key and the operand of a value that has the form `[key operand]`. A `cas` may also be `[key from to]`.
fn split<'a>(value: &'a Value<'a>, f: Function) -> Option<(&'a Value<'a>, Operand<'a>)> {
    match (value.items()?, f) {
        ([key, from, to], Function::Cas) => Some((key, Operand::Cas(from, to))),
        ([key, operand], _) => Some((key, unkeyed(operand, f)?)),
        _ => None,
    }
}

fn unkeyed<'a>(value: &'a Value<'a>, f: Function) -> Option<Operand<'a>> {
    match (value.items(), f) {
        (Some([from, to]), Function::Cas) => Some(Operand::Cas(from, to)),
        (_, Function::Cas) => None,
        _ => Some(Operand::One(value)),
    }
}

impl Keys {
    /// Infers the convention. A pair may be a key with its value, or the value of a single register, so the evidence
    /// has to come from the whole history.
    fn of(operations: &[ClientOperation], functions: &[Function]) -> Result<Keys, String> {
        let (mut has_field, mut has_pair, mut has_read_of_key) = (false, false, false);
        let (mut has_plain_value, mut has_cas_from_pair, mut field_differs) = (false, false, false);
        let mut without_key = None;
        for (operation, &f) in operations.iter().zip(functions) {
            for event in operation.descriptions() {
                has_field |= event.key().is_some();
                let Some((key, operand)) = split(&event.value, f) else {
                    has_plain_value |= !event.value.is_nil();
                    continue;
                };
                has_pair = true;
                has_read_of_key |= f == Function::Read && operand == Operand::One(&Value::Nil);
                has_cas_from_pair |= f == Function::Cas && key.items().is_some();
                field_differs |= event.key().is_some_and(|field| field != key);
            }
            if f == Function::Read && operation.invocation.value.is_nil() {
                without_key.get_or_insert(operation.invocation);
            }
        }
        match without_key {
            _ if has_field && (has_plain_value || field_differs || !has_pair) => Ok(Keys::InField),
            _ if has_field || has_read_of_key => Ok(Keys::InValues),
            _ if has_plain_value || has_cas_from_pair || !has_pair => Ok(Keys::None),
            None => Ok(Keys::InValues),
            Some(read) => Err(read.rejection(
                "this read has no key, but other values look like [key value]: add its key, as in [0 nil]. If they \
                 are pairs in a single register, add a key to every operation",
            )),
        }
    }

    /// The key on which an operation's invocation and completion agree.
    fn key<'a>(
        self,
        operation: &ClientOperation<'a>,
        f: Function,
    ) -> Result<Option<&'a Value<'a>>, String> {
        if self == Keys::None {
            return Ok(None);
        }
        let in_values = operation.descriptions().filter(|_| self == Keys::InValues);
        let in_values = in_values.filter_map(|event| Some((event, split(&event.value, f)?.0)));
        let in_fields = [operation.invocation].into_iter().chain(operation.completion);
        let mut keys = in_values.chain(in_fields.filter_map(|event| Some((event, event.key()?))));
        let Some((first, key)) = keys.next() else {
            return Err(self.missing_key(operation.invocation, f));
        };
        match keys.find(|(_, other)| *other != key) {
            None => Ok(Some(key)),
            Some((event, other)) => Err(event.rejection(format!(
                "this {} has the key {}, but had the key {} at {}",
                f.name(),
                cut(other, ID),
                cut(key, ID),
                first.location
            ))),
        }
    }

    /// What a read returned, or the argument of any other operation. As in Knossos, a write may learn its value only
    /// when it completes.
    fn operand<'a>(
        self,
        operation: &ClientOperation<'a>,
        f: Function,
    ) -> Result<Operand<'a>, String> {
        const NIL: Operand = Operand::One(&Value::Nil);
        let of = |event: &'a Event<'a>| match (self, &*event.value) {
            (_, Value::Nil) => Ok(NIL),
            // The workbench records only the key for a read that finds no value.
            (Keys::InValues, value)
                if f == Function::Read && matches!(value.items(), Some([_])) =>
            {
                Ok(NIL)
            }
            (Keys::InValues, value) => {
                Ok(split(value, f).ok_or_else(|| self.missing_key(event, f))?.1)
            }
            (_, value) => unkeyed(value, f).ok_or_else(|| malformed_cas(event)),
        };
        let (invocation, ok) = (operation.invocation, operation.ok());
        let operand = match (of(invocation)?, ok.map(of).transpose()?.unwrap_or(NIL)) {
            (_, returned) if f == Function::Read => returned,
            (operand, Operand::One(Value::Nil)) | (Operand::One(Value::Nil), operand) => operand,
            (invoked, completed) if invoked == completed => invoked,
            _ => {
                let ok = ok.unwrap_or(invocation);
                return Err(ok.rejection(format!(
                    "this {} completes with {}, but was invoked with {} ({}): repeat the value, or omit it",
                    f.name(),
                    cut(&ok.value, ID),
                    cut(&invocation.value, ID),
                    invocation.location
                )));
            }
        };
        if f == Function::Cas && operand == NIL {
            Err(malformed_cas(invocation))
        } else {
            Ok(operand)
        }
    }

    fn missing_key(self, event: &Event, f: Function) -> String {
        let advice = match (self, f) {
            (Keys::InField, _) => "add a `key` field",
            (_, Function::Cas) => "write its value as [key [from to]]",
            _ => "write its value as [key value]",
        };
        event
            .rejection(format!("this {} has no key, but other events have one: {advice}", f.name()))
    }
}

fn malformed_cas(event: &Event) -> String {
    event.rejection(format!(
        "the value of a cas must be [from to], but is {}",
        cut(&event.value, ID)
    ))
}
