//! A configuration is everything that determines how a partial linearization can continue.
//!
//! One configuration *covers* another if it has all the options of the other. For example, two orders may reach the
//! same response with the same state, but only the second has used a write with an unknown outcome. The first can still
//! use that write later, so it covers the second. If the first is a dead end, the search skips the second.

use std::hash::BuildHasher;

use foldhash::fast::FixedState;
use indexmap::IndexMap;

/// How many dead ends a configuration is compared with. Without a limit, the search would take time quadratic in the
/// number of configurations.
const MAX_COMPARISONS: usize = 64;

/// Marks a queue of optional operations that have all been applied.
const EXHAUSTED: usize = usize::MAX;

/// A configuration of the search. All its lists are sorted.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Configuration {
    /// The position in the timeline.
    pub position: usize,
    /// The fingerprint of the model's state.
    pub state: u128,
    /// How many operations had been invoked when the last write was applied. Only these can be backdated.
    pub before_last_write: usize,
    /// The reads that have been applied, but whose responses come later.
    pub reads: Vec<usize>,
    /// The other operations that have been applied, but whose responses come later.
    pub updates: Vec<usize>,
    /// For each queue of optional operations that has been used: its first operation, and its first unused operation.
    queues: Vec<(usize, usize)>,
}

impl Configuration {
    /// The first unused operation in the queue that starts with `first`.
    pub fn next_in_queue(&self, first: usize) -> Option<usize> {
        let next = self.queue(first).map_or(first, |index| self.queues[index].1);
        (next != EXHAUSTED).then_some(next)
    }

    pub fn set_next_in_queue(&mut self, first: usize, next: Option<usize>) {
        let entry = (first, next.unwrap_or(EXHAUSTED));
        match self.queue(first) {
            Ok(index) => self.queues[index] = entry,
            Err(index) => self.queues.insert(index, entry),
        }
    }

    /// Forgets a queue that can no longer matter, so that it doesn't distinguish configurations.
    pub fn forget_queue(&mut self, first: usize) {
        if let Ok(index) = self.queue(first) {
            self.queues.remove(index);
        }
    }

    fn queue(&self, first: usize) -> Result<usize, usize> {
        self.queues.binary_search_by_key(&first, |(first, _)| *first)
    }

    /// Whether every way to continue from `other` also works from `self`.
    pub fn covers(&self, other: &Configuration) -> bool {
        let has_used_no_more = |&(first, next): &(usize, usize)| {
            other.queue(first).is_ok_and(|index| next <= other.queues[index].1)
        };
        self.position == other.position
            && self.state == other.state
            && self.before_last_write >= other.before_last_write
            && self.queues.len() <= other.queues.len()
            && self.updates == other.updates
            && other.reads.iter().all(|read| self.reads.binary_search(read).is_ok())
            && self.queues.iter().all(has_used_no_more)
    }

    /// A hash that is equal for any two configurations of which one covers the other.
    fn group(&self) -> u64 {
        FixedState::default().hash_one((self.position, self.state, &self.updates))
    }
}

/// The configurations from which no linearization continues.
#[derive(Default)]
pub struct DeadEnds {
    /// At most [`MAX_COMPARISONS`] configurations of each group.
    groups: IndexMap<u64, Vec<Configuration>, FixedState>,
    /// The configurations that didn't fit into their group. They rule out only equal configurations.
    overflow: IndexMap<Configuration, (), FixedState>,
}

impl DeadEnds {
    pub fn insert(&mut self, configuration: Configuration) {
        let group = self.groups.entry(configuration.group());
        let group = group.or_insert_with(|| Vec::with_capacity(1));
        group.retain(|other| !configuration.covers(other));
        if group.len() < MAX_COMPARISONS {
            group.push(configuration);
        } else {
            self.overflow.insert(configuration, ());
        }
    }

    /// Whether a known dead end covers `configuration`.
    pub fn cover(&self, configuration: &Configuration) -> bool {
        let group = self.groups.get(&configuration.group());
        group.is_some_and(|group| group.iter().any(|dead_end| dead_end.covers(configuration)))
            || self.overflow.contains_key(configuration)
    }
}
