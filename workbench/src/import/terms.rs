//! Replaces keys and values with numbers, which is what the checkers work on.

use std::collections::BTreeMap;

use world::workload::imported::Notation;

use super::edn::Value;

/// The keys and values of a history. Two of them get the same number exactly if they are equal in EDN.
pub struct Terms<'a>(BTreeMap<&'a Value<'a>, i64>);

impl<'a> Terms<'a> {
    pub fn new() -> Terms<'a> {
        Terms(BTreeMap::from([(&Value::Nil, Notation::NIL)]))
    }

    pub fn number(&mut self, value: &'a Value<'a>) -> i64 {
        let next = self.0.len() as i64;
        *self.0.entry(value).or_insert(next)
    }

    /// The number of `value` in JSON, or null for nil.
    pub fn json(&mut self, value: &'a Value<'a>) -> serde_json::Value {
        if value.is_nil() { serde_json::Value::Null } else { self.number(value).into() }
    }

    /// The text of each term, indexed by its number.
    pub fn into_texts(self) -> Vec<String> {
        let mut texts = vec![String::new(); self.0.len()];
        for (value, number) in self.0 {
            texts[number as usize] = value.to_string();
        }
        texts
    }
}

/// An operation as its checker expects it, with numbers in place of keys and values.
pub struct Numbered {
    pub f: &'static str,
    pub argument: serde_json::Value,
    /// The result of a successful operation, if it says more than the argument.
    pub result: Option<serde_json::Value>,
}
