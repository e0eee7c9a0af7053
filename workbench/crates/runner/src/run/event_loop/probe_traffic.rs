//! Measures the traffic between servers while checks send probes, so that the targets can ignore it.

use world::record::measurements::ProbeTraffic;

use super::EventLoop;

#[derive(Default)]
pub(super) struct ProbeMeter {
    /// The run's numbers of messages and bytes when the current check started.
    start: Option<(u64, u64)>,
    total: Option<ProbeTraffic>,
}

impl EventLoop<'_> {
    pub(super) fn start_probing(&mut self) {
        if self.settings.targets.max_msgs_per_op.is_some() || self.settings.checks.limits_traffic()
        {
            self.probe_meter.start =
                Some((self.journal.traffic().servers.messages, self.server_bytes));
        }
    }

    pub fn stop_probing(&mut self) {
        let Some((messages, bytes)) = self.probe_meter.start.take() else { return };
        let total = self.probe_meter.total.get_or_insert_default();
        total.messages += self.journal.traffic().servers.messages - messages;
        total.bytes += self.server_bytes - bytes;
    }

    pub(super) fn record_probe_traffic(&mut self) {
        if let Some(total) = self.probe_meter.total {
            self.history.record(self.history.last_time(), total);
        }
    }
}
