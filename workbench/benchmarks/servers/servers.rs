//! Simulates the server of the challenge that the environment variable `SERVER` names.

#[path = "../../../broadcast-3a/src/lib.rs"]
pub mod broadcast_3a;
#[path = "../../../broadcast-3b/src/lib.rs"]
pub mod broadcast_3b;
#[path = "../../../broadcast-3c/src/lib.rs"]
pub mod broadcast_3c;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_broadcast_3d.rs"]
pub mod broadcast_3d;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_broadcast_3e.rs"]
pub mod broadcast_3e;
#[cfg(feature = "disk")]
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_broadcast_restart.rs"]
pub mod broadcast_restart;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_counter.rs"]
pub mod counter;
#[path = "../../../echo/src/lib.rs"]
pub mod echo;
#[cfg(feature = "disk")]
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_ids_restart.rs"]
pub mod ids_restart;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_log_5a.rs"]
pub mod kafka_5a;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_log_5b.rs"]
pub mod kafka_5b;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_log_5c.rs"]
pub mod kafka_5c;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_txn_6a.rs"]
pub mod txn_6a;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_txn_6b.rs"]
pub mod txn_6b;
#[rustfmt::skip]
#[path = "../../../book/exercises/src/solutions/my_txn_6c.rs"]
pub mod txn_6c;
#[path = "../../../unique-ids/src/lib.rs"]
pub mod unique_ids;

use std::process::ExitCode;

use workbench::simulate;

#[global_allocator]
static ALLOCATOR: workbench::Allocator = workbench::Allocator;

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
