//! Holds: makes the network start holding back a link's messages.

use world::record::holds::record;
use world::time::Time;

use super::{EventLoop, Scheduled};

impl EventLoop<'_> {
    pub(super) fn plan_holds(&mut self) {
        if let Some(time) = self.plan.next_hold_time() {
            self.queue.add(self.instant(time), Scheduled::Holds(time));
        }
    }

    /// Starts all holds that are planned up to `time`.
    pub(super) fn start_holds(&mut self, time: Time) {
        while let Some(hold) = self.plan.take_hold(time) {
            let (cutoff, release) = (self.instant(hold.cutoff()), self.instant(hold.until));
            self.network.hold_sent_before(hold.from, hold.to, cutoff, release);
            record(&mut self.history, &hold, &self.settings.nodes);
        }
    }
}
