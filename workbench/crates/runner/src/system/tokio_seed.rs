//! Seeds tokio's own random number generator, if tokio allows it.
//!
//! That generator picks a ready branch in a `select!` without `biased;`, and orders the tasks that wait on one `watch`
//! channel. Its default seed includes a process-wide counter, so interception can't fix it. Tokio accepts a seed only
//! in programs that are built with `RUSTFLAGS="--cfg tokio_unstable"`.

#![allow(unexpected_cfgs, reason = "`tokio_unstable` belongs to tokio")]

use tokio::runtime::Builder;

/// Whether tokio's random choices follow the seed in this program.
pub const IS_TOKIO_SEEDED: bool = cfg!(tokio_unstable);

/// A builder for a single-threaded runtime with a paused clock.
pub(crate) fn paused_runtime(seed: u64) -> Builder {
    let mut builder = Builder::new_current_thread();
    builder.enable_time().start_paused(true);
    set_seed(&mut builder, seed);
    builder
}

#[cfg(tokio_unstable)]
fn set_seed(builder: &mut Builder, seed: u64) {
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
}

#[cfg(not(tokio_unstable))]
fn set_seed(_builder: &mut Builder, _seed: u64) {}
