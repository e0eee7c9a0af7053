//! The workload `broadcast`: every value that a client sends to one node must eventually reach every node.

pub mod topology;

use super::set::{ValueOperation, ValuesWorkload};

/// The definition of the workload. Half of the operations are reads. The others broadcast 0, 1, 2, … in order.
pub const BROADCAST: ValuesWorkload = ValuesWorkload {
    name: "broadcast",
    operations: &["broadcast", "read"],
    has_topology: true,
    is_always_in_doubt: false,
    list: "messages",
    values: ValueOperation { f: "broadcast", field: "message", done: "broadcast" },
};
