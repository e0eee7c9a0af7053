//! The shapes that a diagram is drawn with, as SVG paths.

use super::labels::width;
use super::layout::Point;

const HEAD_LENGTH: f64 = 9.0;
const HEAD_HALF_WIDTH: f64 = 3.8;

pub fn radius(label: &str) -> f64 {
    (width(label) / 2.0).max(10.5)
}

pub fn line(from: Point, to: Point) -> String {
    format!("M{:.1} {:.1}L{:.1} {:.1}", from.x, from.y, to.x, to.y)
}

/// The heads of an arrow from `from` to `to`. If `count` is more than 1, they are drawn one behind another.
pub fn heads(from: Point, to: Point, count: usize) -> String {
    let (x, y) = (to.x - from.x, to.y - from.y);
    let length = (x * x + y * y).sqrt().max(1e-9);
    let (x, y) = (x / length, y / length);
    let head = |number: usize| {
        let back = number as f64 * HEAD_LENGTH * 0.8;
        let tip = Point { x: to.x - x * back, y: to.y - y * back };
        let base = Point { x: tip.x - x * HEAD_LENGTH, y: tip.y - y * HEAD_LENGTH };
        format!(
            "M{:.1} {:.1}L{:.1} {:.1}L{:.1} {:.1}Z",
            tip.x,
            tip.y,
            base.x - y * HEAD_HALF_WIDTH,
            base.y + x * HEAD_HALF_WIDTH,
            base.x + y * HEAD_HALF_WIDTH,
            base.y - x * HEAD_HALF_WIDTH,
        )
    };
    (0..count).map(head).collect()
}

pub fn ring(at: Point, radius: f64) -> String {
    let Point { x, y } = at;
    let (left, twice) = (x - radius, 2.0 * radius);
    format!(
        "M{left:.1} {y:.1}a{radius:.1} {radius:.1} 0 1 0 {twice:.1} 0a{radius:.1} {radius:.1} 0 1 0 \
         {:.1} 0Z",
        -twice
    )
}

pub fn square(at: Point) -> String {
    format!("M{:.1} {:.1}h9v9h-9Z", at.x - 4.5, at.y - 4.5)
}

pub fn cross(at: Point) -> String {
    let (x, y) = (at.x - 5.0, at.y - 5.0);
    format!("M{x:.1} {y:.1}l10 10m0 -10l-10 10")
}
