//! The solutions to the book's exercises: single files that `make new FROM=…` turns into stages.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use toml::de::{DeTable, DeValue};

use crate::error::{MakeError, reject};

const FOLDER: &str = "book/solutions";

/// A solution to an exercise, or a server that is wrong on purpose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Solution {
    /// The name that `FROM=` takes.
    pub name: String,
    /// The file of its server, relative to the workspace.
    pub server: PathBuf,
    /// The name of its challenge.
    pub challenge: String,
    /// Flags to use in addition to the challenge's flags.
    pub flags: String,
    /// The stage that `make diff` compares this solution with.
    pub previous: String,
    /// Whether it is wrong on purpose.
    pub is_wrong: bool,
    /// Whether it can't meet its challenge, because it is wrong or because its exercise asks for something else.
    pub(crate) fails: bool,
}

/// Reads `book/solutions/index.toml`. A workspace without that file has no solutions.
pub(super) fn read_all(root: &Path) -> Result<Vec<Solution>, MakeError> {
    let path = root.join(FOLDER).join("index.toml");
    let text = match fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(vec![]),
        read => read.map_err(MakeError::path("read", &path))?,
    };
    let invalid = |why: String| reject(&format!("{}: {}", path.display(), why.trim_end()));
    let index = match DeTable::parse(&text) {
        Ok(index) => index.into_inner(),
        Err(error) => return invalid(error.to_string()),
    };
    let mut solutions = vec![];
    for (name, entry) in &index {
        match read(name.get_ref(), entry.get_ref()) {
            Some(solution) => solutions.push(solution),
            None => return invalid(format!("`{}` needs a `challenge`", name.get_ref())),
        }
    }
    Ok(solutions)
}

fn read(name: &str, entry: &DeValue) -> Option<Solution> {
    let string = |key: &str| entry.get(key)?.get_ref().as_str();
    let challenge = string("challenge")?;
    let is_set =
        |key: &str| entry.get(key).and_then(|value| value.get_ref().as_bool()) == Some(true);
    let is_wrong = is_set("wrong");
    let folder = Path::new(FOLDER).join(if is_wrong { "wrong" } else { "" });
    Some(Solution {
        name: name.to_owned(),
        server: folder.join(name.replace('-', "_") + ".rs"),
        challenge: challenge.to_owned(),
        flags: string("flags").unwrap_or_default().to_owned(),
        previous: string("previous").unwrap_or(challenge).to_owned(),
        is_wrong,
        fails: is_wrong || is_set("fails"),
    })
}
