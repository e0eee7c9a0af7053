//! Stage 3e with other intervals between its batches. `build.rs` makes a module of each.

use runner::cluster::tasks::Program;

/// The stage with another `BATCH_INTERVAL`.
pub struct Variant {
    /// The interval, in milliseconds.
    pub millis: u64,
    /// The changed server.
    pub program: fn() -> Program,
}

include!(concat!(env!("OUT_DIR"), "/intervals.rs"));
