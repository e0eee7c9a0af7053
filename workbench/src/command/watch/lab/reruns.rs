//! Runs the saved experiments with the current code, and reports which verdicts have changed.

use serde::Serialize;
use serde_json::json;
use world::error::Error;
use world::plan::scenario::ScenarioFile;
use world::text::counted;

use super::experiment_store::ExperimentStore;
use crate::command::subprocess::stage_program::{Abort, StageProgram};
use crate::lab::{Experiment, LabVerdict, Question};
use crate::outcome::RunOutcome;
use crate::report::verdict_sign::VerdictSign;

/// A saved experiment and its current verdict.
#[derive(Debug, Serialize)]
pub struct Rerun {
    pub name: String,
    /// `None` if the experiment's file cannot be read. `verdict` then holds the error.
    experiment: Option<Experiment>,
    verdict: LabVerdict,
}

impl Rerun {
    pub async fn of(program: &StageProgram, experiments: &ExperimentStore, name: String) -> Rerun {
        let read = ScenarioFile::open(&experiments.path(&name)).and_then(Experiment::read);
        let experiment = read.as_ref().ok().cloned();
        let judged = async {
            let question = json!(Question::Judge(read?)).to_string();
            match program.ask(question.as_bytes()).await? {
                Ok(json) => serde_json::from_str(&json).map_err(|error| {
                    Error::Usage(format!("the lab cannot read this verdict: {error}"))
                }),
                Err(Abort(how)) => Ok(without_run(RunOutcome::of_abort(), how)),
            }
        };
        let verdict =
            judged.await.unwrap_or_else(|error| without_run((&error).into(), error.to_string()));
        Rerun { name, experiment, verdict }
    }

    fn ending(&self) -> &str {
        match self.verdict.kind.as_str() {
            _ if self.experiment.is_none() => "unreadable",
            "none" => "without a verdict",
            kind => kind,
        }
    }
}

fn without_run(outcome: RunOutcome, why: String) -> LabVerdict {
    let kind = VerdictSign::of(outcome).class.to_owned();
    LabVerdict { kind, points: vec![why], details: String::new() }
}

/// A summary such as `3 of 4 experiments end as before; late-copy is now valid.` Returns `None` if `now` is empty.
pub fn news(before: &[Rerun], now: &[Rerun]) -> Option<String> {
    let changes = now.iter().filter_map(|rerun| {
        let (name, ending) = (&rerun.name, rerun.ending());
        match before.iter().find(|other| other.name == *name) {
            Some(other) if other.ending() == ending => None,
            Some(_) => Some(format!("{name} is now {ending}")),
            None => Some(format!("{name} is {ending}")),
        }
    });
    let mut parts: Vec<String> = changes.collect();
    let (same, all) = (now.len() - parts.len(), counted(now.len(), "experiment"));
    match same {
        0 => return (!now.is_empty()).then(|| format!("{all}: {}.", parts.join("; "))),
        1 => parts.insert(0, format!("1 of {all} ends as before")),
        _ => parts.insert(0, format!("{same} of {all} end as before")),
    }
    Some(parts.join("; ") + ".")
}
