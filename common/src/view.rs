//! The part of a server's state that the workbench shows in the browser, both in replays and in its interactive lab.

use std::cell::Cell;
use std::fmt::Display;

use serde::Serialize;
use serde_json::Value;

/// How many entries at the end of a log are shown.
const LOG_TAIL: usize = 8;

/// A few named values from a server's state, filled in by [`Handler::show`](crate::Handler::show).
#[derive(Debug)]
pub struct View {
    /// The fields so far, each followed by a comma.
    fields: String,
}

impl View {
    pub(crate) fn new() -> View {
        View { fields: String::new() }
    }

    /// Shows a value under a name. The lab and replays give special styling to Raft's fields `role` and `term`.
    pub fn field(&mut self, name: impl Display, value: impl Serialize) -> &mut View {
        self.fields.extend([&json(name.to_string()), ":", &json(value), ","]);
        self
    }

    /// Shows the last entries of a replicated log. `committed` is the number of committed entries in the whole log, and
    /// `describe` returns an entry's term and command.
    pub fn log<'a, E, C: Serialize>(
        &mut self,
        log: &'a [E],
        committed: usize,
        describe: impl Fn(&'a E) -> (u64, C),
    ) -> &mut View {
        self.compacted_log(0, log, committed, describe)
    }

    /// Like [`View::log`], for a log whose first `compacted` entries were replaced by a snapshot.
    /// `log` holds the remaining entries. The number `committed` includes the entries in the snapshot.
    pub fn compacted_log<'a, E, C: Serialize>(
        &mut self,
        compacted: usize,
        log: &'a [E],
        committed: usize,
        describe: impl Fn(&'a E) -> (u64, C),
    ) -> &mut View {
        let start = log.len().saturating_sub(LOG_TAIL);
        let tail: Vec<_> = log[start..].iter().map(describe).collect();
        self.field("log", tail).field("log_start", compacted + start).field("committed", committed)
    }

    /// The fields as a JSON object, or `null` if there are none.
    pub(crate) fn to_json(&self) -> String {
        self.fields.strip_suffix(',').map_or("null".into(), |fields| format!("{{{fields}}}"))
    }
}

/// A value as JSON. If it does not serialise, the reason is shown instead.
fn json(value: impl Serialize) -> String {
    let not_json = |error| Value::from(format!("not JSON: {error}")).to_string();
    serde_json::to_string(&value).unwrap_or_else(not_json)
}

thread_local! {
    static IS_READ_ONLY: Cell<bool> = const { Cell::new(false) };
}

/// Calls `show` with side effects forbidden, so that it can't change the run. Attempting a side effect causes a panic.
/// `show` must catch every panic itself, or `IS_READ_ONLY` would stay set.
pub(crate) fn read_only<T>(show: impl FnOnce() -> T) -> T {
    IS_READ_ONLY.set(true);
    let result = show();
    IS_READ_ONLY.set(false);
    result
}

/// Panics if called inside [`read_only`]. Call this before every side effect. `effect` describes the side effect for
/// the panic message, as in `check_effect("send a message")`.
#[inline]
pub(crate) fn check_effect(effect: &str) {
    assert!(!IS_READ_ONLY.get(), "it must not {effect}");
}
