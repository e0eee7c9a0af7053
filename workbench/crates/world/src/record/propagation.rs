//! Tracks how broadcast values spread, and which partitions dropped messages that carried them.

use std::time::Duration;

use fixedbitset::FixedBitSet;

use crate::endpoint::Endpoint;
use crate::record::receipts::{Receipt, Receipts, rejected_id};
use crate::record::values_in::find_values;
use crate::time::Time;

/// When each node first had each broadcast value.
///
/// A node has a value once it receives a message that carries the value, whether from a client,
/// another node or a service. Another node's request doesn't count if it is answered with a definite error.
///
/// Every body that the methods take must be valid JSON.
#[derive(Debug, Clone, Default)]
pub struct Propagation {
    values: Vec<Coverage>,
    /// How many of the values each node has.
    known: Vec<usize>,
    /// How each node got its values.
    receipts: Vec<Receipts>,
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
        let receipts = vec![Receipts::default(); nodes];
        Propagation { known: vec![0; nodes], receipts, ..Propagation::default() }
    }

    /// Records that a client's broadcast of `value` was delivered to `node`.
    pub fn broadcast(&mut self, value: usize, node: usize, time: Time) {
        self.issue(value, time);
        self.reached(node, Receipt { value, time, request: None });
    }

    /// Records that a client sent a request to broadcast `value`. The request may never arrive.
    pub fn issue(&mut self, value: usize, time: Time) {
        // Values are issued in order, so this loop runs at most once.
        while self.values.len() <= value {
            let nodes = FixedBitSet::with_capacity(self.known.len());
            self.values.push(Coverage { started: time, nodes, complete: None });
        }
    }

    /// Records that a message from another node or from a service was delivered to `node`. The node can still reject
    /// the message with a reply to `src`.
    pub fn delivered(&mut self, src: Endpoint, body: &str, node: usize, time: Time) {
        if !self.lacks_any(node) && !self.receipts[node].has_rejected {
            return;
        }
        let request = find_values(body, &mut self.carried).map(|id| (src, id));
        for index in 0..self.carried.len() {
            self.reached(node, Receipt { value: self.carried[index], time, request });
        }
    }

    /// Records that a message was sent. If it rejects another node's request, that request no longer counts.
    pub fn sent(&mut self, src: Endpoint, dest: Endpoint, body: &str) {
        if !self.values.is_empty()
            && let (Endpoint::Node(node), Endpoint::Node(_)) = (src, dest)
            && let Some(msg_id) = rejected_id(body)
        {
            for value in self.receipts[node].reject((dest, msg_id)) {
                self.recount(value, node);
            }
        }
    }

    /// Updates a value's coverage after `node` has rejected a copy of it.
    fn recount(&mut self, value: usize, node: usize) {
        let reach = &mut self.values[value];
        let first = self.receipts[node].first(value);
        if first.is_none() {
            reach.nodes.remove(node);
            reach.complete = None;
            self.known[node] -= 1;
        } else if reach.complete.is_some() {
            reach.complete = reach.complete.max(first);
        }
    }

    /// Whether any node has rejected a request that carried a value.
    pub fn has_rejections(&self) -> bool {
        self.receipts.iter().any(|receipts| receipts.has_rejected)
    }

    /// Whether `node` is missing any value. If not, the caller can skip searching that node's messages for values.
    pub fn lacks_any(&self, node: usize) -> bool {
        self.known[node] < self.values.len()
    }

    /// Records that the partition with the number `partition` dropped a message.
    pub fn dropped(&mut self, body: &str, partition: usize) {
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

    fn reached(&mut self, node: usize, receipt: Receipt) {
        let Some(reach) = self.values.get_mut(receipt.value) else { return };
        let is_new = !reach.nodes.put(node);
        if is_new || self.receipts[node].has_rejected {
            self.receipts[node].add(receipt);
        }
        if is_new {
            self.known[node] += 1;
            if reach.nodes.is_full() {
                reach.complete = Some(receipt.time);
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

    use super::*;

    const fn at(millis: i64) -> Time {
        Time::from_millis(millis)
    }

    #[test]
    fn a_value_is_complete_when_the_last_node_gets_it() {
        let copy = json!({"message": 0}).to_string();
        let mut propagation = Propagation::new(3);
        propagation.broadcast(0, 1, at(10));
        propagation.delivered(Endpoint::Node(0), &copy, 0, at(11));
        assert_eq!(propagation.complete(0), None);
        assert_eq!(propagation.converged_after(at(0)), None);
        propagation.delivered(Endpoint::Node(0), &copy, 0, at(12));
        propagation.delivered(Endpoint::Node(0), &copy, 2, at(15));
        propagation.delivered(Endpoint::Node(0), &copy, 2, at(16));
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
    fn a_copy_does_not_count_if_it_gets_a_definite_error() {
        let [n0, n1] = [0, 1].map(Endpoint::Node);
        let copy = |id| json!({"message": 0, "msg_id": id}).to_string();
        let error =
            |id, code| json!({"type": "error", "code": code, "in_reply_to": id}).to_string();
        let mut propagation = Propagation::new(2);
        propagation.broadcast(0, 0, at(0));
        propagation.delivered(n0, &copy(1), 1, at(10));
        propagation.sent(n1, n0, &error(1, 11));
        assert_eq!(propagation.complete(0), None);

        for (id, time) in [(2, 20), (3, 30), (3, 31)] {
            propagation.delivered(n0, &copy(id), 1, at(time));
        }
        propagation.sent(n1, n0, &error(2, 11));
        assert_eq!(propagation.complete(0), Some(at(30)), "the next copy counts instead");
        propagation.sent(n1, n0, &error(3, 11));
        assert_eq!(propagation.complete(0), Some(at(30)), "only the duplicate was rejected");
        propagation.sent(n1, n0, &error(3, 13));
        assert_eq!(propagation.complete(0), Some(at(30)), "a crash is indefinite");
    }

    #[test]
    fn a_dropped_value_counts_as_recovered_if_all_nodes_get_it_before_the_heal() {
        let copy = |value| json!({"message": value}).to_string();
        let mut propagation = Propagation::new(2);
        for value in 0..3 {
            propagation.broadcast(value, 0, at(1));
            propagation.dropped(&copy(value), 0);
        }
        propagation.dropped(&copy(7), 0);
        propagation.delivered(Endpoint::Node(0), &copy(0), 1, at(5));
        propagation.delivered(Endpoint::Node(0), &copy(1), 1, at(11));
        assert_eq!(propagation.dropped_by(0, Some(at(10))), (3, 1));
        assert_eq!(propagation.dropped_by(0, Some(at(11))), (3, 1), "at the heal is too late");
        assert_eq!(propagation.dropped_by(0, None), (3, 2));
        assert_eq!(propagation.dropped_by(4, None), (0, 0));
    }
}
