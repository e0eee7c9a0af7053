//! The server in virtual time: one run, a sweep, or the smallest run that fails.

use std::process::ExitCode;

/// This allocator speeds up simulations, and lets them stop a server whose memory grows without end.
#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

fn main() -> ExitCode {
    workbench::simulate::<elsewhere::Server>()
}
