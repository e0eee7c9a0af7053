//! Runs the steady-state checks: disk usage, downtime, and whether reads cause disk writes.
//! The cluster must first pass the liveness check, by making progress after the faults have ended.

use std::time::Duration;

use world::checker::PROBE_INTERVAL;
use world::error::Error;
use world::plan::downtime::DowntimeCheck;
use world::plan::generator::{Assignment, ScheduledOperation};
use world::record::measurements::SteadyStateStart;
use world::record::steady_state::{DiskSizes, DiskWrites};
use world::time::Time;
use world::workload::has_passed_liveness_check;

use super::{EventLoop, Scheduled};
use crate::cluster::disk_usage::DiskUsage;

/// How long the cluster is left idle before its disks are examined.
const QUIET: Duration = Duration::from_secs(1);

/// Each disk's size is sampled twice, this far apart. The smaller sample is used, because a disk briefly holds two
/// copies of a file while the node replaces that file.
const BETWEEN_SAMPLES: Duration = Duration::from_millis(30);

/// How many reads `--write-free-reads` sends.
const READS: usize = 12;

impl EventLoop<'_> {
    /// Runs the planned steady-state checks, if the cluster has passed the liveness check.
    pub async fn check_steady_state(&mut self) -> Result<(), Error> {
        let (max_overhead, downtime) =
            (self.settings.checks.max_disk_overhead, self.downtime.clone());
        let examines_disks = max_overhead.is_some() || self.settings.checks.write_free_reads;
        let Some(liveness) = self.liveness.clone() else { return Ok(()) };
        if !(examines_disks || downtime.is_some()) || !has_passed_liveness_check(&self.history) {
            return Ok(());
        }
        self.history.record(self.phase_end(), SteadyStateStart);
        if examines_disks {
            self.advance_until(self.phase_end() + QUIET).await?;
        }
        if let Some(max_overhead) = max_overhead {
            self.measure_disks(liveness.majority(), max_overhead).await?;
        }
        if self.settings.checks.write_free_reads {
            self.probe_reads(liveness.majority()).await?;
        }
        if let Some(check) = downtime {
            self.measure_downtime(&check).await?;
        }
        Ok(())
    }

    async fn measure_disks(&mut self, nodes: &[usize], max_overhead: u64) -> Result<(), Error> {
        let first = self.disks(nodes);
        self.advance_until(self.phase_end() + BETWEEN_SAMPLES).await?;
        let sizes =
            first.iter().zip(self.disks(nodes)).map(|(one, other)| one.bytes.min(other.bytes));
        let disks = self.names(nodes).into_iter().zip(sizes).collect();
        let (data, now) = (self.session.data_bytes(&self.history), self.phase_end());
        let mut sizes = DiskSizes::new(disks, data, max_overhead);
        if let Some(node) = sizes.oversized().and_then(|name| self.settings.nodes.place(name)) {
            sizes.set_parts(self.cluster.disk_parts(node));
        }
        self.history.record(now, sizes);
        Ok(())
    }

    /// Sends reads to `nodes` one at a time, and records which nodes write to disk after each read.
    async fn probe_reads(&mut self, nodes: &[usize]) -> Result<(), Error> {
        let Some(request) = self.session.read_probe(&self.history) else { return Ok(()) };
        let (mut writes, mut before) = (DiskWrites::default(), self.disks(nodes));
        for &node in nodes.iter().cycle().take(READS) {
            let (time, index) = (self.phase_end(), self.history.operations().len());
            self.schedule(ScheduledOperation {
                time,
                assignment: Assignment::Node(node),
                request: request.clone(),
            });
            self.advance_until(time + PROBE_INTERVAL).await?;
            self.advance_while(Self::any_busy).await?;
            let after = self.disks(nodes);
            let writers = (0..nodes.len()).filter(|&position| before[position] != after[position]);
            let names = writers.map(|position| self.settings.nodes[nodes[position]].to_owned());
            writes.reads.push((index, names.collect()));
            writes.are_disks_used |= after.iter().any(|disk| disk.bytes > 0);
            before = after;
        }
        let now = self.phase_end();
        self.history.record(now, writes);
        Ok(())
    }

    async fn measure_downtime(&mut self, check: &DowntimeCheck) -> Result<(), Error> {
        let (nodes, healed) = (&self.settings.nodes, self.phase_end());
        self.stop_partition(healed);
        let failed = healed + check.period();
        self.advance_until(failed).await?;
        self.start_partition(failed, check.partition(self.partitions.len(), nodes));
        for probe in check.probes(failed, self.session.as_ref(), &self.history) {
            self.schedule(probe);
        }
        let (start, window) = (failed + check.period(), check.window(failed, nodes));
        self.advance_until(start).await?;
        self.history.record(start, window.clone());
        if let Some(rejoins) = window.rejoins {
            self.queue.add(self.instant(rejoins), Scheduled::Heal(rejoins));
        }
        self.advance_until(window.until).await?;
        self.advance_while(Self::any_busy).await
    }

    fn disks(&self, nodes: &[usize]) -> Vec<DiskUsage> {
        nodes.iter().map(|&node| self.cluster.disk_usage(node)).collect()
    }

    fn schedule(&mut self, probe: ScheduledOperation) {
        self.queue.add(self.instant(probe.time), Scheduled::Operation(probe));
    }

    /// Extends the phase until `time`.
    pub async fn advance_until(&mut self, time: Time) -> Result<(), Error> {
        self.phase_end = None;
        self.end_phase_at(time);
        self.advance_while(|events| !events.is_phase_over()).await
    }
}
