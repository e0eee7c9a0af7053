//! The stage's tests: its protocol, and its challenge.

mod catch_up;
mod challenge;
mod protocol;
