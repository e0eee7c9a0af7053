//! Other programs that a command starts: cargo, a stage's program, and the browser.

pub mod browser;
mod cargo;
pub(super) mod child;
pub(super) mod runtime;
pub(super) mod stage_program;
pub mod updates;
