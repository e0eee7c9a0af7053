//! What the book as a whole must contain.

use std::path::Path;

use book_check::Book;
use book_runs::servers::STAGES;

/// The path and the text of every page, in the book or beside it.
fn pages() -> Vec<(String, String)> {
    let book = Book::here();
    book.pages().into_iter().map(|path| (path.clone(), book.read(&path).unwrap())).collect()
}

/// A replay is not enough, because plain Markdown shows only its captions.
#[test]
fn every_chapter_has_a_picture() {
    let mut chapters = pages();
    chapters.retain(|(_, text)| text.contains("\n## Your turn\n"));
    assert!(chapters.len() >= STAGES.len(), "only {} chapters", chapters.len());
    chapters.retain(|(_, text)| !text.contains("<!-- picture "));
    let paths: Vec<&String> = chapters.iter().map(|(path, _)| path).collect();
    assert!(paths.is_empty(), "these chapters need a picture: {paths:?}");
}

/// The built book can't link to files outside it, so it names them, and the check of links doesn't see that.
#[test]
fn every_document_that_a_page_names_exists() {
    let root = Path::new(env!("CARGO_WORKSPACE_DIR"));
    for (page, text) in pages() {
        let is_document = |code: &&str| code.starts_with("workbench/") && code.ends_with(".md");
        for path in text.split('`').filter(is_document) {
            assert!(root.join(path).exists(), "{page} names {path}, which doesn't exist");
        }
    }
}
