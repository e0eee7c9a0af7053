//! Reads the stages from `book/course.toml` and their manifests, and the book's parts from `SUMMARY.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use book_check::Book;
use similar::{ChangeTag, TextDiff};
use workbench_make::Workspace;
use workbench_make::course::{Course, CourseStep};
use workbench_make::workspace::StageCrate;

const ROOT: &str = env!("CARGO_WORKSPACE_DIR");

/// A page of the book.
#[derive(Clone, PartialEq)]
pub struct Page {
    /// The file's name without its extension.
    pub name: String,
    pub title: String,
}

pub struct Part {
    pub page: Page,
    pub stages: Vec<Stage>,
}

pub struct Stage {
    pub name: String,
    /// A path from the repository's root.
    pub folder: String,
    /// The baseline of `make diff`, unless the stage starts from an empty server.
    pub previous: Option<String>,
    pub idea: String,
    pub chapter: Page,
}

/// The parts that have stages, in the order of the course.
pub fn parts() -> Vec<Part> {
    let workspace = Workspace::read(Path::new(ROOT)).expect("a workspace");
    let course = Course::read(&workspace).expect("a course");
    let mut parts: Vec<Part> = vec![];
    for step in course.steps() {
        let (page, chapter) = part_and_chapter(step);
        let stage = Stage::read(step, chapter);
        match parts.last_mut() {
            Some(part) if part.page == page => part.stages.push(stage),
            _ => parts.push(Part { page, stages: vec![stage] }),
        }
    }
    parts
}

/// In `SUMMARY.md`, a part is an entry without indentation, and its chapters are the indented entries below it.
fn part_and_chapter(step: &CourseStep) -> (Page, Page) {
    let summary = Book::here().read("book/src/SUMMARY.md").expect("a summary");
    let mut part = None;
    for line in summary.lines() {
        let Some((indentation, link)) = line.split_once("- [") else { continue };
        let (title, name) = link.trim_end_matches(".md)").split_once("](").expect(line);
        let page = Page { name: name.to_owned(), title: title.to_owned() };
        if indentation.is_empty() {
            part = Some(page);
        } else if step.chapter == format!("book/src/{name}.md") {
            return (part.expect("a part above the chapter"), page);
        }
    }
    panic!("{} is in no part of SUMMARY.md", step.chapter);
}

impl Stage {
    fn read(step: &CourseStep, chapter: Page) -> Stage {
        let name = &step.challenge;
        let Some(idea) = step.idea.clone() else {
            panic!("give {name} an `idea` in book/course.toml");
        };
        let folder = folder_of(name);
        let manifest = Book::here().read(&format!("{folder}/Cargo.toml")).expect(name);
        let manifest: toml::Value = toml::from_str(&manifest).expect(name);
        let previous = manifest["package"]["metadata"]["stage"]["previous"].as_str().expect(name);
        let previous = (previous != "starter").then(|| previous.to_owned());
        Stage { name: name.to_owned(), folder, previous, idea, chapter }
    }

    /// How many lines the stage adds to its baseline, and how many it removes.
    pub fn changed_lines(&self) -> (usize, usize) {
        let baseline = self.previous.as_deref().map_or("workbench/starter".to_owned(), folder_of);
        let [old, new] = [&baseline, &self.folder].map(|folder| sources(folder));
        let (mut added, mut removed) = (0, 0);
        for path in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let [before, after] =
                [&old, &new].map(|files| files.get(path).map_or("", String::as_str));
            for change in TextDiff::from_lines(before, after).iter_all_changes() {
                added += usize::from(change.tag() == ChangeTag::Insert);
                removed += usize::from(change.tag() == ChangeTag::Delete);
            }
        }
        (added, removed)
    }
}

fn folder_of(stage: &str) -> String {
    StageCrate::of_tutorial(Path::new(ROOT), stage).folder.display().to_string()
}

/// The text of a crate's Rust files, by their paths in `src`. `main.rs` is omitted, because it only names the crate.
fn sources(folder: &str) -> BTreeMap<PathBuf, String> {
    let src = Path::new(ROOT).join(folder).join("src");
    let mut sources = BTreeMap::new();
    let mut unvisited = vec![src.clone()];
    while let Some(path) = unvisited.pop() {
        if path.is_dir() {
            let entries = fs::read_dir(&path).expect("a folder");
            unvisited.extend(entries.map(|entry| entry.expect("an entry").path()));
        } else if path.extension() == Some("rs".as_ref()) && path != src.join("main.rs") {
            let name = path.strip_prefix(&src).expect("a path in src").to_owned();
            sources.insert(name, fs::read_to_string(&path).expect("a text file"));
        }
    }
    sources
}
