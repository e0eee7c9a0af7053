//! Servers that work until they are killed or paused. Both simulations and process tests use them.

pub mod ids;
pub mod values;

use std::process::ExitCode;

use runner::cluster::tasks::Program;

/// A server, and the fault to test it with.
pub struct Case {
    /// The server's module and bug, as in `ids::COUNTS_IN_MEMORY`.
    pub name: &'static str,
    /// The fault that shows the bug.
    pub fault: &'static str,
    /// A scenario that shows the bug, or `None` if the bug needs a power loss.
    pub scenario: Option<&'static str>,
    pub simulated: fn() -> Program,
    pub process: fn() -> ExitCode,
}

impl Case {
    /// Whether this is the server without a bug, which has to pass where the others fail.
    pub fn is_right(&self) -> bool {
        self.name.ends_with("RIGHT")
    }
}

macro_rules! cases {
    ($($module:ident, $fault:literal, $scenario:expr => $($bug:ident)*;)*) => {
        pub const CASES: &[Case] = &[$($(Case {
            name: concat!(stringify!($module), "::", stringify!($bug)),
            fault: $fault,
            scenario: $scenario,
            simulated: Program::of::<$module::Server<{ $module::$bug }>>,
            process: common::run::<$module::Server<{ $module::$bug }>>,
        },)*)*];
    };
}

cases! {
    ids, "kill", Some(include_str!("restart.toml")) =>
        RIGHT COUNTS_IN_MEMORY STAMPS_WITH_ITS_UPTIME SEEDS_WITH_ITS_NAME SAVES_ON_A_TIMER SAVES_WHEN_DROPPED
        SAVES_THE_START_OF_A_BLOCK SAVES_THE_OLD_COUNT LOADS_ANOTHER_TYPE;
    ids, "kill", None => SAVES_AFTER_THE_REPLY NEVER_SYNCS;
    ids, "pause", Some(include_str!("paused-leader.toml")) => RIGHT TAKES_OVER_FROM_A_SILENT_LEADER;
    values, "kill", Some(include_str!("all-down.toml")) =>
        RIGHT KEEPS_ALL_IN_MEMORY SAVES_ON_A_TIMER TAKES_SAVE_FOR_APPEND EMPTIES_ITS_DISK_AT_INIT
        WAITS_FOR_A_TOPOLOGY FORGETS_WHAT_IT_HAS_TO_SEND;
    values, "kill", Some(include_str!("one-down.toml")) =>
        RIGHT SAVES_ONLY_FOR_CLIENTS UNWRAPS_ITS_TOPOLOGY TRIES_ONCE NUMBERS_BATCHES_FROM_1;
    values, "kill", None => NEVER_SYNCS;
    values, "pause", Some(include_str!("one-paused.toml")) =>
        RIGHT EVICTS_A_SILENT_PEER SKIPS_A_SUSPECTED_PEER UNWRAPS_A_TIMEOUT CLEARS_ITS_QUEUE_ON_A_TIMEOUT;
}

pub fn named(name: &str) -> Option<&'static Case> {
    CASES.iter().find(|case| case.name == name)
}
