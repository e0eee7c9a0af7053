//! The puzzles of `make lab`, listed in `puzzles.toml`. A puzzle starts with a buggy server and a run in which the bug
//! stays hidden. The player adds steps, such as a partition, to expose the bug.
//!
//! The `puzzles` program shows each puzzle in the lab, the workbench's interactive page. For each request from the lab,
//! the program starts a copy of itself that simulates the puzzle's server. Using a separate process keeps runs from
//! sharing a `static`, and makes it possible to stop a node that blocks.
//!
//! The published book has no web server. Its pages send their requests to this crate's `simulator` example, which runs
//! in the browser as WebAssembly.

#![warn(missing_docs)]

mod puzzle;
mod question;
pub mod servers;

pub use puzzle::Puzzle;
pub use question::{SERVER_VARIABLE, ask};
