//! Support for browser tests: starts Chromium, opens pages and checks what they show.
//!
//! We control Chromium over the DevTools protocol. That protocol lets us observe errors and requests, press keys and
//! emulate preferences, without a separate driver program.

#![warn(missing_docs)]

use std::path::PathBuf;

mod browser;
mod checks;
mod devtools;
mod page;
mod program;

pub use browser::Browser;
pub use page::{Page, View};

/// The result of a test or a browser command.
pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The folder in which Cargo has built the workbench, such as `target/debug`. We search upwards from the running
/// executable, because different versions of Cargo put test executables at different depths below that folder.
///
/// Fails if the workbench has not been built.
pub fn built() -> Result<PathBuf> {
    let program = std::env::current_exe()?;
    let folder = program.ancestors().find(|folder| folder.join("workbench").is_file());
    Ok(folder.ok_or("the workbench has not been built: run `make test-browser`")?.to_owned())
}
