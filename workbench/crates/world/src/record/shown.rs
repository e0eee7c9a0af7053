//! Abridges the state that a server's `show` method returns, so that the state fits into the run's visual replay.

use serde_json::value::RawValue;

use super::states::UNKNOWN;
use crate::json::abridge::{abridge, field, is_exact, object, quoted};
use crate::json::fields::{Fields, string};
use crate::text::cut;

struct ShownLimits {
    fields: usize,
    /// A value up to this size is kept whole.
    value_bytes: usize,
    label_chars: usize,
}

const MAX_ERROR_CHARS: usize = 120;

/// Abridges a server's state, lowercases its `role`, and shortens the commands in its `log`.
pub fn abridge_shown(json: &str) -> String {
    convert(json, &ShownLimits { fields: 12, value_bytes: 0, label_chars: 20 })
}

/// Like [`abridge_shown`], but with much higher limits.
pub fn shown_in_detail(json: &str) -> String {
    convert(json, &ShownLimits { fields: 100, value_bytes: 4_000, label_chars: 200 })
}

fn convert(json: &str, limits: &ShownLimits) -> String {
    let keep = |json: &str| match json.len() <= limits.value_bytes && is_exact(json) {
        true => json.to_owned(),
        false => abridge(json),
    };
    let Ok(fields) = Fields::read(json) else { return UNKNOWN.to_owned() };
    let kept = fields.iter().take(limits.fields).map(|(name, value)| {
        let json = match name {
            "role" => abridge(&value.get().to_lowercase()),
            "error" => {
                quoted(&cut(string(value.get()).unwrap_or(value.get().into()), MAX_ERROR_CHARS))
            }
            "log" => log(value, limits.label_chars).unwrap_or_else(|| keep(value.get())),
            _ => keep(value.get()),
        };
        field(name, &json)
    });
    let kept: Vec<String> = kept.collect();
    object(kept.iter().map(String::as_str), fields.iter().count().saturating_sub(limits.fields))
}

/// Replaces each command in a list of `[term, command]` pairs with a short label. Returns `None` for any other JSON.
fn log(log: &RawValue, label_chars: usize) -> Option<String> {
    let entries: Vec<(u64, &RawValue)> = serde_json::from_str(log.get()).ok()?;
    let entry = |(term, command): &(u64, &RawValue)| {
        format!("[{term},{}]", label(command.get(), label_chars))
    };
    Some(format!("[{}]", entries.iter().map(entry).collect::<Vec<_>>().join(",")))
}

/// Makes a short label for a command by removing JSON's punctuation and nulls. For example,
/// `[["append",1,2],["r",1,null]]` becomes `append 1 2, r 1`. The label is returned as a JSON string.
fn label(command: &str, max_chars: usize) -> String {
    let words = |part: &str| {
        let words = part.split(['[', ']', '{', '}', ',', ':', '"']);
        words.filter(|word| !matches!(*word, "" | "null")).collect::<Vec<_>>().join(" ")
    };
    let parts: Vec<String> = command.split("],[").map(words).collect();
    quoted(&cut(parts.join(", "), max_chars))
}
