//! The state of simulated nodes over time, for display in replays.
//!
//! A [`Track`] is a JSON value that changes over time. This track shows the disk of a node that is
//! killed before its save is synced:
//!
//! ```text
//! 0.100 s  {"text":"[17]","synced":false,"torn":false}
//! 0.102 s  null
//! ```
//!
//! `null` means empty or unknown. In the example, the save also scheduled a future change: `synced` was to become true
//! at 0.105 s. That change is missing because the kill came first, and setting a value cancels all later changes.
//!
//! A node can read many messages in one instant, and a replay shows the node's state after each message. So each change
//! also records the last message that the node had read. If two changes have the same time and the same last message,
//! the second change replaces the first.
//!
//! Like [activity](super::activity), state is recorded only in runs that write a journal of their messages.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::compact::IndexMap;
use crate::json::value::JsonValue;
use crate::text::cut;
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
    /// Sets the value to `json` from `time` on, and returns whether the value changed. Invalid JSON
    /// counts as [`UNKNOWN`].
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

    /// Each value with the time at which it was set, in order.
    pub fn changes(&self) -> &[(T, JsonValue)] {
        &self.changes
    }

    /// Discards old values. Keeps only the value at `time`, and all later changes.
    pub fn forget_before(&mut self, time: T) {
        let past = self.changes.partition_point(|(since, _)| *since <= time);
        self.changes.drain(..past.saturating_sub(1));
    }
}

/// Which part of a node's state a track records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StateKind {
    /// The object that the server's `show` method returns.
    Shown,
    /// The node's disk: an excerpt as `text`, and the flags `synced` and `torn`.
    Disk,
    /// An array of the node's replies to probes, if the run uses any. A probe is a request that samples a node's state.
    Replies,
    /// The node's log. Each change in the track is one logged line. `null` means that later lines are omitted.
    Logged,
}

/// Identifies a message. If the network duplicated the message, this also says which of the two copies is meant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MessageCopy {
    /// The message's ID in the journal.
    pub id: u64,
    /// Whether this is the second copy (`--duplicate`).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_duplicate: bool,
}

impl MessageCopy {
    /// Identifies the first or the second copy of the message `id`.
    pub fn new(id: u64, is_duplicate: bool) -> MessageCopy {
        MessageCopy { id, is_duplicate }
    }
}

/// One part of a node's state over time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeTrack {
    /// The node's index.
    pub node: usize,
    /// Which part of the state this is.
    pub kind: StateKind,
    /// The values.
    pub changes: Track,
    /// Orders the changes within an instant. `after[i]` is the last message that the node read before change `i`.
    /// It is `None` if the node hadn't read a message yet in that instant.
    ///
    /// The list is empty if the workbench couldn't observe when the node read messages. The track then has at most one
    /// value per instant.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub after: Vec<Option<MessageCopy>>,
}

/// An instant, and how many messages a node had read so far in that instant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ReadPosition {
    time: Instant,
    count: usize,
    last: Option<MessageCopy>,
}

/// Collects the tracks of all nodes during a run.
#[derive(Debug, Default)]
pub struct StateLog {
    tracks: BTreeMap<(usize, StateKind), Track<ReadPosition>>,
    /// Each node's position after the last message that it read.
    positions: IndexMap<usize, ReadPosition>,
    bytes: usize,
    is_closed: bool,
}

impl StateLog {
    /// Recording stops at this size, so that a long run can't exhaust memory.
    const MAX_BYTES: usize = 16 * 1024 * 1024;

    /// Long values are kept in full until the recorded values reach this total size.
    const DETAILED_BYTES: usize = 512 * 1024;

    const MAX_LINES: usize = 2_000;
    const MAX_LINE_CHARS: usize = 500;

    /// Records that a node is reading `message` now. The node's next state changes are ordered after that message.
    pub fn note_read(&mut self, node: usize, message: MessageCopy) {
        let before = self.position(node, Instant::now());
        let position = ReadPosition { count: before.count + 1, last: Some(message), ..before };
        self.positions.insert(node, position);
    }

    fn position(&self, node: usize, time: Instant) -> ReadPosition {
        let current = self.positions.get(&node).filter(|position| position.time == time);
        current.copied().unwrap_or(ReadPosition { time, count: 0, last: None })
    }

    /// Records a line that a node logs now.
    pub fn add_line(&mut self, node: usize, line: &str) {
        if self.is_closed {
            return;
        }
        let position = self.position(node, Instant::now());
        let lines = &mut self.tracks.entry((node, StateKind::Logged)).or_default().changes;
        if lines.len() <= StateLog::MAX_LINES {
            let line = (lines.len() < StateLog::MAX_LINES)
                .then(|| cut(line.replace('\t', "    "), StateLog::MAX_LINE_CHARS));
            lines.push((position, JsonValue::of(&line)));
        }
    }

    /// Whether there is still room to record long values in full. If not, callers should record only excerpts.
    pub fn is_detailed(&self) -> bool {
        self.bytes < StateLog::DETAILED_BYTES
    }

    /// Sets a node's state, starting at `time`, which must be now or later. Returns whether the state changed.
    pub fn set(&mut self, node: usize, kind: StateKind, time: Instant, json: &str) -> bool {
        let position = self.position(node, time);
        if self.is_closed || !self.tracks.entry((node, kind)).or_default().set(position, json) {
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
        let mut tracks = std::mem::take(&mut self.tracks);
        for ((node, _), track) in &mut tracks {
            track.set(self.position(*node, Instant::now()), UNKNOWN);
        }
        self.tracks = tracks;
    }

    /// Stops recording, and forgets all tracks.
    pub fn discard(&mut self) {
        self.tracks.clear();
        self.close();
    }

    /// Whether recording has stopped.
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Takes the non-empty tracks, with times relative to `origin`, the start of the main phase.
    pub fn take(&mut self, origin: Instant) -> Vec<NodeTrack> {
        let mut tracks = vec![];
        for ((node, kind), Track { changes }) in std::mem::take(&mut self.tracks) {
            if !changes.is_empty() {
                let is_observed = self.positions.contains_key(&node);
                let after = changes.iter().filter(|_| is_observed).map(|(at, _)| at.last).collect();
                let relative =
                    |(at, value): (ReadPosition, _)| (Time::between(origin, at.time), value);
                let changes = Track { changes: changes.into_iter().map(relative).collect() };
                tracks.push(NodeTrack { node, kind, changes, after });
            }
        }
        tracks
    }
}
