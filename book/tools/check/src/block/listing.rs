//! Generates the code listing below a `<!-- listing PATH:item -->` comment. It shows a whole file or one Rust item.

use super::{fenced, item};
use crate::callout;
use crate::page::{Fault, Mark};
use crate::repository::Repository;

/// The listing, with its path above it.
pub fn listing(mark: &Mark, repository: &Repository) -> Result<String, Fault> {
    let target = mark.words.join(" ");
    let (path, item) = target.split_once(':').unwrap_or((&target, ""));
    let source = repository.read(path).map_err(|why| (mark.line, why))?;
    let mut lines: Vec<&str> = source.lines().collect();
    if !item.is_empty() {
        let range =
            item::lines(&source, item).map_err(|why| (mark.line, format!("{path}: {why}")))?;
        lines = lines[range].to_vec();
    }
    let (language, comment) = language(path);
    let lines = callout::place(mark, &without_indent(&lines), comment, |_| true)?;
    Ok(format!("`{path}`\n{}", fenced(language, &lines)))
}

/// A file's language and comment marker. We put callouts such as ① in comments, so that copied code stays valid.
fn language(path: &str) -> (&str, &str) {
    match path.rsplit('.').next() {
        Some("rs") => ("rust", "//"),
        Some("toml") => ("toml", "#"),
        Some("mk") => ("makefile", "#"),
        Some("py") => ("python", "#"),
        _ => ("text", "#"),
    }
}

/// Removes the lines' common indentation, so that a method starts in the first column.
pub fn without_indent(lines: &[&str]) -> Vec<String> {
    let indent = |line: &&str| line.len() - line.trim_start_matches(' ').len();
    let full = lines.iter().filter(|line| !line.trim().is_empty());
    let shared = full.map(indent).min().unwrap_or(0);
    lines.iter().map(|line| line.get(shared..).unwrap_or("").to_owned()).collect()
}
