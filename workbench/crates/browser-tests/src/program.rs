//! Finds Google Chrome or Chromium.

use std::env;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use crate::Result;

/// The names to look for in the `PATH`, in order of preference. The headless shell is the fastest, because it has no
/// user interface. Google Chrome comes next, because Chromium has two problems on Ubuntu. Ubuntu blocks the sandbox of
/// some Chromium builds. And its own Chromium package is a snap, which can't see files outside the home folder.
const NAMES: [&str; 6] = [
    "chromium-headless-shell",
    "google-chrome",
    "google-chrome-stable",
    "chromium",
    "chromium-browser",
    "chrome",
];

/// Where macOS installs the two browsers. These folders are not in the `PATH`.
const APPLICATIONS: [&str; 2] = [
    "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
    "/Applications/Chromium.app/Contents/MacOS/Chromium",
];

/// The browser to use. The environment variable `CHROMIUM` can set its path. Otherwise we search for one.
///
/// Fails with installation advice if there is no browser.
pub fn program() -> Result<PathBuf> {
    if let Some(program) = env::var_os("CHROMIUM").filter(|program| !program.is_empty()) {
        return Ok(program.into());
    }
    let path = env::var_os("PATH").unwrap_or_default();
    find(&path, &APPLICATIONS.map(Path::new)).ok_or_else(|| {
        "there is neither Google Chrome nor Chromium. Install one (on Debian: sudo apt-get install \
         chromium-headless-shell; on Ubuntu, Chromium sees only files in your home folder), or say where it is: \
         CHROMIUM=/path/to/it"
            .into()
    })
}

/// Searches the folders in `path` for each of `NAMES`, in order. If none is found, tries the files in `applications`.
fn find(path: &OsStr, applications: &[&Path]) -> Option<PathBuf> {
    let in_path = NAMES.iter().flat_map(|name| env::split_paths(path).map(move |f| f.join(name)));
    let applications = applications.iter().map(|file| file.to_path_buf());
    in_path.chain(applications).find(|file| file.is_file())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn chrome_comes_before_chromium_and_the_path_before_applications() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let [first, second] = ["first", "second"].map(|name| folder.path().join(name));
        let application = folder.path().join("Google Chrome.app/Google Chrome");
        let path = env::join_paths([&first, &second])?;
        let found = || find(&path, &[&folder.path().join("Missing.app"), &application]);

        assert_eq!(found(), None);
        for program in [&application, &first.join("chromium"), &second.join("google-chrome")] {
            fs::create_dir_all(program.parent().ok_or("a folder")?)?;
            fs::write(program, "")?;
            assert_eq!(found().as_ref(), Some(program));
        }
        Ok(())
    }
}
