//! Helps a program whose arguments are relative paths. Each node runs in a new folder, so that nodes can't share data
//! through a file with a fixed name.

use std::path::{Path, PathBuf};
use std::{env, fs};

use workbench_make::shell::quoted;

use super::program::NodeCommand;

/// Possible paths in the arguments, as in `node.py`, `--config=node.toml` or the class path `node.jar:json.jar`.
fn relative_paths(program: &NodeCommand) -> impl Iterator<Item = &Path> {
    let parts = program.arguments.iter().flat_map(|argument| argument.split(['=', ':']));
    let words = parts.filter(|part| !part.is_empty() && !part.starts_with('-'));
    words.map(Path::new).filter(|path| path.is_relative())
}

/// Advice for a program that failed to start in `folder`. Returns `None` unless the program's arguments or `stderr`
/// suggest that it needs a file from the user's current directory.
pub fn hint(program: &NodeCommand, folder: &Path, stderr: &[String]) -> Option<String> {
    let here = env::current_dir().ok()?;
    let is_only_here = |path: &Path| here.join(path).exists() && !folder.join(path).exists();
    if let Some(file) = relative_paths(program).find(|path| is_only_here(path) && path.is_file()) {
        let absolute = quoted(std::path::absolute(file).ok()?.display());
        return Some(format!("Nodes run in another folder, so pass an absolute path: {absolute}"));
    }
    // An argument may name a Python module or a Java class, so also compare file names without their extensions.
    let entries = fs::read_dir(&here).ok()?.flatten().map(|entry| PathBuf::from(entry.file_name()));
    let stems: Vec<PathBuf> = entries.map(|entry| entry.with_extension("")).collect();
    let is_missing = |word: &str| match word.contains(['.', '/']) {
        true => Path::new(word).file_name().is_some_and(|name| is_only_here(Path::new(name))),
        false => relative_paths(program)
            .any(|path| path == Path::new(word) && stems.iter().any(|stem| stem == path)),
    };
    let mut reported =
        stderr.iter().filter(|line| reports_missing_file(line)).flat_map(|line| words(line));
    let is_needed = relative_paths(program)
        .any(|path| path == Path::new(".") || is_only_here(path))
        || reported.any(is_missing);
    let executable = program.file.to_string_lossy();
    let prefix = if is_only_here(&program.file) && !executable.contains('/') { "./" } else { "" };
    let words = [format!("{prefix}{executable}")].into_iter().chain(program.arguments.clone());
    let command = words.map(quoted).collect::<Vec<_>>().join(" ");
    let script = quoted(format!("cd {} && exec {command}", quoted(here.display())));
    is_needed.then(|| {
        format!("Nodes run in another folder. If the program needs this one, use:\n  --bin sh -- -c {script}")
    })
}

fn reports_missing_file(line: &str) -> bool {
    let line = line.to_lowercase();
    ["no such file", "not find", "not found", "no module", "can't open", "cannot open"]
        .iter()
        .any(|phrase| line.contains(phrase))
}

/// The parts of a line that may be paths.
fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(|character: char| !character.is_alphanumeric() && !"._-/".contains(character))
}
