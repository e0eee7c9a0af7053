//! Ends a run before its processes exhaust the machine's memory.
//!
//! Only resident memory counts, because Go and Java reserve far more address space than they use. One node has a fixed
//! limit. Many nodes, or many runs at once, can fill a machine without reaching it. So a run also ends if its nodes are
//! growing while the machine is about to run out. For example, if the available memory falls from 2 GB to 1.2 GB between
//! two samples, it won't last for two more.

use world::names::NodeNames;

use crate::cluster::runaway::{Runaway, size};

/// How many bytes are left for the rest of the machine.
const RESERVE: u64 = 250_000_000;
/// Nodes that have grown by less since their first sample aren't the reason for a shortage.
const MIN_GROWTH: u64 = 50_000_000;

const ADVICE: &str = "Look for a loop that allocates or starts tasks without end, or for a collection that only grows.";

#[derive(Debug, Default)]
pub struct MemoryLimit {
    /// The nodes' total size in the first sample.
    first_total: Option<u64>,
    previous_total: u64,
    previously_available: u64,
}

impl MemoryLimit {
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
        let is_growing = total > self.previous_total && total >= first_total + MIN_GROWTH;
        let fall = self.previously_available.saturating_sub(available);
        (self.previous_total, self.previously_available) = (total, available);

        let (node, &largest) = names.iter().zip(sizes).max_by_key(|(_, bytes)| **bytes)?;
        let limit = 2_000_000_000 + 8_000 * requests;
        if largest > limit {
            let what = format!("{node} uses {} of memory", size(largest));
            let details = format!("The limit for a node is {}. {ADVICE}", size(limit));
            return Some(Runaway::new(Some(node), what, details));
        }
        if is_growing && available < RESERVE + 2 * fall {
            let what =
                format!("the machine is running out of memory: {} are left", size(available));
            let details = format!(
                "The nodes have grown from {} to {}, and the largest is {node}, with {}. {ADVICE} If these sizes are \
                 normal for your nodes, use fewer nodes, or close other programs.",
                size(first_total),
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

    /// Each sample has the size of n1 and the available memory, in megabytes.
    fn error(samples: &[(u64, u64)]) -> Option<String> {
        let mut limit = MemoryLimit::default();
        let runaway = samples.iter().find_map(|(size, available)| {
            limit.check(&[0, size * 1_000_000], available * 1_000_000, 0, &NodeNames::numbered(2))
        });
        runaway.map(|runaway| runaway.what)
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
