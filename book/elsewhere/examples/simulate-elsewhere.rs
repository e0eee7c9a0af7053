//! The server in virtual time: one run, a sweep, or the smallest run that fails.

use std::process::ExitCode;

/// This allocator speeds up the simulation of large clusters.
#[global_allocator]
static ALLOCATOR: workbench::Allocator = workbench::Allocator;

fn main() -> ExitCode {
    workbench::simulate::<elsewhere::Server>()
}
