//! The server in virtual time: one run, a sweep, or the smallest run that fails.

use std::process::ExitCode;

/// Large clusters are simulated faster with it.
#[global_allocator]
static ALLOCATOR: workbench::Allocator = workbench::Allocator;

fn main() -> ExitCode {
    workbench::simulate::<elsewhere::Server>()
}
