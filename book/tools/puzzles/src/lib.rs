//! The puzzles of `make lab`, listed in `puzzles.toml`. A puzzle starts with a buggy server and a run in which the bug
//! stays hidden. The player adds steps, such as a partition, to expose the bug.
//!
//! The `puzzles` program shows each puzzle in the *lab*, a web page for exploring a simulated run. When the lab asks
//! for a run, the program starts a copy of itself to simulate it. Because each run has its own process, runs can't
//! share a `static`, and a node that blocks can be killed.
//!
//! The published book has no web server. Its pages send their requests to this crate's `simulator` example, which runs
//! in the browser as WebAssembly.

#![warn(missing_docs)]

mod puzzle;
mod question;
pub mod servers;
mod workloads;

pub use puzzle::Puzzle;
pub use question::{SERVER_VARIABLE, ask};
