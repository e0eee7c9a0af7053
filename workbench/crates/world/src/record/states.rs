//! The state of simulated nodes over time, which replays draw.
//!
//! A [`Track`] is one JSON value that changes. Here is the disk of a node that saves, and is killed too early:
//!
//! ```text
//! 0.100 s  {"text":"[17]","synced":false,"torn":false}
//! 0.102 s  null
//! ```
//!
//! The save also planned a change to `"synced":true` for 0.105 s. The kill cancelled it, because a change replaces
//! everything from its time on. `null` means nothing, or unknown.
//!
//! Like [activity](super::activity), state is recorded only in runs that keep a journal.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::json::value::JsonValue;
use crate::time::Time;

/// The value of a track before its first change.
pub const UNKNOWN: &str = "null";

/// A JSON value over time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Track<T = Time> {
    changes: Vec<(T, JsonValue)>,
}

impl<T> Default for Track<T> {
    fn default() -> Track<T> {
        Track { changes: vec![] }
    }
}

impl<T: Ord> Track<T> {
    /// From `time` on, the value is `json`. Text that is not JSON counts as [`UNKNOWN`]. Returns whether that is a change.
    pub fn set(&mut self, time: T, json: &str) -> bool {
        while self.changes.pop_if(|(since, _)| *since >= time).is_some() {}
        let is_change = self.last() != json;
        if is_change {
            let value = serde_json::from_str(json).unwrap_or_else(|_| JsonValue::of(&()));
            self.changes.push((time, value));
        }
        is_change
    }

    /// The latest value.
    pub fn last(&self) -> &str {
        self.changes.last().map_or(UNKNOWN, |(_, value)| value.text())
    }

    /// Each value with the time from which it holds, in order.
    pub fn changes(&self) -> &[(T, JsonValue)] {
        &self.changes
    }

    /// Forgets the values that no longer hold at `time`.
    pub fn forget_before(&mut self, time: T) {
        let past = self.changes.partition_point(|(since, _)| *since <= time);
        self.changes.drain(..past.saturating_sub(1));
    }
}

/// What a track of a node is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum StateKind {
    /// The object that its server shows.
    Shown,
    /// Its disk: an excerpt as `text`, and whether that is `synced` or `torn`.
    Disk,
    /// An array with its reply to each probe. Only a run with probes has this.
    Replies,
}

/// One track of one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeTrack {
    /// The node's index.
    pub node: usize,
    /// What the track is about.
    pub kind: StateKind,
    /// The values.
    pub changes: Track,
}

/// Collects the tracks of all nodes during a run.
#[derive(Debug, Default)]
pub struct StateLog {
    tracks: BTreeMap<(usize, StateKind), Track<Instant>>,
    bytes: usize,
    is_closed: bool,
}

impl StateLog {
    /// The log closes at this size: a long run must not fill the memory.
    const MAX_BYTES: usize = 16 * 1024 * 1024;

    /// Records a node's state from `time` on, which is now or later. Returns whether that is a change.
    pub fn set(&mut self, node: usize, kind: StateKind, time: Instant, json: &str) -> bool {
        if self.is_closed || !self.tracks.entry((node, kind)).or_default().set(time, json) {
            return false;
        }
        self.bytes += json.len();
        if self.bytes > StateLog::MAX_BYTES {
            self.close();
        }
        true
    }

    /// Stops recording. From now on, all state is unknown.
    pub fn close(&mut self) {
        self.is_closed = true;
        for track in self.tracks.values_mut() {
            track.set(Instant::now(), UNKNOWN);
        }
    }

    /// Stops recording, and forgets all tracks.
    pub fn discard(&mut self) {
        self.tracks.clear();
        self.close();
    }

    /// Whether it has stopped recording.
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Takes the tracks that have a value, for a run whose main phase started at `origin`.
    pub fn take(&mut self, origin: Instant) -> Vec<NodeTrack> {
        let mut tracks = vec![];
        for ((node, kind), Track { changes }) in std::mem::take(&mut self.tracks) {
            if !changes.is_empty() {
                let relative = |(time, value)| (Time::between(origin, time), value);
                let changes = Track { changes: changes.into_iter().map(relative).collect() };
                tracks.push(NodeTrack { node, kind, changes });
            }
        }
        tracks
    }
}
