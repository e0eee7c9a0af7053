//! Alternatives to the commands and flags that only Maelstrom has.

use clap::Error;
use clap::error::{ContextKind, ContextValue};

/// If clap rejected a command or flag that only Maelstrom has, returns advice to print instead of clap's error.
pub fn instead_of(error: &Error) -> Option<String> {
    let context = [ContextKind::InvalidSubcommand, ContextKind::InvalidArg];
    let unknown = context.into_iter().find_map(|kind| match error.get(kind) {
        Some(ContextValue::String(word)) => Some(word.as_str()),
        _ => None,
    });
    let word = unknown?;
    let instead = match word {
        "serve" => "open store/index.html in a browser to see all runs",
        "analyze" => "`workbench check store/latest` judges a stored run again",
        "demo" => "`make run MODULE=echo` runs one of the tutorial's nodes",
        "doc" => "`make book` builds the book, and `workbench help` lists the commands",
        "--nodes-file" => "name the nodes with --nodes, separated by commas",
        _ => return None,
    };
    Some(format!("error: the workbench does not have Maelstrom's `{word}`: {instead}"))
}
