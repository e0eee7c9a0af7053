//! How a command ends: what it prints, and its exit status.

use std::process::ExitCode;

pub use runner::console::print;
use runner::console::print_stderr;
use world::error::{Error, WRONG_ARGUMENTS};

use super::maelstrom::instead_of;

/// The maximum width of `--help`.
pub const HELP_WIDTH: usize = 80;

/// Prints a usage error, the help or the version. Returns the exit code.
pub fn usage_error(error: &clap::Error) -> ExitCode {
    ExitCode::from(usage_status(error))
}

/// Like [`usage_error`], but returns the exit status as a number.
pub fn usage_status(error: &clap::Error) -> u8 {
    if let Some(words) = instead_of(error) {
        print_stderr(&words);
        return WRONG_ARGUMENTS;
    }
    // Ignore errors in printing, so that a closed stdout or stderr doesn't change the exit status.
    let _ = error.print();
    // Clap ends its own messages with a newline, but not the ones that it gets from us.
    if error.use_stderr() && !error.to_string().ends_with('\n') {
        print_stderr("");
    }
    if error.use_stderr() { WRONG_ARGUMENTS } else { 0 }
}

/// Returns the exit code for a command's result. Prints the error, if there is one.
pub fn exit(status: Result<u8, Error>) -> ExitCode {
    ExitCode::from(status.unwrap_or_else(|error| {
        print_stderr(&error.to_string());
        error.exit_status()
    }))
}

/// Prints the text to stdout, or the error to stderr. Returns the exit code.
pub fn print_and_exit(text: Result<String, Error>) -> ExitCode {
    exit(text.and_then(|text| print(&text)).map(|()| 0))
}
