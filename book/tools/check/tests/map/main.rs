//! The map of the stages: the picture in "Start here", and the table in `book/stages/README.md`.

mod course;
mod picture;

use book_check::Book;

use crate::course::{Part, Stage};

#[track_caller]
fn keep(name: &str, text: &str) {
    if let Err(problems) = Book::here().keep(name, text) {
        panic!("{problems}");
    }
}

/// A row of the table. Its links start from `book/stages`.
fn row(stage: &Stage) -> String {
    let Stage { name, folder, previous, idea, chapter, .. } = stage;
    let folder =
        folder.strip_prefix("book/stages/").map_or(format!("../../{folder}"), str::to_owned);
    let previous = previous.as_deref().unwrap_or("–");
    let (added, removed) = stage.changed_lines();
    let chapter = format!("[{}](../src/{}.md)", chapter.title, chapter.name);
    format!("| [{name}]({folder}) | {previous} | {idea} | +{added} −{removed} | {chapter} |\n")
}

#[test]
fn the_table_lists_the_stages_of_the_course() {
    let mut table =
        "| stage | builds on | adds | diff | chapter |\n|---|---|---|--:|---|\n".to_owned();
    for Part { page, stages } in course::parts() {
        table += &format!("| **[{}](../src/{}.md)** | | | | |\n", page.title, page.name);
        table.extend(stages.iter().map(row));
    }
    keep("stages.md", &table);
}

#[test]
fn the_picture_shows_the_stages_of_the_course() {
    keep("map.svg", &picture::svg(&course::parts()));
}
