//! Detects stalls: a node blocks the simulation's thread, so the run makes little or no progress.
//!
//! A stalled thread can't be killed. It keeps its memory until the command ends, but stops growing.

use std::time::Duration;

use super::thread_time::is_hardly_any;

/// How long a simulation may loop or sleep without progress. Time spent waiting for a processor doesn't count.
pub const PATIENCE: Duration = Duration::from_secs(5);

/// Some systems don't report whether an idle thread is asleep or waiting for a processor. There, an idle thread gets
/// `PATIENCE` multiplied by this factor, so that we don't mistake a busy machine for a stall.
const UNSURE: u32 = 10;

/// One sample of a simulation's progress.
#[derive(Debug, Clone, Copy)]
pub struct Look {
    /// A progress counter. It increases whenever the simulation takes a step.
    pub rounds: u64,
    /// The thread's CPU time.
    pub worked: Duration,
    /// Whether the thread is asleep, if the system reports that.
    pub is_asleep: Option<bool>,
    /// Whether the thread is waiting for a node's process. If so, `worked` and `is_asleep` describe that process.
    pub is_in_process: bool,
    /// Whether stall detection is off, for example because the run is over.
    pub is_over: bool,
}

/// Adds up how long a simulation has made no progress.
#[derive(Debug, Default)]
pub struct StallDetector {
    rounds: u64,
    worked: Duration,
    still: Duration,
}

impl StallDetector {
    /// How often to sample, in real time.
    pub const INTERVAL: Duration = Duration::from_secs(1);

    /// Adds a sample, and returns whether the simulation has stalled.
    pub fn finds_a_stall(&mut self, look: Look) -> bool {
        let is_still = look.rounds == self.rounds;
        // The previous sample may be much older than one interval, for example after Ctrl-Z. So count at most one
        // interval of CPU time per sample.
        let worked = look.worked.saturating_sub(self.worked).min(Self::INTERVAL);
        (self.rounds, self.worked) = (look.rounds, look.worked);
        let has_slept = look.is_asleep == Some(true) && is_hardly_any(worked, Self::INTERVAL);
        let counts = match look.is_asleep {
            Some(true) => Self::INTERVAL,
            Some(false) => worked,
            // Without `/proc`, we can't read another process's CPU time, so count the whole interval.
            None if look.is_in_process => Self::INTERVAL,
            None => worked.max(Self::INTERVAL / UNSURE),
        };
        let is_stuck = (is_still || has_slept) && !look.is_over;
        self.still = if is_stuck { self.still + counts } else { Duration::ZERO };
        self.still >= PATIENCE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many samples it takes to detect a stall, or `None` if 100 aren't enough. `look(n)` returns the nth sample.
    fn stalls_after(look: impl Fn(u64) -> Look) -> Option<u64> {
        let mut detector = StallDetector::default();
        (1..=100).find(|&number| detector.finds_a_stall(look(number)))
    }

    /// A thread that keeps making progress, and uses `millis` of CPU time per sample.
    fn works(millis: u64) -> impl Fn(u64) -> Look {
        move |number| Look {
            rounds: number,
            worked: Duration::from_millis(millis * number),
            is_asleep: Some(false),
            is_in_process: false,
            is_over: false,
        }
    }

    #[test]
    fn a_node_that_loops_or_sleeps_stalls_the_simulation_within_seconds() {
        let loops = |number| Look { rounds: 0, ..works(1000)(number) };
        assert_eq!(stalls_after(loops), Some(5));
        let waits_for_ever = |number| Look { rounds: 0, is_asleep: Some(true), ..works(0)(number) };
        assert_eq!(stalls_after(waits_for_ever), Some(5));
        let sleeps_often = |number| Look { is_asleep: Some(true), ..works(20)(number) };
        assert_eq!(stalls_after(sleeps_often), Some(5));
        let stops_later = |number: u64| Look { rounds: number.min(3), ..loops(number) };
        assert_eq!(stalls_after(stops_later), Some(8));
    }

    #[test]
    fn a_simulation_that_works_or_waits_for_its_turn_does_not_stall() {
        assert_eq!(stalls_after(works(1000)), None);
        assert_eq!(stalls_after(works(3)), None, "the machine is busy");
        let long_round = |number| Look { rounds: number / 20, ..works(30)(number) };
        assert_eq!(
            stalls_after(long_round),
            None,
            "one round takes twenty looks on a busy machine"
        );
        let long_round = |number| Look { rounds: number / 5, ..works(1000)(number) };
        assert_eq!(stalls_after(long_round), None, "one round takes five seconds");
    }

    #[test]
    fn without_thread_states_only_a_standstill_is_a_stall() {
        let unsure = |number| Look { is_asleep: None, ..works(3)(number) };
        assert_eq!(stalls_after(unsure), None);
        assert_eq!(stalls_after(|number| Look { rounds: 0, ..unsure(number) }), Some(50));
        let loops = |number| Look { rounds: 0, is_asleep: None, ..works(1000)(number) };
        assert_eq!(stalls_after(loops), Some(5));
    }

    #[test]
    fn without_proc_a_single_turn_of_a_process_counts_in_full() {
        let turns = |number| Look { is_asleep: None, is_in_process: true, ..works(0)(number) };
        assert_eq!(stalls_after(turns), None);
        assert_eq!(stalls_after(|number| Look { rounds: 0, ..turns(number) }), Some(5));
    }

    #[test]
    fn work_after_the_run_is_not_a_stall() {
        let asleep = |number| Look { rounds: 0, is_asleep: Some(true), ..works(0)(number) };
        assert_eq!(stalls_after(|number| Look { is_over: true, ..asleep(number) }), None);
        let pauses = |number| Look { is_over: number == 3, ..asleep(number) };
        assert_eq!(stalls_after(pauses), Some(8));
    }
}
