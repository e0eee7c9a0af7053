//! Maps time to the x axis. The axis is to scale, except that moments with several events are widened.
//!
//! In a simulation without latency, messages are *instantaneous*: they arrive at the moment they are sent. A whole
//! chain of messages can then happen at one moment. Such a moment is divided into *steps*, with each effect in a later
//! step than its cause. Within a step, *slots* keep events from overlapping.

use std::collections::{BTreeMap, BTreeSet};

use world::compact::IndexMap;
use world::endpoint::Endpoint;
use world::record::journal::Fate;
use world::time::Time;

use super::selection::{DiagramMessage, Direction, Selection};

/// The distance between two slots of a step.
const SLOT: f64 = 20.0;
/// How far the arrow of an instantaneous message slants to the right. Without a slant, the arrow would be vertical.
const SLANT: f64 = 44.0;
const SLANT_ALONE: f64 = 20.0;
/// The distance between two steps.
const STEP: f64 = 19.0;
/// The padding inside a widened moment. A moment with little content uses `EDGE_NARROW` instead.
const EDGE: f64 = 15.0;
const EDGE_NARROW: f64 = 9.0;
/// The minimum width of the whole axis.
const WHOLE: f64 = 860.0;
/// Some width is reserved for the gaps around moments: `LEAST_EACH` per gap, up to a total of `LEAST`.
const LEAST: f64 = 300.0;
const LEAST_EACH: f64 = 80.0;

pub struct Moments {
    from: Time,
    to: Time,
    /// SVG units per nanosecond.
    scale: f64,
    moments: BTreeMap<Time, Moment>,
}

#[derive(Default)]
struct Moment {
    /// Where each message starts or ends within the moment, by message index.
    starts: BTreeMap<usize, Position>,
    ends: BTreeMap<usize, Position>,
    /// The offset of each step from the moment's left edge.
    steps: Vec<f64>,
    slot: f64,
    slant: f64,
    width: f64,
}

/// A position within a moment. Steps follow causal order, and slots separate the events of one step.
#[derive(Clone, Copy)]
struct Position {
    step: usize,
    slot: usize,
    /// Whether this is the arrival of a message that was sent in the same step.
    slanted: bool,
}

impl Moments {
    pub fn new(selection: &Selection) -> Moments {
        let mut moments = BTreeMap::<Time, Moment>::new();
        for time in times(selection) {
            moments.insert(time, Moment::new(time, selection));
        }
        let mut wide: f64 = moments.values().map(|moment| moment.width).sum();
        let (from, to) = (selection.window.from, selection.window.to);
        let length = (to.nanos() - from.nanos()).max(1) as f64;
        let least = LEAST.min(LEAST_EACH * (moments.len() + 1) as f64);
        // If all messages are instantaneous, no arrows run between moments. Use the spare width to widen the moments.
        let spare = WHOLE - least - wide;
        if wide > 0.0 && spare > 0.0 && selection.messages.iter().all(DiagramMessage::is_instant) {
            moments.values_mut().for_each(|moment| moment.stretch(1.0 + spare / wide));
            wide += spare;
        }
        Moments { from, to, scale: (WHOLE - wide).max(least) / length, moments }
    }

    /// The offset at which the moment `time` starts, measured from the window's left edge.
    pub fn begin(&self, time: Time) -> f64 {
        let before: f64 = self.moments.range(..time).map(|(_, moment)| moment.width).sum();
        (time.nanos() - self.from.nanos()) as f64 * self.scale + before
    }

    /// The offset at which the moment `time` ends. A moment's start and end differ only if the moment is widened.
    pub fn end(&self, time: Time) -> f64 {
        self.begin(time) + self.moments.get(&time).map_or(0.0, |moment| moment.width)
    }

    pub fn width(&self) -> f64 {
        self.end(self.to)
    }

    /// SVG units per nanosecond, where time is to scale.
    pub fn scale(&self) -> f64 {
        self.scale
    }

    pub fn wide(&self) -> impl Iterator<Item = Time> {
        self.moments.iter().filter(|(_, moment)| moment.width > 0.0).map(|(&time, _)| time)
    }

    /// The offset at which message `index` starts. The message must have been sent within the window.
    pub fn start_of(&self, index: usize, sent: Time) -> f64 {
        self.begin(sent) + self.moments.get(&sent).map_or(0.0, |moment| moment.start(index))
    }

    /// The offset at which message `index` arrives, is dropped or is lost.
    pub fn end_of(&self, index: usize, ended: Time) -> f64 {
        self.begin(ended) + self.moments.get(&ended).map_or(0.0, |moment| moment.end(index))
    }
}

fn times(selection: &Selection) -> BTreeSet<Time> {
    let ends = selection.messages.iter().filter_map(|message| message.fate.time());
    let starts = selection.messages.iter().map(|message| message.sent);
    starts.chain(ends).filter(|time| selection.window.covers(time)).collect()
}

impl Moment {
    fn new(time: Time, selection: &Selection) -> Moment {
        let mut moment = Moment { slot: SLOT, ..Moment::default() };
        // Messages that have arrived at this moment, and the step of each.
        let mut arrived: Vec<(usize, &DiagramMessage)> = vec![];
        let mut slots = Slots::default();
        for (index, message) in selection.messages.iter().enumerate() {
            if message.fate.time() == Some(time) && message.sent != time {
                let is_delivered = matches!(message.fate, Fate::Delivered { .. });
                let link = is_delivered.then(|| (message.sender(), message.receiver()));
                let slot = slots.take(0, link);
                moment.ends.insert(index, Position { step: 0, slot, slanted: false });
                if is_delivered {
                    arrived.push((0, message));
                }
            }
        }
        for (index, message) in selection.messages.iter().enumerate() {
            if message.sent != time {
                continue;
            }
            let earlier = cause(message, &arrived).or(moment.step_before(message, selection));
            let step = earlier.map_or(0, |step| step + 1);
            let position = Position { step, slot: 0, slanted: false };
            moment.starts.insert(index, position);
            if message.is_instant() {
                moment
                    .ends
                    .insert(index, Position { slanted: message.is_between_servers(), ..position });
                if matches!(message.fate, Fate::Delivered { .. }) {
                    arrived.push((step, message));
                }
            }
        }
        moment.take_slots(selection, slots);
        moment.measure();
        moment
    }

    /// If a client's `request` had to wait, the last step in which its node has sent a message so far.
    fn step_before(&self, request: &DiagramMessage, selection: &Selection) -> Option<usize> {
        selection.order.predecessor(request.id)?;
        let starts = self.starts.iter();
        let own = starts.filter(|(index, _)| selection.messages[**index].src == request.dest);
        own.map(|(_, position)| position.step).max()
    }

    /// Assigns a slot to each message sent at this moment. Slanted arrows in one step never share a slot, even if their
    /// senders differ. These arrows cross other nodes' lifelines, so they could otherwise overlap.
    fn take_slots(&mut self, selection: &Selection, mut slots: Slots) {
        let mut order: Vec<usize> = self.starts.keys().copied().collect();
        order.sort_by_key(|&index| selection.messages[index].sender());
        // For each step, the last slot that was taken, and its sender.
        let mut side_by_side = IndexMap::<usize, (usize, Endpoint)>::default();
        for index in order {
            let Some(&start) = self.starts.get(&index) else { continue };
            let message = &selection.messages[index];
            let node = message.sender();
            let end = self.ends.get(&index).filter(|end| end.slanted);
            let slot = match (end, side_by_side.get(&start.step)) {
                (None, _) | (_, None) => slots.begin(start.step, node, message.receiver()),
                (Some(_), Some(&(last, whose))) => last + if whose == node { 1 } else { 2 },
            };
            if end.is_some() {
                side_by_side.insert(start.step, (slot, node));
            }
            self.starts.insert(index, Position { slot, ..start });
            self.ends.entry(index).and_modify(|end| end.slot = slot);
        }
    }

    /// Computes each step's offset and the moment's width. The width is zero if the moment has only one event.
    fn measure(&mut self) {
        // If the moment has only one message, a smaller slant is enough.
        let alone = self.starts.len() == 1 && self.ends.values().all(|end| end.slanted);
        self.slant = if alone { SLANT_ALONE } else { SLANT };
        let positions = || self.starts.values().chain(self.ends.values());
        let last = positions().map(|position| position.step).max().unwrap_or_default();
        let mut x = 0.0;
        for step in 0..=last {
            self.steps.push(x);
            let here = positions().filter(|position| position.step == step);
            let reach = here.map(|position| position.slot as f64 * SLOT + self.slant_of(position));
            x += reach.fold(0.0, f64::max) + STEP;
        }
        let within = x - STEP;
        if within > 0.0 {
            let edge = if within > 2.0 * SLANT { EDGE } else { EDGE_NARROW };
            self.steps.iter_mut().for_each(|step| *step += edge);
            self.width = within + 2.0 * edge;
        }
    }

    fn stretch(&mut self, factor: f64) {
        let lengths = [&mut self.slot, &mut self.slant, &mut self.width];
        lengths.into_iter().chain(&mut self.steps).for_each(|length| *length *= factor);
    }

    fn slant_of(&self, position: &Position) -> f64 {
        if position.slanted { self.slant } else { 0.0 }
    }

    fn start(&self, index: usize) -> f64 {
        self.starts.get(&index).map_or(0.0, |position| self.offset(position))
    }

    fn end(&self, index: usize) -> f64 {
        self.ends.get(&index).map_or(0.0, |position| self.offset(position))
    }

    fn offset(&self, position: &Position) -> f64 {
        self.steps[position.step] + position.slot as f64 * self.slot + self.slant_of(position)
    }
}

/// Guesses which of the `arrived` messages caused `message`, and returns the step of that cause.
///
/// A client's request has no cause, and a reply is caused by its request. For any other message, the cause is the first
/// message that arrived at its sender. If `message` carries broadcast values, the cause must carry one of them too.
fn cause(message: &DiagramMessage, arrived: &[(usize, &DiagramMessage)]) -> Option<usize> {
    if matches!(message.part, Direction::Request(_)) {
        return None;
    }
    let node = message.sender();
    let shares =
        |other: &DiagramMessage| message.values.iter().any(|value| other.values.contains(value));
    let may_be = |other: &DiagramMessage| match () {
        () if matches!(other.part, Direction::Answer(_)) || other.receiver() != node => false,
        () if message.is_answer() => message.answers(other),
        () => shares(other) || message.values.is_empty(),
    };
    arrived.iter().filter(|(_, other)| may_be(other)).map(|&(step, _)| step).min()
}

/// The number of slots in use for each step and link. A link is a sender and a receiver.
/// For the end of an undelivered message, the link is `None`.
#[derive(Default)]
struct Slots(BTreeMap<(usize, Option<(Endpoint, Endpoint)>), usize>);

impl Slots {
    fn take(&mut self, step: usize, link: Option<(Endpoint, Endpoint)>) -> usize {
        let taken = self.0.entry((step, link)).or_default();
        *taken += 1;
        *taken - 1
    }

    /// Takes a slot for the start of a message. Messages to or from a client get a node's first slots.
    /// Such a message has `from == to`, because it is drawn on the node's lifeline.
    fn begin(&mut self, step: usize, from: Endpoint, to: Endpoint) -> usize {
        let still = self.0.get(&(step, Some((from, from)))).copied().unwrap_or_default();
        let behind = if from == to { 0 } else { still };
        behind + self.take(step, Some((from, to)))
    }
}
