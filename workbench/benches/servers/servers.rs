//! Simulates the server of the challenge that the environment variable `SERVER` names.

use std::process::ExitCode;

use benchmark_servers::*;
use workbench::simulate;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

fn main() -> ExitCode {
    match std::env::var("SERVER").unwrap_or_default().as_str() {
        "echo" => simulate::<echo::Server>(),
        "unique-ids" => simulate::<unique_ids::Server>(),
        "broadcast-3a" => simulate::<broadcast_3a::Server>(),
        "broadcast-3b" => simulate::<broadcast_3b::Server>(),
        "broadcast-3c" => simulate::<broadcast_3c::Server>(),
        "broadcast-3d" => simulate::<broadcast_3d::Server>(),
        "broadcast-3e" => simulate::<broadcast_3e::Server>(),
        "counter" => simulate::<counter::Server>(),
        "kafka-5a" => simulate::<kafka_5a::Server>(),
        "kafka-5b" => simulate::<kafka_5b::Server>(),
        "kafka-5c" => simulate::<kafka_5c::Server>(),
        "txn-6a" => simulate::<txn_6a::Server>(),
        "txn-6b" => simulate::<txn_6b::Server>(),
        "txn-6c" => simulate::<txn_6c::Server>(),
        #[cfg(feature = "disk")]
        "ids-restart" => simulate::<ids_restart::Server>(),
        #[cfg(feature = "disk")]
        "broadcast-restart" => simulate::<broadcast_restart::Server>(),
        other => {
            eprintln!("SERVER={other}: name a challenge, such as broadcast-3c");
            ExitCode::FAILURE
        }
    }
}
