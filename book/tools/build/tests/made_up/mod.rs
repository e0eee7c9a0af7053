//! Small books to test the builder on.

use std::fs;
use std::path::PathBuf;

use tempfile::TempDir;

pub struct Repository {
    folder: TempDir,
}

impl Repository {
    /// A repository with only a book, whose one page is `book/src/page.md`.
    pub fn with_page(page: &str) -> Repository {
        Repository { folder: tempfile::tempdir().unwrap() }
            .with("book/book.toml", "")
            .with("book/src/SUMMARY.md", "- [Page](page.md)\n")
            .with("book/src/page.md", page)
    }

    /// Adds or replaces a file.
    pub fn with(self, path: &str, text: &str) -> Repository {
        let path = self.folder.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    /// The folder with `book.toml`.
    pub fn book(&self) -> PathBuf {
        self.folder.path().join("book")
    }
}
