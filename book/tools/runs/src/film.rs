//! Draws an animation of how the broadcast value 0 spreads in two runs, side by side. GitHub runs no scripts,
//! so the animation is an SVG with CSS. With `prefers-reduced-motion`, it shows only the final state.
//! It does the same if its address ends with `#still`, which the book uses on paper: an image can't tell that it is printed.

use std::f64::consts::TAU;

use workbench::report::message_window::{Message, MessageWindow};
use world::record::journal::Fate;
use world::time::Time;

use crate::shapes::COLOURS;

/// The width of one run's picture.
const WIDTH: usize = 260;
const HEIGHT: usize = 210;
/// The radius of the circle that the nodes are on.
const RING: f64 = 68.0;

const STYLE: &str =
    "text { fill: currentColor; font: 14px system-ui, sans-serif; text-anchor: middle }
line { stroke: currentColor; stroke-opacity: 0.3 }
.node { fill: var(--paper); stroke: currentColor }
.value { fill: #2b8fd0; fill-opacity: 0.7 } .dropped { fill: #d55e00 }
.moves { animation: 12s linear infinite }
:target .moves { animation: none !important }
@media (prefers-reduced-motion) { .moves { animation: none !important } }";

/// Draws the two runs, each below its title. `label` describes them for screen readers.
///
/// Panics if a run has no partition, or if its first partition never heals. Only tests call this.
pub fn svg(label: &str, runs: [(&str, &MessageWindow); 2]) -> String {
    let mut film = Film { end: runs[0].1.window.to, shapes: Vec::new(), keyframes: Vec::new() };
    for (index, (title, run)) in runs.into_iter().enumerate() {
        film.shapes
            .push(format!(r#"<g transform="translate({} 112)">"#, WIDTH / 2 + index * WIDTH));
        film.shapes.push(format!(r#"<text y="-94">{title}</text>"#));
        film.network(run);
        copies(run).for_each(|copy| film.flight(run, copy));
        film.nodes(run);
        film.shapes.push("</g>".into());
    }
    let (width, keyframes, shapes) = (2 * WIDTH, film.keyframes.join("\n"), film.shapes.join("\n"));
    format!(
        "<svg id=\"still\" xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {HEIGHT}\" width=\"{width}\" \
         role=\"img\" aria-label=\"{label}\">\n<style>\n{COLOURS}\n{STYLE}\n{keyframes}\n</style>\n{shapes}\n</svg>\n"
    )
}

/// When a node first received the broadcast value 0, if it did.
pub fn arrival(run: &MessageWindow, node: &str) -> Option<Time> {
    let to_node = copies(run).filter(|copy| Some(copy.dest) == run.info.nodes.endpoint(node));
    let delivered = to_node.filter(|copy| matches!(copy.fate, Fate::Delivered { .. }));
    delivered.filter_map(|copy| copy.fate.time()).min()
}

/// The messages that carry the broadcast value 0.
fn copies(run: &MessageWindow) -> impl Iterator<Item = &Message> {
    run.messages.iter().filter(|message| message.body.get().contains("\"message\":0"))
}

/// The name of each node, and where it is drawn.
fn places(run: &MessageWindow) -> impl Iterator<Item = (&str, (i32, i32))> {
    let count = run.info.nodes.count();
    (0..count).map(move |node| {
        let (sin, cos) = (TAU * node as f64 / count as f64).sin_cos();
        (&run.info.nodes[node], ((RING * sin).round() as i32, (-RING * cos).round() as i32))
    })
}

struct Film {
    end: Time,
    shapes: Vec<String>,
    keyframes: Vec<String>,
}

impl Film {
    /// Draws the links, and a caption about the network. A link that is cut stays hidden until the partition heals.
    fn network(&mut self, run: &MessageWindow) {
        let partition = &run.info.partitions[0];
        let heal = partition.until.expect("a heal");
        for (index, (one, (x1, y1))) in places(run).enumerate() {
            for (other, (x2, y2)) in places(run).take(index) {
                let line = format!(r#"<line x1="{x1}" y1="{y1}" x2="{x2}" y2="{y2}"/>"#);
                match partition.blocked.get(one).into_iter().flatten().any(|name| name == other) {
                    true => self.show(&line, heal, self.end),
                    false => self.shapes.push(line),
                }
            }
        }
        let words =
            format!(r#"<text y="91" class="dropped">partition: {}</text>"#, partition.sides);
        self.show(&words, partition.from, heal);
        self.show(r#"<text y="91">the network has healed</text>"#, heal, self.end);
    }

    /// Draws a message in flight. A dropped message stops halfway, and leaves a cross.
    fn flight(&mut self, run: &MessageWindow, copy: &Message) {
        let place = |end| places(run).find(|(name, _)| run.info.nodes.endpoint(name) == Some(end));
        let (Some((_, from)), Some((_, mut to))) = (place(copy.src), place(copy.dest)) else {
            return;
        };
        let Some(ended) = copy.fate.time().filter(|ended| *ended < self.end) else { return };
        if !matches!(copy.fate, Fate::Delivered { .. }) {
            to = ((from.0 + to.0) / 2, (from.1 + to.1) / 2);
            let cross = format!(r#"<text x="{}" y="{}" class="dropped">✕</text>"#, to.0, to.1 + 5);
            self.show(&cross, ended, Time::from_millis(ended.millis() + 400));
        }
        self.animate(r#"<circle r="4" class="value"/>"#, [(copy.sent, from), (ended, to)]);
    }

    /// Draws the nodes, which turn blue when they get the value.
    fn nodes(&mut self, run: &MessageWindow) {
        for (name, (x, y)) in places(run) {
            let circle = |class| format!(r#"<circle cx="{x}" cy="{y}" r="16" class="{class}"/>"#);
            self.shapes.push(circle("node"));
            if let Some(at) = arrival(run, name) {
                self.show(&circle("value"), at, self.end);
            }
            self.shapes.push(format!(r#"<text x="{x}" y="{}">{name}</text>"#, y + 5));
        }
    }

    fn show(&mut self, shape: &str, from: Time, until: Time) {
        self.animate(shape, [(from, (0, 0)), (until, (0, 0))]);
    }

    /// Shows a shape between two times, moving it from the first position to the second.
    fn animate(&mut self, shape: &str, ends: [(Time, (i32, i32)); 2]) {
        let name = format!("a{}", self.keyframes.len());
        let [first, last] = ends.map(|(at, (x, y))| {
            // Use at least 0.1%, because the keyframe at 0% is reserved for hiding the shape.
            let percent = (100.0 * at.seconds() / self.end.seconds()).max(0.1);
            format!("{percent:.1}% {{ opacity: 1; transform: translate({x}px, {y}px); animation-timing-function:")
        });
        self.keyframes.push(format!(
            "@keyframes {name} {{ 0% {{ opacity: 0; animation-timing-function: step-end }} \
             {first} linear }} {last} step-start }} }}"
        ));
        let in_the_end = u8::from(ends[1].0 == self.end);
        self.shapes.push(format!(
            r#"<g class="moves" opacity="{in_the_end}" style="animation-name: {name}">{shape}</g>"#
        ));
    }
}
