//! Which crashes are tried at a point of a run, and what is checked after each.

use super::crash::{Crash, Damage};
use super::run::{Bench, Point, Run, State};
use super::workload::{KEYS, Request, Step};
use crate::disk::Contents;
use crate::logs;

/// How many of the possible crashes to try.
#[derive(Clone, Copy)]
pub enum Coverage {
    /// Only the loss of all unsynced bytes, which shows whether a reply has come too early.
    Loss,
    /// Each kind of crash, at one or two bytes.
    Samples,
    /// Each kind of crash at each byte. After a few of them, the recovery is crashed at each of its points too.
    EveryByte,
}

/// Checks the recovery from crashes that happen in this state.
pub fn try_crashes(bench: &Bench, state: &State, coverage: Coverage) {
    let unsynced = state.disk.unsynced().len();
    for crash in crashes(unsynced, coverage) {
        if !crash.is_harmless(&state.disk) {
            recover(bench, state, crash, &mut |_, _| {});
        }
    }
    if let Coverage::EveryByte = coverage
        && unsynced > 0
    {
        for crash in [Crash::Kill, Crash::PowerFailure(Damage::Cut, unsynced / 2)] {
            recover(bench, state, crash, &mut |state, _| {
                try_crashes(bench, state, Coverage::Samples)
            });
        }
    }
}

/// The crashes to try with so many `unsynced` bytes. The simplest come first, because they are easiest to understand.
fn crashes(unsynced: usize, coverage: Coverage) -> Vec<Crash> {
    let mut crashes = vec![Crash::LOSS];
    if unsynced == 0 {
        return crashes;
    }
    match coverage {
        Coverage::Loss => {}
        Coverage::Samples => {
            crashes.extend([Crash::Kill, Crash::PowerFailure(Damage::Cut, unsynced - 1)]);
            crashes.extend(Damage::ALL.map(|damage| Crash::PowerFailure(damage, unsynced / 2)));
        }
        Coverage::EveryByte => {
            crashes.push(Crash::Kill);
            for damage in Damage::ALL {
                crashes.extend(indexes(unsynced).map(|index| Crash::PowerFailure(damage, index)));
            }
        }
    }
    crashes
}

/// Every index below `length`. If there are many, as in a padded block, only some of those in the middle are included.
fn indexes(length: usize) -> impl Iterator<Item = usize> {
    const MAX_LENGTH: usize = 160;
    const EDGE: usize = 32;
    let stride = if length <= MAX_LENGTH { 1 } else { length / 16 };
    (0..length).filter(move |index| *index < EDGE || index + EDGE >= length || index % stride == 0)
}

/// The one check that follows every crash. The second crash shows whether recovery has left a log that can grow.
fn recover(bench: &Bench, state: &State, crash: Crash, at_point: &mut dyn FnMut(&State, Point)) {
    let send = Step::at_once([Request::Send(KEYS[0].into())]);
    bench.story.list_only_on_failure(|| {
        logs::discarding(|| {
            let mut run = Run::new(bench, state.clone());
            run.crash(crash);
            for step in [Step::Start, Step::ReadEverything, send] {
                run.perform(&step, at_point);
            }
            run.crash(Crash::LOSS);
            for step in [Step::Start, Step::ReadEverything] {
                run.perform(&step, &mut |_, _| {});
            }
        })
    });
}

/// Chooses the points of a long run at which a crash is most likely to find a bug: around a compaction, during an
/// unusually large write, and where a record crosses the end of a block.
#[derive(Default)]
pub struct Sampler {
    compactions: usize,
    /// How many more points belong to the latest compaction that was chosen.
    remaining: usize,
    /// The most unsynced bytes at any point so far.
    largest_write: usize,
}

impl Sampler {
    /// Call this for each point of one incarnation, in order.
    pub fn chooses(&mut self, disk: &Contents, point: Point) -> bool {
        const POINTS_PER_COMPACTION: usize = 3;
        const FIRST_COMPACTIONS: usize = 8;
        const BLOCK_SIZES: [usize; 4] = [512, 4_096, 32_768, 65_536];
        if point.removes_bytes(disk) {
            self.compactions += 1;
            // A node may compact hundreds of times, and each restart reads its whole state.
            if self.compactions <= FIRST_COMPACTIONS || self.compactions.is_power_of_two() {
                self.remaining = POINTS_PER_COMPACTION;
            }
        }
        let is_large = disk.unsynced().len() > 2 * self.largest_write;
        self.largest_write = self.largest_write.max(disk.unsynced().len());
        if self.remaining > 0 {
            self.remaining -= 1;
            return true;
        }
        let crosses = |size: &usize| (disk.synced..disk.bytes.len()).contains(size);
        is_large || (self.compactions == 0 && BLOCK_SIZES.iter().any(crosses))
    }
}
