//! Describes two conflicting claims in plain words. A *claim* is a node's statement that a key has a certain value.
//!
//! The checker only knows that two claims give one key different values. This module recognises the keys that the book's
//! Raft uses, and explains what they mean. For example, a conflict over `term of entry 2` becomes "n2 and n0 committed
//! different entries at index 2". For any other key, the description just quotes the key.

use crate::json::value::JsonValue;
use crate::record::claims::Conflict;

/// The description of a [`Conflict`]. The strings have no final full stop.
pub struct ConflictWords {
    /// The guarantee that is broken.
    pub guarantee: String,
    /// How the guarantee was broken.
    pub headline: String,
    /// What each of the two nodes did, and when.
    pub lines: Vec<String>,
}

impl ConflictWords {
    /// Describes the `conflict`.
    pub fn of(conflict: &Conflict) -> ConflictWords {
        let key = conflict.shown_key();
        let number_after = |prefix| key.strip_prefix(prefix)?.parse::<u64>().ok();
        let values = conflict.shown_values();
        let [first, second] = conflict.claims.each_ref().map(|claim| &claim.node);
        let nodes = if first == second { first.clone() } else { format!("{first} and {second}") };
        let (guarantee, headline, actions) = if let Some(index) = number_after("term of entry ") {
            (
                "A committed entry is never replaced".to_owned(),
                format!("{nodes} committed different entries at index {index}"),
                values.map(|term| format!("committed an entry of term {term} at index {index}")),
            )
        } else if let Some(term) = number_after("leader of term ")
            && conflict.claims.iter().all(|claim| claim.value == JsonValue::of(&claim.node))
        {
            (
                "Each term has at most one leader".to_owned(),
                format!("{nodes} were both elected leader of term {term}"),
                values.map(|_| format!("became leader of term {term}")),
            )
        } else {
            (
                format!("All nodes agree on \"{key}\""),
                format!("{nodes} claimed different values for \"{key}\""),
                values.map(|value| format!("claimed {value}")),
            )
        };
        let lines = (conflict.claims.iter().zip(actions))
            .map(|(claim, action)| format!("at {}, {} {action}", claim.time, claim.node));
        ConflictWords { guarantee, headline, lines: lines.collect() }
    }
}
