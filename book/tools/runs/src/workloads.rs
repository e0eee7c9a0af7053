//! The custom workloads of the `lock` and `causal-broadcast` stages.

#[path = "../../../stages/causal-broadcast/workload.rs"]
mod causal_broadcast;
#[path = "../../../stages/lock/workload.rs"]
mod lock;

use workbench::Stage;

/// Registers these workloads for the whole process, so that flags and scenarios can refer to them by name.
pub fn define_all() {
    let stage = Stage::with_flags("", "").with_workload::<lock::Lock>();
    drop(stage.with_workload::<causal_broadcast::CausalBroadcast>());
}
