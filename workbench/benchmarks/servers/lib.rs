//! A right server for each challenge.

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
