//! The network between nodes, clients and services: latency, loss, duplication, partitions and holds.
//!
//! The network stores no messages; it only decides what happens to them. [`Network::send`] sets a message's arrival
//! time, and decides whether the message is lost or duplicated. The event loop keeps the message until that time, and
//! then asks [`Network::blocks`] whether a partition drops it. So only the partition at the time of arrival matters.
//! For example, with a latency of 100 ms, and n0 cut off from n1 between 150 ms and 300 ms:
//!
//! ```text
//! sent     due      outcome
//!   0 ms   100 ms   delivered
//! 100 ms   200 ms   dropped, although it was sent before the partition started
//! 250 ms   350 ms   delivered, although it was sent during the partition
//! ```
//!
//! If latencies vary, messages can overtake each other, unless [`Network::order_links`] has been called. Messages to or
//! from a client arrive at once, and exactly once. Messages to or from a service can be delayed, lost and duplicated,
//! but partitions only separate nodes from other nodes.
//!
//! A [hold](hold::Hold) collects the messages on a link for a while, and then releases them together. They arrive in
//! the order of sending, unless a partition drops them on arrival. A hold can also stop collecting before the release.
//! Newer messages can then overtake the held messages.
//!
//! Random faults are sampled per link (see `link`). A scenario can also specify a fault for a single message, such as
//! the third message from n0 to n1.
//!
//! The model follows Maelstrom's `maelstrom.net`. One difference is that Maelstrom checks for a partition when the
//! receiver takes a message from its queue, which can happen before the message is due.

mod conditions;
pub mod delays;
mod envelope;
pub mod faults;
mod flags;
pub mod hold;
mod link;
pub mod partition;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

pub use conditions::{Conditions, Distribution};
pub use envelope::{Disposition, Envelope};
pub use flags::NetworkFlags;
use tokio::time::Instant;

use crate::compact::{CollectCompact, IndexMap};
use crate::endpoint::Endpoint;
use crate::network::delays::{Delay, Departure};
use crate::network::faults::{MessageFault, MessageFaults, MessagePlace};
use crate::network::link::{Chance, Link};
use crate::network::partition::Partition;

/// The network of a run.
#[derive(Debug)]
pub struct Network {
    conditions: Conditions,
    seed: u64,
    links: IndexMap<(Endpoint, Endpoint), Link>,
    faults: MessageFaults,
    /// The messages lost or duplicated so far, at random or by a scenario.
    happened: MessageFaults,
    has_had_faults: bool,
    /// The latencies that are planned for messages not yet sent. `None` unless `track_delays` has been called.
    planned_delays: Option<BTreeMap<Departure, Duration>>,
    delays: Vec<Delay>,
    start: Option<Instant>,
    latency_end: Option<Instant>,
    next_id: u64,
    partition: Option<Partition>,
    /// For each link, the holds that may still apply to new messages.
    holds: IndexMap<(Endpoint, Endpoint), Vec<ActiveHold>>,
    /// For each link, when its last message is due. `None` unless `order_links` has been called.
    last_due: Option<IndexMap<(Endpoint, Endpoint), Instant>>,
}

/// Messages that are sent before `cutoff` arrive no earlier than `release`.
#[derive(Debug, PartialEq)]
struct ActiveHold {
    cutoff: Instant,
    release: Instant,
}

impl Network {
    /// Creates a network with no partition. `faults` apply in addition to the random faults that `seed` produces.
    pub fn new(conditions: Conditions, faults: MessageFaults, seed: u64) -> Network {
        Network {
            conditions,
            seed,
            links: IndexMap::default(),
            faults,
            has_had_faults: false,
            happened: MessageFaults::default(),
            planned_delays: None,
            delays: vec![],
            start: None,
            latency_end: None,
            next_id: 0,
            partition: None,
            holds: IndexMap::default(),
            last_due: None,
        }
    }

    /// Makes every link first-in, first-out (FIFO): a message is never due before an earlier message on its link.
    /// Messages can still be lost or duplicated.
    pub fn order_links(&mut self) {
        self.last_due = Some(IndexMap::default());
    }

    /// On a FIFO link, delays a message until the previous message is due.
    fn keep_order(&mut self, envelope: &mut Envelope) {
        if let Some(last_due) = &mut self.last_due
            && envelope.disposition != Disposition::Lost
        {
            let last = last_due.entry((envelope.src, envelope.dest)).or_insert(envelope.due);
            envelope.due = envelope.due.max(*last);
            *last = envelope.due;
        }
    }

    /// Starts to record latencies. Each `Delay` in `planned` also sets the latency of one message, which is identified
    /// by its link and send time.
    pub fn track_delays(&mut self, planned: &[Delay]) {
        let planned = planned.iter().map(|delay| (delay.departure, delay.latency));
        self.planned_delays = Some(planned.collect_compact());
    }

    /// Turns off the network's usual latency at the time `end`. Latencies planned for individual messages still apply.
    pub fn end_latency_at(&mut self, end: Instant) {
        self.latency_end = Some(end);
    }

    /// Stops losing messages at random. Losses that are planned for individual messages still apply.
    pub fn end_loss(&mut self) {
        self.conditions.loss = 0.0;
    }

    /// Holds back the messages that `src` sends to `dest` before `cutoff`, until `release`.
    pub fn hold(&mut self, src: Endpoint, dest: Endpoint, cutoff: Instant, release: Instant) {
        let holds = self.holds.entry((src, dest)).or_default();
        let hold = ActiveHold { cutoff, release };
        if !holds.contains(&hold) {
            holds.push(hold);
        }
    }

    /// When a message that is sent `now` will be released from the link's holds. Returns `now` if it isn't held.
    fn release_time(&mut self, link: (Endpoint, Endpoint), now: Instant) -> Instant {
        let Some(holds) = self.holds.get_mut(&link) else { return now };
        holds.retain(|hold| now < hold.cutoff);
        holds.iter().map(|hold| hold.release).fold(now, Instant::max)
    }

    /// Gives a message its ID, and decides when it is due and whether it is lost. If it is duplicated, also returns the
    /// second copy. As in Maelstrom, a message from or to a client is due at once, and is never lost.
    pub fn send(
        &mut self,
        src: Endpoint,
        dest: Endpoint,
        body: Box<str>,
        now: Instant,
    ) -> (Envelope, Option<Envelope>) {
        let id = self.next_id;
        self.next_id += 1;
        let start = *self.start.get_or_insert(now);
        let disposition = Disposition::Carried;
        let mut envelope = Envelope { id, src, dest, body, sent: now, due: now, disposition };
        if !envelope.is_between_servers() {
            return (envelope, None);
        }

        if self.latency_end.is_some_and(|end| end <= now) {
            self.conditions.latency = Duration::ZERO;
        }
        let release = self.release_time((src, dest), now);
        if self.treats_messages_alike() {
            envelope.due = release.max(now + self.conditions.latency);
            self.keep_order(&mut envelope);
            return (envelope, None);
        }

        let link = self.links.entry((src, dest)).or_insert_with(|| Link::new(self.seed, src, dest));
        let (place, departure, chance) = link.send(now - start);
        let fault = self.choose_fault(place, departure, chance);

        let latency = fault.latency.unwrap_or_else(|| self.conditions.latency(chance.latency));
        envelope.due = release.max(now + latency);
        if fault.is_lost {
            envelope.disposition = Disposition::Lost;
        }
        self.keep_order(&mut envelope);
        if !fault.is_duplicated {
            return (envelope, None);
        }

        let planned_latency = fault.duplicate_latency.or(fault.latency);
        let latency =
            planned_latency.unwrap_or_else(|| self.conditions.latency(chance.duplicate_latency));
        let due = release.max(now + latency);
        let mut duplicate =
            Envelope { due, disposition: Disposition::Duplicate, ..envelope.clone() };
        self.keep_order(&mut duplicate);
        (envelope, Some(duplicate))
    }

    /// Whether every message gets the usual latency and no fault. If so, links needn't count or sample anything.
    fn treats_messages_alike(&self) -> bool {
        !self.conditions.are_random() && self.faults.is_empty() && self.planned_delays.is_none()
    }

    /// Decides and records a message's faults: those that are planned for it, and those that `chance` adds.
    fn choose_fault(
        &mut self,
        place: MessagePlace,
        departure: Departure,
        chance: Chance,
    ) -> MessageFault {
        let mut fault = self.faults.take(place);
        if fault.latency.is_some() {
            self.has_had_faults = true;
        }

        if let Some(planned_delays) = &mut self.planned_delays {
            fault.latency = planned_delays.remove(&departure).or(fault.latency);
            if let Some(latency) = fault.latency.or_else(|| self.random_latency(chance)) {
                self.delays.push(Delay { place, departure, latency });
            }
        }

        // Chance never loses a duplicated message, and never duplicates a lost one.
        if !fault.is_duplicated && chance.loss < self.conditions.loss {
            fault.is_lost = true;
        }
        if !fault.is_lost && chance.duplicate < self.conditions.duplicate {
            fault.is_duplicated = true;
        }

        if fault.is_lost || fault.is_duplicated {
            self.has_had_faults = true;
        }
        self.happened.add(place, fault);
        fault
    }

    /// The latency that `chance` gives a message. `None` if it is zero, or if all messages have the same latency.
    fn random_latency(&self, chance: Chance) -> Option<Duration> {
        let latency = self.conditions.latency(chance.latency);
        if latency.is_zero() || !self.conditions.draws_latencies() { None } else { Some(latency) }
    }

    /// Takes the tracked latencies, in the order of sending.
    pub fn take_delays(&mut self) -> Vec<Delay> {
        std::mem::take(&mut self.delays)
    }

    /// Whether a message has been lost or duplicated, or delayed by a scenario.
    pub fn has_had_faults(&self) -> bool {
        self.has_had_faults
    }

    /// Takes the losses and duplications so far, both random and planned.
    pub fn take_what_happened(&mut self) -> MessageFaults {
        std::mem::take(&mut self.happened)
    }

    /// The messages that have a planned fault but haven't been sent.
    pub fn faults_left(&self) -> impl Iterator<Item = MessagePlace> {
        self.faults.places()
    }

    /// How many messages `src` has sent to `dest`. The result can be too low: messages are counted only while the
    /// conditions are random, planned faults remain, or latencies are being tracked.
    pub fn sent(&self, src: Endpoint, dest: Endpoint) -> u64 {
        self.links.get(&(src, dest)).map_or(0, |link| link.sent)
    }

    /// Starts a partition, which replaces any other.
    pub fn cut(&mut self, partition: Partition) {
        self.partition = Some(partition);
    }

    /// Heals the network. Returns the partition that ends, if there was one.
    pub fn heal(&mut self) -> Option<Partition> {
        self.partition.take()
    }

    /// The partition that blocks this message now, if any. Clients and services are never cut off, and a node can
    /// always reach itself.
    pub fn blocks(&self, envelope: &Envelope) -> Option<&Partition> {
        let (Endpoint::Node(src), Endpoint::Node(dest)) = (envelope.src, envelope.dest) else {
            return None;
        };
        self.partition.as_ref().filter(|partition| !partition.reachable_from(dest, src))
    }
}
