//! A link from one server to another. It counts its messages and samples their random faults.
//!
//! Each link has its own random generator, derived from the run's seed, and every message consumes the same amount of
//! randomness. So the third message from n0 to n1 gets the same random numbers, regardless of the traffic on other
//! links. The shrinker, which minimises a failing run, relies on this: when it removes an operation, the faults on
//! unrelated links stay the same.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;

use super::delays::Departure;
use super::faults::MessagePlace;
use crate::endpoint::Endpoint;
use crate::random;

#[derive(Debug)]
pub(super) struct Link {
    ends: (Endpoint, Endpoint),
    rng: StdRng,
    pub sent: u64,
    last: Option<Departure>,
}

/// The random numbers that decide what happens to one message, each from 0 to 1. All four are always sampled, so that
/// changing `--loss` doesn't change the latencies.
#[derive(Debug, Clone, Copy)]
pub(super) struct Chance {
    pub latency: f64,
    pub loss: f64,
    pub duplicate: f64,
    pub duplicate_latency: f64,
}

impl Link {
    pub fn new(seed: u64, src: Endpoint, dest: Endpoint) -> Link {
        let end = |end| match end {
            Endpoint::Node(node) => node.to_string(),
            Endpoint::Client(client) => format!("c{client}"),
            Endpoint::Service(service) => service.name().to_owned(),
        };
        let purpose = format!("link {} {}", end(src), end(dest));
        Link { ends: (src, dest), rng: random::generator(seed, &purpose), sent: 0, last: None }
    }

    /// Counts a message, and samples its random numbers. `at` is the send time, measured from the run's first message.
    pub fn send(&mut self, at: Duration) -> (MessagePlace, Departure, Chance) {
        self.sent += 1;
        let rank = self.last.filter(|last| last.at == at).map_or(0, |last| last.rank + 1);
        let departure = *self.last.insert(Departure { at, link: self.ends, rank });
        let [latency, loss, duplicate, duplicate_latency] = [(); 4].map(|()| self.rng.random());
        let position = MessagePlace { src: self.ends.0, dest: self.ends.1, nth: self.sent };
        (position, departure, Chance { latency, loss, duplicate, duplicate_latency })
    }
}
