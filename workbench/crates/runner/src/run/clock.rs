//! The clock of a run with real processes. It measures *run time*: wall time, minus any time when the run was held up.
//!
//! This clock schedules operations, faults, client timeouts, `init` and the recovery period. It also provides the
//! timestamps in the history and in the journal (the log of all messages). As a result, a client doesn't time out if
//! Ctrl-Z stops the workbench while a reply is on its way:
//!
//! ```text
//! wall time   run time   event
//!    2.00 s     2.00 s   a client sends a request, with a timeout of 5 s
//!    2.10 s     2.10 s   Ctrl-Z
//!    2.30 s              the node writes its reply
//!   12.10 s     2.15 s   `fg`: the workbench reads the reply
//! ```
//!
//! Two rules decide how much time to *discount*, that is, to leave out of the run time:
//!
//! - The event loop reads the clock at least once per [`HEARTBEAT`]. A much longer gap between two readings means that
//!   the workbench was stopped, starved or blocked. Such a gap adds only [`MAX_STEP`] to the run time.
//! - Once per [`WINDOW`], the event loop checks how long the threads of the workbench and the nodes waited for a CPU.
//!   If any thread waited for more than half of the window, the clock advances by only twice the time that the thread
//!   did not spend waiting. After a wait of 450 ms in a 500 ms window, it advances by 2 × 50 ms = 100 ms.
//!
//! The nodes' own clocks don't stop, so a long delay can still trigger their timeouts and retries. The total discounted
//! time is therefore reported, and considered when the run is judged.

use std::time::Duration;

use tokio::time::Instant;

/// The event loop never sleeps for longer than this.
const HEARTBEAT: Duration = Duration::from_millis(20);

/// The clock advances by at most this much between two readings.
const MAX_STEP: Duration = Duration::from_millis(50);

const WINDOW: Duration = Duration::from_millis(500);

/// Starvation slows the clock down by at most this factor, so that a run ends even if a node stays stopped.
const MAX_SLOWDOWN: u32 = 20;

/// Converts wall time to run time. Each method takes the current wall time as `wall`.
#[derive(Debug)]
pub struct RunClock {
    /// The latest reading, in run time.
    now: Instant,
    /// The wall time of the latest reading.
    read_at: Instant,
    /// How far run time is behind wall time.
    offset: Duration,
    /// The part of `offset` that is reported as a delay.
    delay: Duration,
    /// The wall time and the offset at the start of the current window.
    window: (Instant, Duration),
}

impl RunClock {
    pub fn new(wall: Instant) -> RunClock {
        let zero = Duration::ZERO;
        RunClock { now: wall, read_at: wall, offset: zero, delay: zero, window: (wall, zero) }
    }

    /// The run time. Each reading is later than the previous one.
    pub fn read(&mut self, wall: Instant) -> Instant {
        let gap = wall - std::mem::replace(&mut self.read_at, wall);
        self.discount(gap.saturating_sub(MAX_STEP));
        self.now = (wall - self.offset).max(self.now + Duration::from_nanos(1));
        self.now
    }

    /// Excludes the time since the latest reading from the run time. Use this after work that should appear instant,
    /// such as killing a node. If that work took longer than one [`WINDOW`], the excess is reported as a delay.
    pub fn skip(&mut self, wall: Instant) {
        let gap = wall - std::mem::replace(&mut self.read_at, wall);
        self.offset += gap;
        self.delay += gap.saturating_sub(WINDOW);
    }

    /// The wall time at which to wake up for an event that is `due` in run time.
    pub fn wake_up_for(&self, due: Option<Instant>) -> Instant {
        let heartbeat = self.read_at + HEARTBEAT;
        due.map_or(heartbeat, |due| heartbeat.min(due + self.offset))
    }

    /// Whether the current window is over, as of the latest reading.
    pub fn is_window_over(&self) -> bool {
        self.read_at >= self.window.0 + WINDOW
    }

    /// The wall time from the start of the current window to the latest reading.
    pub fn window(&self) -> Duration {
        self.read_at - self.window.0
    }

    /// Forgets the delay so far, and starts a new window. The clock does not jump.
    pub fn forget_delay(&mut self) {
        self.delay = Duration::ZERO;
        self.window = (self.read_at, self.offset);
    }

    /// Ends the current window. `starved` is the longest time that any thread waited for a CPU during the window.
    pub fn end_window(&mut self, starved: Duration) {
        let (length, offset) = (self.window(), self.window.1);
        let counted = length.saturating_sub(self.offset - offset);
        let fair = (2 * length.saturating_sub(starved)).max(counted / MAX_SLOWDOWN);
        self.discount(counted.saturating_sub(fair));
        self.window = (self.read_at, self.offset);
    }

    /// How long the run was held up in total. See [`RunClock::skip`] for the time that this omits.
    pub fn delay(&self) -> Duration {
        self.delay
    }

    fn discount(&mut self, time: Duration) {
        self.offset += time;
        self.delay += time;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn millis(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// The run time in milliseconds after 10 s of wall time, if a thread is starved for `starved` in each window.
    fn after_ten_seconds(starved: Duration) -> u128 {
        let start = Instant::now();
        let mut clock = RunClock::new(start);
        let mut previous = start;
        for beat in 1..=500 {
            let now = clock.read(start + beat * HEARTBEAT);
            assert!(now > previous);
            previous = now;
            if clock.is_window_over() {
                clock.end_window(starved);
            }
        }
        (millis(10_000) - clock.delay()).as_millis()
    }

    #[test]
    fn a_long_gap_counts_as_one_step_and_postpones_deadlines() {
        let start = Instant::now();
        let mut clock = RunClock::new(start);
        assert_eq!(clock.read(start + millis(20)), start + millis(20));
        assert_eq!(clock.read(start + millis(10_020)), start + millis(70));
        assert_eq!(clock.delay(), millis(9950));
        assert_eq!(clock.wake_up_for(Some(start + millis(75))), start + millis(10_025));
        assert_eq!(clock.wake_up_for(Some(start + millis(5000))), start + millis(10_040));
        clock.end_window(millis(9950));
        assert_eq!(clock.delay(), millis(9950), "the same wait is not discounted twice");
    }

    #[test]
    fn injecting_a_fault_takes_no_run_time_and_is_not_a_delay() {
        let start = Instant::now();
        let mut clock = RunClock::new(start);
        clock.skip(start + millis(400));
        assert_eq!(clock.read(start + millis(401)), start + millis(1));
        assert_eq!(clock.delay(), Duration::ZERO);
    }

    #[test]
    fn starvation_slows_the_clock_down_but_never_stops_it() {
        assert_eq!(after_ten_seconds(Duration::ZERO), 10_000);
        assert_eq!(after_ten_seconds(millis(250)), 10_000);
        assert_eq!(after_ten_seconds(millis(450)), 2000);
        assert_eq!(after_ten_seconds(Duration::MAX), 500);
    }
}
