//! Raises the limit on open files. The default (256 on macOS, 1,024 on Linux) is too low for a large cluster.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Raises the limit to `needed`, or as far as the hard limit allows.
pub fn raise_limit(needed: u64) {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_some_and(|current| current < needed) {
        let current = Some(maximum.map_or(needed, |maximum| needed.min(maximum)));
        // If this fails, a node may later fail to start, and that error will explain why.
        let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum });
    }
}

/// Raises the limit as far as possible. Use this when the number of nodes is unknown.
pub fn maximise_limit() {
    // Raise the limit in two steps, because macOS may reject more than 10,240 even if there is no hard limit.
    [10_240, 1 << 20].into_iter().for_each(raise_limit);
}
