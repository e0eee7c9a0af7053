//! The end of a run: writes its files, renders its report, and prints its summary.

use std::path::{Path, PathBuf};

use indicatif::DecimalBytes;
use runner::console::{self, Console};
use world::error::Error;
use world::text::wrap;
use world::workload::{Explanation, Results};

use crate::assessment::Diagnosis;
use crate::command::subprocess::updates::{self, Update};
use crate::options::Options;
use crate::outcome::RunOutcome;
use crate::output::print::{render_places, render_summary};
use crate::output::run_info::RunInfo;
use crate::output::stricter::race_note;
use crate::report::REPORT;
use crate::report::index::update_index_around;
use crate::report::log_excerpt::{LOGS, RunLogs};
use crate::report::render::{render, render_report};
use crate::report::story::store_story;
use crate::run::FinishedRun;
use crate::store::Store;
use crate::store::lock::Lock;

/// Writes a run's files, except its journal (the log of its messages). Then passes the summary to `show`, and only after
/// that renders the report, which can be slow. The summary doesn't repeat the `story` that the user has just seen.
///
/// If the run wasn't checked, it gets neither a summary nor a report.
pub fn conclude(
    run: &FinishedRun,
    story: &str,
    store: &Store,
    console: &Console,
    show: impl FnOnce(&str) -> Result<(), Error>,
) -> Result<(), Error> {
    write_record(run, store, console)?;
    // Even without results, write the step-by-step story of the failure. This must happen now, because the story
    // needs the nodes' log lines and disk accesses, which are only in memory.
    let Some(results) = &run.results else {
        send_diagnosis(run, &Explanation::default(), store)?;
        store_story(run, store)?;
        return Ok(());
    };

    let explanation = console.patiently("explaining the results", || run.explain())?;
    send_diagnosis(run, &explanation, store)?;
    run.write_results(&explanation, store)?;

    // With updates, nobody would see the summary, and its rows take another pass over the journal.
    let mut shown = Ok(());
    if !updates::are_requested() {
        shown = show(&summary(run, results, &explanation, story, store, console));
    }
    // The run gets its report even if stdout is broken.
    render_page(store, console, "run", || render(run, &explanation, store));
    shown
}

/// Writes the history and, unless the run is valid, an excerpt of the logs.
fn write_record(run: &FinishedRun, store: &Store, console: &Console) -> Result<(), Error> {
    console.patiently("writing the record", || run.write_record(store))?;
    if run.info.outcome != RunOutcome::Passed
        && let Some(logs) = RunLogs::of(run)
    {
        logs.write(store)?;
    }
    Ok(())
}

fn summary(
    run: &FinishedRun,
    results: &Results,
    explanation: &Explanation,
    story: &str,
    store: &Store,
    console: &Console,
) -> String {
    let rows = console.patiently("summarising the messages", || run.extra_rows(story));
    let link = console::link(&store.shown().join(REPORT), console.terminal().has_stdout);
    let style = run.info.outcome.style();
    render_summary(&run.info, results, &rows, explanation, store.shown(), &link, style)
}

/// Tells the command that has started this one why the run isn't valid, if it has asked.
fn send_diagnosis(
    run: &FinishedRun,
    explanation: &Explanation,
    store: &Store,
) -> Result<(), Error> {
    /// The rest of the failure must fit on the same screen.
    const MAX_LOG_LINES: usize = 5;
    if !updates::are_requested() || run.info.outcome == RunOutcome::Passed {
        return Ok(());
    }
    let mut diagnosis = Diagnosis::of(run, explanation);
    if let Some(logs) = RunLogs::of(run).filter(|_| diagnosis.story.is_empty()) {
        diagnosis.logs = logs.excerpt(explanation, MAX_LOG_LINES, &store.shown().join(LOGS));
    }
    console::print(&Update::Diagnosed(diagnosis).line())
}

/// Judges the stored run at `path` again, passes its summary to `show`, and returns its results. Also rewrites its files,
/// or prints why it can't.
///
/// Fails without changing any file if the run is missing, is damaged or did not finish.
pub fn judge_again(
    path: &Path,
    console: &Console,
    show: impl FnOnce(&str) -> Result<(), Error>,
) -> Result<Results, Error> {
    let store = Store::open(path)?;
    let info = RunInfo::read(&store)?;
    if let Some(mut why) = info.error {
        if let Some(note) = info.race.map(race_note) {
            why += &format!("\n\n{}", wrap("", "", &note).trim_end());
        }
        let path = path.display();
        return Err(Error::Usage(format!(
            "the run in {path} can't be checked, because it did not finish. It ended with:\n\n{why}"
        )));
    }

    // Take a lock, because two concurrent checks of the same run would write to the same files.
    let _lock = Lock::wait(&store.path().join("journal.jsonl"));
    let mut run = FinishedRun::read(&store)?;
    run.judge_with_current_checker();
    let results = run.results.clone().unwrap_or_else(|| run.info.check(&run.history));
    if let Some(change) = run.info.change_of_verdict(results.verdict) {
        console::print_stderr(&change);
    }
    run.info.outcome = results.verdict.into();
    run.results = Some(results.clone());

    let explanation = console.patiently("explaining the results", || run.explain())?;
    let shown = show(&summary(&run, &results, &explanation, "", &store, console));

    // The verdict doesn't depend on the files, which may be read-only.
    let replaced = store.replace(|| {
        write_record(&run, &store, console)?;
        run.write_results(&explanation, &store)?;
        render_page(&store, console, "run", || render(&run, &explanation, &store));
        Ok(())
    });
    match replaced {
        Ok(()) => update_index_around(&store),
        Err(error) => console::print_stderr(&format!(
            "The run's files were not updated: {error}\nTo store this verdict, check a copy in a folder that you can write to."
        )),
    }
    shown.map(|()| results)
}

/// If a run's journal is no larger than this, its report takes about a second to render.
const MAX_QUICKLY_RENDERED_BYTES: u64 = 30_000_000;

/// Renders the report of a run that wasn't checked, and prints where the run's files are. After Ctrl-C, also prints the
/// command that removes the run. If rendering is skipped, prints the command that renders the report.
pub fn print_what_is_left(store: &Store, error: &Error, options: &Options, console: &Console) {
    let bytes = store.bytes("journal.jsonl");
    let is_interrupted = matches!(error, Error::Interrupted);
    // After Ctrl-C, render the report only if that is quick.
    let is_rendered = !is_interrupted || bytes <= MAX_QUICKLY_RENDERED_BYTES;
    let page = if is_rendered {
        render_page(store, console, "run", || render_report(store))
    } else {
        None
    };
    let link = page.map(|page| console::link(&page, console.terminal().has_stderr));

    let mut text = render_places(store.shown(), link.as_deref());
    if !is_rendered {
        text += &format!("\nTo render its report: {}", options.report_command(store.shown()));
    }
    if is_interrupted {
        text += &format!(
            "\nIt uses {} of disk space. To remove it: {}",
            DecimalBytes(bytes),
            store.removal()
        );
    }
    console::print_stderr(&text);
}

/// Renders a report by calling `draw`, and returns its path. `what` is "run" or "sweep". An error is printed and
/// otherwise ignored, because the verdict doesn't depend on the report.
pub fn render_page(
    store: &Store,
    console: &Console,
    what: &str,
    draw: impl FnOnce() -> Result<(), Error>,
) -> Option<PathBuf> {
    match console.patiently("drawing the report", draw) {
        Ok(()) => Some(store.shown().join(REPORT)),
        Err(error) => {
            console::print_stderr(&format!("No report of this {what}: {error}"));
            None
        }
    }
}
