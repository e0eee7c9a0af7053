//! The lab: click a node, a link or a message of a simulated cluster, and see how the run changes.
//!
//! No simulation is kept running. Each click adds a step to an [`Experiment`], which becomes a scenario and
//! is simulated from the start. Runs are deterministic, so everything before the new step stays the same.
//!
//! The web page (see `page/`) sends a [`Question`] for each click. `make watch` forwards it to the stage's simulator.

mod experiment;
mod limits;
mod promise;
mod question;
mod run;
mod step;

pub use experiment::Experiment;
pub use question::Question;
pub use run::{LabRun, LabVerdict};
pub use step::{Intervention, LabStep};

use crate::report::replay::player_parts;

/// The script that defines the element `cluster-lab`.
pub const SCRIPT: &str = concat!(
    "(() => {\n\"use strict\";\n",
    player_parts!(),
    include_str!("page/parts.js"),
    include_str!("page/run.js"),
    include_str!("page/steps.js"),
    include_str!("page/offers.js"),
    include_str!("page/timeline.js"),
    include_str!("page/picture.js"),
    include_str!("page/targets.js"),
    include_str!("page/menu.js"),
    include_str!("page/verdict.js"),
    include_str!("page/replies.js"),
    include_str!("page/board.js"),
    include_str!("page/operations.js"),
    include_str!("page/experiment.js"),
    include_str!("page/list.js"),
    include_str!("page/shelf.js"),
    include_str!("page/foresight.js"),
    include_str!("page/notes.js"),
    include_str!("page/element.js"),
    "})();\n"
);

/// The lab's style sheet. It extends the replay player's style sheet.
pub const STYLE: &str = include_str!("page/lab.css");
