//! A wrapper around mdBook's HTML renderer that outputs only the pages and their assets.

use std::fs;

use mdbook_html::HtmlHandlebars;
use mdbook_renderer::{RenderContext, Renderer};

use crate::files::files;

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
        HtmlHandlebars::new().render(&context)?;
        for file in files(&source)?.iter().filter(|file| file.extension() != Some("md".as_ref())) {
            let copy = context.destination.join(file.strip_prefix(&source)?);
            fs::create_dir_all(copy.with_file_name(""))?;
            fs::copy(file, copy)?;
        }
        Ok(())
    }
}
