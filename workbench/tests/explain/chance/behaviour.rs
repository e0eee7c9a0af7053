//! Randomly chosen node behaviours.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use world::workload::WorkloadKind;

/// The behaviours of a run's nodes. Floats are probabilities.
#[derive(Debug, Clone, Copy)]
pub struct Behaviour {
    pub workload: WorkloadKind,
    /// Rejects a client's request without executing it.
    pub rejects: f64,
    /// Executes a request, but replies with an error.
    pub rejects_after: f64,
    pub is_late: f64,
    pub is_silent: f64,
    /// Adds an unexpected field to a reply.
    pub is_malformed: f64,
    /// Acknowledges a request without executing it.
    pub forgets: f64,
    /// Answers a read with a stale or wrong value.
    pub misreads: f64,
    /// Forwards an update to a peer.
    pub forwards: f64,
    /// The maximum number of attempts to send to a peer.
    pub max_attempts: usize,
    /// Sends all known values, not only new ones.
    pub forwards_all: bool,
    /// How values are encoded for peers.
    pub notation: Notation,
    /// How a counter is stored and replicated.
    pub counts: Counts,
    /// What a node does if a service rejects a compare-and-set.
    pub if_rejected: IfRejected,
    /// The key-value service to use.
    pub service: &'static str,
    /// Acknowledges before it contacts the service.
    pub acknowledges_first: bool,
    /// The delay before a write, in milliseconds.
    pub write_delay: u64,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Notation {
    Numbers,
    /// Numbers, plus an unrelated message number.
    Numbered,
    /// A string of JSON.
    Text,
    /// A bit set.
    Bits,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Counts {
    /// In one key, by compare-and-set.
    ByCas,
    /// In one key, by an unconditional write.
    ByWrite,
    /// In one key per node.
    ByNode,
    /// In memory, sending peers each delta.
    InDeltas,
    /// In memory, sending peers each delta with an ID.
    InNamedDeltas,
    /// In memory, sending peers totals.
    InTotals,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum IfRejected {
    Retries,
    ReturnsError,
    Ignores,
}

impl Behaviour {
    pub fn sample(workload: WorkloadKind, seed: u64) -> Behaviour {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut rarely = || match rng.random_range(0..8) {
            0 => 0.05,
            1 => 0.3,
            _ => 0.0,
        };
        let [rejects, rejects_after, is_late, is_silent, is_malformed] = [(); 5].map(|()| rarely());
        let [forgets, misreads] = [(); 2].map(|()| rarely());
        Behaviour {
            workload,
            rejects,
            rejects_after,
            is_late,
            is_silent,
            is_malformed,
            forgets,
            misreads,
            forwards: pick(&mut rng, [1.0, 1.0, 0.9, 0.5, 0.0]),
            max_attempts: pick(&mut rng, [1, 1, 2, 50]),
            forwards_all: rng.random_bool(0.3),
            notation: pick(
                &mut rng,
                [
                    Notation::Numbers,
                    Notation::Numbers,
                    Notation::Numbers,
                    Notation::Numbered,
                    Notation::Text,
                    Notation::Bits,
                ],
            ),
            counts: pick(
                &mut rng,
                [
                    Counts::ByCas,
                    Counts::ByCas,
                    Counts::ByWrite,
                    Counts::ByNode,
                    Counts::InDeltas,
                    Counts::InNamedDeltas,
                    Counts::InTotals,
                ],
            ),
            if_rejected: pick(
                &mut rng,
                [IfRejected::Retries, IfRejected::ReturnsError, IfRejected::Ignores],
            ),
            service: pick(&mut rng, ["seq-kv", "lin-kv"]),
            acknowledges_first: rng.random_bool(0.2),
            write_delay: pick(&mut rng, [0, 0, 5, 40]),
        }
    }
}

fn pick<T: Copy, const N: usize>(rng: &mut StdRng, from: [T; N]) -> T {
    from[rng.random_range(0..N)]
}
