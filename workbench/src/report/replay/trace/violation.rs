//! The `violation` field of a replay's JSON trace: where and when a run's first violation becomes visible.
//!
//! Its `marks` are in order of time. Each has a `node` and a time `at`, and is one of these:
//!
//! | mark | additional field |
//! |---|---|
//! | the end of an operation | `invoked`, the time of its request; and `rank`, if that many operations were invoked before it at the same node and time |
//! | one of two conflicting claims about a key's value | `claim`, the key and the value, both as text |
//! | a crash | none |
//!
//! If the violation is that reads didn't return a value, the field `missing` holds that value.

use std::num::NonZeroUsize;

use serde::Serialize;
use world::time::Time;

use super::units::units;
use crate::report::message_window::MessageWindow;
use crate::report::violation::{Evidence, Symptom};

#[derive(Serialize)]
pub(super) struct TraceViolation {
    marks: Vec<TraceMark>,
    #[serde(skip_serializing_if = "Option::is_none")]
    missing: Option<usize>,
}

#[derive(Serialize)]
struct TraceMark {
    node: usize,
    at: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    invoked: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rank: Option<NonZeroUsize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    claim: Option<[String; 2]>,
}

impl TraceViolation {
    /// Returns the run's first violation, if it becomes visible between the start of the window and `to`.
    pub(super) fn of(message_window: &MessageWindow, to: Time) -> Option<TraceViolation> {
        let MessageWindow { info, window, conflict, evidence, .. } = message_window;
        let Evidence { symptoms, missing, final_reads } = evidence;
        // A node may make both conflicting claims at the same instant. To avoid showing the first claim twice, we
        // remove a claim from this list once it has a mark.
        let mut claims = vec![];
        if let Some(conflict) = conflict {
            let texts = conflict.shown_values().map(|value| [conflict.shown_key(), value]);
            claims.extend(conflict.claims.iter().zip(texts));
        }
        let mark = |&Symptom { node, invoked, at, rank }: &Symptom| {
            let index = claims.iter().position(|(claim, _)| {
                invoked.is_none() && claim.time == at && claim.node == info.nodes[node]
            });
            let claim = index.map(|index| claims.remove(index).1);
            let rank = NonZeroUsize::new(rank);
            TraceMark { node, at: units(at), invoked: invoked.map(units), rank, claim }
        };
        let is_inside = (window.from..=to).contains(&symptoms.last()?.at);
        let final_reads = final_reads.iter().filter(|read| read.at <= to);
        is_inside.then(|| TraceViolation {
            marks: symptoms.iter().chain(final_reads).map(mark).collect(),
            missing: *missing,
        })
    }
}
