//! A *mark* is an HTML comment in a page that says what to show. This module generates the Markdown *block* below it.

mod diff;
mod item;
mod listing;
mod mutation;
mod output;
mod picture;
mod replay;
mod source;

use crate::page::{Fault, Mark};
use crate::repository::{PICTURES, Repository, TRACES};

pub use replay::INCLUDE_TRACE;

/// Whether the mark's content is produced by a test, rather than read from the repository's files.
pub fn is_kept(mark: &Mark) -> bool {
    ["output", "table", "picture", "replay", "lab"].contains(&mark.kind.as_str())
}

/// Generates the block for a mark on `page`. `made` is what a test produced: an output, a table, a picture or a
/// recorded run.
pub fn of_test(mark: &Mark, page: &str, made: &str) -> Result<String, Fault> {
    let block = match mark.kind.as_str() {
        "picture" => picture::picture(mark, page, made),
        "replay" | "lab" => replay::replay(mark),
        "table" => Ok(made.to_owned()),
        _ => output::output(mark, made),
    };
    without_callouts(mark, block)
}

/// The path and contents of the separate file that a mark's block needs, if any: a picture or a recorded run.
pub fn asset(mark: &Mark, made: &str) -> Option<(String, String)> {
    let name = mark.source();
    match mark.kind.as_str() {
        "picture" => Some((format!("{PICTURES}{name}"), made.to_owned())),
        "replay" | "lab" => Some((format!("{TRACES}{name}"), replay::trace_file(made))),
        _ => None,
    }
}

/// The block for a mark whose content is read from the repository's files.
pub fn of_files(mark: &Mark, repository: &Repository) -> Result<String, Fault> {
    match mark.kind.as_str() {
        "listing" => listing::listing(mark, repository),
        "source" => without_callouts(mark, source::source(mark, repository)),
        "diff" => diff::diff(mark, repository),
        "file" => without_callouts(mark, output::file(mark, repository)),
        "mutation" => without_callouts(mark, mutation::mutation(mark, repository)),
        "omission" => without_callouts(mark, mutation::omission(mark, repository)),
        "broken" => without_callouts(mark, mutation::broken(mark, repository)),
        kind => {
            let kinds = "output, table, picture, replay, lab, listing, source, diff, file, mutation, omission, broken";
            Err((mark.line, format!("there is no mark `{kind}`. There are: {kinds}")))
        }
    }
}

fn without_callouts(mark: &Mark, block: Result<String, String>) -> Result<String, Fault> {
    match mark.callouts.first() {
        Some((line, _)) => {
            Err((*line, "only the marks `listing` and `diff` take further lines".into()))
        }
        None => block.map_err(|why| (mark.line, why)),
    }
}

/// Formats lines as a fenced code block. Trailing spaces are removed, because an editor might strip them from the page.
/// The page would then no longer match the generated block.
fn fenced(language: &str, lines: &[impl AsRef<str>]) -> String {
    let code: String = lines.iter().map(|line| format!("{}\n", line.as_ref().trim_end())).collect();
    let mut fence = "```".to_owned();
    while code.contains(&fence) {
        fence.push('`');
    }
    format!("{fence}{language}\n{code}{fence}\n")
}
