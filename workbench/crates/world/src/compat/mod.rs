//! Names from earlier releases of this crate. They keep old programs compiling; new code does not use them. More old
//! names are in the `compat` module of the `workbench` crate.

#![allow(missing_docs, reason = "each item is documented under its current name")]

pub mod arrange;
pub mod recording;

use std::ops::Deref;
use std::time::Duration;

use self::recording::EarlierFields;
use crate::checker::Finding;
use crate::record::propagation::Propagation;
use crate::record::recording::Recording;
use crate::time::Time;

pub use crate::json::{fields, file as json_file, value as json_key};
pub use crate::workload::client::MalformedReply as Misfit;
pub use crate::workload::set as values;

#[allow(non_upper_case_globals, reason = "they were the variants of an enum")]
impl Finding {
    pub const Lost: Finding = Finding::LOST;
    pub const Incomplete: Finding = Finding::INCOMPLETE;
    pub const DuplicatedIds: Finding = Finding("duplicated-ids");
    pub const WrongEchoes: Finding = Finding("wrong-echoes");
    pub const NeverOk: Finding = Finding::NEVER_OK;
    pub const Failures: Finding = Finding::FAILURES;
    pub const MalformedReplies: Finding = Finding::MALFORMED_REPLIES;
    pub const NotMessages: Finding = Finding::INVALID_OUTPUT;
    pub const UnaskedReplies: Finding = Finding::UNEXPECTED_REPLIES;

    pub fn name(self) -> &'static str {
        self.0
    }
}

impl Deref for Recording {
    type Target = EarlierFields;

    fn deref(&self) -> &EarlierFields {
        self.earlier.get_or_init(|| EarlierFields {
            cuts: self.partitions.clone(),
            spread: self.propagation.clone(),
        })
    }
}

impl Propagation {
    /// The same as [`started`](Propagation::started).
    pub fn begun(&self, value: usize) -> Option<Time> {
        self.started(value)
    }

    /// The same as [`converged_after`](Propagation::converged_after).
    pub fn settled_after(&self, heal: Time) -> Option<Duration> {
        self.converged_after(heal)
    }

    /// The same as [`dropped_by`](Propagation::dropped_by).
    pub fn stopped_by(&self, partition: usize, healed: Option<Time>) -> (usize, usize) {
        self.dropped_by(partition, healed)
    }
}
