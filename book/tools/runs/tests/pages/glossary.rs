//! The glossary. Each term has a heading, because the book's search finds sections.

use crate::page;

#[test]
fn the_glossary_is_sorted_and_every_term_has_a_link() {
    let page = page("glossary");
    let entries: Vec<&str> = page.split("\n## ").skip(1).collect();
    let terms: Vec<String> =
        entries.iter().filter_map(|entry| Some(entry.lines().next()?.to_lowercase())).collect();
    assert!(terms.len() > 50, "only {} terms", terms.len());
    assert!(terms.is_sorted_by(|one, next| one < next), "{terms:?}");
    let without: Vec<_> = entries.iter().filter(|entry| !entry.contains("](")).collect();
    assert!(without.is_empty(), "{without:?}");
}
