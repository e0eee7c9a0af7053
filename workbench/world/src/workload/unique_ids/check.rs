//! No two generated ids are equal (Jepsen's `unique-ids`, for ids of any type).

use std::collections::BTreeMap;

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
    let mut frequencies: BTreeMap<JsonKey, (&JsonValue, usize)> = BTreeMap::new();
    for id in &ids {
        frequencies.entry(JsonKey::from(id)).or_insert((id, 0)).1 += 1;
    }
    let mut ids = frequencies.values().map(|(id, _)| (*id).clone());
    let range = ids.next().map(|least| (least.clone(), ids.next_back().unwrap_or(least)));
    let repeated = frequencies.values().filter(|(_, count)| *count > 1);
    let duplicated: Vec<_> = repeated.map(|(id, count)| ((*id).clone(), *count)).collect();
    UniqueIdsResults {
        verdict: Verdict::from_bool(duplicated.is_empty()),
        attempted: history.operations().len(),
        acknowledged: frequencies.values().map(|(_, count)| count).sum(),
        duplicated,
        range,
    }
}
