//! Lets virtual time pass for a node that polls a service without sleeping.
//!
//! Suppose that a node retries a `cas` until a lock is released, and that the lock's holder waits for a timer or a
//! delayed message. With real processes, each attempt takes some time, so the wait ends. In a simulation without
//! latency, an attempt takes no time, so the clock would never advance.
//!
//! A run is left unchanged until its nodes call the services implausibly often at one instant. From then on, a node
//! that asks for the same key twice at one instant is *polling*, and the reply is delayed. Calls for different keys
//! stay free, so that a node can still read a long log one entry at a time.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::Instant;
use world::endpoint::Endpoint;
use world::json::fields::Fields;
use world::network::Envelope;

/// How long the reply to a poll is delayed: one tick of tokio's timers.
pub const POLL_DELAY: Duration = Duration::from_millis(1);

/// Recognises the requests of a polling loop.
#[derive(Debug, Default)]
pub struct PollDetector {
    moment: Option<Instant>,
    /// How many requests the services have received at this instant.
    calls: u64,
    /// Whether any instant so far has had too many calls.
    is_active: bool,
    /// The caller, the service and the key of each request at this instant. Empty until the detector is active.
    asked: BTreeSet<(Endpoint, Endpoint, String)>,
}

impl PollDetector {
    /// Counts a request that a service receives `now`, and returns whether it is a poll. Nodes that don't poll make at
    /// most `max_calls` calls at one instant.
    pub fn is_poll(&mut self, request: &Envelope, now: Instant, max_calls: u64) -> bool {
        if self.moment != Some(now) {
            self.moment = Some(now);
            self.calls = 0;
            self.asked.clear();
        }
        self.calls += 1;
        self.is_active |= self.calls > max_calls;
        if !self.is_active {
            return false;
        }

        let key = Fields::of_valid(&request.body).ok().and_then(|fields| fields.text("key"));
        !self.asked.insert((request.src, request.dest, key.unwrap_or_default().to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use world::network::Disposition;
    use world::service::Service;

    use super::*;

    const MAX_CALLS: u64 = 3;

    /// Which of n0's reads of these `keys` are polls, if they all arrive `now`.
    fn polls(detector: &mut PollDetector, keys: &[u64], now: Instant) -> Vec<bool> {
        let (src, dest) = (Endpoint::Node(0), Endpoint::Service(Service::LinKv));
        let is_poll = |key| {
            let body = format!(r#"{{"type":"read","key":{key}}}"#).into();
            let disposition = Disposition::Carried;
            let request = Envelope { id: 0, src, dest, body, sent: now, due: now, disposition };
            detector.is_poll(&request, now, MAX_CALLS)
        };
        keys.iter().map(is_poll).collect()
    }

    #[test]
    fn a_few_calls_per_instant_are_never_polls() {
        let mut detector = PollDetector::default();
        let start = Instant::now();
        for tick in 0..5 {
            assert_eq!(polls(&mut detector, &[7, 7, 7], start + tick * POLL_DELAY), [false; 3]);
        }
    }

    #[test]
    fn after_too_many_calls_only_a_key_that_is_repeated_at_one_instant_is_a_poll() {
        let mut detector = PollDetector::default();
        let start = Instant::now();
        assert_eq!(polls(&mut detector, &[1, 2, 3, 4, 5, 6], start), [false; 6]);
        assert_eq!(polls(&mut detector, &[6, 5, 6], start + POLL_DELAY), [false, false, true]);
    }
}
