//! Lists the checkpoints' files, so that the workbench has them outside a clone of the repository too.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

const FOLDER: &str = "checkpoints";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={FOLDER}");

    let mut entries = String::new();
    for challenge in sorted_entries(Path::new(FOLDER))? {
        for file in sorted_entries(&challenge)? {
            if file.extension().is_some_and(|extension| extension == "toml") {
                let path = format!("/{}", file.display());
                let text = format!("include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))");
                let _ = writeln!(entries, "({:?}, {:?}, {text}),", name(&challenge), name(&file));
            }
        }
    }

    let output = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(output.join("checkpoints.rs"), format!("&[\n{entries}]\n"))
}

/// A file, such as `.DS_Store`, has no entries.
fn sorted_entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = vec![];
    if folder.is_dir() {
        for entry in fs::read_dir(folder)? {
            paths.push(entry?.path());
        }
    }
    paths.sort();
    Ok(paths)
}

fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().display().to_string()
}
