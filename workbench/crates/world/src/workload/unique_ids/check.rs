//! The unique IDs checker: no two generated IDs may be equal.
//!
//! The checker collects the ID of every `generate` that ended `ok`, sorts the IDs and looks for
//! equal neighbours. It does not matter which node generated an ID, or when, and IDs need not
//! increase. An operation that failed or timed out returned no ID, and only counts as an attempt.
//!
//! An ID can be any JSON value, and IDs are compared as values, not as text. Integers are exact at
//! any size, an integer never equals a float, and the order of an object's fields is irrelevant:
//!
//! ```text
//! n0 returns          n1 returns          result
//! 1                   "1"                 distinct
//! 2                   2.0                 distinct
//! "n0-3"              "n0-3"              duplicate
//! {"a": 1, "b": 2}    {"b": 2, "a": 1}    duplicate
//! ```
//!
//! One duplicate makes the history invalid.
//!
//! The rules follow Jepsen's `jepsen.checker/unique-ids`, which Maelstrom uses. That checker cannot
//! order IDs of mixed types, and reports an unknown verdict for them; this one accepts any mix.

use crate::checker::Verdict;
use crate::json_key::{JsonKey, JsonValue};
use crate::record::history::{History, Kind};

/// Which generated ids were equal.
#[derive(Debug, Clone, PartialEq)]
pub struct UniqueIdsResults {
    /// Invalid if an id was acknowledged twice.
    pub verdict: Verdict,
    /// Ids asked for.
    pub attempted: usize,
    /// Ids received.
    pub acknowledged: usize,
    /// Every id received more than once, in rising order, and how often it was.
    pub duplicated: Vec<(JsonValue, usize)>,
    /// The least and the greatest id; none if there was no id.
    pub range: Option<(JsonValue, JsonValue)>,
}

pub fn check(history: &History) -> UniqueIdsResults {
    let events = history.events().iter();
    let generated = events.filter(|event| (event.kind, event.f) == (Kind::Ok, "generate"));
    let ids: Vec<JsonValue> = generated.filter_map(|event| event.value.json()).collect();
    let mut sorted: Vec<_> = ids.iter().map(|id| (JsonKey::from(id), id)).collect();
    // Of equal ids, the first is shown.
    sorted.sort_by(|(one, _), (other, _)| one.cmp(other));
    let frequencies =
        || sorted.chunk_by(|one, other| one.0 == other.0).map(|equal| (equal[0].1, equal.len()));
    let ends = frequencies().next().zip(frequencies().next_back());
    let range = ends.map(|((least, _), (greatest, _))| (least.clone(), greatest.clone()));
    let repeated = frequencies().filter(|(_, count)| *count > 1);
    let duplicated: Vec<_> = repeated.map(|(id, count)| (id.clone(), count)).collect();
    UniqueIdsResults {
        verdict: Verdict::from_bool(duplicated.is_empty()),
        attempted: history.operations().len(),
        acknowledged: ids.len(),
        duplicated,
        range,
    }
}
