//! Variants of stage 3e with different batch intervals. `build.rs` generates a module for each.

use runner::cluster::tasks::Program;

/// Stage 3e with a different `BATCH_INTERVAL`.
pub struct Variant {
    /// The interval, in milliseconds.
    pub millis: u64,
    /// The changed server.
    pub program: fn() -> Program,
}

include!(concat!(env!("OUT_DIR"), "/intervals.rs"));
