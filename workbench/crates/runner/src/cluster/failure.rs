//! Error messages about failed nodes, and functions that recognise those messages.
//!
//! `Error::Node` has no field for the cause, and adding one would break the released API. Stored runs also keep only
//! the error's text. So the cause is parsed from the text, and this module both writes and parses each phrase.
//!
//! It also parses the lines that `common` logs, because those are all that a real process reveals.

use std::time::Duration;

use world::time::Time;

use crate::system::LoggedProblem;

const NO_REPLY: &str = "did not answer with ";
const KILLED: &str = "was killed by signal ";
const EXITED: &str = "exited with status ";
/// Describes the end of a simulated node.
pub(crate) const ENDED: &str = "ended by itself";
const INTO_THE_RUN: &str = " into the run";
pub(crate) const DURING_SET_UP: &str = "during set-up";
const HAPPENED: &str = "This happened ";
const AT_NODE: &str = ", at ";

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

pub(crate) fn exited_with(status: i32) -> String {
    format!("{EXITED}{status}")
}

/// The last line in the log of a simulated node whose process has ended by itself.
pub(crate) fn process_note(how: &str) -> String {
    format!("--- its process {how} ---")
}

/// Whether the workbench wrote this line of a log, to say how the node's process ended.
pub fn is_process_note(line: &str) -> bool {
    line.strip_prefix("--- its process ").is_some_and(has_ended)
}

/// Whether the node has ended, as opposed to a failure in which it keeps running.
pub fn has_ended(what: &str) -> bool {
    [EXITED, KILLED, ENDED].iter().any(|phrase| summary(what).contains(phrase))
}

/// How the node failed, without the time and the details: `exited with status 1`.
pub fn summary(what: &str) -> &str {
    let line = what.split(['\n', ':']).next().unwrap_or(what);
    let before_time = match line.split_once(INTO_THE_RUN) {
        Some((before, _)) => before.trim_end_matches(" s").trim_end_matches(|c| c != ' '),
        None => line.trim_end_matches(DURING_SET_UP),
    };
    before_time.trim_end_matches([' ', ','])
}

/// Parses the line that `common` logs when it can't deserialise the reply to an RPC. Returns the sender and the reason.
pub fn unreadable_reply(line: &str) -> Option<(&str, &str)> {
    let (src, rest) = line.strip_prefix("the reply of ")?.split_once(" does not fit (")?;
    Some((src, rest.split_once("): {").map_or(rest, |(why, _)| why)))
}

/// Parses the line that `common` logs when it rejects a message that needs no reply. Returns the sender and the error.
pub fn unanswered_rejection(line: &str) -> Option<(&str, &str)> {
    line.strip_prefix("no usable msg_id, so ")?.split_once(" is not sent ")
}

/// Parses the line that `common` logs for input that is not a message. Returns the reason.
pub fn unreadable_input(line: &str) -> Option<&str> {
    Some(line.strip_prefix("this line is not a message (")?.split_once("): ")?.0)
}

/// Whether `common` has rejected a message because the node had no `init` yet.
pub fn came_before_init(line: &str) -> bool {
    line.contains("came before `init`")
}

/// Parses the line with which `common` or the standard library reports a panic. Returns the task and the location.
pub fn panicked(line: &str) -> Option<(&str, &str)> {
    let (task, rest) = line.split_once(" panicked at ")?;
    let location = rest.split(": ").next()?.trim_end_matches(':');
    (location.contains(".rs:") || location == "an unknown place").then_some((task, location))
}

/// Parses the line with which `common` logs a claim. Returns its JSON.
pub fn claim(line: &str) -> Option<&str> {
    line.strip_prefix("claim: ")
}

/// Parses the other lines that `common` logs when serde fails. Returns what the node could not do, as a verb and its
/// object, and the reason.
pub fn serde_error(line: &str) -> Option<(&'static str, &str, &str)> {
    let forms = [
        ("a message to ", " was not sent: ", "send"),
        ("the claim of ", " was not made: ", "make"),
        ("a value for the disk", " was not stored: ", "serialise"),
        ("the value on the disk", " was not loaded: ", "deserialise"),
    ];
    let (_, separator, verb) = forms.into_iter().find(|(start, ..)| line.starts_with(start))?;
    line.split_once(separator).map(|(object, why)| (verb, object, why))
}

/// The problem that a line of a Rust node's log reports, if any. A panic is identified by its location.
pub fn logged_problem(line: &str) -> Option<LoggedProblem> {
    if let Some((_, location)) = panicked(line) {
        return Some(LoggedProblem::Panic(location.into()));
    }
    let reply = unreadable_reply(line).map(|_| LoggedProblem::UnreadableReply);
    reply.or_else(|| serde_error(line).map(|_| LoggedProblem::SerdeError))
}

/// Whether the node's process was killed by `SIGKILL`.
pub fn is_sigkill(what: &str) -> bool {
    what.starts_with(&killed_by(9))
}

/// Formats the time of a failure, as in `3.200 s into the run`.
pub(crate) fn into_the_run(at: Time) -> String {
    format!("{at}{INTO_THE_RUN}")
}

/// The sentence that says `when` a runaway happened, and at which node.
pub(crate) fn happened(when: &str, node: Option<&str>) -> String {
    match node {
        Some(node) => format!("{HAPPENED}{when}{AT_NODE}{node}."),
        None => format!("{HAPPENED}{when}."),
    }
}

/// The node and the time of a runaway, if its `error` has both.
pub fn moment_of(error: &str) -> Option<(&str, Time)> {
    let (_, sentence) = error.split_once(&format!("\n\n{HAPPENED}"))?;
    let (when, rest) = sentence.lines().next()?.split_once(AT_NODE)?;
    if !when.ends_with(INTO_THE_RUN) {
        return None;
    }
    Some((rest.split(' ').next()?.strip_suffix('.')?, time_of(when)?))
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
    fn a_panic_needs_a_location_in_the_code() {
        assert_eq!(
            panicked("a task panicked at a.rs:7:13: no luck"),
            Some(("a task", "a.rs:7:13"))
        );
        assert_eq!(panicked("the leader panicked at 12:00"), None);
    }

    #[test]
    fn the_time_of_a_failure_can_be_read_back() {
        let at = Time::ZERO + Duration::from_millis(3200);
        assert_eq!(time_of(&format!("{}, {}", killed_by(9), into_the_run(at))), Some(at));
        assert_eq!(time_of(&killed_by(9)), None);
    }

    #[test]
    fn the_moment_of_a_runaway_can_be_read_back() {
        let at = Time::from_millis(3200);
        let error = |when: &str, node| format!("stuck\n\n{} Look, at once.", happened(when, node));
        assert_eq!(moment_of(&error(&into_the_run(at), Some("n1"))), Some(("n1", at)));
        assert_eq!(moment_of(&error(&into_the_run(at), None)), None);
        assert_eq!(moment_of(&error(DURING_SET_UP, Some("n1"))), None);
    }

    #[test]
    fn the_summary_of_a_failure_omits_its_time_and_its_details() {
        for when in
            [DURING_SET_UP.to_owned(), into_the_run(Time::ZERO + Duration::from_millis(3200))]
        {
            let what = format!("{}, {when}\n\nIts input: …", exited_with(3));
            assert_eq!(summary(&what), "exited with status 3");
            assert!(has_ended(&what));
        }
        let wrong = wrong_reply("init_ok", "the helper exited with status 1");
        assert_eq!(summary(&wrong), "did not answer with init_ok");
        assert!(!has_ended(&wrong));
    }
}
