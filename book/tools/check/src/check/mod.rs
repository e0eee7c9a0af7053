//! Checks the handwritten text of a page.

mod captions;
mod commands;
mod exercises;
mod next_page;
mod notes;
mod numbers;
pub mod redirects;
mod rendered;
pub mod shell;
mod your_turn;

use crate::page::{self, Fault};
use crate::repository::{PAGES, Repository};

pub use rendered::ids;

const SUMMARY: &str = "book/src/SUMMARY.md";

/// Returns the problems with a page, sorted by line number.
///
/// # Errors
/// If a file that the checks need cannot be read.
pub fn faults(page: &str, repository: &Repository) -> Result<Vec<Fault>, String> {
    let text = repository.read(page)?;
    let parts = match page::parts(&text) {
        Ok(parts) => parts,
        Err(fault) => return Ok(vec![fault]),
    };
    let mut faults = rendered::faults(page, &text, repository);
    faults.extend(shell::faults(&text));
    faults.extend(notes::faults(&parts));
    faults.extend(captions::faults(&parts));

    let mut earlier = String::new();
    if let Some(name) = page.strip_prefix(PAGES).filter(|_| page != SUMMARY) {
        let stem = name.trim_end_matches(".md");
        faults.extend(numbers::faults(stem, &parts, repository)?);
        faults.extend(your_turn::faults(stem, &text, repository));
        faults.extend(exercises::faults(&text));
        let summary = repository.read(SUMMARY)?;
        faults.extend(next_page::fault(name, &text, &summary));
        let chapters = rendered::links(&summary);
        if !chapters.iter().any(|chapter| chapter == name) {
            faults.push((1, "this page is not in the book: add it to SUMMARY.md".into()));
        }
        let before = chapters.iter().take_while(|chapter| *chapter != name);
        earlier.extend(before.flat_map(|chapter| repository.read(&format!("{PAGES}{chapter}"))));
    }
    faults.extend(commands::faults(&parts, &earlier, repository));
    faults.sort();
    faults.dedup();
    Ok(faults)
}

/// The text from the first heading that starts with `heading` to the next heading of the second level.
fn section<'a>(text: &'a str, heading: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(&format!("\n{heading}"))?;
    Some(rest.split_once("\n## ").map_or(rest, |(section, _)| section))
}

/// The number of the first line that starts with `start`, counting from 1.
fn line_of(text: &str, start: &str) -> usize {
    1 + text.lines().position(|line| line.starts_with(start)).unwrap_or_default()
}
