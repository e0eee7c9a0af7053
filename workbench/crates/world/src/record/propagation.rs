//! Tracks how broadcast values spread, and which partitions dropped messages that carried them.

use std::time::Duration;

use fixedbitset::FixedBitSet;
use serde_json::value::RawValue;

use crate::record::values_in::find_values;
use crate::time::Time;

/// When each node first had each broadcast value.
///
/// A node has a value once it receives a message that carries the value, whether from a client,
/// another node or a service.
#[derive(Debug, Clone, Default)]
pub struct Propagation {
    values: Vec<Coverage>,
    /// How many of the values each node has.
    known: Vec<usize>,
    /// For each partition, the values in the messages that it dropped.
    dropped: Vec<FixedBitSet>,
    carried: Vec<usize>,
}

#[derive(Debug, Clone)]
struct Coverage {
    started: Time,
    nodes: FixedBitSet,
    complete: Option<Time>,
}

impl Propagation {
    /// Creates an empty record for a cluster of `nodes` nodes.
    pub fn new(nodes: usize) -> Propagation {
        Propagation { known: vec![0; nodes], ..Propagation::default() }
    }

    /// Records that a client's broadcast of `value` was delivered to `node`.
    pub fn broadcast(&mut self, value: usize, node: usize, time: Time) {
        self.issue(value, time);
        self.reached(value, node, time);
    }

    /// Records that a client sent a request to broadcast `value`. The request may never arrive.
    pub fn issue(&mut self, value: usize, time: Time) {
        // Values are issued in order, so this loop runs at most once.
        while self.values.len() <= value {
            let nodes = FixedBitSet::with_capacity(self.known.len());
            self.values.push(Coverage { started: time, nodes, complete: None });
        }
    }

    /// Records that a message from another node or from a service was delivered to `node`.
    pub fn delivered(&mut self, body: &RawValue, node: usize, time: Time) {
        find_values(body, &mut self.carried);
        for index in 0..self.carried.len() {
            self.reached(self.carried[index], node, time);
        }
    }

    /// Whether `node` is missing any value. If not, the caller can skip searching that node's messages for values.
    pub fn lacks_any(&self, node: usize) -> bool {
        self.known[node] < self.values.len()
    }

    /// Records that the partition with the number `partition` dropped a message.
    pub fn dropped(&mut self, body: &RawValue, partition: usize) {
        let count = self.values.len();
        if count == 0 {
            return;
        }
        if self.dropped.len() <= partition {
            self.dropped.resize(partition + 1, FixedBitSet::new());
        }
        let is_known = |value: &usize| *value < count;
        find_values(body, &mut self.carried);
        for value in self.carried.iter().copied().filter(is_known) {
            self.dropped[partition].grow_and_insert(value);
        }
    }

    fn reached(&mut self, value: usize, node: usize, time: Time) {
        let Some(reach) = self.values.get_mut(value) else { return };
        if !reach.nodes.put(node) {
            self.known[node] += 1;
            if reach.nodes.is_full() {
                reach.complete = Some(time);
            }
        }
    }

    /// How many values were broadcast.
    pub fn values(&self) -> usize {
        self.values.len()
    }

    /// When the value was broadcast, if it was.
    pub fn started(&self, value: usize) -> Option<Time> {
        self.values.get(value).map(|reach| reach.started)
    }

    /// How many nodes have the value.
    pub fn reach(&self, value: usize) -> usize {
        self.values.get(value).map_or(0, |reach| reach.nodes.count_ones(..))
    }

    /// When the value reached the last node, or `None` if some node never received it.
    pub fn complete(&self, value: usize) -> Option<Time> {
        self.values.get(value)?.complete
    }

    /// The longest time that any value took to reach all nodes after the network healed at `heal`. If a value was
    /// broadcast after `heal`, its time is measured from the broadcast. `None` if a node is still missing a value.
    pub fn converged_after(&self, heal: Time) -> Option<Duration> {
        self.values.iter().all(|reach| reach.complete.is_some()).then(|| self.slowest_after(heal))
    }

    /// Like [`Propagation::converged_after`], but ignores values that didn't reach every node.
    pub fn slowest_after(&self, heal: Time) -> Duration {
        let took = |reach: &Coverage| Some(reach.complete?.since(reach.started.max(heal)));
        self.values.iter().filter_map(took).max().unwrap_or_default()
    }

    /// Returns two numbers: how many distinct values `partition` dropped, and how many of them reached every node
    /// anyway. If `healed` is given, the second number includes only values that reached every node before that time.
    pub fn dropped_by(&self, partition: usize, healed: Option<Time>) -> (usize, usize) {
        let Some(dropped) = self.dropped.get(partition) else { return (0, 0) };
        let is_delivered_before_heal = |&value: &usize| {
            let complete = self.complete(value);
            complete.is_some_and(|complete| healed.is_none_or(|healed| complete < healed))
        };
        (dropped.count_ones(..), dropped.ones().filter(is_delivered_before_heal).count())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use serde_json::value::to_raw_value;

    use super::*;

    const fn at(millis: i64) -> Time {
        Time::from_millis(millis)
    }

    #[test]
    fn a_value_is_complete_when_the_last_node_gets_it() {
        let copy = to_raw_value(&json!({"message": 0})).unwrap();
        let mut propagation = Propagation::new(3);
        propagation.broadcast(0, 1, at(10));
        propagation.delivered(&copy, 0, at(11));
        assert_eq!(propagation.complete(0), None);
        assert_eq!(propagation.converged_after(at(0)), None);
        propagation.delivered(&copy, 0, at(12));
        propagation.delivered(&copy, 2, at(15));
        propagation.delivered(&copy, 2, at(16));
        assert_eq!(propagation.complete(0), Some(at(15)), "later copies change nothing");
        assert_eq!(
            propagation.converged_after(at(5)),
            Some(Duration::from_millis(5)),
            "from its broadcast"
        );
        assert_eq!(
            propagation.converged_after(at(12)),
            Some(Duration::from_millis(3)),
            "from the heal"
        );
        assert_eq!(propagation.converged_after(at(20)), Some(Duration::ZERO));
    }

    #[test]
    fn a_dropped_value_counts_as_recovered_if_all_nodes_get_it_before_the_heal() {
        let copy = |value| to_raw_value(&json!({"message": value})).unwrap();
        let mut propagation = Propagation::new(2);
        for value in 0..3 {
            propagation.broadcast(value, 0, at(1));
            propagation.dropped(&copy(value), 0);
        }
        propagation.dropped(&copy(7), 0);
        propagation.delivered(&copy(0), 1, at(5));
        propagation.delivered(&copy(1), 1, at(11));
        assert_eq!(propagation.dropped_by(0, Some(at(10))), (3, 1));
        assert_eq!(propagation.dropped_by(0, Some(at(11))), (3, 1), "at the heal is too late");
        assert_eq!(propagation.dropped_by(0, None), (3, 2));
        assert_eq!(propagation.dropped_by(4, None), (0, 0));
    }
}
