//! What mdBook makes of the pages.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use book_builder::build;
use book_check::Book;

use crate::made_up::Repository;

const BOOK: &str = concat!(env!("CARGO_WORKSPACE_DIR"), "/book");

/// Links are checked by GitHub's rules, so they work in both places.
#[test]
fn the_built_book_has_every_id_that_its_pages_have_on_github() {
    let (book, built) = (Book::here(), tempfile::tempdir().unwrap());
    build(Path::new(BOOK), Some(built.path())).unwrap();
    for page in book.pages().iter().filter(|page| !page.ends_with("SUMMARY.md")) {
        let Some(name) = page.strip_prefix("book/src/") else { continue };
        let html = fs::read_to_string(built.path().join(name).with_extension("html")).unwrap();
        for id in book.ids(page).unwrap() {
            assert_eq!(html.matches(&format!(" id=\"{id}\"")).count(), 1, "{page}#{id}");
        }
        assert!(!html.contains("class=\"playground"), "{page} would send code elsewhere");
    }
}

#[test]
fn the_book_loads_the_whole_player_of_the_workbench() {
    let read = |path: &str| fs::read_to_string(Path::new(BOOK).join(path)).unwrap();
    let is_part = |path: &&str| path.starts_with("theme/player/") && path.ends_with(".js");
    let loaded: String = read("book.toml").split('"').filter(is_part).map(read).collect();
    let around = workbench::report::replay::SCRIPT.replace(&loaded, "");
    assert!(around.lines().count() < 6, "book.toml must list the files of SCRIPT, in their order");
}

#[test]
fn pictures_are_copied_and_what_editors_leave_is_not() {
    let left = ["#page.md#", "page.md~", ".page.md.swp", "page.md.orig", ".DS_Store", "Thumbs.db"];
    let mut repository = Repository::with_page("# Page\n").with("book/src/pictures/run.svg", "");
    for name in left {
        repository = repository.with(&format!("book/src/{name}"), "left over");
    }
    // Emacs locks a file like this, and anybody may have a broken link.
    for name in [".#page.md", "old.png"] {
        symlink("nowhere", repository.book().join("src").join(name)).unwrap();
    }
    let index = build(&repository.book(), None).unwrap();
    assert!(index.with_file_name("pictures/run.svg").exists());
    assert_eq!(left.iter().find(|name| index.with_file_name(name).exists()), None);
}
