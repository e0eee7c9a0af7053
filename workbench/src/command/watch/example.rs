//! Renders a failing round without watching anything, so that the book's example stays up to date.

use anstream::adapter::strip_str;

use super::failed_round::{FailedRound, FailurePart, ShownRun};
use super::round_outcome::count_failures;
use super::screen::ScreenLayout;
use super::subject::STORE;
use crate::assessment::{Diagnosis, default_seeds};
use crate::command::subprocess::updates::ShrinkResult;
use crate::shrink::Shrunk;
use crate::simulation::JudgedRun;

/// The screen of a new `stage` that fails with every seed. Seed 1 has been `shrunk` to the run `smallest`.
pub fn first_screen(stage: &str, hints: &str, shrunk: &Shrunk, smallest: &JudgedRun) -> String {
    let run = smallest.finished();
    let diagnosis = Diagnosis::of(&run, &run.explain().unwrap_or_default());
    let seeds = default_seeds(&[]);
    let failed = FailedRound {
        run: Some(ShownRun { seed: 1, search: Some(ShrinkResult::of(shrunk, None)), diagnosis }),
        headline: count_failures(seeds, seeds, 1),
        command: Some(format!("make simulate MODULE={stage} SCENARIO={STORE}/{stage}.toml")),
        ..FailedRound::default()
    };

    let layout = ScreenLayout { columns: None, time: "10:24:31".into(), address: "127.0.0.1:3001" };
    let parts = [FailurePart::Evidence, FailurePart::Clues, FailurePart::Footer];
    strip_str(&parts.map(|part| layout.failure(&failed, part, Some(hints))).concat()).to_string()
}
