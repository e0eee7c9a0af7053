//! Replaces keys and values with numbers, which is what the checkers work on.

use world::compact::IndexSet;
use world::workload::imported::Notation;

use super::edn::Value;

/// The keys and values of a history. Two of them get the same number exactly if they are equal in EDN.
pub struct Terms<'a>(IndexSet<&'a Value<'a>>);

impl<'a> Terms<'a> {
    /// `empty` is the value that the checkers see as null: what a key holds before its first write. Its number is 0,
    /// which is [`Notation::NIL`].
    pub fn new(empty: &'a Value<'a>) -> Terms<'a> {
        Terms(IndexSet::from_iter([empty]))
    }

    pub fn number(&mut self, value: &'a Value<'a>) -> i64 {
        let (index, _) = self.0.insert_full(value);
        index as i64
    }

    /// The text of each term, indexed by its number.
    pub fn into_texts(self) -> Vec<String> {
        self.0.iter().map(ToString::to_string).collect()
    }
}

/// The number of a value in JSON, or null for the value of an empty key.
pub fn to_json(number: i64) -> serde_json::Value {
    (number != Notation::NIL).then_some(number).into()
}

/// An operation as its checker expects it, with numbers in place of keys and values.
#[derive(Default)]
pub struct Numbered {
    pub f: &'static str,
    pub argument: serde_json::Value,
    /// The result of a successful operation, if it says more than the argument.
    pub result: Option<serde_json::Value>,
}
