//! Checks the handwritten text of a page.

mod captions;
mod commands;
mod next_page;
mod notes;
mod numbers;
pub mod redirects;
mod rendered;
pub mod shell;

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
        faults.extend(numbers::faults(name.trim_end_matches(".md"), &parts, repository)?);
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
