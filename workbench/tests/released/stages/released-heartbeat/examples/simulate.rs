//! The server in a simulated cluster: the same code as in `main.rs`, in virtual time.

#[path = "../workload.rs"]
mod workload;

use std::process::ExitCode;

use released_heartbeat::Server;

/// This allocator speeds up simulations, and lets them stop a server whose memory grows without end.
#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

fn main() -> ExitCode {
    workbench::simulate_with::<Server, workload::FailureDetector>()
}
