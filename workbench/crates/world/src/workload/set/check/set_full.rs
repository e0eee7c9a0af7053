//! The set-full checker: classifies each value added to a set as stable, lost or never read.
//!
//! A value is *known* once a node acknowledges adding it, or a read returns it. The successful read that started last
//! decides the value's outcome. (Reads that completed before a client sent the value don't count.)
//!
//! - *Stable*: that read contains the value.
//! - *Lost*: that read omits the value, and started after the value was known.
//! - *Never read*: any other case.
//!
//! A stable value is also *stale* if it is missing from a read that started at least 1 ms after the value was known.
//!
//! ```text
//!   0 ms  add 0, 1 and 2: ok     value 0: stable
//! 100 ms  read: [0, 2]           value 1: stable, but stale, with a latency of 100 ms
//! 200 ms  read: [0, 1]           value 2: lost
//! 300 ms  add 3: ok              value 3: never read
//! ```
//!
//! The history is invalid if any value is lost. If every value is "never read", the verdict is unknown. Otherwise the
//! history is valid. Stale reads are allowed: the set only has to be eventually consistent.
//!
//! The checker treats the cluster as one set, and ignores which node served a read. So a value can be stable although
//! some node never received it; the `incomplete` module finds those values.
//!
//! For each value, the checker needs the last read that contains it and the last read that omits it. One backward pass
//! over the reads covers all values. The values are stored in bit sets, so one bitwise operation handles many values.
//!
//! The rules follow Jepsen's `jepsen.checker/set-full`, which Maelstrom uses for the `broadcast` and `g-set` workloads.

use fixedbitset::FixedBitSet;

use crate::checker::{Quantiles, Verdict, quantiles};
use crate::record::history::{Event, History, Kind, Value};
use crate::record::value_set::ValueSet;

/// How many stale values are described in detail.
const WORST: usize = 8;

/// How the checker classifies a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// From some moment on, every read contained the value.
    Stable,
    /// The value was known, but from some moment on, no read contained it.
    Lost,
    /// The reads don't show whether the value was stable or lost.
    NeverRead,
}

/// A value and its outcome. Events are identified by their index in the history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Element {
    /// The value. Clients add the values 0, 1, 2, … in that order.
    pub value: usize,
    /// The value's outcome.
    pub outcome: Outcome,
    /// How long a stable value took to appear, or how long a lost value survived. `None` for a never-read value.
    ///
    /// The latency is measured in milliseconds, starting at `known`. It ends at `last_absent` for a stable value, and
    /// at `last_present` for a lost value. It is zero if there is no such read after `known`.
    pub latency: Option<u64>,
    /// The first event that proved the value was in the set: an acknowledgement or a read.
    pub known: Option<usize>,
    /// The invocation of the latest read that contained the value.
    pub last_present: Option<usize>,
    /// The invocation of the latest read that omitted the value.
    pub last_absent: Option<usize>,
}

impl Element {
    /// Whether a read missed the value after it was known, although later reads contained it.
    pub fn is_stale(&self) -> bool {
        self.outcome == Outcome::Stable && self.latency > Some(0)
    }
}

/// A stale value with the events that prove it.
#[derive(Debug, Clone, PartialEq)]
pub struct StaleElement {
    /// The value.
    pub value: usize,
    /// From `known` to `last_absent`, in whole milliseconds.
    pub latency: u64,
    /// The first event that proved the value was in the set.
    pub known: Event,
    /// The invocation of the latest read that omitted the value.
    pub last_absent: Event,
}

/// The results of the set-full checker.
#[derive(Debug, Clone, PartialEq)]
pub struct SetFullResults {
    /// Invalid if a value is lost, unknown if none is stable.
    pub verdict: Verdict,
    /// Every value, in the order in which clients added them.
    pub elements: Vec<Element>,
    /// The stale values with the longest latencies, the longest first.
    pub worst_stale: Vec<StaleElement>,
    /// The latencies of the stable values, if there are any.
    pub stable_latencies: Option<Quantiles>,
    /// The latencies of the lost values, if there are any.
    pub lost_latencies: Option<Quantiles>,
}

impl SetFullResults {
    /// The values with this outcome, in ascending order.
    pub fn with(&self, outcome: Outcome) -> Vec<usize> {
        let elements = self.elements.iter();
        elements.filter(|element| element.outcome == outcome).map(|element| element.value).collect()
    }

    /// The stale values, in ascending order.
    pub fn stale(&self) -> Vec<usize> {
        let elements = self.elements.iter();
        elements.filter(|element| element.is_stale()).map(|element| element.value).collect()
    }
}

/// Classifies each added value. `add` is the name of the operation that adds a value, such as `broadcast`.
pub fn check(history: &History, add: &str) -> SetFullResults {
    let elements = elements(history, add);
    let latencies = |outcome| {
        let elements = elements.iter().filter(|element| element.outcome == outcome);
        quantiles(elements.filter_map(|element| element.latency).collect())
    };
    let (stable_latencies, lost_latencies) = (latencies(Outcome::Stable), latencies(Outcome::Lost));
    let verdict = match (lost_latencies, stable_latencies) {
        (Some(_), _) => Verdict::Invalid,
        (None, None) => Verdict::Unknown,
        (None, Some(_)) => Verdict::Valid,
    };
    SetFullResults {
        verdict,
        worst_stale: worst_stale(history, &elements),
        elements,
        stable_latencies,
        lost_latencies,
    }
}

struct Read<'a> {
    invoked: usize,
    completed: usize,
    /// How many adds were invoked before the read completed. The read says nothing about values that were added later.
    eligible: usize,
    elements: &'a ValueSet,
}

fn elements(history: &History, add: &str) -> Vec<Element> {
    let mut adds = vec![];
    let mut known = vec![];
    for (_, invocation, completion) in history.pairs() {
        if invocation.f == add {
            adds.push(invocation.index);
            let acknowledged = completion.filter(|event| event.kind == Kind::Ok);
            known.push(acknowledged.map(|event| event.index));
        }
    }

    let mut reads: Vec<Read> = ok_reads(history, &adds).collect();
    let mut last_present = vec![None; adds.len()];
    let mut last_absent = vec![None; adds.len()];
    let mut never_present = all(adds.len());
    let mut never_absent = all(adds.len());
    // `reads` is sorted by invocation, so this visits the latest first.
    for read in reads.iter().rev() {
        take(&mut never_present, read, true, |value| {
            last_present[value] = Some(read.invoked);
        });
        take(&mut never_absent, read, false, |value| {
            last_absent[value] = Some(read.invoked);
        });
    }

    reads.sort_by_key(|read| read.completed);
    let mut unseen = all(adds.len());
    for read in &reads {
        take(&mut unseen, read, true, |value| {
            let known: &mut Option<usize> = &mut known[value];
            *known = Some(known.map_or(read.completed, |at| at.min(read.completed)));
        });
    }

    (0..adds.len())
        .map(|value| judge(history, value, known[value], last_present[value], last_absent[value]))
        .collect()
}

fn ok_reads<'a>(history: &'a History, adds: &[usize]) -> impl Iterator<Item = Read<'a>> {
    history.pairs().filter_map(|(_, invocation, completion)| {
        let completion = completion.filter(|event| event.kind == Kind::Ok)?;
        match &completion.value {
            Value::Set(elements) if invocation.f == "read" => Some(Read {
                invoked: invocation.index,
                completed: completion.index,
                eligible: adds.partition_point(|&invoked| invoked < completion.index),
                elements,
            }),
            _ => None,
        }
    })
}

fn all(length: usize) -> FixedBitSet {
    let mut all = FixedBitSet::with_capacity(length);
    all.insert_range(..);
    all
}

/// Removes values from `waiting`, and calls `found` with each one. If `present` is true, it removes the values that the
/// read contains. Otherwise, it removes the values that the read omits. It ignores values added after the read ended.
fn take(waiting: &mut FixedBitSet, read: &Read, present: bool, mut found: impl FnMut(usize)) {
    const BITS: usize = usize::BITS as usize;
    let contained = read.elements.issued().as_slice();
    let words = waiting.as_mut_slice().iter_mut();
    for (index, waiting) in words.take(read.eligible.div_ceil(BITS)).enumerate() {
        let contained = contained.get(index).copied().unwrap_or(0);
        let eligible = match read.eligible - index * BITS {
            count @ 0..BITS => (1 << count) - 1,
            _ => usize::MAX,
        };
        let matching = if present { contained } else { !contained };
        let mut taken = *waiting & matching & eligible;
        *waiting &= !taken;
        while taken != 0 {
            found(index * BITS + taken.trailing_zeros() as usize);
            taken &= taken - 1;
        }
    }
}

fn judge(
    history: &History,
    value: usize,
    known: Option<usize>,
    last_present: Option<usize>,
    last_absent: Option<usize>,
) -> Element {
    let since_known = |event: Option<usize>| {
        let (Some(event), Some(known)) = (event, known) else {
            return 0;
        };
        let latency = history.events()[event].time.since(history.events()[known].time);
        u64::try_from(latency.as_millis()).unwrap_or(u64::MAX)
    };
    // `None` is less than every `Some`, so a read that doesn't exist compares as earlier than every real read.
    let (outcome, latency) = if last_present > last_absent {
        (Outcome::Stable, Some(since_known(last_absent)))
    } else if known.is_some() && last_absent > last_present && last_absent > known {
        (Outcome::Lost, Some(since_known(last_present)))
    } else {
        (Outcome::NeverRead, None)
    };
    Element { value, outcome, latency, known, last_present, last_absent }
}

/// The stale values with the longest latencies. If latencies are equal, the newer value comes first, as in Jepsen.
fn worst_stale(history: &History, elements: &[Element]) -> Vec<StaleElement> {
    let mut stale: Vec<&Element> = elements.iter().filter(|e| e.is_stale()).collect();
    stale.sort_by_key(|element| (element.latency, element.value));
    let describe = |element: &&Element| {
        Some(StaleElement {
            value: element.value,
            latency: element.latency?,
            known: history.events()[element.known?].clone(),
            last_absent: history.events()[element.last_absent?].clone(),
        })
    };
    stale.iter().rev().filter_map(describe).take(WORST).collect()
}
