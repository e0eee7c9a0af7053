//! Measures how a simulation's thread spends its time. Normally it is running or, on a busy
//! machine, waiting for a processor. It sleeps only if a node blocks it.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

use crate::system::cpu_time;

/// A thread counts as blocked if it uses less than this fraction of the CPU time available to it.
const LEAST_SHARE: f64 = 0.05;

/// Whether a thread used so little of its available CPU time that it must have been blocked.
pub fn is_hardly_any(worked: Duration, could_work: Duration) -> bool {
    worked < could_work.mul_f64(LEAST_SHARE)
}

/// Whether this system distinguishes a sleeping thread from one that is waiting for a processor.
pub fn tells_sleep_from_waiting() -> bool {
    ThreadFiles::of_this_thread().waited().is_some()
}

/// How often [`time_stopped`] must be called while a simulation runs.
pub const HEARTBEAT: Duration = Duration::from_millis(50);

/// How long this process has been suspended in total, for example by Ctrl-Z. If more than four `HEARTBEAT`s pass
/// between two calls of this function, we assume that the process was suspended.
pub fn time_stopped() -> Duration {
    static LAST_CALL_AND_SUM: Mutex<(Duration, Duration)> =
        Mutex::new((Duration::ZERO, Duration::ZERO));
    let (last_call, sum) = &mut *LAST_CALL_AND_SUM.lock().unwrap_or_else(PoisonError::into_inner);
    let now = real_time();
    let gap = now - std::mem::replace(last_call, now);
    if gap > 4 * HEARTBEAT {
        *sum += gap;
    }
    *sum
}

/// Measures how long the current thread sleeps in real time, even if tokio's clock is paused.
#[derive(Debug)]
pub struct SleepMeter {
    files: ThreadFiles,
    started: Duration,
    worked: Duration,
    waited: Duration,
    stopped: Duration,
}

impl SleepMeter {
    pub fn start() -> SleepMeter {
        let files = ThreadFiles::of_this_thread();
        let waited = files.waited().unwrap_or_default();
        let (started, stopped) = (real_time(), time_stopped());
        SleepMeter { files, started, worked: cpu_time(), waited, stopped }
    }

    /// How long the thread was blocked since `start`. Zero unless it was nearly always blocked.
    pub fn slept(self) -> Duration {
        let elapsed = (real_time() - self.started).saturating_sub(time_stopped() - self.stopped);
        let worked = cpu_time() - self.worked;
        if !is_hardly_any(worked, elapsed) {
            return Duration::ZERO;
        }
        let waited = self.files.waited().unwrap_or_default().saturating_sub(self.waited);
        let could_work = elapsed.saturating_sub(waited);
        if is_hardly_any(worked, could_work) { could_work } else { Duration::ZERO }
    }
}

/// The real monotonic time, regardless of tokio's clock.
pub fn real_time() -> Duration {
    read(ClockId::Monotonic)
}

fn read(clock: ClockId) -> Duration {
    let time = clock_gettime(clock);
    Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec as u32)
}

/// A thread's files in Linux's `/proc`. They let one thread inspect another. Other systems have no such files.
#[derive(Debug)]
pub struct ThreadFiles {
    folder: Option<PathBuf>,
}

impl ThreadFiles {
    pub fn of_this_thread() -> ThreadFiles {
        ThreadFiles { folder: fs::read_link("/proc/thread-self").ok() }
    }

    pub fn of_process(id: u32) -> ThreadFiles {
        ThreadFiles { folder: Some(id.to_string().into()) }
    }

    /// Whether the thread is asleep, as opposed to running or waiting for a processor or a disk.
    pub fn is_asleep(&self) -> Option<bool> {
        let stat = self.text("stat")?;
        // The format is `id (name) state …`. The name may contain parentheses, so split at the last one.
        let (_, state) = stat.rsplit_once(") ")?;
        Some(state.starts_with('S'))
    }

    /// The thread's CPU time. Falls back to the CPU time of the whole process.
    pub fn worked(&self) -> Duration {
        self.nanoseconds(0).unwrap_or_else(|| read(ClockId::ProcessCPUTime))
    }

    /// The thread's total time waiting for a processor. A wait that is still in progress is not included.
    fn waited(&self) -> Option<Duration> {
        self.nanoseconds(1)
    }

    fn nanoseconds(&self, field: usize) -> Option<Duration> {
        // The fields are CPU time, waiting time and the number of time slices.
        let schedstat = self.text("schedstat")?;
        schedstat.split_whitespace().nth(field)?.parse().ok().map(Duration::from_nanos)
    }

    fn text(&self, file: &str) -> Option<String> {
        let bytes = fs::read(Path::new("/proc").join(self.folder.as_ref()?).join(file)).ok()?;
        Some(String::from_utf8_lossy(&bytes).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use std::hint::black_box;
    use std::thread::sleep;

    use super::*;

    #[test]
    fn sleeping_and_working_threads_are_distinguished() {
        let sleeps = || {
            let meter = SleepMeter::start();
            sleep(Duration::from_millis(50));
            meter.slept()
        };
        // Retry, because on a busy machine a long sleep can be mistaken for a suspension.
        assert!((0..100).any(|_| sleeps() >= Duration::from_millis(49)));

        let meter = SleepMeter::start();
        let end = meter.worked + Duration::from_millis(50);
        while cpu_time() < end {
            black_box(end);
        }
        if tells_sleep_from_waiting() {
            assert_eq!(meter.slept(), Duration::ZERO, "however long it had to wait for its turns");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn another_thread_sees_whether_it_sleeps() {
        use std::sync::mpsc::channel;
        use std::thread;

        let (files, its_files) = channel();
        let (wake, woken) = channel::<()>();
        let thread = thread::Builder::new().name("named) S (oddly".into()).spawn(move || {
            files.send(ThreadFiles::of_this_thread()).expect("a test that listens");
            let _ = woken.recv();
        });
        let its_files = its_files.recv().expect("its files");
        while its_files.is_asleep() != Some(true) {
            thread::yield_now();
        }
        assert_eq!(ThreadFiles::of_this_thread().is_asleep(), Some(false));
        drop(wake);
        thread.expect("a thread").join().expect("its end");
    }
}
