//! Finds three kinds of unexpected value in reads:
//!
//! - A *duplicate* value appears several times in one read. The other checks count it once.
//! - A *mistyped* value has the wrong JSON type, such as `"7"` for 7. The other checks count 7 as missing.
//! - An *unknown* value is one that no client had sent. It makes the run invalid only with `--strict`.

use std::collections::{BTreeMap, BTreeSet};

use crate::json::value::{JsonKey, JsonValue};
use crate::names::NodeNames;
use crate::record::history::{History, Kind, Value};
use crate::record::value_set::ValueSet;

/// The duplicate, mistyped and unknown values that one node returned.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct OddReads {
    /// The values that appeared more than once in a single read.
    pub repeated: BTreeSet<usize>,
    /// Values returned with the wrong type, such as `"7"` or `7.0` for 7, in ascending order.
    pub mistyped: Vec<JsonValue>,
    /// Values that no client had sent yet when they were returned, in ascending order.
    pub never_issued: Vec<JsonValue>,
}

impl OddReads {
    /// Splits `never_issued` into two lists: the values that a client sent after the read, and the values that no
    /// client ever sent. `issued` is the number of values that clients sent in the whole run.
    pub fn premature_and_unknown(&self, issued: usize) -> (Vec<JsonValue>, Vec<JsonValue>) {
        let is_premature =
            |value: &JsonValue| value.parse::<usize>().is_some_and(|value| value < issued);
        self.never_issued.iter().cloned().partition(is_premature)
    }

    fn is_empty(&self) -> bool {
        self.repeated.is_empty() && self.mistyped.is_empty() && self.never_issued.is_empty()
    }
}

/// Finds the duplicate, mistyped and unknown values that each node returned. Nodes that returned none are omitted.
pub fn find(history: &History, nodes: &NodeNames, add: &str) -> Vec<(String, OddReads)> {
    let added = history.pairs().filter(|(_, invocation, _)| invocation.f == add).count();
    let mut odd: BTreeMap<usize, OddReads> = BTreeMap::new();
    let mut others: BTreeMap<usize, BTreeMap<JsonKey, &JsonValue>> = BTreeMap::new();
    for (operation, _, completion) in history.pairs() {
        if let Some((Kind::Ok, Value::Set(elements))) =
            completion.map(|event| (event.kind, &event.value))
        {
            let node = operation.node;
            odd.entry(node).or_default().repeated.extend(elements.repeated());
            let values = elements.others().iter().map(|value| (JsonKey::from(value), value));
            others.entry(node).or_default().extend(values);
        }
    }
    for (node, values) in others {
        let (mistyped, never_issued) = values
            .into_values()
            .cloned()
            .partition(|value| meant(value).is_some_and(|value| value < added));
        let odd = odd.entry(node).or_default();
        (odd.mistyped, odd.never_issued) = (mistyped, never_issued);
    }
    let named = odd.into_iter().filter(|(_, odd)| !odd.is_empty());
    named.map(|(node, odd)| (nodes[node].to_owned(), odd)).collect()
}

/// Finds an element that represents `value` but has the wrong type, such as `"7"` for 7.
pub fn mistyped(elements: &ValueSet, value: usize) -> Option<&JsonValue> {
    elements.others().iter().find(|other| meant(other) == Some(value))
}

/// The whole number that a string or a float represents: `"7"`, `7.0`.
fn meant(value: &JsonValue) -> Option<usize> {
    match JsonKey::from(value) {
        JsonKey::String(text) => text.parse().ok(),
        JsonKey::Number(number) if number.text.parse::<u64>().is_err() => {
            let float: f64 = number.text.parse().ok()?;
            (float >= 0.0 && float.fract() == 0.0).then_some(float as usize)
        }
        _ => None,
    }
}
