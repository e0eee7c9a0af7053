//! Starts and heals network partitions, as planned by the nemesis (Jepsen's term for the fault injector).

use serde_json::json;
use world::plan::nemesis::NemesisAction;
use world::record::history::Value;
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
                let shape = Value::Json(partition.shape.name().into());
                self.history.nemesis(time, "start-partition", shape);
                let isolated = json!(["isolated", partition.blocked_by_name()]);
                self.history.nemesis(time, "start-partition", Value::Json(isolated));
                self.status.partition = Some(partition.to_string());
                self.partitions.push(PartitionSpan {
                    partition: partition.clone(),
                    from: time,
                    until: None,
                });
                self.network.cut(partition);
            }
            NemesisAction::Stop => {
                self.history.nemesis(time, "stop-partition", Value::None);
                let healed = Value::Json("network-healed".into());
                self.history.nemesis(time, "stop-partition", healed);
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
