//! The custom workloads that puzzles use.

#[path = "../../../stages/shard-routing/workload.rs"]
mod shards;

use workbench::Stage;

/// Registers these workloads for the whole process, so that a puzzle's scenario can refer to them by name.
pub fn define_all() {
    drop(Stage::with_flags("", "").with_workload::<shards::Shards>());
}
