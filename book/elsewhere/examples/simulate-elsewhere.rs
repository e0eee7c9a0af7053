//! A complete workbench that can simulate the server, and knows its workload.

#[path = "../workload.rs"]
mod workload;

use std::process::ExitCode;

/// This allocator speeds up simulations, and lets them stop a server whose memory grows without end.
#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

fn main() -> ExitCode {
    workbench::simulate_with::<elsewhere::Server, workload::Bank>()
}
