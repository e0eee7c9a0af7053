//! The values that a read returned, as a set.

use fixedbitset::FixedBitSet;
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::json::tokens::number_and_comma;
use crate::json::value::JsonValue;

/// A set of values. Clients send consecutive integers from 0, which are called *issued* values. The set stores them as
/// bits, so a read of ten thousand values takes 1.2 KB. Any other value that a node returned is stored separately.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ValueSet {
    issued: FixedBitSet,
    repeated: Vec<usize>,
    others: Vec<JsonValue>,
}

impl ValueSet {
    /// Creates a set from `values`. Clients have so far issued the values `0..issued`.
    pub fn new(values: impl IntoIterator<Item = Json>, issued: usize) -> ValueSet {
        let mut values_read = ValueSet::none(issued);
        for value in values {
            match value.as_u64().and_then(|value| usize::try_from(value).ok()) {
                Some(index) if index < issued => values_read.insert(index),
                _ => values_read.others.push(JsonValue::of(&value)),
            }
        }
        values_read
    }

    /// Creates a set from values that are already divided into issued values and other values.
    pub fn of(issued: impl IntoIterator<Item = usize>, others: Vec<JsonValue>) -> ValueSet {
        let mut values_read = ValueSet { others, ..ValueSet::none(0) };
        issued.into_iter().for_each(|value| values_read.insert(value));
        values_read
    }

    /// Like [`ValueSet::new`], but from JSON text. Fails if a value is nested too deep.
    pub fn read(values: &[&RawValue], issued: usize) -> serde_json::Result<ValueSet> {
        let mut values_read = ValueSet::none(issued);
        for value in values {
            match value.get().parse() {
                Ok(index) if index < issued => values_read.insert(index),
                _ => values_read.others.push(JsonValue::read(value)?),
            }
        }
        Ok(values_read)
    }

    /// Quickly parses the common case, a list of distinct issued values such as `[0,2,1]`. Otherwise returns `None`.
    pub(crate) fn read_plain(list: &str, issued: usize) -> Option<ValueSet> {
        let mut values_read = ValueSet::none(issued);
        let mut add = |value| (value < issued && !values_read.issued.put(value)).then_some(());
        let mut rest = list.strip_prefix('[')?.strip_suffix(']')?.as_bytes();
        while let Some((value, after)) = number_and_comma(rest) {
            add(value)?;
            rest = after;
        }
        add(str::from_utf8(rest).ok()?.parse().ok()?)?;
        Some(values_read)
    }

    fn none(issued: usize) -> ValueSet {
        ValueSet { issued: FixedBitSet::with_capacity(issued), repeated: vec![], others: vec![] }
    }

    /// Adds an issued value.
    pub fn insert(&mut self, index: usize) {
        self.issued.grow(index + 1);
        if self.issued.put(index) {
            self.repeated.push(index);
        }
    }

    /// The values in the set that clients had issued.
    pub fn issued(&self) -> &FixedBitSet {
        &self.issued
    }

    /// Whether the set contains the issued value `value`.
    pub fn contains(&self, value: usize) -> bool {
        self.issued.contains(value)
    }

    /// The repetitions of issued values, in the read's order. For a read of `[2, 1, 2, 2]`, this is `[2, 2]`.
    pub fn repeated(&self) -> &[usize] {
        &self.repeated
    }

    /// The returned values that no client had issued, in order and including duplicates.
    pub fn others(&self) -> &[JsonValue] {
        &self.others
    }

    /// All returned values: the issued values in ascending order, then duplicates, then the rest.
    pub fn iter(&self) -> impl Iterator<Item = JsonValue> {
        let issued = self.issued.ones().chain(self.repeated.iter().copied());
        issued.map(|value| JsonValue::of(&value)).chain(self.others.iter().cloned())
    }

    /// Whether nothing was returned.
    pub fn is_empty(&self) -> bool {
        self.issued.is_clear() && self.others.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_list_of_distinct_issued_values_is_plain() {
        let read = ValueSet::read_plain;
        assert_eq!(read("[11,0,2]", 12), Some(ValueSet::new([0, 2, 11].map(Json::from), 12)));
        for list in [
            "[]",
            "[12]",
            "[1,1]",
            "[1.0]",
            "[-1]",
            "[[1]]",
            "[1, 2]",
            "1",
            "[99999999999999999999]",
        ] {
            assert_eq!((read(list, 12), read(list, 0)), (None, None), "{list}");
        }
    }
}
