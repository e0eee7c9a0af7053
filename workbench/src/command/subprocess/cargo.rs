//! Runs cargo, and separates its status lines, such as `Compiling tokio`, from the compiler's messages.

use anstream::adapter::strip_str;
use tokio::process::Command;
use world::error::Error;

use super::child::{self, Finished};

/// The verbs of cargo's status lines. A status with another verb stays in the output, which does no harm.
const VERBS: &[&str] = &[
    "Adding",
    "Blocking",
    "Checking",
    "Compiling",
    "Downloaded",
    "Downloading",
    "Executable",
    "Finished",
    "Locking",
    "Removing",
    "Running",
    "Updating",
];

/// Cargo aligns the verb of a status line so that it ends in this column.
const VERB_COLUMNS: usize = 12;

/// Passes each status to `on_status`, and omits it from the result's stderr. Stdout is discarded.
///
/// Fails if cargo cannot be started.
pub async fn run(command: &mut Command, on_status: &dyn Fn(&str)) -> Result<Finished, Error> {
    command.env("CARGO_TERM_PROGRESS_WHEN", "never");
    let mut report = |line: &str| status_in(line).iter().for_each(|status| on_status(status));
    let finished = child::run_build(command, &mut report).await?;
    let messages = finished.stderr.split_inclusive('\n').filter(|line| status_in(line).is_none());
    Ok(Finished { stderr: messages.collect(), ..finished })
}

/// The text of a status line, without colours and indentation. Returns `None` for any other line.
fn status_in(line: &str) -> Option<String> {
    let line = strip_str(line).to_string();
    let (start, rest) = line.split_at_checked(VERB_COLUMNS)?;
    (VERBS.contains(&start.trim_start()) && rest.starts_with(' ')).then(|| line.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::status_in;

    #[test]
    fn a_status_is_recognised_in_colour_but_not_in_the_compilers_messages() {
        let status = status_in("\x1b[1m\x1b[92m   Compiling\x1b[0m tokio v1.54.1\n");
        assert_eq!(status.as_deref(), Some("Compiling tokio v1.54.1"));
        for line in ["warning: unused import", "12 |     Foo { a }", "  Permission denied", ""] {
            assert_eq!(status_in(line), None, "{line}");
        }
    }
}
