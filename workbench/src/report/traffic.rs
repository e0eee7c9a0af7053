//! Message statistics of a run: counts by time and by network partition, and how broadcast values spread. They are
//! computed from the run's journal, which records every message.

use std::ops::AddAssign;

use world::endpoint::Endpoint;
use world::record::journal::Fate;
use world::record::message::MessageRef;
use world::record::propagation::Propagation;
use world::time::Time;
use world::workload::AnyWorkload;

use crate::output::run_info::RunInfo;
use crate::report::message_window::Volume;
use crate::report::ticks::round_up;

/// Counts of one kind of message event, by time interval.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Series {
    /// The count for each interval, from the start of the main phase.
    pub counts: Vec<u64>,
    /// The total count.
    pub total: u64,
}

/// A run's message statistics. They take little memory, even for a long run.
#[derive(Debug, Clone)]
pub struct Traffic {
    workload: AnyWorkload,
    /// The time of the last operation or message, whichever is later.
    pub end: Time,
    /// The length of each time interval, in seconds.
    pub stretch: f64,
    /// Messages sent. The copies that the network adds are not included.
    pub sent: Series,
    /// The number and total size of the messages sent in each interval.
    volumes: Vec<Volume>,
    /// Messages delivered.
    pub delivered: Series,
    /// Messages that a partition stopped, that the network lost, or whose receiver was down.
    pub dropped: Series,
    /// The number of messages sent before the main phase, such as `init`. The series above don't include them.
    pub set_up: u64,
    /// Messages that were still in flight when the run ended.
    pub under_way: u64,
    /// How many messages never arrived: in total, to or from clients, and between servers.
    /// Duplicates and set-up messages are included.
    pub undelivered: [u64; 3],
    /// How many copies the network added (`--duplicate`), grouped like `undelivered`.
    pub duplicates: [u64; 3],
    /// How many messages each partition dropped, by partition number.
    pub dropped_by: Vec<u64>,
    /// How broadcast values spread over the nodes.
    pub propagation: Propagation,
}

/// The most intervals that a plot can show.
const MAX_INTERVALS: f64 = 120.0;

impl Traffic {
    /// Creates empty statistics for the run that `info` describes.
    pub fn new(info: &RunInfo) -> Traffic {
        let stretch = round_up(info.end.seconds() / MAX_INTERVALS).max(0.1);
        Traffic {
            workload: info.workload,
            end: info.end,
            stretch,
            sent: Series::default(),
            volumes: vec![Volume::default(); stretches(info.end, stretch)],
            delivered: Series::default(),
            dropped: Series::default(),
            set_up: 0,
            under_way: 0,
            undelivered: [0; 3],
            duplicates: [0; 3],
            dropped_by: vec![0; info.partitions.len()],
            propagation: Propagation::new(info.nodes.count()),
        }
    }

    /// Adds a message of the run.
    pub fn count(&mut self, message: MessageRef) {
        for group in [0, if message.is_between_servers() { 2 } else { 1 }] {
            self.undelivered[group] += u64::from(message.delivered().is_none());
            self.duplicates[group] += u64::from(message.duplicate);
        }
        if message.sent < Time::ZERO {
            self.set_up += u64::from(!message.duplicate);
            return;
        }
        self.extend_to(message.fate.time().unwrap_or(message.sent));
        // An event at the very end of the run counts towards the last interval, instead of starting a new one.
        let last = self.volumes.len() - 1;
        let index = |at: Time| ((at.seconds() / self.stretch) as usize).min(last);
        if !message.duplicate {
            self.sent.add(index(message.sent));
        }
        self.volumes[index(message.sent)] += Volume::of(message.body);
        self.propagation.sent(message.src, message.dest, message.body.get());
        match message.fate {
            Fate::Delivered { at } => {
                self.delivered.add(index(at));
                self.propagation(message, at);
            }
            Fate::Dropped { at, partition } => {
                self.dropped.add(index(at));
                self.dropped_by.get_mut(partition).into_iter().for_each(|count| *count += 1);
            }
            Fate::Lost { at } => self.dropped.add(index(at)),
            Fate::Missed { at } => {
                self.dropped.add(index(at));
                if let Some(value) = self.added_value(message) {
                    self.propagation.issue(value, at);
                }
            }
            Fate::UnderWay => self.under_way += 1,
        }
    }

    /// Adds intervals up to `at`, because nodes may send messages long after the last operation.
    fn extend_to(&mut self, at: Time) {
        if at <= self.end {
            return;
        }
        self.end = at;
        while at.seconds() / self.stretch > MAX_INTERVALS {
            self.stretch *= 2.0;
            self.volumes = sums_of_pairs(&self.volumes);
            for series in [&mut self.sent, &mut self.delivered, &mut self.dropped] {
                series.counts = sums_of_pairs(&series.counts);
            }
        }
        self.volumes.resize(stretches(at, self.stretch), Volume::default());
    }

    /// Goes back in time from `at`, one interval at a time, and adds up the messages sent. Stops before the total
    /// exceeds `limit`, and returns the time reached.
    pub(super) fn shortly_before(&self, at: Time, limit: Volume) -> Time {
        let index = ((at.seconds() / self.stretch) as usize).min(self.volumes.len() - 1);
        let volumes = self.volumes[..=index].iter().enumerate().rev();
        let sums = volumes.scan(Volume::default(), |sum, (index, volume)| {
            *sum += *volume;
            sum.fits(limit).then_some(index)
        });
        sums.last()
            .map_or(at, |first| Time::from_millis((first as f64 * self.stretch * 1e3) as i64))
    }

    /// If `message` is a client's request to add a value, such as `broadcast`, returns that value.
    fn added_value(&self, message: MessageRef) -> Option<usize> {
        let Endpoint::Client(_) = message.src else { return None };
        self.workload.values()?.value_in(message.body)
    }

    /// Records which values a delivered message carried. The journal orders messages by arrival
    /// time, as [`Propagation`] requires.
    fn propagation(&mut self, message: MessageRef, at: Time) {
        match (message.src, message.dest) {
            (Endpoint::Client(_), Endpoint::Node(node)) => {
                if let Some(value) = self.added_value(message) {
                    self.propagation.broadcast(value, node, at);
                }
            }
            (_, Endpoint::Node(node)) if self.propagation.values() > 0 => {
                self.propagation.delivered(message.src, message.body.get(), node, at);
            }
            _ => {}
        }
    }
}

/// The number of intervals before `end`, at least one.
pub(super) fn stretches(end: Time, stretch: f64) -> usize {
    ((end.seconds() / stretch - 1e-6).ceil() as usize).max(1)
}

/// The totals of intervals that are twice as long.
fn sums_of_pairs<T: Copy + Default + AddAssign>(totals: &[T]) -> Vec<T> {
    let mut sums = vec![T::default(); totals.len().div_ceil(2)];
    for (index, total) in totals.iter().enumerate() {
        sums[index / 2] += *total;
    }
    sums
}

impl Series {
    fn add(&mut self, index: usize) {
        if self.counts.len() <= index {
            self.counts.resize(index + 1, 0);
        }
        self.counts[index] += 1;
        self.total += 1;
    }
}
