//! Reads the processor time of the calling thread.

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

/// This clock stands still while the thread waits for a processor, or is stopped by Ctrl-Z or a debugger.
pub(crate) fn cpu_time() -> Duration {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec as u32)
}
