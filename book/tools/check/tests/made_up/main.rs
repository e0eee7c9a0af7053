//! Tests marks and checks on made-up books of one page.

mod blocks;
mod checks;

use std::fs;

use book_check::Book;
use tempfile::TempDir;

const PAGE: &str = "book/src/page.md";

const SERVER: &str = "\
const LIMIT: u64 = 1;

/// Retries.
async fn deliver() {
    while rpc(LIMIT).await.is_err() {
        sleep(LIMIT).await;
    }
}
";

struct Repository(TempDir);

/// A repository with this page, and the server `echo/src/lib.rs`.
fn with_page(page: &str) -> Repository {
    Repository(tempfile::tempdir().unwrap())
        .with("book/src/SUMMARY.md", "- [Page](page.md)\n")
        .with("book/numbers.toml", "")
        .with("Makefile", ".PHONY: run new\n")
        .with("workbench/challenges.mk", "# a = b\necho = -w echo\necho_targets = --strict\n")
        .with("echo/src/lib.rs", SERVER)
        .with(PAGE, page)
}

impl Repository {
    /// Adds or replaces a file.
    fn with(self, path: &str, text: &str) -> Repository {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    fn comparing(&self) -> Book {
        Book::of(self.0.path(), false)
    }

    fn accepting(&self) -> Book {
        Book::of(self.0.path(), true)
    }

    fn page(&self) -> String {
        self.comparing().read(PAGE).unwrap()
    }

    /// Accepts all changes and returns the page. Asserts that the page then passes, and is stable.
    #[track_caller]
    fn accepted(&self) -> String {
        self.accepting().check(PAGE).unwrap();
        let page = self.page();
        self.comparing().check(PAGE).unwrap();
        self.accepting().check(PAGE).unwrap();
        assert_eq!(self.page(), page);
        page
    }

    /// Asserts that the check fails with `words` in its message, even when changes are accepted.
    #[track_caller]
    fn fails_with(&self, words: &str) {
        let problems = self.accepting().check(PAGE).expect_err(words);
        assert!(problems.contains(words), "no `{words}` in:\n{problems}");
    }
}
