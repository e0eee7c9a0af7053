//! `workbench report`: redraws a stored run or sweep, or opens its page in a browser.

use std::path::{Path, PathBuf};

use clap::Args;
use runner::console;
use world::error::Error;

use super::subprocess::browser;
use crate::output::unfinished_run::UnfinishedRun;
use crate::report::REPORT;
use crate::report::index::{INDEX, update_index_around};
use crate::report::render::render_report;
use crate::report::sweep::render_sweep;
use crate::store::{RUN, RUNS, Store, newest};

/// Regenerates the plots and report.html of a stored run or sweep
#[derive(Args)]
pub struct ReportArguments {
    /// The folder of the run or sweep [default: the latest in store/]
    store: Option<PathBuf>,

    /// Open the report in a browser. An existing report is not regenerated
    #[arg(long)]
    open: bool,
}

impl ReportArguments {
    /// Renders or opens the report. Returns the text to print, which gives the report's path.
    pub fn run(&self) -> Result<String, Error> {
        let newest = || newest(Path::new("store")).map(|store| store.shown().to_owned());
        // If the store is empty, opening `store/latest` fails with a helpful error.
        let path = self.store.clone().or_else(newest).unwrap_or_else(|| "store/latest".into());
        let folder = Store::folder(&path);
        reject_unfinished(&folder)?;
        let is_sweep = folder.is_sweep();
        let store = if is_sweep { folder } else { Store::open(&path)? };
        if !self.open || !store.has(REPORT) {
            match is_sweep {
                true => render_sweep(&store)?,
                false => render_report(&store)?,
            }
        }
        let page = store.shown().join(REPORT);
        if !self.open {
            return Ok(format!("{}\n", page.display()));
        }
        let url = console::link(&page, true);
        let mut text = if !browser::has_display() {
            format!("There is no display here. The page is {url}\n")
        } else if browser::open(&page) {
            format!("Opened {url}\n")
        } else {
            format!("Open {url} in a browser.\n")
        };
        text.extend(index_line(&store).map(|line| line + "\n"));
        Ok(text)
    }
}

/// Fails if `folder` has a run or a sweep that has left too little for a report.
fn reject_unfinished(folder: &Store) -> Result<(), Error> {
    let path = folder.path().display();
    let mut text = if folder.is_sweep() && !folder.has(RUNS) {
        let abort = folder.abort().map(|abort| format!(":\n\n{abort}")).unwrap_or_default();
        format!("the sweep in {path} has no report, because it has not finished{abort}")
    } else if !folder.has(RUN)
        && let Ok(run) = UnfinishedRun::read(folder)
    {
        let (why, command) = (run.why(folder), &run.reproduce);
        format!(
            "the run in {path} has no report, because it has no record:\n\n{why}\n\nTo reproduce it: {command}"
        )
    } else {
        return Ok(());
    };
    // A process that was killed has not updated the index.
    update_index_around(folder);
    text.extend(index_line(folder).map(|line| format!("\n{line}")));
    Err(Error::Usage(text))
}

/// The line that leads to the index of the store around `folder`, if it has one.
fn index_line(folder: &Store) -> Option<String> {
    let index = folder.path().ancestors().nth(2)?.join(INDEX);
    index.exists().then(|| format!("All runs: {}", console::link(&index, true)))
}
