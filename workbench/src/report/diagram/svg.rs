//! Writes a diagram as SVG.

use std::fmt::Write;

use world::record::outages::OutageKind;
use world::text::Escaped;

use super::labels::{LabelPlacer, width};
use super::layout::{Band, End, HEADLINE, Layout, Point, Shape};
use super::legend::{self, ROW, SAMPLE, Sign};
use super::selection::{DiagramMessage, Direction};
use super::text::{headline, label, title};
use super::{axis, shapes};

const STYLE: &str = include_str!("style.css");

/// An SVG under construction. `put!` ignores errors, because writing to a `String` cannot fail.
#[derive(Default)]
struct Picture {
    svg: String,
}

macro_rules! put {
    ($picture:expr, $($format:tt)*) => {
        let _ = writeln!($picture.svg, $($format)*);
    };
}

pub fn write(layout: &Layout) -> String {
    let left = 16.0;
    let axis = layout.bottom() + 12.0;
    // The legend has a single column, so that it fits on a phone.
    let legend = legend::signs(layout);
    let (legend_top, legend_high) = (axis + 66.0, legend.len() as f64 * ROW);
    let words = headline(&layout.selection);
    let wide = words.iter().map(|words| width(words) + 2.0 * left).fold(layout.width(), f64::max);
    let (wide, high) = (wide.ceil(), (legend_top + legend_high).ceil());

    let mut picture = Picture::default();
    put!(
        picture,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"space-time\" role=\"img\" \
         width=\"{wide}\" height=\"{high}\" viewBox=\"0 0 {wide} {high}\" aria-label=\"{}\">",
        Escaped(&summary(layout)),
    );
    put!(picture, "<style>\n{}</style>", STYLE);
    for (row, words) in words.iter().enumerate() {
        let (y, class) = (18.0 + HEADLINE * row as f64, if row == 0 { "head" } else { "soft" });
        picture.text(class, Point { x: left, y }, words);
    }
    picture.ground(layout, axis);
    picture.messages(layout);
    for (row, sign) in legend.into_iter().enumerate() {
        let y = legend_top + row as f64 * ROW;
        picture.sample(sign, Point { x: left, y });
        picture.text("legend", Point { x: left + SAMPLE, y: y + 4.0 }, &sign.meaning());
    }
    put!(picture, "</svg>");
    picture.svg
}

/// The picture's description, for screen readers.
fn summary(layout: &Layout) -> String {
    let ends = |wanted: End| {
        let is_wanted = |shape: &&Shape| matches!(shape, Shape::Line { end, .. } if *end == wanted);
        layout.shapes.iter().filter(is_wanted).count()
    };
    let names: Vec<&str> = layout.lanes.names().collect();
    let window = layout.selection.window;
    let has_services = !layout.selection.services.is_empty();
    let between = if has_services { "Messages between them" } else { "Messages between nodes" };
    let outages: String =
        layout.outages().map(|(outage, ..)| format!(" {}.", outage.in_words())).collect();
    format!(
        "Space-time diagram of {} from {} to {}. {between}: {} delivered, {} dropped by \
         a partition, {} lost by the network.{outages}",
        names.join(", "),
        window.from,
        window.to,
        ends(End::Delivered),
        ends(End::Dropped),
        ends(End::Lost),
    )
}

impl Picture {
    fn text(&mut self, class: &str, at: Point, words: &str) {
        let Point { x, y } = at;
        put!(self, "<text class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\">{}</text>", Escaped(words));
    }

    fn rectangle(&mut self, class: &str, left: f64, right: f64, top: f64, bottom: f64) {
        let (width, height) = (right - left, bottom - top);
        put!(
            self,
            "<rect class=\"{class}\" x=\"{left:.1}\" y=\"{top:.1}\" width=\"{width:.1}\" \
             height=\"{height:.1}\"/>"
        );
    }

    fn path(&mut self, class: &str, path: &str) {
        put!(self, "<path class=\"{class}\" d=\"{path}\"/>");
    }

    /// Draws everything behind the messages. `axis` is the y coordinate of the time axis.
    fn ground(&mut self, layout: &Layout, axis: f64) {
        let (left, right, top, bottom) =
            (layout.left(), layout.right(), layout.top, layout.bottom());
        let mut free = left;
        for band in &layout.bands {
            self.band(band, top, bottom, &mut free);
        }
        for (from, to, time) in axis::wide(layout) {
            self.rectangle("wide", from, to, top, axis);
            let (x, y) = (f64::midpoint(from, to), axis + 42.0);
            self.path("axis", &format!("M{from:.1} {:.1}v5H{to:.1}v-5", axis + 23.0));
            if let Some(time) = time {
                self.text("soft middle", Point { x, y }, &time);
            }
        }
        for (lane, name) in layout.lanes.names().enumerate() {
            let y = layout.row(lane);
            self.path("life", &format!("M{left:.1} {y:.1}H{right:.1}"));
            self.text("name", Point { x: 16.0, y: y + 5.0 }, name);
            self.text("name", Point { x: right + 10.0, y: y + 5.0 }, name);
        }
        for (outage, from, to) in layout.outages() {
            put!(self, "<g><title>{}</title>", Escaped(&outage.in_words()));
            self.outage(Sign::Outage(outage.kind), from, to);
            put!(self, "</g>");
        }
        let mut to_scale = left;
        for (from, to, _) in axis::wide(layout) {
            self.path("axis", &format!("M{to_scale:.1} {axis:.1}H{from:.1}"));
            to_scale = to;
        }
        self.path("axis", &format!("M{to_scale:.1} {axis:.1}H{right:.1}"));
        for tick in axis::ticks(layout) {
            self.path("axis", &format!("M{:.1} {axis:.1}v5", tick.at));
            self.text("middle", Point { x: tick.at, y: axis + 17.0 }, &tick.label);
        }
    }

    /// Draws an outage as a bar on a lifeline, in Jepsen's colours. A pause's bar is thinner, so that
    /// colour-blind readers can tell the two apart.
    fn outage(&mut self, sign: Sign, from: Point, to: Point) {
        let (colour, width) = match sign {
            Sign::Outage(OutageKind::Killed) => ("#E9A4A0", 16),
            Sign::Outage(OutageKind::Paused) => ("#A0B1E9", 8),
            _ => ("#B4B7BC", 22),
        };
        let line = shapes::line(from, to);
        put!(self, r#"<path stroke="{colour}" stroke-width="{width}" opacity="0.7" d="{line}"/>"#);
    }

    /// Draws a partition, and its label if there is room. `free` is the x coordinate where the previous label ends.
    fn band(&mut self, band: &Band, top: f64, bottom: f64, free: &mut f64) {
        let (left, right) = (band.left, band.right);
        let sides = &band.partition.sides;
        put!(self, "<g><title>{}</title>", Escaped(&format!("partition: {sides}")));
        if !band.partition.blocked.is_empty() {
            self.rectangle("band", left, right, top, bottom);
        }
        for y in &band.walls {
            self.path("wall", &format!("M{left:.1} {y:.1}H{right:.1}"));
        }
        let words = [format!("partition: {sides}"), format!("partition, {}", band.partition.shape)];
        let x = left.max(*free);
        if let Some(words) = words.iter().find(|words| x + width(words) <= right.max(x + 150.0)) {
            self.text("", Point { x, y: top - 6.0 }, words);
            *free = x + width(words) + 12.0;
        }
        put!(self, "</g>");
    }

    /// Draws the messages first and their labels afterwards, so that no line covers a label.
    fn messages(&mut self, layout: &Layout) {
        let mut placer = LabelPlacer::default();
        let messages = || layout.selection.messages.iter().zip(&layout.shapes);
        for (message, shape) in messages() {
            match *shape {
                Shape::Request(point) if message.hands_over.is_some() => {
                    placer.take(point, shapes::radius(&label(message, &layout.selection)));
                }
                Shape::Request(point) => placer.take(point, 6.0),
                Shape::Answer(point) => placer.take(Point { y: point.y - 10.0, ..point }, 8.0),
                Shape::Line { from, to, end } => {
                    placer.cross(from, to);
                    if end != End::Edge {
                        placer.take(to, 7.0);
                    }
                }
            }
        }
        let events = layout.node_events();
        let labels = events.iter().map(|(at, text)| {
            placer.take(*at, 9.0);
            // Keep the label inside the window, because the last event is close to the right edge.
            let x =
                at.x.min(layout.right() - width(text) / 2.0).max(layout.left() + width(text) / 2.0);
            let candidates = [22.0, -20.0, 36.0].map(|height| Point { x, y: at.y + height });
            placer.at(text, &candidates).unwrap_or(candidates[0])
        });
        let labels: Vec<Point> = labels.collect();
        // Draw client requests last, so that their rings cover the lines that start there.
        let is_request = |shape: &Shape| matches!(shape, Shape::Request(_));
        for (message, shape) in messages().filter(|(_, shape)| !is_request(shape)) {
            self.message(layout, message, shape);
        }
        for (message, shape) in messages().filter(|(_, shape)| is_request(shape)) {
            self.message(layout, message, shape);
        }
        for (message, shape) in messages() {
            self.label(&label(message, &layout.selection), message, shape, &mut placer);
        }
        for (message, shape) in messages() {
            self.receiver(layout, message, shape, &mut placer);
        }
        for ((Point { x, y }, text), label) in events.iter().zip(labels) {
            put!(self, "<g class=\"dropped event\">");
            self.path("end", &format!("M{x:.1} {y:.1}m0 -8l8 8l-8 8l-8 -8z"));
            self.text("halo whom head middle", Point { y: label.y + 4.0, ..label }, text);
            put!(self, "</g>");
        }
    }

    fn message(&mut self, layout: &Layout, message: &DiagramMessage, shape: &Shape) {
        let title = title(message, &layout.selection.message_window.info);
        put!(
            self,
            "<g class=\"{}\"><title>{}</title>",
            legend::of(message, shape).0.class(),
            Escaped(&title)
        );
        match *shape {
            Shape::Request(at) if message.hands_over.is_some() => {
                let words = label(message, &layout.selection);
                self.path("ring", &shapes::ring(at, shapes::radius(&words)));
                self.text("middle", Point { y: at.y + 4.0, ..at }, &words);
            }
            Shape::Request(at) => self.path("square", &shapes::square(at)),
            Shape::Answer(at) => self.arrow(at, Point { y: at.y - 19.0, ..at }),
            Shape::Line { from, to, end } => self.line(from, to, end, message.duplicate),
        }
        put!(self, "</g>");
    }

    fn line(&mut self, from: Point, to: Point, end: End, twice: bool) {
        self.path("line", &shapes::line(from, to));
        match end {
            End::Delivered => self.path("solid", &shapes::heads(from, to, 1 + usize::from(twice))),
            End::Dropped | End::Missed => self.path("end", &shapes::cross(to)),
            End::Lost => self.path("end", &shapes::ring(to, 5.0)),
            End::Edge => {}
        }
        self.path("hit", &shapes::line(from, to));
    }

    fn arrow(&mut self, from: Point, to: Point) {
        self.line(from, to, End::Delivered, false);
    }

    fn label(
        &mut self,
        words: &str,
        message: &DiagramMessage,
        shape: &Shape,
        placer: &mut LabelPlacer,
    ) {
        let at = match *shape {
            Shape::Request(point) if message.hands_over.is_none() => {
                let heights = [19.0, -14.0];
                placer.at(words, &heights.map(|height| Point { y: point.y + height, ..point }))
            }
            Shape::Answer(point) if message.content.is_some() => {
                placer.at(words, &[Point { y: point.y - 27.0, ..point }])
            }
            Shape::Line { from, to, .. }
                if matches!(message.part, Direction::Forward { .. })
                    || message.service().is_some() =>
            {
                placer.on_line(words, from, to)
            }
            _ => None,
        };
        if let Some(at) = at.filter(|_| !words.is_empty()) {
            self.text("halo middle", Point { y: at.y + 4.0, ..at }, words);
        }
    }

    /// Writes the receiver's name next to the cross that marks a dropped message, if there is room.
    fn receiver(
        &mut self,
        layout: &Layout,
        message: &DiagramMessage,
        shape: &Shape,
        placer: &mut LabelPlacer,
    ) {
        let Shape::Line { from, to, end: End::Dropped } = *shape else { return };
        let words = layout.selection.message_window.info.nodes.of_endpoint(message.dest);
        let beyond = Point { y: to.y + 15.0 * (to.y - from.y).signum(), ..to };
        if let Some(at) = placer.at(&words, &[beyond]) {
            self.text("halo whom middle", Point { y: at.y + 4.0, ..at }, &words);
        }
    }

    /// Draws a legend symbol to the right of `at`.
    fn sample(&mut self, sign: Sign, at: Point) {
        let (from, to) = (at, Point { x: at.x + 34.0, ..at });
        let middle = Point { x: at.x + 17.0, ..at };
        put!(self, "<g class=\"{}\">", sign.class());
        match sign {
            Sign::Value(_) => self.path("ring", &shapes::ring(middle, 8.0)),
            Sign::Request => self.path("square", &shapes::square(middle)),
            Sign::Answer => {
                let (y, x) = (at.y, middle.x);
                self.arrow(Point { x, y: y + 9.0 }, Point { x, y: y - 9.0 });
            }
            Sign::Message | Sign::Typed | Sign::Reply | Sign::ServiceReply => self.arrow(from, to),
            Sign::Duplicate => self.line(from, to, End::Delivered, true),
            Sign::Outage(_) => self.outage(sign, from, to),
            Sign::Dropped | Sign::Missed => self.line(from, to, End::Dropped, false),
            Sign::Lost => self.line(from, to, End::Lost, false),
            Sign::Edge => self.line(from, to, End::Edge, false),
            Sign::Walled | Sign::Unwalled => {
                self.rectangle("band", from.x, to.x, at.y - 9.0, at.y + 9.0);
                if sign == Sign::Walled {
                    self.path("wall", &shapes::line(from, to));
                }
            }
            Sign::Wide => self.rectangle("wide", from.x, to.x, at.y - 9.0, at.y + 9.0),
        }
        put!(self, "</g>");
    }
}
