//! The `states` field of a trace (the replay player's input): the state of nodes, disks and services over time.
//!
//! A *track* is the history of one piece of state. Each of its `changes` is a pair: an absolute time, and the new
//! value. The first change may be from before the trace starts. The value is `null` if it is absent or unknown, for
//! example after a kill.
//!
//! | kind | value |
//! |---|---|
//! | `shown` | the state that a server exposes; `role` is in lower case, and `log` has a term and a label per entry |
//! | `held` | what a read would return: an array for a set, a number for a sum, or a map from keys to values |
//! | `seen` | like `held`, but inferred from the node's replies to clients, so it may be incomplete |
//! | `disk` | `text` (the disk's contents, or an excerpt), and whether the contents are `synced` or `torn` |
//! | `logged` | one more line of the node's log; `null` if later lines are omitted |
//! | `service` | a map from keys to values, or the last timestamp of `lin-tso` |
//!
//! A value can change several times in one instant. Most tracks keep only the last of these changes. A track that keeps
//! several has a list called `after`, with one entry per change. The entry is the index of the message that the node
//! read just before the change, or -1 if there is no such message.
//!
//! Large values are [abridged](world::json::abridge). In a long run, they are abridged further.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::value::RawValue;
use world::record::shown::{abridge_shown, shown_in_detail};
use world::record::states::{MessageCopy, StateKind, Track, UNKNOWN};
use world::service::Service;
use world::time::Time;

use super::units::units;
use crate::report::message_window::{Message, MessageWindow};

/// The size limit for all tracks of one kind, split equally among them. A track that exceeds its share ends in `null`.
const MAX_BYTES_PER_KIND: usize = 2 * 1024 * 1024;

/// The value in `after` if a change happened before the node read any message in that instant.
const NO_MESSAGE: i64 = -1;

#[derive(Serialize)]
pub(super) struct TraceTrack {
    of: usize,
    kind: &'static str,
    changes: Vec<(i64, Box<RawValue>)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    after: Vec<i64>,
}

/// Builds the tracks of the nodes and services. `messages` must be in the same order as in the trace.
pub(super) fn states(
    message_window: &MessageWindow,
    messages: &[&Message],
    services: &BTreeSet<Service>,
    to: Time,
) -> Vec<TraceTrack> {
    let MessageWindow { info, window, states, held, revealed, .. } = message_window;
    let nodes = info.nodes.count();
    let mut indexes = BTreeMap::new();
    for (index, message) in (0..).zip(messages) {
        indexes.insert(Some(MessageCopy::new(message.id, message.duplicate)), index);
    }
    let index_of = |copy: &Option<MessageCopy>| indexes.get(copy).copied().unwrap_or(NO_MESSAGE);
    let mut tracks = vec![];
    let mut add = |of, kind, track: &Track, after: &[Option<MessageCopy>]| {
        let budget = MAX_BYTES_PER_KIND / if of < nodes { nodes } else { services.len() };
        let after: Vec<i64> = after.iter().map(index_of).collect();
        let mut clipped = TraceTrack { of, kind, changes: vec![], after: vec![] };
        clipped.fill(track, &after, [window.from, to], budget);
        if !clipped.changes.is_empty() {
            tracks.push(clipped);
        }
    };
    for track in states.iter().filter(|track| track.node < nodes) {
        let kind = match track.kind {
            StateKind::Shown => "shown",
            StateKind::Disk => "disk",
            StateKind::Logged => "logged",
            _ => continue,
        };
        add(track.node, kind, &track.changes, &track.after);
    }
    for (node, track) in held {
        add(*node, "held", track, &[]);
    }
    // If there is no better source for a node's state, infer the state from the node's replies to clients.
    let is_shown = states.iter().any(|track| track.kind == StateKind::Shown);
    let is_held = |node| held.iter().any(|(of, track)| *of == node && track.last() != UNKNOWN);
    for node in (0..nodes).filter(|node| !is_shown && !is_held(*node)) {
        add(node, "seen", &revealed.seen(node), &[]);
    }
    for (number, service) in (nodes..).zip(services) {
        add(number, "service", &revealed.service(*service), &[]);
    }
    tracks
}

impl TraceTrack {
    /// Adds the values that `track` has between `from` and `to`, until `budget` bytes are used up.
    fn fill(&mut self, track: &Track, after: &[i64], [from, to]: [Time; 2], mut budget: usize) {
        let changes = track.changes();
        let is_past = |time: Time| time < from || (time == from && after.is_empty());
        let first = match self.kind {
            "logged" => changes.partition_point(|(time, _)| *time < from),
            _ => changes.partition_point(|(time, _)| is_past(*time)).saturating_sub(1),
        };
        let visible = first..changes.partition_point(|(time, _)| *time <= to).max(first);
        let bytes: usize =
            changes[visible.clone()].iter().map(|(_, value)| value.text().len()).sum();
        let convert = match self.kind {
            "shown" if bytes <= budget => shown_in_detail,
            "shown" => abridge_shown,
            _ => str::to_owned,
        };
        for index in visible {
            let (time, value) = &changes[index];
            let (json, after) = (convert(value.text()), after.get(index).copied());
            if json.len() > budget {
                self.push(units(*time), after, UNKNOWN.to_owned());
                break;
            }
            budget -= self.push(units(*time), after, json);
        }
    }

    /// Adds a change, unless the value stays the same. Returns how many bytes it has added.
    fn push(&mut self, time: i64, after: Option<i64>, json: String) -> usize {
        let is_same_instant = self.changes.last().is_some_and(|(last, _)| *last == time);
        // Keep the changes of one instant in order, even if some of them follow a message that isn't in the trace. Such
        // a message has the index -1.
        let after = after.max(self.after.last().copied().filter(|_| is_same_instant));
        if self.kind != "logged" {
            if is_same_instant && after == self.after.last().copied() {
                self.changes.pop();
                self.after.pop();
            }
            if self.changes.last().map_or(UNKNOWN, |(_, last)| last.get()) == json {
                return 0;
            }
        }
        let bytes = json.len();
        let value = RawValue::from_string(json).unwrap_or_else(|_| RawValue::NULL.to_owned());
        self.changes.push((time, value));
        self.after.extend(after);
        bytes
    }
}
