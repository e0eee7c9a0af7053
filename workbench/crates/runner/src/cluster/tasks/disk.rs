//! The disk of a simulated node: how long it takes to sync, and what a crash leaves on it.

use std::collections::VecDeque;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::Instant;
use world::record::states::UNKNOWN;

use crate::cluster::disk_usage::DiskUsage;

const SYNC: Duration = Duration::from_millis(5);

/// How long the simulated operating system takes to sync a write if the node doesn't ask for a sync.
const WRITE_BACK: Duration = Duration::from_secs(1);

/// With `--separate-saves`, the maximum number of unsynced writes from one instant. Without a limit, a node that writes
/// in a loop could exhaust memory.
const MAX_SEPARATE_WRITES: usize = 16;

/// How many bytes a replay shows from each end of a long value.
const DETAILED_BYTES: usize = 2_000;

/// Replaces `DETAILED_BYTES` once the state log has grown too large.
const EXCERPT_BYTES: usize = 20;

/// A disk's durable contents, and the writes that have not been synced yet.
#[derive(Debug, Default)]
pub struct SimulatedDisk {
    synced: Option<Vec<u8>>,
    /// Oldest first.
    unsynced: VecDeque<Unsynced>,
    /// Whether `synced` holds a write that a crash has cut short (a torn write).
    is_synced_torn: bool,
    has_served_torn_write: bool,
    /// How many saves and writes there have been.
    writes: u64,
    /// Whether a crash can keep one write but lose the next, even though the node made both at the same instant.
    separates_writes: bool,
}

#[derive(Debug)]
struct Unsynced {
    bytes: Vec<u8>,
    synced_at: Instant,
    may_tear: bool,
}

impl Unsynced {
    /// Whether both writes were made at the same instant and by the same method (`save` or `write`).
    fn is_simultaneous_with(&self, other: &Unsynced) -> bool {
        (self.synced_at, self.may_tear) == (other.synced_at, other.may_tear)
    }
}

impl SimulatedDisk {
    /// From now on, a crash can fall between two writes that a node makes at the same instant.
    pub(crate) fn separate_writes(&mut self) {
        self.separates_writes = true;
    }

    /// The most recently written bytes.
    pub fn read(&self) -> Option<Vec<u8>> {
        self.unsynced.back().map(|last| &last.bytes).or(self.synced.as_ref()).cloned()
    }

    /// The size of the most recently written bytes, and the number of writes.
    pub(crate) fn usage(&self) -> DiskUsage {
        let bytes = self.read().map_or(0, |bytes| bytes.len() as u64);
        DiskUsage { bytes, writes: self.writes, modified: None }
    }

    /// Reads the disk on behalf of the node. Returns the bytes, and whether they come from a torn write.
    pub fn load(&mut self) -> (Option<Vec<u8>>, bool) {
        let is_torn = self.is_synced_torn && self.unsynced.is_empty();
        self.has_served_torn_write |= is_torn;
        (self.read(), is_torn)
    }

    /// Whether the node has loaded a torn write since the last crash.
    pub fn has_served_torn_write(&self) -> bool {
        self.has_served_torn_write
    }

    /// Replaces the bytes atomically. Returns the time at which they become durable.
    pub fn save(&mut self, bytes: Vec<u8>, now: Instant) -> Instant {
        self.add(Unsynced { bytes, synced_at: now + SYNC, may_tear: false }, now);
        now + SYNC
    }

    /// Overwrites the bytes in place, without a sync. A crash may lose or tear the write.
    pub fn write(&mut self, bytes: Vec<u8>, now: Instant) {
        self.add(Unsynced { bytes, synced_at: now + WRITE_BACK, may_tear: true }, now);
    }

    /// Simulates a power failure. Of the unsynced writes, those before a random point survive and the rest are lost.
    /// The last survivor may be torn. Returns a description of the damage, if any.
    pub fn crash(&mut self, now: Instant, rng: &mut StdRng) -> Option<&'static str> {
        self.settle(now);
        self.has_served_torn_write = false;
        let mut unsynced = std::mem::take(&mut self.unsynced);
        let kept = rng.random_range(0..=unsynced.len());
        let mut damage = (kept < unsynced.len()).then_some("lost a write that was not synced");
        if kept > 0
            && unsynced.get(kept).is_some_and(|lost| lost.is_simultaneous_with(&unsynced[kept - 1]))
        {
            damage = Some("kept a write, but lost the write that followed it at once");
        }
        unsynced.truncate(kept);
        if let Some(Unsynced { mut bytes, may_tear, .. }) = unsynced.pop_back() {
            self.is_synced_torn = may_tear && rng.random();
            if self.is_synced_torn {
                bytes.truncate(rng.random_range(0..bytes.len().max(1)));
                damage = Some("tore a write that was not synced");
            }
            self.synced = Some(bytes);
        }
        damage
    }

    /// The disk's state at `now`, as JSON for a replay. If the latest write isn't synced yet, this also returns the
    /// state that the disk will have after the sync.
    pub fn states(&self, now: Instant, is_detailed: bool) -> Vec<(Instant, String)> {
        let kept = if is_detailed { DETAILED_BYTES } else { EXCERPT_BYTES };
        let state = |bytes, is_synced: bool, is_torn: bool| {
            let text = serde_json::Value::from(both_ends(bytes, kept));
            format!(r#"{{"text":{text},"synced":{is_synced},"torn":{is_torn}}}"#)
        };
        match (self.unsynced.back(), &self.synced) {
            (Some(Unsynced { bytes, synced_at, .. }), _) => {
                vec![(now, state(bytes, false, false)), (*synced_at, state(bytes, true, false))]
            }
            (None, Some(bytes)) => vec![(now, state(bytes, true, self.is_synced_torn))],
            (None, None) => vec![(now, UNKNOWN.to_owned())],
        }
    }

    fn add(&mut self, write: Unsynced, now: Instant) {
        self.settle(now);
        self.writes += 1;
        // A node may call `save` twice, or `write` twice, at the same instant. By default, the second write replaces
        // the first, so that a crash can't fall between them.
        let simultaneous =
            self.unsynced.iter().rev().take_while(|last| last.is_simultaneous_with(&write));
        if simultaneous.count() >= if self.separates_writes { MAX_SEPARATE_WRITES } else { 1 } {
            self.unsynced.pop_back();
        }
        self.unsynced.push_back(write);
    }

    /// Completes the syncs that are due.
    fn settle(&mut self, now: Instant) {
        if let Some(newest) = self.unsynced.iter().rposition(|write| write.synced_at <= now) {
            self.synced = self.unsynced.drain(..=newest).next_back().map(|write| write.bytes);
            self.is_synced_torn = false;
        }
    }
}

/// The bytes as text. A long value is cut to its first and last `kept` bytes. The end usually has the newest entries.
fn both_ends(bytes: &[u8], kept: usize) -> String {
    if bytes.len() <= 2 * kept {
        return String::from_utf8_lossy(bytes).into_owned();
    }
    let ends = [&bytes[..kept], &bytes[bytes.len() - kept..]];
    ends.map(String::from_utf8_lossy).join("…")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use world::random;

    use super::*;

    /// Saves `old`, applies `change`, and crashes the disk after the delay `after`. Returns all possible contents.
    fn after_crash(change: fn(&mut SimulatedDisk, Instant), after: Duration) -> Vec<String> {
        let contents = (0..100).map(|seed| {
            let mut disk = SimulatedDisk::default();
            let now = disk.save("old".into(), Instant::now());
            change(&mut disk, now);
            assert_eq!(disk.read().unwrap(), b"new");
            disk.crash(now + after, &mut random::generator(seed, "disk"));
            String::from_utf8(disk.read().unwrap()).unwrap()
        });
        contents.collect::<BTreeSet<_>>().into_iter().collect()
    }

    #[test]
    fn a_save_is_atomic_and_durable_after_its_sync() {
        let save = |disk: &mut SimulatedDisk, now| _ = disk.save("new".into(), now);
        assert_eq!(after_crash(save, SYNC / 2), ["new", "old"]);
        assert_eq!(after_crash(save, SYNC), ["new"]);
    }

    #[test]
    fn a_crash_falls_between_two_saves_only_if_they_are_separate() {
        fn save_twice(disk: &mut SimulatedDisk, now: Instant) {
            disk.save("half".into(), now);
            disk.save("new".into(), now);
        }
        let separately = |disk: &mut SimulatedDisk, now| {
            disk.separate_writes();
            save_twice(disk, now);
        };
        assert_eq!(after_crash(save_twice, SYNC / 2), ["new", "old"]);
        assert_eq!(after_crash(separately, SYNC / 2), ["half", "new", "old"]);
        assert_eq!(after_crash(separately, SYNC), ["new"]);
    }

    #[test]
    fn a_loop_of_separate_saves_takes_bounded_memory() {
        let (mut disk, now) = (SimulatedDisk::default(), Instant::now());
        disk.separate_writes();
        (0..1000).for_each(|number| _ = disk.save(number.to_string().into(), now));
        assert_eq!(
            (disk.unsynced.len(), disk.read().unwrap()),
            (MAX_SEPARATE_WRITES, "999".into())
        );
    }

    #[test]
    fn a_torn_write_stays_torn_until_it_is_replaced() {
        for seed in 0..20 {
            let (mut disk, now) = (SimulatedDisk::default(), Instant::now());
            let mut rng = random::generator(seed, "disk");
            disk.write("new".into(), now);
            let is_torn = disk.crash(now, &mut rng).is_some_and(|harm| harm.starts_with("tore"));
            disk.crash(now, &mut rng);
            assert!(!disk.has_served_torn_write());
            assert_eq!((disk.load().1, disk.has_served_torn_write()), (is_torn, is_torn));
            let synced = disk.save("newer".into(), now);
            assert!(!disk.load().1);
            disk.crash(synced, &mut rng);
            assert!(!disk.load().1 && !disk.has_served_torn_write());
        }
    }

    #[test]
    fn a_write_may_be_lost_or_torn_until_the_system_has_synced_it() {
        let write = |disk: &mut SimulatedDisk, now| disk.write("new".into(), now);
        assert_eq!(after_crash(write, WRITE_BACK / 2), ["", "n", "ne", "new", "old"]);
        assert_eq!(after_crash(write, WRITE_BACK), ["new"]);
    }
}
