//! The settings of the *directed races*. `world::plan::races::DirectedRace` plans them.
//!
//! Unlike a general race, a directed race brings its own faults, and keeps the challenge's checks.

use std::time::Duration;

use world::plan::RECOVERY;
use world::plan::races::DirectedRace::{self, QuietPartition, StretchedPartition};

use crate::options::Options;
use crate::options::plan_kind::PlanKind;

/// The final reads start this long after `--max-staleness` has passed.
const STALENESS_MARGIN: Duration = Duration::from_millis(200);

/// `REPLACED_BY_DIRECTED` must list the flags that this overwrites.
pub(super) fn draw(options: &mut Options, race: DirectedRace, seed: u64) {
    // The race plans its own requests and faults.
    options.time_limit = race.time_limit(seed);
    options.rate = 0.0;
    options.nemesis_interval = None;

    // With a limit on staleness, the nodes need less time to recover. This doesn't enforce that limit, because keys
    // that differ are read again. The other seeds enforce it.
    if let (QuietPartition | StretchedPartition, Some(millis)) =
        (race, options.workload_options.max_staleness)
    {
        let deadline = Duration::from_millis(millis) + STALENESS_MARGIN;
        options.fault_flags.recovery_time.get_or_insert(deadline.min(RECOVERY));
    }

    let (nodes, flags) = (options.nodes.count(), &mut options.fault_flags);
    flags.initial_members = flags.initial_members.map(|_| nodes);
    options.plan_kind = PlanKind::DirectedRace(race);
}
