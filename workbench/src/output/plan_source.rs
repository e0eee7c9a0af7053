//! Records whether a run was generated from a seed or read from a scenario. A small scenario is checked more leniently.

use serde::{Deserialize, Serialize};
use world::error::Error;
use world::json::file::read_value;
use world::record::classification::{Purpose, operations_for};
use world::workload::results::check_without_churn;
use world::workload::{Input, Results, check, check_scenario};

use super::run_info::RunInfo;
use super::upgrade;
use crate::options::Options;
use crate::store::Store;

/// Below this many planned operations, a scenario's failure rate isn't meaningful.
const MIN_OPERATIONS: usize = 20;

/// Where a run's operations and faults came from. `run.json` stores this beside the fields of [`RunInfo`], because
/// adding a field to that struct would break existing programs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum PlanSource {
    Seed,
    Scenario,
    /// A `lin-kv` run that may have too few writes for any `cas` to succeed: see `Options::is_mostly_reads`. The run
    /// can come from a seed or from a scenario.
    MostlyReads,
    /// A seed's run with `--liveness` but without churn, whose faults leave a correct server time to answer.
    LivenessWithoutChurn,
    /// A general or directed race, which may have too few operations of some kind for one to succeed.
    GeneralRace,
}

/// The contents of `run.json`.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct RunFile<'a> {
    #[serde(flatten)]
    pub info: &'a RunInfo,
    pub plan_source: PlanSource,
}

impl PlanSource {
    pub fn of(options: &Options) -> PlanSource {
        match options.scenario {
            _ if options.is_mostly_reads() => PlanSource::MostlyReads,
            Some(_) => PlanSource::Scenario,
            None if options.is_small_race() => PlanSource::GeneralRace,
            None if options.added().liveness.is_some() && !options.may_prevent_all_service() => {
                PlanSource::LivenessWithoutChurn
            }
            None => PlanSource::Seed,
        }
    }

    /// Infers the source from the run's one-line description. Use this when the source is unknown: older versions
    /// didn't store it, and older public functions don't take it as a parameter.
    pub fn inferred(info: &RunInfo) -> PlanSource {
        let is_scenario = upgrade::is_scenario(&info.introduction);
        if is_scenario { PlanSource::Scenario } else { PlanSource::Seed }
    }

    /// Reads the source from a stored run's `run.json`. `info` is the rest of that file.
    pub fn read(store: &Store, info: &RunInfo) -> Result<PlanSource, Error> {
        #[derive(Deserialize)]
        #[serde(rename_all = "kebab-case")]
        struct Stored {
            plan_source: Option<PlanSource>,
        }
        let Stored { plan_source } = store.read("run.json", read_value)?;
        Ok(plan_source.unwrap_or_else(|| PlanSource::inferred(info)))
    }

    /// Checks a run. A small scenario gets the lenient rules of [`check_scenario`]. A larger scenario gets the normal
    /// rules, so that saving a full-size run as a scenario doesn't change its verdict.
    ///
    /// `MostlyReads` and `GeneralRace` also get the lenient rules.
    pub fn check(self, input: &Input) -> Results {
        let operations = operations_for(input.history, &[Purpose::Planned]);
        let is_small = self == PlanSource::Scenario && operations.count() < MIN_OPERATIONS;
        if is_small || matches!(self, PlanSource::MostlyReads | PlanSource::GeneralRace) {
            check_scenario(input)
        } else if self == PlanSource::LivenessWithoutChurn {
            check_without_churn(input)
        } else {
            check(input)
        }
    }
}
