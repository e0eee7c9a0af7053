//! Turns what a server shows into what a replay draws.

use serde_json::value::RawValue;

use super::states::UNKNOWN;
use crate::json::abridge::{abridge, field, object, quoted};
use crate::json::fields::{Fields, string};
use crate::text::cut;

/// How many fields of a shown object are kept.
const MAX_FIELDS: usize = 12;

/// How many characters of a log entry's label are kept.
const MAX_LABEL_CHARS: usize = 20;

/// How many characters are kept of the reason why `show` has failed.
const MAX_ERROR_CHARS: usize = 120;

/// Abridges a shown object. Its `role` is put in lower case, and each command of its `log` becomes a label.
pub fn abridge_shown(json: &str) -> String {
    let Ok(fields) = Fields::read(json) else { return UNKNOWN.to_owned() };
    let kept = fields.iter().take(MAX_FIELDS).map(|(name, value)| {
        let json = match name {
            "role" => abridge(&value.get().to_lowercase()),
            "error" => {
                quoted(&cut(string(value.get()).unwrap_or(value.get().into()), MAX_ERROR_CHARS))
            }
            "log" => log(value).unwrap_or_else(|| abridge(value.get())),
            _ => abridge(value.get()),
        };
        field(name, &json)
    });
    let kept: Vec<String> = kept.collect();
    object(kept.iter().map(String::as_str), fields.iter().count().saturating_sub(MAX_FIELDS))
}

/// A log of terms and commands, with a label for each command; none if it is something else.
fn log(log: &RawValue) -> Option<String> {
    let entries: Vec<(u64, &RawValue)> = serde_json::from_str(log.get()).ok()?;
    let entry = |(term, command): &(u64, &RawValue)| format!("[{term},{}]", label(command.get()));
    Some(format!("[{}]", entries.iter().map(entry).collect::<Vec<_>>().join(",")))
}

/// A command without JSON's punctuation, as a JSON string: `[["append",1,2],["r",1,null]]` is `append 1 2, r 1`.
fn label(command: &str) -> String {
    let words = |part: &str| {
        let words = part.split(['[', ']', '{', '}', ',', ':', '"']);
        words.filter(|word| !matches!(*word, "" | "null")).collect::<Vec<_>>().join(" ")
    };
    let parts: Vec<String> = command.split("],[").map(words).collect();
    quoted(&cut(parts.join(", "), MAX_LABEL_CHARS))
}
