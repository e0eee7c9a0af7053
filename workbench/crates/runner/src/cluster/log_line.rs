//! Parses the lines that `common` logs, because those are all that a real process reveals.

use world::error::Exit;

use crate::system::LoggedProblem;

const PROCESS_NOTE: &str = "--- its process ";

/// The last line in the log of a simulated node whose process has ended by itself.
pub(crate) fn process_note(exit: &Exit) -> String {
    format!("{PROCESS_NOTE}{exit} ---")
}

/// Whether the workbench wrote this line of a log, to say how the node's process ended.
pub fn is_process_note(line: &str) -> bool {
    line.starts_with(PROCESS_NOTE)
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

/// The advice for a line that [`is_second_logger`] recognises.
pub const ONE_LOGGER: &str = "Simulated nodes and runs share one process, which can have only one logger. Call \
                              try_init() instead of init(), and ignore its error.";

/// Whether a log line is the panic with which `log` or `tracing` rejects a second logger.
pub fn is_second_logger(line: &str) -> bool {
    let names =
        ["SetLoggerError", "SetGlobalDefaultError", "logger initialized", "global subscriber"];
    panicked(line).is_some() && names.iter().any(|name| line.contains(name))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_needs_a_location_in_the_code() {
        assert_eq!(
            panicked("a task panicked at a.rs:7:13: no luck"),
            Some(("a task", "a.rs:7:13"))
        );
        assert_eq!(panicked("the leader panicked at 12:00"), None);
    }
}
