//! `workbench watch`: whenever a stage's source or a program changes, tests it with many seeds and shows a run.
//!
//! Each change ends the current *round* and starts a new one. A round does its work in child processes (cargo, a
//! stage's simulation, or the workbench itself), so it can be cancelled by killing them.

mod arguments;
mod changes;
mod curriculum;
mod enter;
mod interruption;
mod lab;
mod page;
mod program;
mod round;
mod round_outcome;
mod rounds;
mod run_flags;
mod subject;
mod swept;
mod watched_paths;

pub use self::arguments::WatchArguments;
pub use self::round_outcome::{Took, not_valid};
