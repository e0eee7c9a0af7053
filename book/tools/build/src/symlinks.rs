//! Detects a git clone in which symbolic links were checked out as plain files.
//!
//! The theme has symbolic links to folders of the workbench. With `core.symlinks=false`, git checks out each link as a
//! plain file. Without this check, the only error would be mdBook's "Not a directory".

use std::collections::BTreeSet;

use mdbook_driver::MDBook;

use crate::Error;

/// Fails if one of the theme's script or CSS folders is a plain file. The error says how to restore the symbolic link.
pub fn check(book: &MDBook) -> Result<(), Error> {
    let html = book.config.html_config().unwrap_or_default();
    let assets = html.additional_css.iter().chain(&html.additional_js);
    let folders = assets.filter_map(|asset| Some(book.root.join(asset.parent()?)));
    let files: BTreeSet<String> =
        folders.filter(|path| path.is_file()).map(|path| path.display().to_string()).collect();
    if files.is_empty() {
        return Ok(());
    }
    Err(Error::msg(format!(
        "The book needs symbolic links, but git checked them out as plain files. To restore them:\n  \
         git config core.symlinks true\n  \
         git restore {}",
        Vec::from_iter(files).join(" ")
    )))
}
