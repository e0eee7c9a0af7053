//! The stage's tests: its protocol, and its challenge.

mod challenge;
mod protocol;
#[path = "../../workload.rs"]
mod workload;
