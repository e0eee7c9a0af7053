//! Detects message storms: runs in which the nodes send far more messages than the workload can explain. Such a run is
//! stopped.

use std::time::Duration;

use tokio::time::Instant;
use world::error::StormCount;
use world::names::NodeNames;
use world::network::Envelope;
use world::record::description::{Describe, described};

use crate::cluster::max_messages_at_once;
use crate::run::reply::is_reply;

/// Counts messages, and reports when there are too many, either in the whole run or at one instant. The limit per
/// instant matters in a simulation, where time advances only when all nodes are idle. An endless exchange of messages
/// without latency would stop the clock forever.
///
/// A correct node can send many messages too, but the number is bounded: at worst, it fetches every key from a
/// key-value service for each client request. To allow for that, the limits grow with the number of requests and stored
/// keys.
#[derive(Debug)]
pub struct MessageLimits {
    nodes: NodeNames,
    first_max_at_once: u64,
    /// How many clients may wait for a reply at the same time.
    workers: u64,
    /// How many requests clients have sent. Each request may have created a key.
    requests: u64,
    max_in_total: u64,
    moment: Option<Instant>,
    at_once: u64,
    /// An estimate of the messages sent at this instant: `at_once`, plus the messages that are still queued.
    including_queued: u64,
    in_total: u64,
    /// How many bytes are in flight.
    under_way: usize,
    /// Messages that exceeded a limit, to show in the error.
    examples: Vec<String>,
    /// How many messages have exceeded a limit, and how many of those were replies.
    excess: usize,
    replies: usize,
    describe: Option<Describe>,
}

/// The limit that a storm has exceeded, and some of its messages.
pub struct Excess {
    pub count: StormCount,
    pub sample: Vec<String>,
}

impl MessageLimits {
    /// The examples are this many requests, and one reply, which may show why the requests are repeated.
    const EXAMPLE_REQUESTS: usize = 3;
    /// The number of messages between checks of the queue's length. Each check takes a lock, so they must be rare.
    const QUEUE_INTERVAL: u64 = 256;
    /// How many messages are searched for examples.
    const MAX_EXCESS: usize = 1000;
    /// How many messages it takes to fetch a key from a service via another node: two requests and two replies.
    const FETCH: u64 = 4;
    const MAX_BYTES_IN_FLIGHT: usize = 1024 * 1024 * 1024;

    /// The limit for the whole run starts at a fixed allowance, plus forty messages per operation on each link.
    pub fn new(nodes: &NodeNames, workers: u64, operations: u64) -> MessageLimits {
        let pairs = (nodes.count() * nodes.count()) as u64;
        MessageLimits {
            nodes: nodes.clone(),
            first_max_at_once: max_messages_at_once(nodes) as u64,
            workers,
            requests: 0,
            max_in_total: (40 * pairs).saturating_mul(operations).saturating_add(300_000),
            moment: None,
            at_once: 0,
            including_queued: 0,
            in_total: 0,
            under_way: 0,
            excess: 0,
            replies: 0,
            examples: vec![],
            describe: None,
        }
    }

    /// Raises the limit for a main phase of minutes, so that nodes may gossip as often as in a short run.
    pub(crate) fn lasting(self, main_phase: Duration) -> MessageLimits {
        const SHORT_RUN: Duration = Duration::from_secs(120);
        const PER_SECOND: u64 = 10_000;
        let more = main_phase.saturating_sub(SHORT_RUN).as_secs().saturating_mul(PER_SECOND);
        MessageLimits { max_in_total: self.max_in_total.saturating_add(more), ..self }
    }

    /// Shows the examples of a storm as the server describes them.
    pub(crate) fn described_by(self, describe: Option<Describe>) -> MessageLimits {
        MessageLimits { describe, ..self }
    }

    fn example(&self, envelope: &Envelope) -> String {
        let body = self.describe.and_then(|describe| described(describe, envelope));
        body.map_or_else(
            || envelope.in_words(&self.nodes),
            |body| Envelope { body: body.into(), ..envelope.clone() }.in_words(&self.nodes),
        )
    }

    /// The current limit on messages at one instant.
    pub fn max_at_once(&self) -> u64 {
        let fetched = MessageLimits::FETCH * self.workers * self.requests;
        fetched.max(self.first_max_at_once)
    }

    /// How often nodes that don't poll may call the services at one instant. These calls and their replies are at most
    /// half of [`MessageLimits::max_at_once`], so a polling loop is noticed before it counts as a storm.
    pub fn max_calls_at_once(&self) -> u64 {
        (self.workers * self.requests).max(self.first_max_at_once / 20)
    }

    /// Raises the limits after a client request. `keys` is the number of keys in the services.
    pub fn asked(&mut self, keys: usize) {
        self.requests += 1;
        self.max_in_total = self.max_in_total.saturating_add(MessageLimits::FETCH * keys as u64);
    }

    /// Counts a sent message. Once a limit is exceeded, collects a few messages as examples, and then returns them.
    ///
    /// `queued` returns the number of sent messages that are still waiting in a queue. They count towards the limit
    /// too. Otherwise, if each message caused a hundred more, the storm would overshoot the limit a hundredfold.
    pub fn sent(&mut self, envelope: &Envelope, queued: impl FnOnce() -> usize) -> Option<Excess> {
        if self.moment != Some(envelope.sent) {
            self.moment = Some(envelope.sent);
            (self.at_once, self.including_queued) = (0, 0);
        }
        self.at_once += 1;
        self.in_total += 1;
        if self.at_once.is_multiple_of(MessageLimits::QUEUE_INTERVAL) {
            self.including_queued = self.at_once + queued() as u64;
        }
        let max_at_once = self.max_at_once();
        let count = if self.at_once.max(self.including_queued) > max_at_once {
            StormCount::AtOnce(max_at_once)
        } else if self.in_total > self.max_in_total {
            StormCount::InTotal(self.max_in_total)
        } else {
            return None;
        };
        let is_reply = is_reply(&envelope.body);
        self.excess += 1;
        self.replies += usize::from(is_reply);
        let requests = self.excess - self.replies;
        let is_example = match is_reply {
            true => self.replies == 1,
            false => requests <= MessageLimits::EXAMPLE_REQUESTS,
        };
        if is_example {
            self.examples.push(self.example(envelope));
        }
        let is_done = self.examples.len() > MessageLimits::EXAMPLE_REQUESTS
            || self.excess >= MessageLimits::MAX_EXCESS;
        is_done.then(|| Excess { count, sample: self.examples.clone() })
    }

    /// Counts a delayed message. Returns the excess if too many bytes are in flight.
    pub fn under_way(&mut self, envelope: &Envelope) -> Option<Excess> {
        self.under_way += envelope.body.len();
        (self.under_way > MessageLimits::MAX_BYTES_IN_FLIGHT).then(|| {
            let count = StormCount::BytesInFlight(MessageLimits::MAX_BYTES_IN_FLIGHT);
            Excess { count, sample: vec![self.example(envelope)] }
        })
    }

    /// Records that a delayed message is no longer in flight.
    pub fn arrived(&mut self, envelope: &Envelope) {
        self.under_way -= envelope.body.len();
    }
}

#[cfg(test)]
mod tests {
    use world::endpoint::Endpoint;
    use world::network::Disposition;

    use super::*;

    fn envelope(body: &str) -> Envelope {
        let (src, dest) = (Endpoint::Node(0), Endpoint::Node(1));
        let body = body.into();
        let now = Instant::now();
        Envelope { id: 0, src, dest, body, sent: now, due: now, disposition: Disposition::Carried }
    }

    fn limits(nodes: usize, workers: u64, operations: u64) -> MessageLimits {
        MessageLimits::new(&NodeNames::numbered(nodes), workers, operations)
    }

    #[test]
    fn a_run_of_minutes_may_send_more() {
        let limit = |seconds| limits(2, 2, 0).lasting(Duration::from_secs(seconds)).max_in_total;
        assert_eq!([20, 120, 150].map(limit), [300_000, 300_000, 600_000]);
    }

    #[test]
    fn the_limits_of_the_largest_run_do_not_overflow() {
        assert_eq!(limits(1000, 1000, 1_000_000 * 1_000_000).max_in_total, u64::MAX);
    }

    #[test]
    fn the_limits_grow_with_the_number_of_requests_and_keys() {
        let mut limits = limits(2, 6, 10);
        let mut message = envelope(r#"{"type":"read"}"#);
        let mut sent_until_storm = |limits: &mut MessageLimits, pause| {
            let sent = (1..).find(|_| {
                message.sent += pause;
                limits.sent(&message, || 0).is_some()
            });
            message.sent += Duration::from_secs(1);
            (limits.in_total, limits.excess) = (0, 0);
            limits.examples.clear();
            sent.map(|sent| sent - MessageLimits::MAX_EXCESS)
        };
        assert_eq!(sent_until_storm(&mut limits, Duration::ZERO), Some(100_080));
        assert_eq!(sent_until_storm(&mut limits, Duration::from_millis(1)), Some(301_600));
        (0..10_000).for_each(|_| limits.asked(50));
        assert_eq!(sent_until_storm(&mut limits, Duration::ZERO), Some(4 * 6 * 10_000));
        let total = 301_600 + 4 * 50 * 10_000;
        assert_eq!(sent_until_storm(&mut limits, Duration::from_millis(1)), Some(total));
    }

    #[test]
    fn a_storm_is_reported_as_soon_as_its_messages_are_queued() {
        let (mut limits, message) = (limits(2, 2, 300), envelope(r#"{"type":"ping"}"#));
        let sent = (1..).find(|_| limits.sent(&message, || 100_000).is_some());
        assert_eq!(
            sent,
            Some(MessageLimits::QUEUE_INTERVAL - 1 + MessageLimits::MAX_EXCESS as u64)
        );
    }

    #[test]
    fn the_examples_are_three_requests_and_a_reply() {
        let request = envelope(r#"{"type":"broadcast"}"#);
        let reply = Envelope { sent: request.sent, ..envelope(r#"{"in_reply_to":1}"#) };
        for (frequent, rare) in [(&reply, &request), (&request, &reply)] {
            let mut limits = limits(2, 2, 300);
            let mut messages = [frequent; 20].into_iter().chain([rare]).cycle();
            let messages = messages.find_map(|message| limits.sent(message, || 0)).unwrap().sample;
            let requests = messages.iter().filter(|message| message.contains("broadcast"));
            assert_eq!((requests.count(), messages.len()), (3, 4), "{messages:?}");
        }
    }

    #[test]
    fn examples_are_shown_as_the_server_describes_them() {
        let mut limits = limits(2, 2, 300).described_by(Some(|_| Some("a heartbeat".into())));
        let message = envelope(r#"{"type":"raft","bytes":"CAgQ"}"#);
        let sample =
            (0..2000).find_map(|_| limits.sent(&message, || 200_000)).unwrap().sample.concat();
        assert!(sample.contains("a heartbeat") && !sample.contains("CAgQ"), "{sample}");
    }

    #[test]
    fn bytes_in_flight_are_limited() {
        let mut limits = limits(2, 2, 300);
        let large = envelope(&format!("\"{}\"", "x".repeat(1 << 20)));
        for _ in 0..5000 {
            assert!(limits.under_way(&large).is_none());
            limits.arrived(&large);
        }
        let sent = (1..=2000).find(|_| limits.under_way(&large).is_some());
        assert_eq!(sent, Some(1024));
    }
}
