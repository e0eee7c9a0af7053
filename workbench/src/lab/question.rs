//! The questions that the lab's web page asks about an experiment. Only a stage's `simulate` example can answer them,
//! because the stage's server is compiled into that example.

use std::io;

use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use serde_json::json;
use world::error::Error;

use super::experiment::Prepared;
use super::{Experiment, LabRun, LabStep, LabVerdict, limits, run};
use crate::options::Options;
use crate::shrink::{Case, Effort, shrink};
use crate::simulation::finish_run;

/// A question about an experiment.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Question {
    /// Runs the experiment. The answer is a [`LabRun`].
    Run(Experiment),
    /// Runs the experiment, but answers only with its [`LabVerdict`].
    Judge(Experiment),
    /// Runs the experiment once per given step, with only that step added. The answer has one [`LabVerdict`] per run.
    Try(Experiment, Vec<LabStep>),
    /// Shrinks the experiment. The answer has the smallest failing `experiment`, and its number of `nodes`.
    Shrink(Experiment),
}

impl Question {
    /// Answers the question as JSON, by simulating a cluster of `program`. Fails if the experiment is invalid or too
    /// large, if a node blocks the thread, or if there is nothing to shrink.
    pub fn answer(&self, program: &Program) -> Result<String, Error> {
        let json = match self {
            Question::Run(experiment) => serde_json::to_string(&LabRun::of(program, experiment)?),
            Question::Judge(experiment) => {
                serde_json::to_string(&verdict(program, experiment, &experiment.cluster()?)?)
            }
            Question::Try(experiment, steps) => {
                serde_json::to_string(&try_each(program, experiment, steps)?)
            }
            Question::Shrink(experiment) => serde_json::to_string(&smallest(program, experiment)?),
        };
        json.map_err(io::Error::from).map_err(Error::system("write the answer"))
    }
}

fn verdict(
    program: &Program,
    experiment: &Experiment,
    cluster: &Options,
) -> Result<LabVerdict, Error> {
    let Prepared { options, seed, .. } = experiment.prepare(cluster)?;
    let run = finish_run(program.clone(), &options, seed)?;
    Ok(run::verdict(&run, &run.explain()?))
}

fn try_each(
    program: &Program,
    experiment: &Experiment,
    steps: &[LabStep],
) -> Result<Vec<LabVerdict>, Error> {
    limits::check_tries(steps.len())?;
    let cluster = experiment.cluster()?;
    let with = |step: &LabStep| {
        let mut experiment = experiment.clone();
        experiment.steps.push(step.clone());
        verdict(program, &experiment, &cluster)
    };
    steps.iter().map(with).collect()
}

fn smallest(program: &Program, experiment: &Experiment) -> Result<serde_json::Value, Error> {
    let Prepared { options, seed, .. } = experiment.prepare(&experiment.cluster()?)?;
    let shrunk = shrink(Effort::Brief, program, &options, seed, |_| true)?;
    let Case { options: small, seed, scenario } = shrunk.case;
    // Shrinking drops the checks that are unrelated to the failure. Restore them, because the user may edit the result.
    let Options { availability, targets, .. } = options;
    let mut small = Options { seed: Some(seed), availability, targets, ..small };
    small.checks.must_serve = options.checks.must_serve;
    Ok(json!({"experiment": Experiment::of(&small, &scenario), "nodes": small.nodes.count()}))
}
