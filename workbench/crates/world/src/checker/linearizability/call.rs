//! An operation, as the search for a linearization sees it.

/// An operation of a history. Times are the positions of events in that history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Call {
    /// When the operation was invoked.
    pub start: usize,
    /// When its response arrived. For an optional operation, the last time at which applying it can matter.
    pub end: usize,
    /// Whether a linearization may omit the operation.
    pub is_optional: bool,
    /// What the operation does.
    pub kind: CallKind,
    /// The client, if its operations may seem to overlap because their timestamps are equal. They still take effect in
    /// the order of their invocations.
    pub client: Option<u32>,
}

/// What an operation does to the state. A register's values are represented by small numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CallKind {
    /// A read that returned this value.
    Read(usize),
    /// A write of this value.
    Write(usize),
    /// A compare-and-set.
    Cas {
        /// The value that the register must hold.
        from: usize,
        /// The value that replaces it.
        to: usize,
    },
    /// Only the model knows what the operation does.
    Opaque,
}

impl Call {
    /// An operation that may have taken effect. `end` is `None` if its outcome is unknown.
    pub fn new(start: usize, end: Option<usize>, kind: CallKind) -> Call {
        Call {
            start,
            end: end.unwrap_or(usize::MAX),
            is_optional: end.is_none(),
            kind,
            client: None,
        }
    }

    /// An operation that certainly had no effect. The search skips it.
    pub fn without_effect(start: usize, kind: CallKind) -> Call {
        Call { start, end: start, is_optional: true, kind, client: None }
    }

    /// Whether the operation can be part of a linearization.
    pub fn matters(&self) -> bool {
        !self.is_optional || self.start < self.end && !matches!(self.kind, CallKind::Read(_))
    }
}

impl CallKind {
    /// The value that the register must hold before the operation, if any.
    pub fn needs(self) -> Option<usize> {
        match self {
            CallKind::Read(value) | CallKind::Cas { from: value, .. } => Some(value),
            CallKind::Write(_) | CallKind::Opaque => None,
        }
    }

    /// The value that the operation writes, if any.
    pub fn writes(self) -> Option<usize> {
        match self {
            CallKind::Write(value) | CallKind::Cas { to: value, .. } => Some(value),
            CallKind::Read(_) | CallKind::Opaque => None,
        }
    }

    pub(super) fn is_write(self) -> bool {
        matches!(self, CallKind::Write(_))
    }
}
