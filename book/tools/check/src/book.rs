//! Keeps the generated parts of the pages in sync with the code. Each such part is a *block*. The HTML comment above a
//! block is its *mark*, and says what the block shows.

use std::collections::BTreeSet;
use std::path::Path;

use similar::TextDiff;

use crate::page::{self, Fault, Mark, marks};
use crate::repository::{PAGES, PICTURES, Repository, TRACES};
use crate::{block, check};

const HOW_TO_ACCEPT: &str = "If this is intended: INSTA_UPDATE=always make test-all";

/// The Markdown pages of a repository. A failed check returns an error that lists each problem's page and line.
pub struct Book {
    repository: Repository,
    accepts: bool,
}

impl Book {
    /// The book of this repository. If `INSTA_UPDATE=always` is set, outdated blocks are updated, like insta snapshots.
    pub fn here() -> Book {
        let accepts = std::env::var("INSTA_UPDATE").is_ok_and(|update| update == "always");
        Book::of(Path::new(env!("CARGO_WORKSPACE_DIR")), accepts)
    }

    /// The book of the repository at `root`. If `accepts` is set, outdated blocks are updated instead of reported.
    pub fn of(root: &Path, accepts: bool) -> Book {
        Book { repository: Repository { root: root.to_owned() }, accepts }
    }

    /// The paths of the book's pages and of the repository's other Markdown documents.
    pub fn pages(&self) -> Vec<String> {
        let others = [
            "README.md",
            "CONTRIBUTING.md",
            "book/README.md",
            "book/CONTRIBUTING.md",
            "book/stages/README.md",
        ];
        let others = others.map(str::to_owned).into_iter();
        let others = others.filter(|path| self.repository.root.join(path).exists());
        let folders = [PAGES, "workbench/", "workbench/docs/"].into_iter();
        folders.flat_map(|folder| self.repository.files(folder, ".md")).chain(others).collect()
    }

    /// The text of a page.
    pub fn read(&self, page: &str) -> Result<String, String> {
        self.repository.read(page)
    }

    /// The IDs on a page that links can point to, according to GitHub's rules.
    pub fn ids(&self, page: &str) -> Result<BTreeSet<String>, String> {
        Ok(check::ids(&self.read(page)?))
    }

    /// The names of the book's outputs, pictures and recorded runs. Tests must call [`keep`](Book::keep) for each name.
    pub fn kept_names(&self) -> Result<BTreeSet<String>, String> {
        let mut names = BTreeSet::new();
        for (folder, extension) in [(PICTURES, ".svg"), (TRACES, ".json")] {
            let paths = self.repository.files(folder, extension);
            names.extend(paths.iter().map(|path| path.replace(folder, "")));
        }
        for page in self.pages() {
            let parts = page::parts(&self.read(&page)?).map_err(|fault| at(&page, fault))?;
            let kept = marks(&parts).filter(|mark| block::is_kept(mark));
            names.extend(kept.map(|mark| mark.source().to_owned()));
        }
        Ok(names)
    }

    /// Checks that an output, picture or recorded run in the book is up to date. A test passes the current version as
    /// `made`. Returns an error if the book's copy is outdated, or if no page shows `name`.
    pub fn keep(&self, name: &str, made: &str) -> Result<(), String> {
        let mut problems = Vec::new();
        let (mut is_shown, mut asset) = (false, None);
        for page in self.pages() {
            if self.read(&page)?.contains(name) {
                problems.extend(self.update(&page, |mark| {
                    if !block::is_kept(mark) || mark.source() != name {
                        return None;
                    }
                    is_shown = true;
                    asset = asset.take().or_else(|| block::asset(mark, made));
                    Some(block::of_test(mark, &page, made))
                })?);
            }
        }
        if !is_shown {
            return Err(format!(
                "no page shows {name}: add a mark for it, as book/CONTRIBUTING.md says"
            ));
        }
        if let Some((path, contents)) = asset {
            problems.extend(self.update_file(&path, &contents).err());
        }
        none_or(&problems)
    }

    /// Compares a page's blocks with the files that they quote, and checks its handwritten text.
    pub fn check(&self, page: &str) -> Result<(), String> {
        let of_files = |mark: &Mark| block::of_files(mark, &self.repository);
        let mut problems =
            self.update(page, |mark| (!block::is_kept(mark)).then(|| of_files(mark)))?;
        let faults = check::faults(page, &self.repository)?;
        problems.extend(faults.into_iter().map(|fault| at(page, fault)));
        none_or(&problems)
    }

    /// Checks the commands in the Markdown files that aren't among the [`pages`](Book::pages), such as a crate's README.
    pub fn check_other_documents(&self) -> Result<(), String> {
        let pages = self.pages();
        let mut problems = vec![];
        for path in self.repository.documents("").iter().filter(|path| !pages.contains(path)) {
            let faults = check::shell::faults(&self.read(path)?);
            problems.extend(faults.into_iter().map(|fault| at(path, fault)));
        }
        none_or(&problems)
    }

    /// Checks that each redirect in `book.toml` leads from a removed address to an existing one.
    pub fn check_redirects(&self) -> Result<(), String> {
        none_or(&check::redirects::problems(&self.repository)?)
    }

    /// Checks or updates the blocks of a page. `wanted` returns the correct block for a mark, or `None` to skip it.
    fn update(
        &self,
        page: &str,
        mut wanted: impl FnMut(&Mark) -> Option<Result<String, Fault>>,
    ) -> Result<Vec<String>, String> {
        let _only_writer = self.accepts.then(|| self.repository.lock()).transpose()?;
        let text = self.read(page)?;
        let parts = page::parts(&text).map_err(|fault| at(page, fault))?;
        let mut lines: Vec<String> = text.lines().map(|line| format!("{line}\n")).collect();
        let mut faults = Vec::new();
        // Work from the bottom up, so that a replacement doesn't shift the remaining blocks.
        for mark in marks(&parts).rev() {
            match wanted(mark) {
                None => {}
                Some(Ok(block)) if block == mark.block => {}
                Some(Ok(block)) if self.accepts => drop(lines.splice(mark.place.clone(), [block])),
                Some(Ok(block)) => {
                    let what = format!("{} {}", mark.kind, mark.words.join(" "));
                    faults.push((mark.line, outdated(&what, &mark.block, &block)));
                }
                Some(Err(fault)) => faults.push(fault),
            }
        }
        if self.accepts && lines.concat() != text {
            self.repository.write(page, &lines.concat())?;
        }
        Ok(faults.into_iter().rev().map(|fault| at(page, fault)).collect())
    }

    fn update_file(&self, path: &str, contents: &str) -> Result<(), String> {
        match self.read(path).unwrap_or_default() {
            old if old == contents => Ok(()),
            _ if self.accepts => self.repository.write(path, contents),
            old => Err(outdated(path, &old, contents)),
        }
    }
}

fn outdated(what: &str, old: &str, new: &str) -> String {
    let diff = TextDiff::from_lines(old, new);
    let diff = diff.unified_diff().header("the book", "the code").to_string();
    format!("{what} is out of date:\n{diff}{HOW_TO_ACCEPT}")
}

fn at(page: &str, (line, text): Fault) -> String {
    format!("{page}:{line}: {text}")
}

fn none_or(problems: &[String]) -> Result<(), String> {
    if problems.is_empty() { Ok(()) } else { Err(problems.join("\n")) }
}
