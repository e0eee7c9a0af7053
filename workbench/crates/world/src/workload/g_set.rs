//! The workload `g-set`: a grow-only set that clients add elements to.

use super::set::{ValueOperation, ValuesWorkload};

/// The definition of the workload. Half of the operations are reads. The others add the elements 0, 1, 2, … in order.
pub const G_SET: ValuesWorkload = ValuesWorkload {
    name: "g-set",
    operations: &["add", "read"],
    has_topology: false,
    is_always_in_doubt: true,
    list: "value",
    values: ValueOperation { f: "add", field: "element", done: "added" },
};
