//! Ends a run before its processes exhaust the machine's memory.
//!
//! Only resident memory counts, because Go and Java reserve far more address space than they use. One node has a fixed
//! limit. Many nodes, or many runs at once, can fill a machine without reaching it. So a run also ends if its nodes are
//! growing while the machine is about to run out. For example, if the available memory falls from 2 GB to 1.2 GB between
//! two samples, it won't last for two more.
//!
//! A runtime such as the JVM grows quickly while it starts, and then stops growing. So while any node is starting or
//! restarting, nothing is extrapolated. Instead, the available memory is read much more often.

use std::time::Duration;

use tokio::time::Instant;
use world::error::Runaway;
use world::names::NodeNames;
use world::text::size;

/// How many bytes are left for the rest of the machine.
pub const RESERVE: u64 = 250_000_000;
/// Nodes that have grown by less since their first sample, or since set-up, aren't the reason for a shortage.
const MIN_GROWTH: u64 = 50_000_000;
/// How often the available memory is read while nodes start.
const LOOK_INTERVAL: Duration = Duration::from_millis(20);

const ADVICE: &str = "Look for a loop that allocates or starts tasks without end, or for a collection that only grows.";
const ADVICE_AT_START: &str =
    "Look for a large buffer or heap at start-up, or for a loop that allocates before init_ok.";

#[derive(Debug, Default)]
pub struct MemoryLimit {
    /// The nodes' total size in the first sample.
    first_total: Option<u64>,
    /// Their size in the first sample after set-up.
    total_after_set_up: Option<u64>,
    previous_total: u64,
    previously_available: u64,
    next_look: Option<Instant>,
    are_starting: bool,
    /// Whether a node has been starting at any time since the previous sample.
    has_recent_start: bool,
}

impl MemoryLimit {
    /// Records whether any nodes are starting. Returns whether to read the available memory now, between two samples.
    pub fn is_time_to_look(&mut self, now: Instant, are_starting: impl Fn() -> bool) -> bool {
        if self.next_look.is_some_and(|next| now < next) {
            return false;
        }
        self.next_look = Some(now + LOOK_INTERVAL);
        self.are_starting = are_starting();
        self.has_recent_start |= self.are_starting;
        self.has_recent_start
    }

    /// Checks a sample, which has each node's size and the machine's `available` memory, in bytes. `requests` is the
    /// number of client requests so far.
    pub fn check(
        &mut self,
        sizes: &[u64],
        available: u64,
        requests: u64,
        names: &NodeNames,
    ) -> Option<Runaway> {
        let total: u64 = sizes.iter().sum();
        let first_total = *self.first_total.get_or_insert(total);
        let baseline = self.total_after_set_up.unwrap_or(first_total);
        if !self.are_starting {
            self.total_after_set_up.get_or_insert(total);
        }
        let is_growing = total > self.previous_total && total >= baseline + MIN_GROWTH;
        let includes_start = std::mem::replace(&mut self.has_recent_start, self.are_starting);
        let fall =
            if includes_start { 0 } else { self.previously_available.saturating_sub(available) };
        (self.previous_total, self.previously_available) = (total, available);

        let (node, &largest) = names.iter().zip(sizes).max_by_key(|(_, bytes)| **bytes)?;
        let advice = if self.are_starting { ADVICE_AT_START } else { ADVICE };
        let limit = 2_000_000_000 + 8_000 * requests;
        if largest > limit {
            let what = format!("{node} uses {} of memory", size(largest));
            let details = format!("The limit for a node is {}. {advice}", size(limit));
            return Some(Runaway::new(Some(node), what, details));
        }
        if is_growing && available < RESERVE + 2 * fall {
            let what =
                format!("the machine is running out of memory: {} are left", size(available));
            let details = format!(
                "The nodes have grown from {} to {}, and the largest is {node}, with {}. {advice} If these sizes are \
                 normal for your nodes, use fewer nodes, or close other programs.",
                size(baseline),
                size(total),
                size(largest)
            );
            return Some(Runaway::new(Some(node), what, details));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each sample has the size of n1 and the available memory, in megabytes. n1 is `starting` in some of them.
    fn error_with_start(starting: &[usize], samples: &[(u64, u64)]) -> Option<String> {
        let (mut limit, mut now) = (MemoryLimit::default(), Instant::now());
        let runaway = samples.iter().enumerate().find_map(|(index, (size, available))| {
            now += LOOK_INTERVAL;
            limit.is_time_to_look(now, || starting.contains(&index));
            limit.check(&[0, size * 1_000_000], available * 1_000_000, 0, &NodeNames::numbered(2))
        });
        runaway.map(|runaway| runaway.what)
    }

    fn error(samples: &[(u64, u64)]) -> Option<String> {
        error_with_start(&[], samples)
    }

    #[test]
    fn a_start_or_a_restart_is_not_extrapolated() {
        let start = [(10, 2000), (810, 1200), (1410, 600), (1411, 300)];
        assert_eq!(error_with_start(&[0, 1], &start), None);
        let restart = [(600, 900), (0, 1400), (700, 700)];
        assert_eq!(error_with_start(&[1], &restart), None);
    }

    #[test]
    fn starting_nodes_are_stopped_at_the_reserve_and_extrapolated_afterwards() {
        assert!(error_with_start(&[0, 1], &[(10, 2000), (1810, 200)]).is_some());
        assert!(error_with_start(&[0], &[(10, 2000), (20, 1990), (820, 1190)]).is_some());
    }

    #[test]
    fn memory_is_read_between_samples_only_after_a_start() {
        let (mut limit, start) = (MemoryLimit::default(), Instant::now());
        assert!(!limit.is_time_to_look(start, || false));
        assert!(limit.is_time_to_look(start + LOOK_INTERVAL, || true));
        assert!(!limit.is_time_to_look(start + LOOK_INTERVAL, || true));
        assert!(limit.is_time_to_look(start + 2 * LOOK_INTERVAL, || false));
    }

    #[test]
    fn a_huge_node_is_named_even_on_a_large_machine() {
        assert_eq!(error(&[(10, 60_000), (1900, 58_000)]), None);
        assert_eq!(error(&[(2100, 58_000)]).unwrap(), "n1 uses 2100 MB of memory");
    }

    #[test]
    fn growing_nodes_are_stopped_before_the_machine_is_full() {
        let error = error(&[(10, 2000), (810, 1200)]).unwrap();
        assert_eq!(error, "the machine is running out of memory: 1200 MB are left");
    }

    #[test]
    fn steady_nodes_are_not_blamed_for_the_memory_of_other_programs() {
        assert_eq!(error(&[(500, 2000), (501, 1200), (502, 100)]), None);
    }
}
