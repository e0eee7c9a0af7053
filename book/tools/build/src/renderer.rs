//! A wrapper around mdBook's HTML renderer that outputs only the pages and their assets, and completes the pages.

use std::fs;
use std::path::Path;

use mdbook_html::HtmlHandlebars;
use mdbook_renderer::{RenderContext, Renderer};

use crate::files::files;
use crate::{additions, search_index, workbench_docs};

/// Replaces mdBook's HTML renderer.
///
/// While you edit a chapter, your text editor may put temporary files and broken symlinks into the source folder.
/// mdBook's renderer would copy the temporary files to the output, and fail on the symlinks.
pub struct Pages;

impl Renderer for Pages {
    fn name(&self) -> &str {
        "html"
    }

    fn render(&self, context: &RenderContext) -> mdbook_renderer::errors::Result<()> {
        let source = context.source_dir();
        let mut context = context.clone();
        // Point mdBook's source folder at the output folder. That folder is still empty, so mdBook copies nothing. The
        // pages are already loaded, so they are rendered anyway.
        context.config.book.src = context.config.build.build_dir.clone();
        context.book.for_each_chapter_mut(|chapter| remove_next_link(&mut chapter.content));
        workbench_docs::append(&mut context.book, &source)?;
        context.book.for_each_chapter_mut(|chapter| {
            chapter.content = search_index::hide_folds(&chapter.content);
        });
        HtmlHandlebars::new().render(&context)?;
        for file in files(&source)?.iter().filter(|file| file.extension() != Some("md".as_ref())) {
            let copy = context.destination.join(file.strip_prefix(&source)?);
            fs::create_dir_all(copy.with_file_name(""))?;
            fs::copy(file, copy)?;
        }

        let repository = context.config.html_config().and_then(|html| html.git_repository_url);
        let chapters = context.book.chapters().filter_map(|chapter| chapter.path.as_deref());
        // mdBook also writes the first chapter to `index.html`.
        for chapter in chapters.chain([Path::new("index")]) {
            let page = context.destination.join(chapter).with_extension("html");
            let html = search_index::restore_folds(&fs::read_to_string(&page)?);
            fs::write(page, additions::complete(&html, &source, repository.as_deref())?)?;
        }
        Ok(())
    }
}

/// Removes the link that ends a page of the course, because the built book has its own Next button.
fn remove_next_link(markdown: &mut String) {
    if let Some((text, last_line)) = markdown.trim_end().rsplit_once('\n')
        && last_line.starts_with("**Next:** [")
    {
        markdown.truncate(text.len());
    }
}
