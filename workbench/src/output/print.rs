//! The output at the end of a run: the summary, the explanation and the verdict, or the error.

use std::path::Path;

use anstyle::Style;
use world::error::Error;
use world::text::wrap;
use world::workload::{Explanation, Results};

use super::rows::Rows;
use super::run_info::RunInfo;
use super::summary::{outage_entry, summary};
use crate::outcome::RunOutcome;
use crate::output::stricter::notes_on_run;

/// Renders the summary, with the extra `rows`. `store` and `report` are the paths to print, and `style` colours the verdict.
pub(crate) fn render_summary(
    info: &RunInfo,
    results: &Results,
    rows: &str,
    explanation: &Explanation,
    store: &Path,
    report: &str,
    style: Style,
) -> String {
    let summary = summary(results, &info.partitions) + &outage_entry(&info.outages);
    let mut paths = Rows::default();
    paths.add_whole("Seed", info.seed);
    paths.add_whole("Store", store.display());
    paths.add_whole("Report", report);
    let caveats = info.caveats.iter().map(|caveat| wrap("  ", "  ", caveat));
    let caveats: String = caveats.collect();
    let heading = if caveats.is_empty() { "" } else { "\nThis run may mislead\n" };
    let explanation = explanation.in_words(&info.partitions);
    let notes = notes_on_run(info, Some(results));
    let notes: String = notes.iter().map(|note| format!("\n{}", wrap("", "", note))).collect();
    let verdict = results.verdict.last_line();
    format!(
        "\n{summary}{rows}{paths}{explanation}{heading}{caveats}{notes}\n{style}{verdict}{style:#}\n"
    )
}

/// Renders a sentence that says where the run and its report are stored. It is printed when a run wasn't checked.
pub fn render_places(store: &Path, report: Option<&str>) -> String {
    let report = report.map_or_else(String::new, |report| format!("; its report is {report}"));
    format!("The record is in {}{report}", store.display())
}

/// Renders the error that has ended a run, and says whether that is a failure.
pub fn render_no_verdict(error: &Error, seed: u64) -> String {
    let outcome = if RunOutcome::from(error).is_failed() { "The run failed" } else { "No verdict" };
    format!("{error}\n\n{outcome}. The seed was {seed}.")
}
