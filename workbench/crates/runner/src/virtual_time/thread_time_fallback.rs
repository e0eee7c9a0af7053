//! Replaces `thread_time` on a platform without threads, where no real time is measured.

use std::time::Duration;

pub struct SleepMeter;

impl SleepMeter {
    pub fn start() -> SleepMeter {
        SleepMeter
    }

    pub fn slept(self) -> Duration {
        Duration::ZERO
    }
}

pub fn real_time() -> Duration {
    Duration::ZERO
}

/// Whether this system distinguishes a sleeping thread from one that is waiting for a processor.
pub fn tells_sleep_from_waiting() -> bool {
    false
}
