//! `report.html`: a self-contained page about a run, which works offline and without a server.
//!
//! Output from nodes can't inject HTML. The askama templates escape it, and embedded JSON is encoded so that it can't
//! start a tag. In addition, a Content Security Policy allows only the page's own scripts to run.

pub(crate) mod bars;
mod history;
mod logs;
pub(crate) mod numbers;
pub(crate) mod verdict;

use std::borrow::Cow;
use std::io;

use askama::Template;
use world::record::claims::Conflict;
use world::record::history::History;
use world::record::holds;
use world::record::membership;
use world::record::outages::changes;
use world::text::{escape_control, truncate};
use world::time::Time;
use world::workload::explanation::TextBox;
use world::workload::{Explanation, Paragraph, Results, Tile};

use self::history::HistoryTable;
use self::logs::Logs;
use self::numbers::Table;
use self::verdict::VerdictWords;
use super::message_window::{MessageWindow, Window};
use super::operations::ShownOperation;
use super::plots::{Plot, any_wait};
use super::policy::policy;
use super::replay::{self, Caption, Replay};
use super::traffic::Traffic;
use super::violation::{FirstViolation, NodeEvent, node_events};
use crate::output::run_info::RunInfo;
use crate::output::stricter::notes_on_run;
use crate::run::rejections::Rejections;
use crate::store::Store;

/// How many explanations the page includes.
const EXPLAINED: usize = 30;
/// How many explanations are expanded when the page opens.
const UNFOLDED: usize = 3;

/// The maximum length of a sentence, which may quote long output from a node.
const SENTENCE: usize = 1000;
/// The maximum length of a partition's caption in the replay. The table of partitions names every node.
const PARTITION_CAPTION: usize = 200;

/// The style sheet that defines the colours of all pages.
pub const THEME: &str = include_str!("theme.css");

/// The style sheet for the pages in the `store/` folder.
pub(super) const STYLE: &str = concat!(include_str!("theme.css"), include_str!("page.css"));
const SCRIPT: &str = include_str!("page.js");

/// The script for copy buttons, shared by all pages.
pub(super) const COPY: &str = include_str!("copy.js");

/// The script that links to the index, shared by all pages.
pub(super) const ALL_RUNS: &str = include_str!("all_runs.js");

/// The inputs of a page.
#[derive(Debug)]
pub struct Content<'a> {
    /// The run's folder, for the nodes' logs.
    pub store: &'a Store,
    /// The run's settings and outcome.
    pub info: &'a RunInfo,
    /// The results of the checks. `None` if the run has no verdict.
    pub results: Option<&'a Results>,
    /// The explanation of the run's violations.
    pub explanation: &'a Explanation,
    /// Every operation.
    pub operations: &'a [ShownOperation],
    /// The message statistics.
    pub traffic: &'a Traffic,
    /// The plots.
    pub plots: &'a [Plot],
    /// The messages that the page shows in its animated replay of the run.
    pub message_window: &'a MessageWindow,
    /// The trace of `message_window`.
    pub replay: &'a ShownTrace,
    /// The trace of the reads that reveal the violation, if they don't fit into the first replay.
    pub ending: Option<&'a ShownTrace>,
    /// The space-time diagram.
    pub diagram: Diagram<'a>,
}

/// The input of a replay player.
#[derive(Debug)]
pub struct ShownTrace {
    /// The trace.
    pub json: String,
    /// The part of the run that the trace has in full.
    pub window: Window,
}

impl ShownTrace {
    pub(super) fn of(messages: &MessageWindow) -> ShownTrace {
        ShownTrace { json: replay::trace(messages), window: messages.whole_part() }
    }
}

/// A space-time diagram and its window.
#[derive(Debug, Clone)]
pub struct Diagram<'a> {
    /// The time interval that the diagram shows.
    pub window: Window,
    /// The diagram's topic, such as `what happened to value 17`. `None` if its messages aren't filtered by topic.
    pub subject: Option<String>,
    /// The picture.
    pub svg: &'a str,
}

#[derive(Template)]
#[template(path = "report.html")]
struct Page<'a> {
    policy: String,
    styles: Vec<&'static str>,
    scripts: Vec<&'static str>,
    info: &'a RunInfo,
    workload: &'static str,
    title: Option<String>,
    reproduce: Cow<'a, str>,
    verdict: VerdictWords,
    paragraphs: Vec<Paragraph>,
    folded: Vec<Paragraph>,
    folded_counts: String,
    not_shown: Option<String>,
    story: Option<Cow<'a, str>>,
    /// Whether anything happened after the set-up.
    has_begun: bool,
    tiles: Vec<Tile>,
    tables: Vec<Table>,
    plots: &'a [Plot],
    /// Whether every reply was instant. If so, the page has no latency plots.
    at_once: bool,
    replay: String,
    /// The part of the run that the replay shows.
    replayed: Window,
    /// A second player and its part of the run. See [`Content::ending`].
    ending: Option<(String, Window)>,
    diagram: &'a Diagram<'a>,
    history: HistoryTable,
    logs: Logs,
}

/// Renders the page. Fails if a log cannot be read.
pub(super) fn page(
    content: &Content,
    history: &History,
    rejections: &Rejections,
    story: Option<&str>,
) -> io::Result<String> {
    let Content { info, results, explanation, operations, traffic, .. } = content;
    let scripts = vec![replay::SCRIPT, COPY, ALL_RUNS, SCRIPT];

    let mut paragraphs =
        explanation.paragraphs(&info.partitions).take(EXPLAINED).map(truncated_paragraph);
    let unfolded = paragraphs.by_ref().take(UNFOLDED).collect();
    let folded = paragraphs.collect();

    let mut verdict = VerdictWords::new(info, *results, explanation);
    let clues = rejections.sentences().chain(rejections.torn_writes());
    verdict.points.extend(clues.map(|sentence| truncate(&sentence, SENTENCE)));
    verdict.points.extend(notes_on_run(info, *results));

    let has_replies = operations.iter().any(|operation| operation.completed.is_some());
    let player = |trace: &ShownTrace, label| player(info, history, explanation, &trace.json, label);
    let page = Page {
        policy: policy(&scripts),
        styles: vec![replay::STYLE, STYLE],
        scripts,
        info,
        workload: content.message_window.info.workload.name(),
        title: info.title().map(|title| truncate(&title, SENTENCE)),
        reproduce: escape_control(&info.reproduce),
        verdict,
        paragraphs: unfolded,
        folded,
        folded_counts: explanation.counts(UNFOLDED..EXPLAINED),
        not_shown: explanation.not_shown(EXPLAINED),
        story: story.filter(|story| !story.is_empty()).map(escape_control),
        has_begun: !operations.is_empty() || !content.message_window.messages.is_empty(),
        tiles: numbers::tiles(*results, operations, traffic),
        tables: numbers::tables(info, *results, operations, traffic),
        plots: content.plots,
        at_once: has_replies && !any_wait(operations),
        replay: player(content.replay, "Replay of the run, message by message"),
        replayed: content.replay.window,
        ending: content
            .ending
            .map(|ending| (player(ending, "Replay of the end of the violation"), ending.window)),
        diagram: &content.diagram,
        history: HistoryTable::new(operations)?,
        logs: Logs::read(content.store, &info.nodes)?,
    };
    page.render().map_err(io::Error::other)
}

fn truncated_paragraph(paragraph: Paragraph) -> Paragraph {
    Paragraph {
        heading: truncate(&paragraph.heading, SENTENCE),
        lines: truncated(&paragraph.lines),
        boxes: paragraph.boxes.iter().map(truncated_box).collect(),
        ..paragraph
    }
}

fn truncated(lines: &[String]) -> Vec<String> {
    lines.iter().map(|line| truncate(line, SENTENCE)).collect()
}

fn truncated_box(TextBox { title, lines, arrow }: &TextBox) -> TextBox {
    TextBox {
        title: truncate(title, SENTENCE),
        lines: truncated(lines),
        arrow: arrow.as_ref().map(|arrow| truncate(arrow, SENTENCE)),
    }
}

/// The replay player's HTML. Its captions announce faults, crashes, and conflicts such as two leaders for one term.
pub(super) fn player(
    info: &RunInfo,
    history: &History,
    explanation: &Explanation,
    trace: &str,
    label: &str,
) -> String {
    let mut captions = vec![];
    for partition in info.cutting_partitions() {
        let text = format!("The network is partitioned: {}.", partition.sides);
        captions.push(Caption { at: partition.from, text: truncate(&text, PARTITION_CAPTION) });
        let is_replaced = |at: &Time| info.cutting_partitions().any(|next| next.from == *at);
        if let Some(at) = partition.until.filter(|at| !is_replaced(at)) {
            captions.push(Caption { at, text: "The network is healed.".to_owned() });
        }
    }
    for (at, text) in changes(&info.outages).into_iter().chain(holds::changes(history)) {
        captions.push(Caption { at, text: text + "." });
    }
    for (at, mut text) in membership::changes(history) {
        // Capitalise the sentence, unless it starts with a node's name.
        if !info.nodes.iter().any(|name| text.starts_with(&format!("{name} "))) {
            text[..1].make_ascii_uppercase();
        }
        captions.push(Caption { at, text: text + "." });
    }
    let conflict = explanation.of::<Conflict>().first().copied();
    let key =
        conflict.map_or_else(String::new, |conflict| format!(" for \"{}\"", conflict.shown_key()));
    for NodeEvent { node, at, action } in node_events(info, conflict) {
        captions.push(Caption { at, text: format!("{} {action}{key}.", &info.nodes[node]) });
    }
    captions.sort_by_key(|caption| caption.at);
    // Start at the first violation, because that is what the user most wants to see.
    let at = FirstViolation::explained(info, explanation).map(|violation| violation.start);
    Replay { trace, label, at, clock: None, captions: &captions }.html()
}
