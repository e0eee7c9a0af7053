//! The liveness check tests whether a bare majority of the nodes can still make progress. The check ends all faults,
//! picks the majority, and isolates the other nodes. It then sends operations, called probes, to the majority. A
//! variant of the check sends its probes to a single node, and doesn't isolate any nodes.

use std::time::Duration;

use world::error::Error;
use world::membership::Standing;
use world::record::measurements::LivenessDemand;
use world::time::Time;

use super::{EventLoop, Scheduled};

/// The resolution of the simulator's timers.
const TICK: Duration = Duration::from_millis(1);

impl EventLoop<'_> {
    /// Whether the run can have a partition, either in the main phase or in a liveness check.
    pub(super) fn has_partitions(&self) -> bool {
        self.plan.has_partitions() || self.liveness.is_some()
    }

    /// Starts the liveness check at `start`, if the run has one. Returns the check's end time.
    pub async fn start_liveness_check(&mut self, mut start: Time) -> Result<Option<Time>, Error> {
        if let (Some(check), Some(operator)) = (&mut self.liveness, &self.operator) {
            *check = check.among(&operator.membership.nodes(&[Standing::Member]));
        }
        let Some(check) = self.liveness.clone() else { return Ok(None) };
        // Without latency, no message is ever in flight. So if a request shares this tick, its messages arrive first.
        let latest = self.history.pairs().last().map(|(_, invoked, _)| invoked.time);
        if self.settings.network.latency.is_zero()
            && latest.is_some_and(|time| self.now() < time + TICK)
        {
            start = self.now() + TICK;
            self.advance_until(start).await?;
        }
        self.start_probing();
        let nodes = &self.settings.nodes;
        self.begin_phase(self.status.phase);
        let partition = check.partition(self.partitions.len(), nodes);
        match partition {
            Some(partition) => self.start_partition(start, partition),
            None => self.stop_partition(start),
        }
        self.end_outages(start);
        let majority = match check.solo() {
            Some(_) => nodes.iter().map(str::to_owned).collect(),
            None => self.names(check.majority()),
        };
        let node = check.solo().map(|node| nodes[node].to_owned());
        let seconds = check.limit().as_secs_f64();
        self.history.record(start, LivenessDemand { majority, seconds, node });
        for probe in check.probes(start, self.session.as_ref(), &self.history) {
            self.queue.add(self.instant(probe.time), Scheduled::Operation(probe));
        }
        Ok(Some(start + check.length()))
    }
}
