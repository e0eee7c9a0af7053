//! Detects a git clone in which symbolic links were checked out as plain files.
//!
//! The theme has symbolic links to folders of the workbench. With `core.symlinks=false`, git checks out each link as a
//! plain file. Without this check, the only error would be mdBook's "Not a directory".

use mdbook_driver::MDBook;

use crate::Error;

/// Fails if one of the theme's script or CSS folders is a plain file. The error says how to restore all links,
/// because some stages have them too.
pub fn check(book: &MDBook) -> Result<(), Error> {
    let html = book.config.html_config().unwrap_or_default();
    let assets = html.additional_css.iter().chain(&html.additional_js);
    let mut folders = assets.filter_map(|asset| Some(book.root.join(asset.parent()?)));
    if !folders.any(|path| path.is_file()) {
        return Ok(());
    }
    // A reader may have replaced a link with a file of their own, so the plain files are saved in a stash first.
    Err(Error::msg(
        "The book needs symbolic links, but git checked them out as plain files. To restore them:\n  \
         git config core.symlinks true\n  \
         git stash store --message backup $(git stash create)\n  \
         git diff --name-only --diff-filter=T | xargs git restore",
    ))
}
