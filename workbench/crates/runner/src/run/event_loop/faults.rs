//! Schedules the plan's faults, and injects each one when it is due.

use world::clock::ClockChange;
use world::endpoint::Endpoint;
use world::network::hold::Hold;
use world::plan::step::{Action, FaultTrack, Step};
use world::record::faults::InjectedFault;
use world::record::measurements::ClockReads;
use world::time::Time;

use super::{EventLoop, Scheduled};
use crate::system;

impl EventLoop<'_> {
    /// Schedules the next step of `track`.
    pub(super) fn plan_faults(&mut self, track: FaultTrack) {
        // In a very large cluster, sampling a partition can take seconds, which mustn't count as a stall.
        if let Some(time) = self.watchdog.without_rounds(|| self.plan.next_fault_time(track)) {
            self.queue.add(self.instant(time), Scheduled::Faults(track, time));
        }
    }

    /// Injects the next step of `track`, if it is planned by `time`. For an eager track, injects all such steps.
    pub fn inject_faults(&mut self, track: FaultTrack, time: Time) {
        while let Some(step) = self.plan.take_fault(track, time) {
            self.inject(step);
            if !track.is_eager() {
                break;
            }
        }
    }

    /// Injects the faults that must precede an operation at `time`, even if the operation was scheduled first.
    pub(super) fn inject_eager_faults(&mut self, time: Time) {
        for track in self.plan.tracks().into_iter().filter(|track| track.is_eager()) {
            self.inject_faults(track, time);
        }
    }

    /// The history records the planned time, even if a real timer fires a millisecond late. The difference doesn't
    /// matter, because no message is handled between the planned time and the fault.
    pub(super) fn inject(&mut self, Step { at, action }: Step) {
        match action {
            Action::Operation { .. } => unreachable!("an operation is on no track"),
            Action::Partition(partition) => {
                self.start_partition(at, partition);
                self.show_status();
            }
            Action::Heal => {
                self.stop_partition(at);
                self.show_status();
            }
            Action::Nodes(fault) => self.inject_node_fault(at, fault),
            Action::Clock(change) => self.set_clock(at, change),
            Action::Hold(hold) => self.start_hold(at, hold),
            Action::Reconfigure(change) => self.request_change(&change),
        }
    }

    fn set_clock(&mut self, at: Time, ClockChange { node, error }: ClockChange) {
        system::with(|system| system.clocks.borrow_mut().set_error(node, error));
        let node = self.settings.nodes[node].to_owned();
        let (offset, drift) = (error.offset(), error.drift());
        self.history.record(at, InjectedFault::Clock { node, offset, drift });
    }

    fn start_hold(&mut self, at: Time, hold: Hold) {
        let (cutoff, release) = (self.instant(hold.cutoff()), self.instant(hold.until));
        self.network.hold(Endpoint::Node(hold.from), Endpoint::Node(hold.to), cutoff, release);
        let fault = InjectedFault::Hold {
            from: self.settings.nodes[hold.from].to_owned(),
            to: self.settings.nodes[hold.to].to_owned(),
            until: hold.until,
            sent_before: Some(hold.cutoff()).filter(|cutoff| *cutoff < hold.until),
        };
        self.history.record(at, fault);
    }

    /// Clock faults have no effect if no node reads its wall clock. In that case, adds a note to the history, so that
    /// the report doesn't blame a failure on the clock faults.
    pub(super) fn record_unread_clocks(&mut self) {
        if system::with(|system| system.clocks.borrow().are_errors_unread()) == Some(true) {
            self.history.record(self.history.last_time(), ClockReads::Never);
        }
    }
}
