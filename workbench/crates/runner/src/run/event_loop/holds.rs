//! Holds: faults in which the network holds back a link's messages until a given time.

use world::record::faults::InjectedFault;
use world::time::Time;

use super::{EventLoop, Scheduled};

impl EventLoop<'_> {
    pub(super) fn plan_holds(&mut self) {
        if let Some(time) = self.plan.next_hold_time() {
            self.queue.add(self.instant(time), Scheduled::Holds(time));
        }
    }

    pub(super) fn start_holds(&mut self, time: Time) {
        while let Some(hold) = self.plan.take_hold(time) {
            let (cutoff, release) = (self.instant(hold.cutoff()), self.instant(hold.until));
            self.network.hold(hold.from, hold.to, cutoff, release);
            let fault = InjectedFault::Hold {
                from: self.settings.nodes[hold.from].to_owned(),
                to: self.settings.nodes[hold.to].to_owned(),
                until: hold.until,
                sent_before: Some(hold.cutoff()).filter(|cutoff| *cutoff < hold.until),
            };
            self.history.record(hold.at, fault);
        }
    }
}
