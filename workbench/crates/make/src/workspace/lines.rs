//! The file `challenges.mk`: lines `NAME = FLAGS`, in the notation of make.
//!
//! Users have added lines to this file in their own clones, so the format must keep working. We support only
//! assignments, which are simple enough to parse without a library.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::definition::Definition;
use super::manifest::has_own_challenge;
use super::stage_crate::{PACKAGE_PREFIX, StageCrate};
use crate::error::{MakeError, reject};

/// The line `echo_targets = --max-latency 600` adds a performance target to the challenge `echo`.
pub(super) const TARGETS: &str = "_targets";

/// The path of `challenges.mk` in the workspace `root`.
pub fn challenges_file(root: &Path) -> PathBuf {
    root.join("workbench/challenges.mk")
}

/// Reads all lines. If a git merge has left two lines with the same name, the last one wins.
///
/// The user may have a stage called, say, `counter`, and the tutorial a challenge of that name. The tutorial's
/// definition is then renamed to `stage-counter`, its package name, so that both remain usable.
pub(super) fn read(root: &Path) -> Result<Vec<Definition>, MakeError> {
    let path = challenges_file(root);
    let is_taken =
        |name: &str| StageCrate::is_shadowed(root, name) || has_own_challenge(root, name);
    parse(&read_text(&path)?, &path, &is_taken)
}

/// Parses the text of `challenges.mk`. `path` is used only in error messages. `is_taken` says whether one of the
/// user's stages has a given name.
pub(super) fn parse(
    text: &str,
    path: &Path,
    is_taken: &dyn Fn(&str) -> bool,
) -> Result<Vec<Definition>, MakeError> {
    let mut definitions: Vec<Definition> = vec![];
    for (number, line) in joined_lines(text) {
        let line = line.replace("\\\r\n", " ").replace("\\\n", " ");
        let line = line.split('#').next().unwrap_or_default().trim_start_matches('\u{feff}').trim();
        if line.is_empty() {
            continue;
        }
        let Some((left, value)) = line.split_once('=') else {
            return reject(&format!(
                "{}:{number}: `{line}` is not a challenge: write NAME = FLAGS",
                path.display()
            ));
        };
        let mut new = Definition::new(name(left), Some(number));
        new.add(value);
        new.is_addition = left.ends_with('+');
        let stage = new.name.trim_end_matches(TARGETS);
        // A line that only extends a challenge follows that challenge, which may be the user's.
        let is_shadowed = match new.is_addition || stage != new.name {
            true => {
                definitions.iter().any(|one| one.name.strip_prefix(PACKAGE_PREFIX) == Some(stage))
            }
            false => is_taken(stage),
        };
        if !new.is_own() && is_shadowed {
            new.name.insert_str(0, PACKAGE_PREFIX);
        }
        match definitions.iter_mut().find(|earlier| earlier.name == new.name) {
            Some(earlier) if left.ends_with('+') => earlier.add(value),
            Some(_) if left.ends_with('?') => {}
            Some(earlier) => *earlier = new,
            None => definitions.push(new),
        }
    }
    Ok(definitions)
}

/// Removes the lines of a user's stage. If the stage `shadows` a challenge of the tutorial, the tutorial's lines are kept.
pub(crate) fn remove_lines(root: &Path, stage: &str, shadows: bool) -> Result<(), MakeError> {
    let path = challenges_file(root);
    let text = read_text(&path)?;
    let is_readers = |(left, value): (&str, &str)| {
        name(left).trim_end_matches(TARGETS) == stage && (!shadows || value.contains('$'))
    };
    let lines = joined_lines(&text).into_iter().map(|(_, line)| line);
    let kept: String = lines.filter(|line| !line.split_once('=').is_some_and(is_readers)).collect();
    if kept == text {
        Ok(())
    } else {
        fs::write(&path, kept).map_err(MakeError::path("write", &path))
    }
}

fn read_text(path: &Path) -> Result<String, MakeError> {
    fs::read_to_string(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => MakeError::Asked(format!(
            "there is no {}: only a clone of the tutorial has stages and challenges. Go to the clone's top folder, \
             or judge any node here with `workbench test -w echo --bin ./node`",
            path.display()
        )),
        _ => MakeError::path("read", path)(error),
    })
}

/// The lines with their numbers and line endings. A trailing backslash joins a line to the next.
fn joined_lines(text: &str) -> Vec<(usize, String)> {
    let mut lines: Vec<(usize, String)> = vec![];
    for (index, line) in text.split_inclusive('\n').enumerate() {
        match lines.last_mut() {
            Some((_, last)) if last.ends_with("\\\n") || last.ends_with("\\\r\n") => *last += line,
            _ => lines.push((index + 1, line.to_owned())),
        }
    }
    lines
}

/// The name on the left of `=`, `:=`, `+=` or `?=`.
fn name(left: &str) -> &str {
    left.trim_end_matches([':', '+', '?']).trim()
}
