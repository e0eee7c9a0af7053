//! Replaces `cpu_time` on a platform without threads, where no real time is measured.

use std::time::Duration;

pub(crate) fn cpu_time() -> Duration {
    Duration::ZERO
}
