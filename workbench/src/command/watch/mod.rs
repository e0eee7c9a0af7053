//! `workbench watch` tests a stage or a program with many seeds whenever its files change, and shows one of the runs.
//!
//! Each change ends the current *round* of work and starts a new round. A round works in child processes: cargo, a
//! stage's simulation, or the workbench itself. Killing these processes cancels the round.

mod arguments;
mod authors;
mod changes;
mod compiler_warnings;
mod curriculum;
mod example;
mod failed_round;
mod hints;
mod interruption;
mod kept_scenario;
mod keyboard;
mod lab;
mod page;
mod program;
mod round;
mod round_outcome;
mod rounds;
mod run_flags;
mod screen;
mod script;
mod subject;
mod watched_paths;

pub use self::arguments::WatchArguments;
pub use self::example::first_screen;
pub use self::round_outcome::Took;
