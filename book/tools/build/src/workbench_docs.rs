//! Adds the pages of `workbench/docs` that the chapters link to, so that those links and the search work in the built
//! book. For example, `../../workbench/docs/limits.md` becomes the page `workbench-limits.html`.

use std::collections::BTreeSet;
use std::path::Path;

use mdbook_renderer::book::{Book, BookItem, Chapter};

use crate::Error;
use crate::files::read;

/// The way from the chapters to the workbench's pages, and the way back.
const TO_DOCS: &str = "../../workbench/docs/";
const TO_CHAPTERS: &str = "../../book/src/";

/// Appends the pages as the book's last part. `source` is the folder of the chapters.
pub fn append(book: &mut Book, source: &Path) -> Result<(), Error> {
    let names: BTreeSet<String> =
        book.chapters().flat_map(|chapter| linked_names(&chapter.content)).collect();
    book.for_each_chapter_mut(|chapter| {
        chapter.content = chapter.content.replace(&format!("]({TO_DOCS}"), "](workbench-");
    });
    if !names.is_empty() {
        book.push_item(BookItem::PartTitle("The workbench in detail".to_owned()));
    }
    for name in &names {
        let mut text = read(&source.join(format!("{TO_DOCS}{name}.md")))?;
        for sibling in &names {
            text = text.replace(&format!("]({sibling}.md"), &format!("](workbench-{sibling}.md"));
        }
        text = text.replace(&format!("]({TO_CHAPTERS}"), "](");
        let title = text.lines().next().unwrap_or_default().trim_start_matches("# ").to_owned();
        book.push_item(Chapter::new(&title, text, format!("workbench-{name}.md"), vec![]));
    }
    Ok(())
}

/// The workbench's pages that a chapter links to, without their extension.
fn linked_names(chapter: &str) -> Vec<String> {
    let start = format!("]({TO_DOCS}");
    let links = chapter.split(&start).skip(1);
    links.filter_map(|link| Some(link.split_once(".md")?.0.to_owned())).collect()
}
