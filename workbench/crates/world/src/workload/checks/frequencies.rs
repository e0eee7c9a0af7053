//! Formats the most frequent entries of a tally, such as the outcomes of requests or the types of messages.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::compact::SortCompact;
use crate::text::cut;

const MAX_SHOWN: usize = 3;

pub(super) const MAX_OUTCOME_CHARS: usize = 60;

/// Lists the most frequent names, each cut to `max_chars`: `vote (12), append (3)`.
pub(super) fn most_frequent(counts: &BTreeMap<String, u64>, max_chars: usize) -> String {
    let mut counts: Vec<(&String, &u64)> = counts.iter().collect();
    counts.sort_compact_by_key(|(_, count)| Reverse(**count));
    let shown = counts.iter().take(MAX_SHOWN);
    let shown = shown.map(|(name, count)| format!("{} ({count})", cut(name, max_chars)));
    let more = (counts.len() > MAX_SHOWN).then(|| "…".to_owned());
    shown.chain(more).collect::<Vec<_>>().join(", ")
}
