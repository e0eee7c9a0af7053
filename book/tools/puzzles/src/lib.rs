//! The puzzles of `make lab`, listed in `puzzles.toml`. A puzzle has a server with a bug, a run in
//! which the bug stays hidden, and the kinds of step that a player may add to expose the bug.
//!
//! The program serves each puzzle in the workbench's lab. For each request from the lab, it starts
//! a copy of itself that simulates the puzzle's server. That way, runs don't share any `static`,
//! and a node that blocks can be stopped.
//!
//! In the published book, the pages send their requests to `simulator`, which runs in the browser.

#![warn(missing_docs)]

mod puzzle;
mod question;
pub mod servers;

pub use puzzle::Puzzle;
pub use question::{SERVER_VARIABLE, ask};
