//! Pictures of the four kinds (shapes) of network partition. A solid line joins two nodes that can reach each other.

use std::f64::consts::TAU;
use std::fmt::Write;

use world::names::NodeNames;
use world::network::partition::{Partition, PartitionShape};
use world::random::generator;

const SHAPES: [PartitionShape; 4] = [
    PartitionShape::One,
    PartitionShape::MinorityThird,
    PartitionShape::Majority,
    PartitionShape::MajoritiesRing,
];

/// The width of one shape's picture.
const WIDTH: f64 = 170.0;
const HEIGHT: f64 = 190.0;
/// The radius of the circle that the nodes are on.
const RING: f64 = 56.0;
const NODE: f64 = 13.0;

/// CSS that gives a picture its own background, so that it is legible on any page.
pub const COLOURS: &str = "svg { --paper: #fff; color: #222; background: var(--paper) } \
    @media (prefers-color-scheme: dark) { svg { --paper: #16181d; color: #ddd } }";

fn partitions(nodes: usize, seed: u64) -> impl Iterator<Item = Partition> {
    let nodes = NodeNames::numbered(nodes);
    SHAPES
        .into_iter()
        .map(move |shape| Partition::of_shape(0, shape, &nodes, &mut generator(seed, "nemesis")))
}

/// Describes each shape as text: its name, and the nodes on each side. For the ring shape, lists who reaches whom.
pub fn words(nodes: usize, seed: u64) -> String {
    let line = |partition: Partition| {
        let words = partition.to_string().replace(", ", &format!("\n{:16}", ""));
        format!("{:<16}{words}\n", partition.shape.name())
    };
    partitions(nodes, seed).map(line).collect()
}

/// Draws the shapes as an SVG. There are two per row, so that the picture fits on a phone.
pub fn svg(nodes: usize, seed: u64) -> String {
    let (width, height) = (WIDTH * 2.0, HEIGHT * 2.0);
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" \
         width=\"{width}\" font-family=\"sans-serif\" font-size=\"12\" text-anchor=\"middle\" \
         fill=\"currentColor\" stroke=\"none\" role=\"img\" \
         aria-label=\"Which of {nodes} nodes reach each other, in each shape of a partition\">\
         <style>{COLOURS}</style>"
    );
    for (place, partition) in partitions(nodes, seed).enumerate() {
        let (left, top) = (WIDTH * (place % 2) as f64, HEIGHT * (place / 2) as f64);
        let _ = write!(svg, "<g transform=\"translate({left} {top})\">");
        draw(&mut svg, &partition);
        svg += "</g>";
    }
    svg + "</svg>\n"
}

fn draw(svg: &mut String, partition: &Partition) {
    let nodes = partition.nodes();
    let place = |node: usize| {
        let angle = TAU * node as f64 / nodes as f64 - TAU / 4.0;
        (WIDTH / 2.0 + RING * angle.cos(), 82.0 + RING * angle.sin())
    };
    for one in 0..nodes {
        for other in one + 1..nodes {
            let heard =
                partition.reachable_from(one, other) && partition.reachable_from(other, one);
            let look = if heard { "" } else { " stroke-dasharray=\"1 5\" stroke-opacity=\"0.4\"" };
            let ((x1, y1), (x2, y2)) = (place(one), place(other));
            let _ = write!(
                svg,
                "<line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\" \
                 stroke=\"currentColor\" stroke-width=\"1.5\"{look}/>"
            );
        }
    }
    for node in 0..nodes {
        let (x, y) = place(node);
        // A node that is cut off from n0 gets a dashed outline in another colour (from the Okabe-Ito palette).
        let look = match partition.reachable_from(node, 0) {
            true => "stroke=\"#0072b2\"",
            false => "stroke=\"#d55e00\" stroke-dasharray=\"5 3\"",
        };
        let _ = write!(
            svg,
            "<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"{NODE}\" fill=\"var(--paper)\" \
             stroke-width=\"3\" {look}/><text x=\"{x:.1}\" y=\"{:.1}\">n{node}</text>",
            y + 4.0
        );
    }
    let (x, y) = (WIDTH / 2.0, HEIGHT - 12.0);
    let _ = write!(svg, "<text x=\"{x}\" y=\"{y}\">{}</text>", partition.shape.name());
}
