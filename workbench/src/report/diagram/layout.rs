//! Computes the position of everything in a diagram, in SVG units. A *lane* is the lifeline of a node or service, and a
//! *wall* is the dashed line between two lanes that a partition separates. The *window* is the time interval that the
//! diagram shows.

use world::endpoint::Endpoint;
use world::record::journal::Fate;
use world::record::outages::Outage;
use world::record::partitions::PartitionRecord;
use world::time::Time;

use super::lanes::Lanes;
use super::moments::Moments;
use super::selection::{DiagramMessage, Direction, Selection};
use super::text::headline;
use crate::report::violation::NodeEvent;

/// The approximate width of one character of a lane's name. Names appear on both sides of the window.
const NAME: f64 = 8.0;
/// The window's left edge, if names are short.
const LEFT: f64 = 58.0;
/// The margin to the right of the window, if names are short.
const RIGHT: f64 = 42.0;
/// The height of a headline row, and of the row of partition labels.
pub const HEADLINE: f64 = 17.0;
/// The distance from the top of the lifeline area to the first lifeline.
const FIRST: f64 = 36.0;
/// If a dropped message meets no wall, its line stops this far from the receiver's lifeline.
const GATE_WIDTH: f64 = 15.0;
/// The minimum width of an outage's bar, so that even an instant restart is visible.
const MIN_OUTAGE_WIDTH: f64 = 4.0;

/// A diagram's geometry, ready to be written as SVG.
pub struct Layout<'a> {
    pub selection: Selection<'a>,
    pub lanes: Lanes<'a>,
    pub moments: Moments,
    /// The shape of each selected message.
    pub shapes: Vec<Shape>,
    /// The partitions that are active during the window.
    pub bands: Vec<Band<'a>>,
    /// The width of the longest name.
    names: f64,
    pub top: f64,
    /// The distance between lifelines.
    gap: f64,
}

#[derive(Debug, Clone, Copy)]
pub enum Shape {
    /// A client's request arrives at this point.
    Request(Point),
    /// A node replies to a client at this point.
    Answer(Point),
    /// A line between two points.
    Line { from: Point, to: Point, end: End },
}

/// Where a message's line ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// At its receiver.
    Delivered,
    /// At a partition's wall.
    Dropped,
    /// Halfway, because the network lost the message.
    Lost,
    /// At a receiver that is down.
    Missed,
    /// At the edge of the picture.
    Edge,
}

/// A point, measured from the top left corner.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Point {
    pub x: f64,
    pub y: f64,
}

/// A partition, and the horizontal range of the picture in which it is active.
pub struct Band<'a> {
    pub partition: &'a PartitionRecord,
    pub left: f64,
    pub right: f64,
    /// The y coordinates of its walls.
    pub walls: Vec<f64>,
}

impl<'a> Layout<'a> {
    pub fn new(selection: Selection<'a>) -> Layout<'a> {
        let (from, to) = (selection.window.from, selection.window.to);
        let is_in_force = |partition: &&PartitionRecord| {
            partition.from <= to && partition.until.is_none_or(|until| until >= from)
        };
        let info = &selection.message_window.info;
        let partitions: Vec<_> = info.partitions.iter().filter(is_in_force).collect();
        let lanes = Lanes::new(&info.nodes, &selection.nodes, &selection.services, &partitions);
        let gap = match lanes.count() {
            0..=6 => 72.0,
            7..=10 => 56.0,
            _ => 40.0,
        };
        let names = lanes.names().map(str::len).max().unwrap_or_default() as f64 * NAME;
        let moments = Moments::new(&selection);
        let rows = headline(&selection).len() + usize::from(!partitions.is_empty());
        let top = 12.0 + rows as f64 * HEADLINE;
        let (shapes, bands) = (vec![], vec![]);
        let mut layout = Layout { selection, lanes, moments, shapes, bands, names, top, gap };
        layout.bands = partitions.into_iter().map(|partition| layout.band(partition)).collect();
        let messages = layout.selection.messages.iter().enumerate();
        layout.shapes = messages.map(|(index, message)| layout.shape(index, message)).collect();
        layout
    }

    pub fn width(&self) -> f64 {
        self.right() + RIGHT.max(10.0 + self.names)
    }

    pub fn left(&self) -> f64 {
        LEFT.max(26.0 + self.names)
    }

    pub fn right(&self) -> f64 {
        self.left() + self.moments.width()
    }

    pub fn bottom(&self) -> f64 {
        self.row(self.lanes.count().saturating_sub(1)) + 30.0
    }

    /// The y coordinate of a lane.
    pub fn row(&self, lane: usize) -> f64 {
        self.top + FIRST + lane as f64 * self.gap
    }

    /// The x coordinate at which an instant starts. An instant with several events is drawn with some width.
    pub fn begin(&self, time: Time) -> f64 {
        self.left() + self.moments.begin(time)
    }

    /// The x coordinate at which an instant ends.
    pub fn end(&self, time: Time) -> f64 {
        self.left() + self.moments.end(time)
    }

    /// The outages (kills and pauses) in the window. Each comes with the two ends of its bar on the node's lifeline.
    pub fn outages(&self) -> impl Iterator<Item = (&Outage, Point, Point)> {
        let (info, window) = (&self.selection.message_window.info, self.selection.window);
        let shown = info.outages.iter().filter(move |outage| outage.meets(window.from, window.to));
        shown.filter_map(move |outage| {
            let y = self.row(self.lanes.lane(info.nodes.endpoint(&outage.node)?)?);
            let until = outage.until.filter(|until| *until <= window.to);
            let left = self.begin(outage.from.max(window.from));
            let right = until.map_or(self.right(), |until| self.begin(until));
            Some((outage, Point { x: left, y }, Point { x: right.max(left + MIN_OUTAGE_WIDTH), y }))
        })
    }

    /// The position and label of each node event: a crash, or a conflicting claim such as a second leader for a term.
    pub fn node_events(&self) -> Vec<(Point, String)> {
        let message_window = self.selection.message_window;
        let events = message_window
            .node_events()
            .into_iter()
            .filter(|event| self.selection.window.covers(&event.at));
        let placed = events.filter_map(|NodeEvent { node, at, action }| {
            let point =
                Point { x: self.end(at), y: self.row(self.lanes.lane(Endpoint::Node(node))?) };
            Some((point, format!("{} {action} at {at}", &message_window.info.nodes[node])))
        });
        placed.collect()
    }

    fn row_of(&self, end: Endpoint) -> f64 {
        self.row(self.lanes.lane(end).unwrap_or_default())
    }

    fn band(&self, partition: &'a PartitionRecord) -> Band<'a> {
        let window = self.selection.window;
        let left =
            if partition.from < window.from { self.left() } else { self.begin(partition.from) };
        let right = match partition.until {
            Some(until) if until <= window.to => self.healed(partition, until).max(left),
            _ => self.right(),
        };
        let walls = self.lanes.walls(partition);
        let walls = walls.into_iter().map(|lane| self.row(lane) + self.gap / 2.0).collect();
        Band { partition, left, right, walls }
    }

    /// The right edge of a partition's band. The band extends to cover any messages dropped at the instant of healing.
    fn healed(&self, partition: &PartitionRecord, until: Time) -> f64 {
        let dropped = Fate::Dropped { at: until, partition: partition.number };
        let messages = self.selection.messages.iter().enumerate();
        let last = messages.filter(|(_, message)| message.fate == dropped);
        let ends = last.map(|(index, _)| self.left() + self.moments.end_of(index, until));
        ends.fold(self.begin(until), f64::max)
    }

    fn shape(&self, index: usize, message: &DiagramMessage) -> Shape {
        let start = || self.left() + self.moments.start_of(index, message.sent);
        let (source, target) = match message.part {
            Direction::Request(end) => {
                return Shape::Request(Point { x: start(), y: self.row_of(end) });
            }
            Direction::Answer(end) => {
                return Shape::Answer(Point { x: start(), y: self.row_of(end) });
            }
            Direction::Forward { from, to } | Direction::Reply { from, to } => {
                (self.row_of(from), self.row_of(to))
            }
        };
        let (y, end) = match message.fate {
            Fate::Delivered { .. } => (target, End::Delivered),
            Fate::Dropped { partition: number, .. } => {
                (self.stop(number, source, target), End::Dropped)
            }
            Fate::Lost { .. } => (f64::midpoint(source, target), End::Lost),
            Fate::Missed { .. } => (target, End::Missed),
            Fate::UnderWay => (f64::midpoint(source, target), End::Edge),
        };
        let window = self.selection.window;
        let ended = message.fate.time().unwrap_or(window.to);
        // If the message crosses an edge of the window, interpolate its y coordinate at that edge.
        let length = (ended.nanos() - message.sent.nanos()).max(1) as f64;
        let height = |time: Time| {
            source + (y - source) * (time.nanos() - message.sent.nanos()) as f64 / length
        };
        let from = if message.sent < window.from {
            Point { x: self.left(), y: height(window.from) }
        } else {
            Point { x: start(), y: source }
        };
        if ended > window.to || end == End::Edge {
            let to =
                Point { x: self.right(), y: if end == End::Edge { y } else { height(window.to) } };
            return Shape::Line { from, to, end: End::Edge };
        }
        let x = self.left() + self.moments.end_of(index, ended);
        Shape::Line { from, to: Point { x, y }, end }
    }

    /// The y coordinate at which a dropped message ends: at the first wall in its way, or just before its receiver.
    fn stop(&self, number: usize, source: f64, target: f64) -> f64 {
        let walls = self.bands.iter().filter(|band| band.partition.number == number);
        let walls = walls.flat_map(|band| band.walls.iter().copied());
        let between = walls.filter(|wall| (wall - source) * (wall - target) < 0.0);
        let near = |one: &f64, other: &f64| (one - source).abs().total_cmp(&(other - source).abs());
        between.min_by(near).unwrap_or(target - GATE_WIDTH * (target - source).signum())
    }
}
