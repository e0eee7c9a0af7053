//! An entry of `puzzles.toml`.

use serde::Deserialize;
use serde_json::{Map, Value as Json};
use workbench::lab::{Experiment, LabStep};
use world::error::Error;
use world::plan::scenario::ScenarioFile;

/// A server with a bug, and a guarantee to break. The text fields support no markup except `code` in backticks.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Puzzle {
    /// The puzzle's name, as used in its URL, in its anchor in the book, and in `make lab PUZZLE=NAME`.
    pub name: String,
    /// The idea that the puzzle teaches.
    pub title: String,
    /// The chapter that links to the puzzle, without `.md`.
    pub chapter: String,
    /// The name of the buggy server: an entry of `mutations.toml`, a solution that is wrong on purpose, or a stage.
    pub server: String,
    /// The stage without the bug. The steps that break `server` must not break this stage.
    pub correct: String,
    /// What is wrong with the server.
    pub bug: String,
    /// The player's goal, and the kinds of step that are allowed.
    pub task: String,
    /// A hint for a player who is stuck.
    pub hint: String,
    /// What the violation teaches, and how the correct stage avoids it.
    pub lesson: String,
    /// The scenario that the player adds steps to.
    start: String,
    /// The time in the run, in seconds, at which the lab opens. The player can't add steps before this time. By
    /// default, the lab opens just after the first request.
    pub opens_at: Option<f64>,
    /// The kinds of step that the player may add. A step is allowed if it matches every field of one of these patterns.
    pub allows: Vec<Map<String, Json>>,
    /// The shortest known solution.
    pub solution: Vec<LabStep>,
    /// A phrase that must appear in the verdict when `server` is run with the steps of `solution`.
    pub violation: String,
}

impl Puzzle {
    /// All puzzles, in the order of the book.
    ///
    /// Fails if the file is malformed.
    pub fn all() -> Result<Vec<Puzzle>, Error> {
        #[derive(Deserialize)]
        struct File {
            puzzle: Vec<Puzzle>,
        }
        let file = toml::from_str::<File>(include_str!("../puzzles.toml"));
        file.map(|file| file.puzzle).map_err(|error| Error::Asked(format!("puzzles.toml: {error}")))
    }

    /// The number of steps in the shortest known solution.
    pub fn par(&self) -> usize {
        self.solution.len()
    }

    /// The experiment that the player adds steps to.
    ///
    /// Fails if the `start` scenario is invalid.
    pub fn start(&self) -> Result<Experiment, Error> {
        let name = format!("puzzles.toml, the start of {}", self.name);
        Experiment::read(ScenarioFile::new(name.as_str(), self.start.as_str()))
    }
}
