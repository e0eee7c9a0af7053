//! The glossary.

use crate::page;

#[test]
fn the_glossary_is_sorted_and_every_term_has_a_link() {
    let page = page("glossary");
    let rows: Vec<&str> = page.lines().filter(|line| line.starts_with("| **")).collect();
    let terms: Vec<String> =
        rows.iter().filter_map(|row| Some(row.split("**").nth(1)?.to_lowercase())).collect();
    assert!(terms.len() > 50, "only {} terms", terms.len());
    assert!(terms.is_sorted_by(|one, next| one < next), "{terms:?}");
    let without: Vec<_> = rows.iter().filter(|row| !row.contains("](")).collect();
    assert!(without.is_empty(), "{without:?}");
}
