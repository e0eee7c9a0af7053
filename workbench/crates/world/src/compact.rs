//! Replacements for `collect` and `BTreeMap` that compile quickly.
//!
//! A `collect` into a `BTreeMap` sorts its items first, and the standard sort is compiled again for every call site.

use foldhash::fast::FixedState;

/// A map for keys that needn't be sorted. A `BTreeMap` is several times as much code for each pair of types. Unlike a
/// `HashMap`, this map iterates in a deterministic order, and uses none of the simulated system's random numbers.
pub type IndexMap<K, V> = indexmap::IndexMap<K, V, FixedState>;

/// The set that corresponds to [`IndexMap`].
pub type IndexSet<T> = indexmap::IndexSet<T, FixedState>;

/// `collect` for sorted maps and sets.
pub trait CollectCompact: Iterator + Sized {
    /// Builds the collection by inserting the items one by one, which avoids the sort in `collect`.
    fn collect_compact<C: Default + Extend<Self::Item>>(self) -> C {
        let mut collection = C::default();
        collection.extend(self);
        collection
    }
}

impl<I: Iterator> CollectCompact for I {}
