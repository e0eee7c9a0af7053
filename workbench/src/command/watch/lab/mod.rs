//! The server side of the lab. The lab is a page of `make watch` where the user creates *experiments*: hand-scripted
//! runs. This module answers the page's requests, and reruns the saved experiments after each build.

mod experiment_store;
mod reruns;

use std::sync::Arc;

use clap::ValueEnum;
use common::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Semaphore;
use world::error::Error;
use world::plan::scenario::ScenarioFile;

use self::experiment_store::ExperimentStore;
use self::reruns::{Rerun, news};
use crate::command::subprocess::runtime::block_on;
use crate::command::subprocess::stage_program::{Abort, StageProgram};
use crate::http::{HttpResponse, LocalServer};
use crate::lab::Experiment;
use crate::options::Options;

/// The maximum number of simulations that run at once for the page. Each simulation is a separate process.
const MAX_PROCESSES: usize = 4;

#[derive(Debug)]
pub struct Lab {
    program: StageProgram,
    experiments: ExperimentStore,
    processes: Semaphore,
    state: Mutex<LabState>,
}

/// The lab's state, which the page receives as JSON.
#[derive(Debug, Default, Serialize)]
struct LabState {
    /// How many times the stage has been built.
    builds: u64,
    /// The template for a new experiment.
    blank: Option<Experiment>,
    /// The experiment that was named on the command line.
    first: Option<Experiment>,
    faults: Vec<String>,
    saved: Vec<Rerun>,
    /// A sentence that summarises the verdicts of the saved experiments after the last build.
    news: Option<String>,
}

#[derive(Deserialize)]
struct SaveRequest {
    name: String,
    experiment: Experiment,
    as_test: bool,
}

impl Lab {
    /// Creates the lab for a stage. If `first` is given, the page opens with that experiment.
    pub fn new(program: StageProgram, first: Option<Experiment>) -> Arc<Lab> {
        let experiments = ExperimentStore::of(&program.stage);
        let state = Mutex::new(LabState { first, ..LabState::default() });
        Arc::new(Lab { program, experiments, processes: Semaphore::new(MAX_PROCESSES), state })
    }

    /// Adds the lab's routes to `server`. They all use `POST`, which the server accepts only from its own page.
    pub fn attach(self: &Arc<Lab>, server: LocalServer) -> LocalServer {
        let route = |handle: fn(&Lab, &[u8]) -> Result<String, Error>| {
            let lab = self.clone();
            move |body: &[u8]| response(handle(&lab, body))
        };
        let lab = self.clone();
        let ask = move |question: &[u8]| match lab.ask(question) {
            Ok(Ok(json)) => response(Ok(json)),
            // The page shows this status as a failure, and 500 as a run without a verdict.
            Ok(Err(Abort(how))) => HttpResponse::text(422, &how),
            Err(error) => response(Err(error)),
        };
        server
            .on_post("/lab/state", route(|lab, _| Ok(json!(*lab.state.lock()).to_string())))
            .on_post("/lab/ask", ask)
            .on_post("/lab/read", route(Lab::read))
            .on_post("/lab/save", route(Lab::save))
    }

    /// Reruns the saved experiments after a build. Returns a summary, or `None` if there are no experiments.
    pub async fn built(&self, challenge: &Options) -> Option<String> {
        let mut saved = vec![];
        for name in self.experiments.names() {
            saved.push(Rerun::of(&self.program, &self.experiments, name).await);
        }
        let mut state = self.state.lock();
        state.builds += 1;
        state.blank = Some(Experiment::blank(challenge));
        state.faults = faults(challenge);
        state.news = news(&state.saved, &saved);
        state.saved = saved;
        state.news.clone()
    }

    fn ask(&self, question: &[u8]) -> Result<Result<String, Abort>, Error> {
        block_on(async {
            let _permit = self.processes.acquire().await;
            self.program.ask(question).await
        })
    }

    fn read(&self, body: &[u8]) -> Result<String, Error> {
        let file = ScenarioFile::new("the scenario", parse::<String>(body)?);
        Ok(json!(Experiment::read(file)?).to_string())
    }

    /// Saves an experiment, and returns a message that names the file.
    fn save(&self, body: &[u8]) -> Result<String, Error> {
        let SaveRequest { name, experiment, as_test } = parse(body)?;
        let name = ExperimentStore::name(&name)?;
        let words = self.experiments.save(&name, &experiment.scenario()?, as_test)?;
        let rerun =
            block_on(async { Ok(Rerun::of(&self.program, &self.experiments, name).await) })?;
        let mut state = self.state.lock();
        state.saved.retain(|other| other.name != rerun.name);
        state.saved.push(rerun);
        state.news = None;
        Ok(json!(words).to_string())
    }
}

fn response(answer: Result<String, Error>) -> HttpResponse {
    match answer {
        Ok(json) => HttpResponse { status: 200, kind: "application/json", bytes: json.into() },
        Err(Error::Usage(why)) => HttpResponse::text(400, &why),
        Err(error) => HttpResponse::text(500, &error.to_string()),
    }
}

fn parse<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, Error> {
    str::from_utf8(body)
        .map_err(serde::de::Error::custom)
        .and_then(serde_json::from_str)
        .map_err(|error| Error::Usage(format!("the lab cannot read this request: {error}")))
}

/// The names of a challenge's faults, as they are spelled on the command line.
fn faults(challenge: &Options) -> Vec<String> {
    let nemesis = challenge.nemesis.iter().filter_map(ValueEnum::to_possible_value);
    let chosen = challenge.faults.iter().filter_map(ValueEnum::to_possible_value);
    let by_chance = [("loss", challenge.network.loss), ("duplicate", challenge.network.duplicate)];
    let by_chance = by_chance.into_iter().filter(|(_, chance)| *chance > 0.0);
    let named = nemesis.chain(chosen).map(|fault| fault.get_name().to_owned());
    let clock = challenge.has_clock_faults().then_some("clock");
    named.chain(by_chance.map(|(name, _)| name).chain(clock).map(str::to_owned)).collect()
}
