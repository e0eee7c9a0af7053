//! A verdict that is withheld, because the workbench or the machine may have caused it.

use std::fmt;

use crate::text::wrap;

/// A run that shows nothing about its nodes. It has neither passed nor failed, in any command.
#[derive(Debug)]
pub struct Withheld {
    /// The kind of doubt.
    pub reason: WithheldReason,
    /// What has happened, as in `the workbench was delayed by 1.5 s`.
    pub what: String,
    /// A paragraph that says why that matters, and how to get a verdict.
    pub advice: String,
    /// Lines that follow the advice, and must not be wrapped. They may be empty.
    pub details: String,
}

/// Why a verdict is withheld.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WithheldReason {
    /// The machine was too busy for a run of real processes.
    Overload,
    /// Real processes failed beside other runs, but not alone.
    Unconfirmed,
    /// A simulated node used a thread, for which virtual time doesn't wait.
    Thread,
    /// Simulated nodes shared a file.
    SharedFile,
    /// Simulated nodes shared a process, and with it their statics and their process ID.
    SharedProcess,
    /// A simulated node's task read a clock that its node's clock fault didn't reach.
    MissedClockFault,
    /// A simulated node's task or thread acted while its node was paused.
    MissedPause,
}

impl WithheldReason {
    /// Every reason.
    pub const ALL: [WithheldReason; 7] = [
        WithheldReason::Overload,
        WithheldReason::Unconfirmed,
        WithheldReason::Thread,
        WithheldReason::SharedFile,
        WithheldReason::SharedProcess,
        WithheldReason::MissedClockFault,
        WithheldReason::MissedPause,
    ];

    /// The name under which a sweep stores the reason.
    pub fn name(self) -> &'static str {
        match self {
            WithheldReason::Overload => "overload",
            WithheldReason::Unconfirmed => "unconfirmed",
            WithheldReason::Thread => "thread",
            WithheldReason::SharedFile => "shared-file",
            WithheldReason::SharedProcess => "shared-process",
            WithheldReason::MissedClockFault => "missed-clock-fault",
            WithheldReason::MissedPause => "missed-pause",
        }
    }

    /// Completes the phrase "runs with …".
    pub fn description(self) -> &'static str {
        match self {
            WithheldReason::Overload => "too much load to be judged",
            WithheldReason::Unconfirmed => "a failure that did not recur alone",
            WithheldReason::Thread => "a thread that can't be simulated",
            WithheldReason::SharedFile => "a file that the nodes share",
            WithheldReason::SharedProcess => "state that only simulated nodes share",
            WithheldReason::MissedClockFault => "a task that escaped a clock fault",
            WithheldReason::MissedPause => "a task that escaped a pause",
        }
    }
}

impl Withheld {
    /// Creates a withheld verdict without details.
    pub fn new(reason: WithheldReason, what: &str, advice: &str) -> Withheld {
        Withheld { reason, what: what.into(), advice: advice.into(), details: String::new() }
    }
}

impl fmt::Display for Withheld {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Withheld { what, advice, details, .. } = self;
        let paragraphs = format!("{what}\n\n{}\n{details}", wrap("", "", advice));
        f.write_str(paragraphs.trim_end())
    }
}
