//! Formats history events as Jepsen does, in EDN (Clojure's data notation).

use crate::edn::Edn;
use crate::error_code::ErrorCode;
use crate::record::faults::START_PARTITION;
use crate::record::history::{Event, Failure, Process, Value};

/// An event as Jepsen writes it, with its value in EDN.
pub fn operation(event: &Event, value: Edn) -> Edn {
    let is_final = event.is_final.then_some(("final?", Edn::Bool(true)));
    let fields = [
        ("index", Edn::from(event.index)),
        ("time", Edn::from(event.time.nanos())),
        ("type", Edn::keyword(event.kind.name())),
        ("process", process(event.process)),
        ("f", Edn::keyword(event.f)),
        ("value", value),
    ];
    let fields = Edn::map(fields.into_iter().chain(is_final));
    Edn::Tagged("jepsen.history.Op", Box::new(fields))
}

/// A client's number, or `:nemesis`.
pub(crate) fn process(process: Process) -> Edn {
    match process {
        Process::Client(number) => Edn::from(number),
        Process::Nemesis => Edn::keyword("nemesis"),
    }
}

/// An event's value in EDN. Faults (nemesis events) use keywords and sets, as in Jepsen. For example, the partition
/// `["isolated", {"n1": ["n2"]}]` becomes `[:isolated {"n1" #{"n2"}}]`.
pub fn value(event: &Event) -> Edn {
    match &event.value {
        Value::None => Edn::Nil,
        Value::Set(elements) => Edn::Vector(elements.iter().map(|json| Edn::from(&json)).collect()),
        Value::Json(json) if event.process == Process::Nemesis => match Edn::from(json) {
            Edn::Map(nodes) => {
                Edn::Map(nodes.into_iter().map(|(node, state)| (node, word(state))).collect())
            }
            Edn::Vector(items) if event.f == START_PARTITION => {
                Edn::Vector(items.into_iter().map(|item| sets(word(item))).collect())
            }
            other => word(other),
        },
        Value::Json(json) => Edn::from(json),
        Value::Text(text) => Edn::from(text),
    }
}

/// The value of a transaction, with each micro-operation's name as a keyword: `[[:append 2 5]]`.
pub fn steps(event: &Event) -> Edn {
    let named = |step| match step {
        Edn::Vector(mut parts) => {
            if let Some(Edn::String(name)) = parts.first_mut() {
                parts[0] = Edn::Keyword(std::mem::take(name));
            }
            Edn::Vector(parts)
        }
        other => other,
    };
    match value(event) {
        Edn::Vector(steps) => Edn::Vector(steps.into_iter().map(named).collect()),
        other => other,
    }
}

fn sets(edn: Edn) -> Edn {
    let set = |value| if let Edn::Vector(items) = value { Edn::Set(items) } else { value };
    match edn {
        Edn::Map(entries) => {
            Edn::Map(entries.into_iter().map(|(key, value)| (key, set(value))).collect())
        }
        other => other,
    }
}

fn word(edn: Edn) -> Edn {
    let is_word = |text: &str| {
        !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    match edn {
        Edn::String(text) if is_word(&text) => Edn::Keyword(text),
        other => other,
    }
}

/// Why an operation failed, as Maelstrom writes it: `:net-timeout`, or the error's name and text. If an error code has
/// no name, the code is written instead. A malformed reply becomes `:malformed-reply`, which Maelstrom doesn't have.
pub fn error(failure: &Failure) -> Edn {
    match failure {
        Failure::Timeout => Edn::keyword("net-timeout"),
        Failure::Reply { code, text } => {
            let named = failure.code().and_then(ErrorCode::name);
            let name = named.map_or(Edn::from(code), Edn::keyword);
            Edn::Vector(vec![name, Edn::from(text.as_str())])
        }
        Failure::Malformed { text, body, .. } => Edn::Vector(vec![
            Edn::keyword("malformed-reply"),
            Edn::from(text.as_str()),
            Edn::from(body.as_str()),
        ]),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::record::history::History;
    use crate::time::Time;

    #[test]
    fn only_the_names_of_micro_operations_become_keywords() {
        let written = |json| {
            let mut history = History::new();
            history.invoke(Time::ZERO, 0, 0, "txn", Value::Json(json), false);
            steps(&history.events()[0]).to_string()
        };
        let transaction = json!([["r", 1, null], ["append", "x", ["y", 5]]]);
        assert_eq!(written(transaction), r#"[[:r 1 nil] [:append "x" ["y" 5]]]"#);
        assert_eq!(written(json!([["poll", {"9": [[0, "a"]]}]])), r#"[[:poll {"9" [[0 "a"]]}]]"#);
        assert_eq!(written(json!(["9", "12"])), r#"["9" "12"]"#);
    }
}
