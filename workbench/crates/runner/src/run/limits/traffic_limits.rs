//! Limits the size of a simulated message, and the traffic of a simulated second.
//!
//! A real network would slow down a node that sends too much, but a simulated one has unlimited bandwidth. All data
//! comes from clients, so the limits on bytes are multiples of what clients have sent. For example, after 10 kB of
//! requests, a message may have 2 MB. A server that gossips a list and appends what it receives soon exceeds that.

use std::time::Duration;

use tokio::time::Instant;
use world::endpoint::Endpoint;
use world::error::Runaway;
use world::names::NodeNames;
use world::network::Envelope;
use world::text::{size, truncate};

use super::traffic::{GROWING_MESSAGES, Traffic};
use crate::cluster::max_messages_at_once;

#[derive(Debug)]
pub struct TrafficLimits {
    nodes: NodeNames,
    links: u64,
    /// The size of all client requests so far.
    client_bytes: u64,
    /// The number of all other messages so far.
    messages: u64,
    /// After so many messages, the run can't meet `--max-msgs-per-op`, and `max_per_second` applies.
    hopeless_after: u64,
    max_per_second: u64,
    /// The traffic of the current simulated second, without client requests.
    pub second: Traffic,
    second_end: Option<Instant>,
    requests_in_second: u64,
    late_replies_before_second: u64,
}

impl TrafficLimits {
    pub fn new(nodes: &NodeNames) -> TrafficLimits {
        TrafficLimits {
            nodes: nodes.clone(),
            links: nodes.count().pow(2) as u64,
            client_bytes: 0,
            messages: 0,
            hopeless_after: u64::MAX,
            max_per_second: u64::MAX,
            second: Traffic::new(nodes.count()),
            second_end: None,
            requests_in_second: 0,
            late_replies_before_second: 0,
        }
    }

    /// Also limits the messages per second, once the run is far beyond its target of `msgs_per_op`. A design that is
    /// merely wasteful, such as flooding, stays below that rate, and so still gets its verdict.
    pub fn set_target(&mut self, msgs_per_op: f64, operations: u64, main_phase: Duration) {
        let rate = operations / main_phase.as_secs().max(1);
        self.hopeless_after = ((10.0 * msgs_per_op * operations as f64) as u64).max(1_000_000);
        self.max_per_second = max_messages_at_once(&self.nodes) as u64 + 15 * self.links * rate;
    }

    /// If most replies come too late, retries can only pile up, so the run is given up sooner.
    fn max_messages_per_second(&self) -> u64 {
        if self.second.are_most_replies_late() {
            self.max_per_second / 5
        } else {
            self.max_per_second
        }
    }

    fn max_message_bytes(&self) -> u64 {
        1_000_000 + 100 * self.client_bytes
    }

    /// A correct server may copy all data several times per second on each link, and several times for each request.
    fn max_bytes_per_second(&self) -> u64 {
        let copies = 200 + 10 * self.links + 10 * self.requests_in_second;
        // Many small messages are left to the limits on their number, because a storm can be shrunk.
        let base = 20_000_000 + 100 * self.second.messages;
        copies.saturating_mul(self.client_bytes).saturating_add(base)
    }

    /// Counts a message, and says if it exceeds a limit. `late_replies` is the run's total so far.
    pub fn sent(&mut self, envelope: &Envelope, late_replies: u64) -> Option<Runaway> {
        if self.second_end.is_none_or(|end| envelope.sent >= end) {
            self.second = Traffic::new(self.nodes.count());
            self.second_end = Some(envelope.sent + Duration::from_secs(1));
            self.requests_in_second = 0;
            self.late_replies_before_second = late_replies;
        }
        let bytes = envelope.body.len() as u64;
        if envelope.src.is_client() {
            self.client_bytes += bytes;
            self.requests_in_second += 1;
            return None;
        }
        self.messages += 1;
        self.second.add(envelope.src, bytes);
        self.second.late_replies = late_replies - self.late_replies_before_second;

        if bytes > self.max_message_bytes() {
            Some(self.too_large(envelope))
        } else if self.second.bytes > self.max_bytes_per_second() {
            Some(self.too_much(size(self.max_bytes_per_second())))
        } else if self.messages > self.hopeless_after
            && self.second.messages > self.max_messages_per_second()
        {
            Some(self.too_much(format!("{} messages", self.max_messages_per_second())))
        } else {
            None
        }
    }

    #[cold]
    fn too_large(&self, envelope: &Envelope) -> Runaway {
        let [src, dest] = [envelope.src, envelope.dest].map(|end| self.nodes.of_endpoint(end));
        let body = &*envelope.body;
        let what = format!(
            "a message has grown too large: {src} sent {} to {dest}",
            size(body.len() as u64)
        );
        let details = format!(
            "The message starts with {} and the limit is {}, because clients have sent only {}. {GROWING_MESSAGES}",
            truncate(body, 40),
            size(self.max_message_bytes()),
            size(self.client_bytes)
        );
        // A service's reply is as large as what its node has asked for.
        let node = if matches!(envelope.src, Endpoint::Node(_)) { src } else { dest };
        Runaway::new(Some(&node), what, details)
    }

    #[cold]
    fn too_much(&self, limit: String) -> Runaway {
        let what = format!("the nodes sent more than {limit} in one simulated second");
        let cause = self.second.cause().unwrap_or_default();
        let details = format!("There were {}. {cause}", self.second.describe(&self.nodes));
        Runaway::new(Some(&self.nodes[self.second.top_sender()]), what, details)
    }
}

#[cfg(test)]
mod tests {
    use world::network::Disposition;

    use super::*;

    fn message(src: Endpoint, bytes: usize) -> Envelope {
        let body = format!(r#""{}""#, "x".repeat(bytes - 2)).into();
        let (dest, now) = (Endpoint::Node(0), Instant::now());
        Envelope { id: 0, src, dest, body, sent: now, due: now, disposition: Disposition::Carried }
    }

    fn limits() -> TrafficLimits {
        TrafficLimits::new(&NodeNames::numbered(3))
    }

    /// Lets n1 send two million messages, half of them late replies if `is_late`.
    fn send(
        mut limits: TrafficLimits,
        bytes: usize,
        per_second: u32,
        is_late: bool,
    ) -> Option<Runaway> {
        let mut message = message(Endpoint::Node(1), bytes);
        (0..2_000_000).find_map(|count| {
            message.sent += Duration::from_secs(1) / per_second;
            limits.sent(&message, if is_late { count / 2 } else { 0 })
        })
    }

    #[test]
    fn a_message_may_be_large_only_if_clients_have_sent_much() {
        let mut limits = limits();
        let large = message(Endpoint::Node(1), 1_500_000);
        let runaway = limits.sent(&large, 0).unwrap();
        assert_eq!(runaway.what, "a message has grown too large: n1 sent 1.5 MB to n0");
        limits.sent(&message(Endpoint::Client(0), 10_000), 0);
        assert!(limits.sent(&large, 0).is_none());
    }

    #[test]
    fn many_medium_messages_are_stopped_unless_they_are_spread_over_time() {
        assert!(send(limits(), 50_000, 300, false).is_none());
        let Runaway { details, .. } = send(limits(), 50_000, 500, false).unwrap();
        assert!(details.contains("401 messages of 50 kB on average, and n1 sent"), "{details}");
        assert!(details.contains("duplicates") && !details.contains("timeout"), "{details}");
    }

    #[test]
    fn the_rate_of_messages_is_limited_only_far_beyond_a_target() {
        let with_target = |msgs_per_op| {
            let mut limits = limits();
            limits.set_target(msgs_per_op, 2000, Duration::from_secs(20));
            limits
        };
        assert!(send(limits(), 40, 200_000, true).is_none());
        assert!(send(with_target(1000.0), 40, 200_000, true).is_none());
        assert!(send(with_target(30.0), 40, 50_000, false).is_none());
        assert!(send(with_target(30.0), 40, 50_000, true).is_some());
        for is_late in [true, false] {
            let Runaway { details, .. } = send(with_target(30.0), 40, 200_000, is_late).unwrap();
            assert_eq!(details.contains("shorter than the round trip"), is_late, "{details}");
        }
    }
}
