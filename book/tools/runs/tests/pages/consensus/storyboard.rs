//! A picture of a run as a few moments, from top to bottom. Each has a sentence, and a card for each node:
//!
//! ```text
//! 2. A write of 2 reaches only n0.
//!    [n0: value 2] ┆ [n1: value 1]   [n2: value 1]
//! ```
//!
//! The cards and the partitions come from the run. The picture is narrow enough for a phone.

use book_runs::shapes::COLOURS;
use serde_json::Value as Json;
use workbench::report::replay::trace;
use workbench::simulation::JudgedRun;

/// Sizes in pixels. The picture has room for three cards.
const WIDTH: usize = 370;
/// The picture is scaled to the width of a phone's page, or of a `<details>` on that page.
const PAGE_WIDTH: usize = 350;
const DETAILS_WIDTH: usize = 310;
const MARGIN: usize = 8;
const CARD_WIDTH: usize = 110;
const CARD_GAP: usize = 12;
const LINE_HEIGHT: usize = 17;
/// How many characters of a sentence fit in a line.
const LINE_LENGTH: usize = 47;
/// A trace counts time in tenths of a millisecond.
const TICKS_PER_MILLI: i64 = 10;

const STYLE: &str = "svg { --red: #b3261e } @media (prefers-color-scheme: dark) { svg { --red: #ff9c9c } }
text { fill: currentColor; font: 13px system-ui, sans-serif }
.card text, .partition text { font-size: 12px; text-anchor: middle } .card text:first-of-type { font-weight: bold }
rect { fill: none; stroke: currentColor; stroke-opacity: 0.5 }
.blue rect { fill: #2b8fd0; fill-opacity: 0.3 } .orange rect { fill: #e69f00; fill-opacity: 0.35 }
line { stroke: currentColor; stroke-width: 2; stroke-dasharray: 4 3 }
text.violation { fill: var(--red) } .violation rect { stroke: var(--red); stroke-width: 3; stroke-opacity: 1 }";

/// What the picture says about one node at one moment.
pub struct Card {
    pub lines: Vec<String>,
    pub colour: Colour,
}

/// Cards of one colour hold the same value, or data of the same term.
#[derive(Clone, Copy)]
pub enum Colour {
    Plain,
    Blue,
    Orange,
}

pub struct Storyboard {
    trace: Json,
    /// Makes a card from the state that a node shows. The field `node` has the node's name.
    card: fn(&Json) -> Card,
    elements: Vec<String>,
    moments: usize,
    height: usize,
    scaled_width: usize,
}

impl Storyboard {
    pub fn new(run: &JudgedRun, card: fn(&Json) -> Card) -> Storyboard {
        let trace = serde_json::from_str(&trace(&run.whole_window())).expect("a trace is JSON");
        Storyboard {
            trace,
            card,
            elements: vec![],
            moments: 0,
            height: 0,
            scaled_width: PAGE_WIDTH,
        }
    }

    /// Makes the picture fit inside a folded answer.
    pub fn inside_details(self) -> Storyboard {
        Storyboard { scaled_width: DETAILS_WIDTH, ..self }
    }

    /// Adds the state of the cluster at that time.
    pub fn moment(mut self, millis: i64, sentence: &str) -> Storyboard {
        self.sentence(sentence, "");
        self.cards(millis * TICKS_PER_MILLI, &[]);
        self
    }

    /// Adds the moment at which a guarantee is violated, and outlines the nodes that show it.
    pub fn violation(mut self, millis: i64, sentence: &str, nodes: &[usize]) -> Storyboard {
        self.sentence(sentence, "violation");
        self.cards(millis * TICKS_PER_MILLI, nodes);
        self
    }

    /// The picture. `label` describes it for those who can't see it.
    pub fn svg(self, label: &str) -> String {
        let width = self.scaled_width;
        let (height, elements) = (self.height + MARGIN, self.elements.join("\n"));
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" width=\"{width}\" \
             role=\"img\" aria-label=\"{label}\">\n<style>\n{COLOURS}\n{STYLE}\n</style>\n{elements}\n</svg>\n"
        )
    }

    fn sentence(&mut self, sentence: &str, class: &str) {
        self.moments += 1;
        self.height += MARGIN;
        for line in wrap(&format!("{}. {sentence}", self.moments)) {
            self.height += LINE_HEIGHT;
            let y = self.height;
            self.elements
                .push(format!(r#"<text x="{MARGIN}" y="{y}" class="{class}">{line}</text>"#));
        }
    }

    fn cards(&mut self, time: i64, outlined: &[usize]) {
        let cards = [0, 1, 2].map(|node| {
            let mut state = self.shown(node, time).clone();
            state["node"] = format!("n{node}").into();
            (self.card)(&state)
        });
        let lines = cards.iter().map(|card| card.lines.len()).max().unwrap_or(0);
        let (top, height) = (self.height + MARGIN, (lines + 1) * LINE_HEIGHT + MARGIN);
        self.height = top + height;
        for (node, Card { lines, colour }) in cards.into_iter().enumerate() {
            let left = MARGIN + node * (CARD_WIDTH + CARD_GAP);
            let colour = match colour {
                Colour::Plain => "",
                Colour::Blue => " blue",
                Colour::Orange => " orange",
            };
            let outline = if outlined.contains(&node) { " violation" } else { "" };
            self.elements.push(format!(
                r#"<g class="card{colour}{outline}"><rect x="{left}" y="{top}" width="{CARD_WIDTH}" height="{height}" rx="5"/>"#
            ));
            for (row, line) in (1..).zip([format!("n{node}")].into_iter().chain(lines)) {
                let (x, y) = (left + CARD_WIDTH / 2, top + row * LINE_HEIGHT);
                self.elements.push(format!(r#"<text x="{x}" y="{y}">{line}</text>"#));
            }
            self.elements.push("</g>".into());
            if let Some(cut) = self.cut_left_of(node, time) {
                let (x, bottom) = (left - CARD_GAP / 2, top + height + 4);
                self.height = bottom + 12;
                self.elements.push(format!(
                    r#"<g class="partition"><line x1="{x}" y1="{top}" x2="{x}" y2="{bottom}"/><text x="{x}" y="{}">{cut}</text></g>"#,
                    self.height
                ));
            }
        }
    }

    /// The state that a node showed last.
    fn shown(&self, node: usize, time: i64) -> &Json {
        let mut tracks = items(&self.trace["states"]).iter();
        let track = tracks.find(|track| track["of"] == node && track["kind"] == "shown");
        let changes = items(&track.expect("a server that shows its state")["changes"]);
        let change = changes.iter().rfind(|change| change[0].as_i64() <= Some(time));
        &change.expect("a state before this moment")[1]
    }

    /// The label for the link between a node and the one to its left, if a direction is cut.
    fn cut_left_of(&self, node: usize, time: i64) -> Option<&'static str> {
        let left = node.checked_sub(1)?;
        match (self.is_cut(left, node, time), self.is_cut(node, left, time)) {
            (true, true) => Some("partition"),
            (true, false) => Some("← one way"),
            (false, true) => Some("one way →"),
            (false, false) => None,
        }
    }

    fn is_cut(&self, from: usize, to: usize, time: i64) -> bool {
        items(&self.trace["partitions"]).iter().any(|partition| {
            let until = partition["until"].as_i64().unwrap_or(i64::MAX);
            let is_in_force = partition["from"].as_i64() <= Some(time) && time < until;
            is_in_force && items(&partition["blocked"][to]).contains(&from.into())
        })
    }
}

fn items(array: &Json) -> &[Json] {
    array.as_array().expect("an array")
}

/// Breaks a sentence into lines, since SVG doesn't.
fn wrap(sentence: &str) -> Vec<String> {
    let mut lines: Vec<String> = vec![];
    for word in sentence.split(' ') {
        match lines.last_mut() {
            Some(line) if line.len() + word.len() < LINE_LENGTH => *line += &format!(" {word}"),
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}
