//! Renders everything about a run, and writes it into its store.

use std::io::{self, Write};

use world::error::Error;
use world::time::Time;
use world::workload::Explanation;

use super::REPORT;
use super::diagram::{busiest_window, diagram};
use super::message_window::{MessageWindow, Window};
use super::operations::operations;
use super::page::{Content, Diagram, page_with};
use super::plots::plots;
use super::replay::trace;
use super::traffic::Traffic;
#[doc(hidden)]
pub use crate::compat::render::{StoredRun, draw_report};
use crate::run::FinishedRun;
use crate::run::rejections::Rejections;
use crate::store::Store;

/// More messages than this are more than a page can replay, and than anybody looks at.
pub(super) const MESSAGES: usize = 100_000;

/// Writes the pictures of a run and `report.html`, from the other files in its store.
///
/// Fails as [`FinishedRun::read`] does, or if the store cannot be written.
pub fn render_report(store: &Store) -> Result<(), Error> {
    let run = FinishedRun::read(store)?;
    render(&run, &run.explain()?, store)
}

/// Writes the pictures of a run and `report.html` into its store, which has the logs of its nodes.
pub fn render(run: &FinishedRun, explanation: &Explanation, store: &Store) -> Result<(), Error> {
    let FinishedRun { info, history, results, .. } = run;
    let operations = operations(history, &info.nodes);
    let mut traffic = Traffic::new(info);
    let all = Window { from: Time::ZERO, to: info.end };
    let mut message_window = MessageWindow::new(info.clone(), all, MESSAGES).with_states(history);
    run.messages(|message| {
        traffic.count(message);
        message_window.add(message);
    })?;
    let system = |source: io::Error| Error::System { doing: "draw the run".into(), source };
    // Of a long run, the replay shows what went wrong, which is what one has come to see.
    let first = explanation.paragraphs(&info.partitions).next().map(|paragraph| paragraph.at);
    if let Some(at) = first.filter(|at| !message_window.whole_part().covers(at)) {
        let from = traffic.shortly_before(at, MESSAGES as u64 / 2);
        message_window = MessageWindow::of(run, Window { from, to: info.end }, MESSAGES)?;
    }
    let plots = plots(info, &operations, &traffic).map_err(system)?;
    for plot in &plots {
        store.write(plot.file, |file| file.write_all(plot.svg.as_bytes()))?;
    }
    let (window, subject) = busiest_window(&message_window, explanation);
    let busiest = match message_window.part(window) {
        Some(part) => part,
        None => MessageWindow::of(run, window, MESSAGES)?,
    };
    let diagram = diagram(&busiest.about(subject.clone()), &[]);
    store.write("messages.svg", |file| file.write_all(diagram.as_bytes()))?;
    let trace = trace(&message_window);
    store.write("trace.json", |file| writeln!(file, "{trace}"))?;
    let content = Content {
        store,
        info,
        results: results.as_ref(),
        explanation,
        operations: &operations,
        traffic: &traffic,
        plots: &plots,
        message_window: &message_window,
        trace: &trace,
        diagram: Diagram { window, subject: subject.map(|subject| subject.words), svg: &diagram },
    };
    let page = page_with(&content, &Rejections::of(run)).map_err(system)?;
    store.write(REPORT, |file| file.write_all(page.as_bytes()))
}
