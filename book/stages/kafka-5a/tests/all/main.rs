//! The stage's tests: its protocol, and its challenge.

mod challenge;
mod protocol;
