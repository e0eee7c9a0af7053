//! The renderer: mdBook's own, which writes the pages, their pictures and nothing else.

use std::fs;

use mdbook_html::HtmlHandlebars;
use mdbook_renderer::{RenderContext, Renderer};

use crate::files::files;

/// Takes the place of mdBook's renderer of HTML.
///
/// That one also copies to the pages whatever lies next to their sources, and fails at a link to nowhere. Editors leave
/// both there while somebody writes.
pub struct Pages;

impl Renderer for Pages {
    fn name(&self) -> &str {
        "html"
    }

    fn render(&self, context: &RenderContext) -> mdbook_renderer::errors::Result<()> {
        let source = context.source_dir();
        let mut context = context.clone();
        // The sources are in `context.book` by now. From the folder of the pages to itself, nothing is copied.
        context.config.book.src = context.config.build.build_dir.clone();
        HtmlHandlebars::new().render(&context)?;
        for file in files(&source)?.iter().filter(|file| file.extension() != Some("md".as_ref())) {
            let copy = context.destination.join(file.strip_prefix(&source)?);
            fs::create_dir_all(copy.with_file_name(""))?;
            fs::copy(file, copy)?;
        }
        Ok(())
    }
}
