//! Error messages about failed nodes, and functions that recognise those messages.
//!
//! `Error::Node` has no field for the cause, and adding one would break the released API. Stored runs also keep only
//! the error's text. So the cause is parsed from the text, and this module both writes and parses each phrase.

use std::time::Duration;

use world::time::Time;

const NO_REPLY: &str = "did not answer with ";
const KILLED: &str = "was killed by signal ";
const INTO_THE_RUN: &str = " into the run";

/// Describes a set-up request, such as `init`, that got no reply of the `expected` type in time.
pub(crate) fn timed_out(expected: &str, timeout: Duration) -> String {
    format!("{NO_REPLY}{expected} within {} s", timeout.as_secs())
}

pub(crate) fn wrong_reply(expected: &str, why: impl std::fmt::Display) -> String {
    format!("{NO_REPLY}{expected}: {why}")
}

/// Whether the failure text `what` says that a set-up request timed out. A wrong reply is not a timeout.
pub fn is_timeout(what: &str) -> bool {
    let before_reason = what.split_once(':').map_or(what, |(before, _)| before);
    before_reason.starts_with(NO_REPLY) && before_reason.contains(" within ")
}

pub(crate) fn killed_by(signal: i32) -> String {
    format!("{KILLED}{signal}")
}

/// Whether the node's process was killed by `SIGKILL`.
pub fn is_sigkill(what: &str) -> bool {
    what.starts_with(&killed_by(9))
}

/// Formats the time of a failure, as in `3.200 s into the run`.
pub(crate) fn into_the_run(at: Time) -> String {
    format!("{at}{INTO_THE_RUN}")
}

/// When the node failed, to the millisecond, if the text says so.
pub fn time_of(what: &str) -> Option<Time> {
    let (before, _) = what.split_once(INTO_THE_RUN)?;
    before.strip_suffix(" s")?.rsplit(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_reply_to_init_is_not_a_timeout() {
        let timeout = timed_out("init_ok", Duration::from_secs(10));
        assert!(is_timeout(&timeout));
        assert!(is_timeout(&format!("{timeout}: its line has no newline")));
        assert!(!is_timeout(&wrong_reply("init_ok", "its type is echo_ok")));
        assert!(!is_timeout(&wrong_reply("init_ok", "error 11, retry within 1 s")));
    }

    #[test]
    fn the_time_of_a_failure_can_be_read_back() {
        let at = Time::ZERO + Duration::from_millis(3200);
        assert_eq!(time_of(&format!("{}, {}", killed_by(9), into_the_run(at))), Some(at));
        assert_eq!(time_of(&killed_by(9)), None);
    }
}
