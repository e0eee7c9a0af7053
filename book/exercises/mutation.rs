//! An entry of `mutations.toml`. `build.rs` applies it, and `book/pages` shows it.

use serde::Deserialize;

/// A change to a stage or a solution, and the command that shows its effect.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mutation {
    /// The folder of the stage; for a solution, the challenge that it meets.
    pub stage: String,
    /// The name of the solution, if it is one that is changed.
    pub solution: Option<String>,
    /// What it does, in a sentence of the book.
    pub says: String,
    /// The lines to replace, which occur in its source exactly once.
    pub find: String,
    /// The lines that replace them.
    pub replace: String,
    /// The command that a reader types after the change.
    pub run: String,
}

impl Mutation {
    /// The file that is changed, from the repository's root.
    pub fn path(&self) -> String {
        match &self.solution {
            Some(name) => format!("book/exercises/src/solutions/{}.rs", name.replace('-', "_")),
            None => format!("{}/src/lib.rs", self.stage),
        }
    }
}
