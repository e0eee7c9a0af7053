//! Clock faults: sets the wall clocks of simulated nodes.

use world::record::faults::InjectedFault;
use world::record::measurements::ClockReads;
use world::time::Time;

use super::{EventLoop, Scheduled};
use crate::system;

impl EventLoop<'_> {
    pub(super) fn plan_clock_steps(&mut self) {
        if let Some(time) = self.plan.next_clock_step_time() {
            self.queue.add(self.instant(time), Scheduled::ClockSteps(time));
        }
    }

    /// Clock faults have no effect if no node reads its wall clock. In that case, adds a note to the history, so that
    /// the report doesn't blame a failure on the clock faults.
    pub(super) fn record_unread_clocks(&mut self) {
        if system::with(|system| system.clocks.borrow().are_errors_unread()) == Some(true) {
            self.history.record(self.history.last_time(), ClockReads::Never);
        }
    }

    /// Applies all changes to the nodes' clocks that are planned up to `time`.
    pub fn set_clocks(&mut self, time: Time) {
        while let Some(step) = self.plan.take_clock_step(time) {
            system::with(|system| system.clocks.borrow_mut().set_error(step.node, step.error));
            let node = self.settings.nodes[step.node].to_owned();
            let (offset, drift) = (step.error.offset(), step.error.drift());
            self.history.record(step.at, InjectedFault::Clock { node, offset, drift });
        }
    }
}
