//! Starts and heals network partitions, as planned by the nemesis (Jepsen's term for the fault injector).

use world::plan::nemesis::NemesisAction;
use world::record::faults::InjectedFault;
use world::record::partitions::PartitionSpan;
use world::time::Time;

use super::{EventLoop, Scheduled};

impl EventLoop<'_> {
    /// Starts or heals a partition. The history records the planned `time`, even if a real timer fires a millisecond
    /// late. The difference doesn't matter, because no message is handled between the planned time and the action.
    pub fn act(&mut self, time: Time, act: NemesisAction) {
        match act {
            NemesisAction::Start(partition) => {
                self.heal(time);
                let shape = partition.shape.name().to_owned();
                let blocked = partition.blocked_by_name();
                self.history.record(time, InjectedFault::Partition { shape, blocked });
                self.status.partition = Some(partition.to_string());
                self.partitions.push(PartitionSpan {
                    partition: partition.clone(),
                    from: time,
                    until: None,
                });
                self.network.cut(partition);
            }
            NemesisAction::Stop => {
                self.history.record(time, InjectedFault::Heal);
                self.status.partition = None;
                self.heal(time);
            }
        }
    }

    fn heal(&mut self, time: Time) {
        if self.network.heal().is_some()
            && let Some(span) = self.partitions.last_mut()
        {
            span.until = Some(time);
        }
    }

    pub(super) fn plan_act(&mut self) {
        // In a very large cluster, sampling a partition can take seconds, which mustn't count as a stall.
        if let Some((time, act)) = self.watchdog.without_rounds(|| self.plan.next_action()) {
            self.queue.add(self.instant(time), Scheduled::NemesisAction(time, act));
        }
    }
}
