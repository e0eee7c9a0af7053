//! Formats the result of the linearizability search in the same way as Knossos, Jepsen's linearizability checker.

use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::key_history::{KeyAction, KeyOperation};
use super::search::{Order, Stuck};
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::record::history::{Event, Kind};
use crate::record::jepsen;

/// The result for a linearizable key whose final value is `held`.
pub fn linearizable(held: Option<&JsonValue>) -> Edn {
    let nothing = || Edn::List(vec![]);
    Edn::map([
        ("valid?", Edn::Bool(true)),
        ("model", register(held)),
        ("final-paths", nothing()),
        ("configs", nothing()),
    ])
}

/// The result for a key whose search took too many steps.
pub fn given_up() -> Edn {
    Edn::map([("valid?", Edn::keyword("unknown")), ("cause", Edn::keyword("max-search-steps"))])
}

/// The result for a key that is not linearizable.
pub fn stuck(stuck: &Stuck, operations: &[KeyOperation]) -> Edn {
    let unexplained = &operations[stuck.operation];
    let earlier = operations.iter().filter(|operation| operation.ending() == Kind::Ok);
    let earlier = earlier.filter(|operation| operation.end() < unexplained.end());
    let previous = earlier.max_by_key(|operation| operation.end());
    let last = |order: &Order| order.operations.last().map(|index| &operations[*index]);
    let configuration = |order: &Order| {
        let pending = order.pending.iter().map(|index| invocation(&operations[*index]));
        Edn::map([
            ("model", register(order.held)),
            ("last-op", completion(last(order))),
            ("pending", Edn::Vector(pending.collect())),
        ])
    };
    let path = |order: &Order| {
        let fitting = [("op", completion(last(order))), ("model", register(order.held))];
        let message =
            Edn::map([("msg", Edn::from(&*inconsistency(&unexplained.action, order.held)))]);
        let inconsistent = Edn::Tagged("knossos.model.Inconsistent", Box::new(message));
        let unfit = [("op", completion(Some(unexplained))), ("model", inconsistent)];
        Edn::Vector(vec![Edn::map(fitting), Edn::map(unfit)])
    };
    Edn::map([
        ("valid?", Edn::Bool(false)),
        ("configs", Edn::list(stuck.orders.iter().map(configuration))),
        ("final-paths", Edn::list(stuck.orders.iter().map(path))),
        ("previous-ok", completion(previous)),
        ("last-op", completion(stuck.orders.first().and_then(last))),
        ("op", completion(Some(unexplained))),
    ])
}

fn register(held: Option<&JsonValue>) -> Edn {
    let register = Edn::map([("value", held.map_or(Edn::Nil, Edn::from))]);
    Edn::Tagged("knossos.model.CASRegister", Box::new(register))
}

fn inconsistency(action: &KeyAction, held: Option<&JsonValue>) -> String {
    let held = held.map_or_else(String::new, JsonValue::to_string);
    match action {
        KeyAction::Read(Some(value)) => format!("can't read {value} from register {held}"),
        KeyAction::ReadNothing => format!("can't read nothing from register {held}"),
        KeyAction::Cas { from, to } => format!("can't CAS {held} from {from} to {to}"),
        KeyAction::Read(None) | KeyAction::Write(_) => String::new(),
    }
}

fn completion(operation: Option<&KeyOperation>) -> Edn {
    operation.map_or(Edn::Nil, |operation| {
        let event = operation.completion.unwrap_or(operation.invocation);
        jepsen::operation(event, value(event))
    })
}

/// An operation's invocation event, with the value from its completion.
fn invocation(operation: &KeyOperation) -> Edn {
    let value = value(operation.completion.unwrap_or(operation.invocation));
    jepsen::operation(operation.invocation, value)
}

fn value(event: &Event) -> Edn {
    let value = event.value.json();
    let value = value.as_ref().and_then(JsonValue::parse::<(IgnoredAny, &RawValue)>);
    value.map_or(Edn::Nil, |(_, value)| Edn::from(&JsonValue::of(value)))
}
