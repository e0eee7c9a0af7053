//! A diagram's legend. It explains only the symbols that the diagram uses.

use std::borrow::Cow;

use world::endpoint::Endpoint;
use world::record::outages::OutageKind;

use super::layout::{End, Layout, Shape};
use super::selection::{DiagramMessage, Direction};

/// A symbol that may appear in a diagram. The legend lists them in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sign {
    /// A ring around the value in a client's request. The field is the operation's name, such as `broadcast`.
    Value(&'static str),
    /// A small square.
    Request,
    /// A short dotted arrow upwards.
    Answer,
    /// An arrow.
    Message,
    /// An arrow labelled with the message's type. Used instead of `Message` if the workload has no broadcast values.
    Typed,
    /// A thin dotted arrow.
    Reply,
    /// A reply from a service, drawn like `Reply`.
    ServiceReply,
    /// A dashed line that ends in a cross.
    Dropped,
    /// A line of dashes and dots that ends in an open circle.
    Lost,
    /// A dashed line that ends in a cross on a lifeline.
    Missed,
    /// An arrow with two heads.
    Duplicate,
    /// An arrow's line without a head.
    Edge,
    /// A shaded band with a wall: a dashed line between the two sides of a partition.
    Walled,
    /// A shaded band without a wall.
    Unwalled,
    /// A bar on a lifeline.
    Outage(OutageKind),
    /// Shading that marks a single instant. The diagram widens such an instant to show the order of its events.
    Wide,
}

/// The symbols that appear in a diagram, in the legend's order.
pub fn signs(layout: &Layout) -> Vec<Sign> {
    let has_values = layout.selection.message_window.info.workload.values().is_some();
    let mut signs = vec![];
    for (message, shape) in layout.selection.messages.iter().zip(&layout.shapes) {
        let (first, second) = of(message, shape);
        signs.push(if first == Sign::Message && !has_values { Sign::Typed } else { first });
        signs.extend(second);
    }
    let bands = layout.bands.iter().filter(|band| !band.partition.blocked.is_empty());
    signs.extend(
        bands.map(|band| if band.walls.is_empty() { Sign::Unwalled } else { Sign::Walled }),
    );
    signs.extend(layout.moments.wide().next().map(|_| Sign::Wide));
    signs.extend(layout.outages().map(|(outage, ..)| Sign::Outage(outage.kind)));
    signs.sort();
    signs.dedup();
    signs
}

/// The symbols for a message. Only a duplicate, or a message cut off at the picture's edge, has a second symbol.
pub fn of(message: &DiagramMessage, shape: &Shape) -> (Sign, Option<Sign>) {
    match shape {
        Shape::Request(_) => (message.hands_over.map_or(Sign::Request, Sign::Value), None),
        Shape::Answer(_) => (Sign::Answer, None),
        Shape::Line { end: End::Dropped, .. } => (Sign::Dropped, None),
        Shape::Line { end: End::Lost, .. } => (Sign::Lost, None),
        Shape::Line { end: End::Missed, .. } => (Sign::Missed, None),
        Shape::Line { end, .. } => {
            let first = match message.part {
                Direction::Reply { from: Endpoint::Service(_), .. } => Sign::ServiceReply,
                Direction::Reply { .. } => Sign::Reply,
                _ => Sign::Message,
            };
            let second = match end {
                End::Edge => Some(Sign::Edge),
                _ => message.duplicate.then_some(Sign::Duplicate),
            };
            (first, second)
        }
    }
}

impl Sign {
    pub fn meaning(self) -> Cow<'static, str> {
        Cow::Borrowed(match self {
            Sign::Value(f) => return Cow::Owned(format!("a client {f}s a value")),
            Sign::Request => "a client's request",
            Sign::Answer => "the reply to it",
            Sign::Message => "a message, with the values it carries",
            Sign::Typed => "a message, with its type",
            Sign::Reply => "a reply, such as an acknowledgement",
            Sign::ServiceReply => "a service's reply",
            Sign::Dropped => "dropped by a partition, with its receiver",
            Sign::Lost => "lost by the network",
            Sign::Missed => "its receiver is down",
            Sign::Outage(OutageKind::Killed) => "down: killed, and not yet restarted",
            Sign::Outage(OutageKind::Paused) => "paused: messages wait for it",
            Sign::Outage(OutageKind::Destroyed) => "removed from the cluster, and destroyed",
            Sign::Duplicate => "the same message, arriving again",
            Sign::Edge => "in flight at the edge of the picture",
            Sign::Walled => "a partition: no message crosses the dashed line",
            Sign::Unwalled => "a partition: some nodes don't receive from others",
            Sign::Wide => "one moment, drawn wide to show the order",
        })
    }

    pub fn class(self) -> &'static str {
        match self {
            Sign::Value(_) | Sign::Request => "request",
            Sign::Answer => "answer",
            Sign::Reply | Sign::ServiceReply => "reply",
            Sign::Dropped | Sign::Missed => "dropped",
            Sign::Lost => "lost",
            Sign::Message | Sign::Typed | Sign::Duplicate | Sign::Edge => "message",
            Sign::Walled | Sign::Unwalled | Sign::Outage(_) | Sign::Wide => "ground",
        }
    }
}

/// The distance from a legend symbol to its description.
pub const SAMPLE: f64 = 46.0;
/// The height of a row of the legend.
pub const ROW: f64 = 22.0;
