//! From the record of a run to its verdict: checks, explains, writes the files and the summary.

pub(crate) mod run_and_judge;

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};

use anstyle::{AnsiColor, Style};
use indicatif::DecimalBytes;
use serde::Serialize;

use crate::checker::Verdict;
use crate::console::{self, Console};
use crate::edn::Edn;
use crate::error::Error;
use crate::json_key::JsonValue;
use crate::options::Options;
use crate::output::history::{write_json, write_text};
use crate::output::print::{render_places, render_summary};
use crate::output::run_info::{RunInfo, RunOutcome};
use crate::output::run_numbers::{RunNumbers, SUMMARY};
use crate::output::whole_run::read_whole_run;
use crate::record::history::History;
use crate::record::recording::Recording;
use crate::report::REPORT;
use crate::report::index::update_index_around;
use crate::report::render::{draw_report, render_report};
use crate::store::Store;
use crate::store::lock::Lock;
use crate::workload::{self, Input, Results};

/// Judges the run of `options` and `seed` that left `recording`. Gives what it was, and the results.
pub fn judge(options: &Options, seed: u64, recording: &Recording) -> (RunInfo, Results) {
    let options = &options.for_seed(seed);
    let results = check(recording, options);
    (RunInfo::new(options, seed, recording, results.verdict.into()), results)
}

/// The same, and gives the results alone.
pub fn check(recording: &Recording, options: &Options) -> Results {
    workload::check(&Input {
        workload: options.workload,
        nodes: &options.nodes,
        history: &recording.history,
        traffic: &recording.traffic,
        invalid_output: &recording.invalid_output,
        unexpected_replies: &recording.unexpected_replies,
        availability: options.availability,
        strict: options.strict,
        targets: options.targets,
        options: &options.workload_options,
    })
}

/// Judges a stored run again, from its files. Gives the results and the summary that the run printed,
/// with `path` as the path of its store.
///
/// Fails if there is no run at `path`, if it is damaged or has no verdict, or if the store cannot be written. Then all
/// of its files stay as they are.
pub fn judge_again(path: &Path, console: &Console) -> Result<(Results, String), Error> {
    let store = Store::open(path)?;
    if let RunOutcome::NoVerdict(why) = RunInfo::read(&store)?.outcome {
        let path = path.display();
        return Err(Error::Asked(format!(
            "the run in {path} has no verdict and cannot get one, because it did not finish. \
             It ended with:\n\n{why}"
        )));
    }
    // Two checks of one run at a time would write the same files.
    let _alone = Lock::wait(&store.path().join("journal.jsonl"));
    let (mut info, history) = read_whole_run(&store)?;
    let results = info.check(&history);
    info.outcome = results.verdict.into();
    let text = store.replace(|| conclude(&store, &info, &history, &results, console))?;
    update_index_around(&store);
    Ok((results, text))
}

/// Writes the history, and `run.json`, which says what the run was and how it ended.
pub fn write_record(store: &Store, info: &RunInfo, history: &History) -> Result<(), Error> {
    store.write("history.txt", |file| write_text(history, info.workload, file))?;
    store.write("history.json", |file| write_json(history, &info.nodes, file))?;
    write_pretty(store, "run.json", info)
}

/// Writes the record and the results of a run whose journal is in the store, and draws its report.
/// Gives the summary to print.
pub fn conclude(
    store: &Store,
    info: &RunInfo,
    history: &History,
    results: &Results,
    console: &Console,
) -> Result<String, Error> {
    write_record(store, info, history)?;
    let explanation = console.patiently("explaining the results", || {
        store.read("journal.jsonl", |file| results.explain_stored(&info.nodes, history, file))
    })?;
    let edn = results.to_edn();
    store.write("results.edn", |file| writeln!(file, "{}", edn.pretty()))?;
    let findings = results.findings().into_iter().map(|finding| finding.0);
    let more = [
        ("seed", Edn::from(info.seed)),
        ("findings", Edn::list(findings)),
        ("partitions", Edn::from(&JsonValue::of(&info.partitions))),
    ];
    let outages =
        (!info.outages.is_empty()).then(|| ("outages", Edn::from(&JsonValue::of(&info.outages))));
    let explanation_json = || ("explanation", Edn::from(&explanation.to_json()));
    let explained = (!explanation.is_empty()).then(explanation_json);
    write_pretty(
        store,
        "results.json",
        &edn.with(more.into_iter().chain(outages).chain(explained)),
    )?;
    write_pretty(store, SUMMARY, &RunNumbers::of(results))?;
    let draw = || draw_report(store, info, history, Some(results), &explanation);
    let report = draw_page(store, console, "run", draw);
    let report = report.map(|page| console::link(&page, io::stdout().is_terminal()));
    let style = style(results.verdict);
    Ok(render_summary(info, results, &explanation, store.shown(), report.as_deref(), style))
}

fn style(verdict: Verdict) -> Style {
    let colour = match verdict {
        Verdict::Valid => AnsiColor::Green,
        Verdict::Unknown => AnsiColor::Yellow,
        Verdict::Invalid => AnsiColor::Red,
    };
    colour.on_default()
}

/// The largest journal, in bytes, that is drawn in about a second.
const MAX_QUICKLY_DRAWN_BYTES: u64 = 30_000_000;

/// Prints what a run without a verdict has left, and what can be done with it.
pub fn print_what_is_left(store: &Store, error: &Error, options: &Options, console: &Console) {
    let bytes = store.bytes("journal.jsonl");
    let is_interrupted = matches!(error, Error::Interrupted);
    // After Ctrl-C, do not make the user wait for a report.
    let is_drawn = !is_interrupted || bytes <= MAX_QUICKLY_DRAWN_BYTES;
    let draw = || draw_page(store, console, "run", || render_report(store));
    let report = is_drawn.then(draw).flatten();
    let report = report.map(|page| console::link(&page, io::stderr().is_terminal()));
    let mut text = render_places(store.shown(), report.as_deref());
    if !is_drawn {
        text += &format!("\nTo draw its report: {}", options.draw_report(store.shown()));
    }
    if is_interrupted {
        text += &format!("\nIt takes {}. To remove it: {}", DecimalBytes(bytes), store.removal());
    }
    console::print_stderr(&text);
}

/// Draws the page of a run or a sweep, which is `what`, and gives its path. A failure is printed and is not an
/// error: the verdict does not depend on it.
pub fn draw_page(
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

/// Writes a JSON file, indented for people.
pub fn write_pretty(store: &Store, name: &str, content: &impl Serialize) -> Result<(), Error> {
    store.write(name, |file| {
        serde_json::to_writer_pretty(&mut *file, content)?;
        writeln!(file)
    })
}
