//! Detects a simulation that *crawls*: it keeps handling events, but its clock has nearly stopped.
//!
//! For example, each message scans a list that each message makes longer. No count of messages or bytes shows that, so
//! this limit is on the processor time of one simulated second.

use std::time::Duration;

use tokio::time::Instant;

#[derive(Debug)]
pub struct Pace {
    /// How much processor time a simulated second without messages may take.
    pub limit: Duration,
    /// The virtual time and the processor time at which the current simulated second started.
    start: Option<(Instant, Duration)>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum PaceCheck {
    NewSecond,
    InTime,
    TooSlow,
}

impl Pace {
    /// The limit grows with the number of links, and with the data that the operations create.
    pub fn new(nodes: u64, operations: u64) -> Pace {
        let millis = (5_000 + 5 * nodes * nodes).saturating_add(operations);
        Pace { limit: Duration::from_millis(millis), start: None }
    }

    /// `now` is the virtual time, and `worked` is the processor time of the simulation's thread. `messages` were
    /// sent in this simulated second.
    pub fn check(&mut self, now: Instant, worked: Duration, messages: u64) -> PaceCheck {
        // Give a storm of cheap messages the time to reach a limit that counts, which is the same on every machine.
        let limit = self.limit + Duration::from_micros(50 * messages.min(100_000));
        match self.start {
            Some((started, worked_before)) if now - started < Duration::from_secs(1) => {
                if worked - worked_before > limit { PaceCheck::TooSlow } else { PaceCheck::InTime }
            }
            _ => {
                self.start = Some((now, worked));
                PaceCheck::NewSecond
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a run is stopped if each simulated second takes so many `seconds` of processor time.
    fn is_stopped(mut pace: Pace, seconds: u32) -> bool {
        let start = Instant::now();
        let mut times = (0..1000).map(|tenths| Duration::from_millis(100) * tenths);
        times.any(|time| pace.check(start + time, time * seconds, 0) == PaceCheck::TooSlow)
    }

    #[test]
    fn a_slow_second_ends_a_run_but_many_quicker_seconds_do_not() {
        assert!(is_stopped(Pace::new(5, 200), 7));
        assert!(!is_stopped(Pace::new(5, 200), 4));
    }

    #[test]
    fn a_large_run_may_be_slower() {
        assert!(!is_stopped(Pace::new(100, 200), 50));
        assert!(!is_stopped(Pace::new(5, 100_000), 50));
    }
}
