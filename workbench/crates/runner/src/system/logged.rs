//! The kinds of problem that the nodes of this thread's simulation have logged. Sweeps and shrinking keep no logs.

use std::cell::RefCell;
use std::collections::BTreeSet;

/// A kind of problem that only a node's log shows.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LoggedProblem {
    /// A panic or an exception. The text tells it from others, and is empty if nothing is known about it.
    Panic(String),
    /// The reply to an RPC could not be deserialised.
    UnreadableReply,
    /// A message, a claim or the value on the disk could not be converted to or from JSON.
    SerdeError,
}

thread_local! {
    pub(super) static LOGGED: RefCell<BTreeSet<LoggedProblem>> = const { RefCell::new(BTreeSet::new()) };
    pub(super) static FIRST_REJECTION: RefCell<Option<String>> = const { RefCell::new(None) };
}

pub(crate) fn note_problem(problem: LoggedProblem) {
    LOGGED.with_borrow_mut(|logged| logged.insert(problem));
}

/// The problems that the nodes of the simulation on this thread have logged.
pub fn logged_problems() -> BTreeSet<LoggedProblem> {
    LOGGED.with_borrow(BTreeSet::clone)
}

/// Keeps the first `line` about a reply or a value that serde has rejected.
pub(crate) fn note_rejection(line: &str) {
    FIRST_REJECTION.with_borrow_mut(|first| _ = first.get_or_insert_with(|| line.to_owned()));
}

/// The first line in which a node of the simulation on this thread has logged that serde rejected something.
pub fn first_rejection() -> Option<String> {
    FIRST_REJECTION.with_borrow(Option::clone)
}
