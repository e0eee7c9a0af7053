//! Narrows a run to the period in which it fails.
//!
//! If nodes keep sending heartbeats, a long run is expensive to simulate even if it has few steps. Such a run is
//! therefore shortened before it is shrunk in other ways. Steps after the failure can't have caused it, so the end is
//! easy to remove. Most failures are caused by the last few steps, so the start can often be removed too:
//!
//! ```text
//! a b c d e f g h i j    the original run, which fails at g
//! a b c d e f g          cut at the failure
//!   e f g                a window that ends at the failure, moved to the start of the run
//! ```

use std::time::Duration;

use world::network::delays::Delay;
use world::plan::step::{Action, Step, StepKind};
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// How long a cluster may need to start, for example to elect its first leader.
const WARM_UP: Duration = Duration::from_secs(1);

/// Each window is tried with the run's own seed, and with this many other seeds.
const SEEDS: u64 = 3;

impl Case {
    /// Ends the main phase at `end`, and removes the steps from then on.
    fn until(&self, end: Time) -> Case {
        let mut case = self.filtered(|step| step.at < end);
        (case.scenario.time_limit, case.scenario.final_time) = (Some(end), None);
        case
    }

    /// Removes the steps before `start`, except for the faults that are still in force then.
    fn since(&self, start: Time) -> Case {
        let (earlier, later): (Vec<_>, Vec<_>) =
            self.scenario.steps.iter().cloned().partition(|step| step.until() < start);
        let is_replaced = |step: &Step, by: &Step| match (&step.action, &by.action) {
            (Action::Nodes(fault), Action::Nodes(end)) => {
                step.kind() == by.kind() && fault.nodes.iter().all(|node| end.nodes.contains(node))
            }
            _ => [step, by].map(Step::kind) == [StepKind::Partition; 2],
        };
        let in_force = earlier.iter().enumerate().filter(|(index, step)| {
            step.starts_fault()
                && !step.kind().ends_by_itself()
                && !earlier[index + 1..].iter().any(|by| is_replaced(step, by))
        });
        let steps = in_force.map(|(_, step)| step.clone()).chain(later);
        self.with_steps(steps).retimed(|at| at.max(start)).renumbered()
    }

    /// Subtracts `length` from every time at or after `start`.
    fn shortened(&self, start: Time, length: Duration) -> Case {
        let moved = |at: Time| if at >= start { at - length } else { at };
        let mut case = self.retimed(moved);
        (case.scenario.time_limit, case.scenario.final_time) =
            (case.scenario.time_limit.map(moved), None);
        case.options.network.latency_until = case
            .options
            .network
            .latency_until
            .map(|until| moved(Time::ZERO + until).since(Time::ZERO));
        case
    }
}

impl<J: Judge> Search<J> {
    /// Ends the main phase as early as possible, by binary search. Does nothing if the run is cheap to simulate.
    pub fn cut_at_failure(&mut self) -> Result<(), Over> {
        const PRECISION: i64 = 100;
        const MANY: usize = 1_000;
        if !self.is_time_expensive
            && (self.best.operations().len() <= MANY || self.delays.is_empty())
        {
            return Ok(());
        }
        // Random latencies make a failure harder to reproduce, so first check whether the run fails without them.
        if self.best.options.network.conditions().draws_latencies() {
            self.keep_if_fails(self.best.without_latency())?;
        }
        let (mut passes, mut fails) = (0, self.best.scenario.end().millis() / PRECISION + 1);
        while fails - passes > 1 {
            // Try short runs first, because they are cheap.
            let end = passes.midpoint(fails).min(2 * passes + 10);
            match self.keep_if_fails(self.best.until(Time::from_millis(end * PRECISION)))? {
                true => fails = end,
                false => passes = end,
            }
        }
        self.drop_kinds_of_faults()
    }

    /// Tries to keep only a short window at the end of the run. If the failure disappears, tries ever longer windows.
    ///
    /// The window is moved to the start of the run. That changes the order in which the nodes' timers expire, so each
    /// window is tried with several seeds.
    pub fn zoom_in(&mut self) -> Result<(), Over> {
        let (case, end) = (self.best.clone(), self.best.scenario.end());
        let last = case.scenario.steps.last().map(|step| step.at);
        let Some(last) = last.filter(|_| self.is_time_expensive) else { return Ok(()) };
        let mut length = Duration::from_millis(250);
        while 2 * (length + WARM_UP) < end.since(Time::ZERO) + WARM_UP
            && length + WARM_UP < last.since(Time::ZERO)
        {
            let start = last - length;
            let skipped = start.since(Time::ZERO + WARM_UP);
            let window = case.since(start).shortened(start, skipped);
            let delays = self.delays_moved(start, skipped);
            for seed in std::iter::once(case.seed).chain(1..=SEEDS) {
                if self.keep_if_fails_with(&Case { seed, ..window.clone() }, &delays)? {
                    return Ok(());
                }
            }
            length *= 2;
        }
        Ok(())
    }

    /// Tries to remove the idle time between steps, in whole seconds.
    pub fn close_gaps(&mut self) -> Result<(), Over> {
        if !self.is_time_expensive {
            return Ok(());
        }
        let moments: Vec<Time> = self.best.scenario.steps.iter().map(|step| step.at).collect();
        for (index, &start) in moments.iter().enumerate().rev() {
            let gap = start
                .since(index.checked_sub(1).map_or(Time::ZERO, |previous| moments[previous]))
                .as_secs();
            for kept in [1, 2, 4].into_iter().filter(|kept| *kept < gap) {
                let length = Duration::from_secs(gap - kept);
                let case = self.best.shortened(start, length);
                if self.keep_if_fails_with(&case, &self.delays_moved(start, length))? {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Adjusts the best run's message delays to match [`Case::shortened`].
    fn delays_moved(&self, start: Time, length: Duration) -> Vec<Delay> {
        let start = start.since(Time::ZERO);
        let mut delays = self.named_delays();
        delays.retain(|delay| !(start - length..start).contains(&delay.departure.at));
        delays
            .iter_mut()
            .filter(|delay| delay.departure.at >= start)
            .for_each(|delay| delay.departure.at -= length);
        delays
    }
}
