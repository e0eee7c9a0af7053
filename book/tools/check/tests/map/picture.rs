//! Draws the stages like a history of commits, with one row each, so that the picture fits a phone:
//!
//! ```text
//! ○    kafka-5a    logs and offsets
//! ├─●  kafka-5b    optimistic concurrency
//! ●    kafka-5c    a leader for each key
//! ```
//!
//! The dots are in columns, called lanes. The last stage that builds on another continues in that stage's lane. Any
//! other stage takes the first free lane.

use crate::course::{Part, Stage};

/// Sizes in pixels.
const WIDTH: usize = 384;
const ROW: usize = 24;
const LANE: usize = 15;
const NAME_X: usize = 76;
const IDEA_X: usize = 226;

const DESCRIPTION: &str = "A map of the stages, in the order of the course. A line leads from each stage to the stages \
                           that build on it, and each stage names the idea that it adds.";

/// The built book has this picture inline, so every selector names its class.
const STYLE: &str = ".map { --paper: #fff; --ink: #222; --blue: #0a58a8; --band: #eef1f4; background: var(--paper) }
@media (prefers-color-scheme: dark) { .map { --paper: #16181d; --ink: #ddd; --blue: #86b7f7; --band: #262c40 } }
.map text { fill: var(--ink); font: 13px system-ui, sans-serif }
.map .name { fill: var(--blue); font-weight: 600 } .map .part { font-weight: bold }
.map rect { fill: var(--band) }
.map path { fill: none; stroke: var(--blue); stroke-width: 2 }
.map circle { fill: var(--blue); stroke: var(--blue); stroke-width: 2 } .map .first { fill: var(--paper) }";

struct Dot<'a> {
    stage: &'a Stage,
    lane: usize,
    y: usize,
}

impl Dot<'_> {
    fn x(&self) -> usize {
        LANE * (self.lane + 1)
    }
}

/// The picture, in which each part and each stage links to its page in the built book.
pub fn svg(parts: &[Part]) -> String {
    let stages: Vec<&Stage> = parts.iter().flat_map(|part| &part.stages).collect();
    let mut lanes = lanes(&stages).into_iter();
    let mut dots: Vec<Dot> = vec![];
    // Lines go behind the dots, but in front of the parts' bands.
    let (mut bands, mut lines, mut rows) = (String::new(), String::new(), String::new());
    let mut top = 0;
    for Part { page, stages } in parts {
        bands += &format!("<rect y=\"{top}\" width=\"{WIDTH}\" height=\"{ROW}\" rx=\"4\"/>\n");
        rows += &link(&page.name, &text("part", NAME_X, top + ROW / 2, &page.title));
        top += ROW + 4;
        for stage in stages {
            let dot = Dot { stage, lane: lanes.next().expect("a lane"), y: top + ROW / 2 };
            if let Some(previous) = dots.iter().find(|earlier| builds_on(stage, earlier.stage)) {
                lines += &line(previous, &dot);
            }
            rows += &row(&dot);
            dots.push(dot);
            top += ROW;
        }
        top += 4;
    }
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"map\" viewBox=\"0 0 {WIDTH} {top}\" width=\"{WIDTH}\" \
         role=\"group\" aria-label=\"{DESCRIPTION}\">\n<style>\n{STYLE}\n</style>\n{bands}{lines}{rows}</svg>\n"
    )
}

fn builds_on(stage: &Stage, earlier: &Stage) -> bool {
    stage.previous.as_ref() == Some(&earlier.name)
}

/// The lane of each stage.
fn lanes(stages: &[&Stage]) -> Vec<usize> {
    // For each lane, the stage whose line is passing through it.
    let mut passing: [Option<&Stage>; NAME_X / LANE - 1] = Default::default();
    let mut lanes = vec![];
    for (index, stage) in stages.iter().enumerate() {
        let is_continued =
            |earlier: &Stage| stages[index + 1..].iter().any(|later| builds_on(later, earlier));
        let previous_lane =
            passing.iter().position(|lane| lane.is_some_and(|earlier| builds_on(stage, earlier)));
        let lane = match previous_lane {
            Some(lane) if !passing[lane].is_some_and(is_continued) => lane,
            _ => passing.iter().position(Option::is_none).expect("a free lane left of NAME_X"),
        };
        passing[lane] = is_continued(stage).then_some(stage);
        lanes.push(lane);
    }
    lanes
}

/// Goes down from `from`, and turns just before it reaches the row of `to`.
fn line(from: &Dot, to: &Dot) -> String {
    let (x, y, turn) = (from.x(), to.y, to.y - ROW / 2);
    format!("<path d=\"M{x} {}V{turn}Q{x} {y} {} {y}\"/>\n", from.y, to.x())
}

fn row(dot: &Dot) -> String {
    let Stage { name, previous, idea, chapter, .. } = dot.stage;
    let (class, baseline) = match previous {
        Some(previous) => ("", previous.as_str()),
        None => (" class=\"first\"", "an empty server"),
    };
    let content = [
        format!("<title>{name} builds on {baseline}, and adds {idea}</title>"),
        format!("<circle{class} cx=\"{}\" cy=\"{}\" r=\"4.5\"/>", dot.x(), dot.y),
        text("name", NAME_X, dot.y, name),
        text("idea", IDEA_X, dot.y, idea),
    ];
    link(&chapter.name, &content.concat())
}

fn text(class: &str, x: usize, middle: usize, words: &str) -> String {
    format!("<text class=\"{class}\" x=\"{x}\" y=\"{}\">{words}</text>", middle + 4)
}

fn link(page: &str, content: &str) -> String {
    format!("<a href=\"{page}.html\">{content}</a>\n")
}
