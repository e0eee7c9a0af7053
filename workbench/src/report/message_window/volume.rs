//! Estimates how much space messages take in a replay, the report's animation of a run.

use std::ops::AddAssign;

use serde_json::value::RawValue;

/// A replay keeps at most this many bytes of a body, which is about enough for a read of 1000 values.
pub(crate) const MAX_BODY_BYTES: usize = 4_000;

/// A number of messages, and the total size of their bodies in a replay.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Volume {
    pub messages: usize,
    pub bytes: usize,
}

impl Volume {
    pub fn of(body: &RawValue) -> Volume {
        Volume { messages: 1, bytes: body.get().len().min(MAX_BODY_BYTES) }
    }

    /// A limit on the number of messages, whatever their size.
    pub fn any_size(messages: usize) -> Volume {
        Volume { messages, bytes: usize::MAX }
    }

    pub fn half(self) -> Volume {
        Volume { messages: self.messages / 2, bytes: self.bytes / 2 }
    }

    pub fn fits(self, limit: Volume) -> bool {
        self.messages <= limit.messages && self.bytes <= limit.bytes
    }
}

impl AddAssign for Volume {
    fn add_assign(&mut self, other: Volume) {
        self.messages += other.messages;
        self.bytes += other.bytes;
    }
}
