//! Renders a failing round without watching anything, so that the book's example stays up to date.

use anstream::adapter::strip_str;

use super::failed_round::{FailedRound, FailurePart, ShownRun};
use super::screen::{HINT_KEY, ScreenLayout};
use super::subject::STORE;
use crate::assessment::Diagnosis;
use crate::command::subprocess::updates::ShrinkResult;
use crate::shrink::Shrunk;
use crate::simulation::JudgedRun;

/// The screen of a new `stage` whose seed 1 has been `shrunk` to the run `smallest`.
pub fn first_screen(stage: &str, shrunk: &Shrunk, smallest: &JudgedRun) -> String {
    let run = smallest.finished();
    let diagnosis = Diagnosis::of(&run, &run.explain().unwrap_or_default());
    let search = Some(ShrinkResult::of(shrunk, None));
    let command = Some(format!("make simulate MODULE={stage} SCENARIO={STORE}/{stage}.toml"));
    let failed = FailedRound { command, ..FailedRound::default() }.with_run(ShownRun {
        origin: "seed 1".into(),
        is_checkpoint: false,
        search,
        diagnosis,
    });

    let time = "10:24:31".into();
    let address = "http://127.0.0.1:3001/?token=…";
    let layout = ScreenLayout { columns: None, rows: None, time, address };
    let parts = [FailurePart::Evidence, FailurePart::Clues, FailurePart::Footer];
    strip_str(&parts.map(|part| layout.failure(&failed, part, Some(HINT_KEY))).concat()).to_string()
}
