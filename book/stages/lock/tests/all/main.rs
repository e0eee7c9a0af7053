//! The stage's tests: its protocol, its challenge, and the solution to the second task of its chapter.

mod challenge;
mod protocol;
mod tickets;
#[path = "../../workload.rs"]
mod workload;
