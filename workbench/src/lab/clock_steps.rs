//! The clock steps of an experiment.
//!
//! `Experiment` and `Intervention` are closed, so an experiment keeps its clock steps in one setting, as JSON:
//! `[{"at":2.0,"node":"n1","offset":-0.25,"drift":0.01}]`. The page lists them among the other steps.

use serde::{Deserialize, Serialize};
use serde_json::json;
use world::clock::{ClockError, ClockStep};
use world::names::NodeNames;

/// The name of the setting. It is not a key of a scenario.
pub const SETTING: &str = "clock-steps";

/// A clock step, with its fields named as in a scenario.
#[derive(Serialize, Deserialize)]
pub struct LabClockStep {
    pub at: f64,
    pub node: String,
    offset: f64,
    drift: f64,
}

impl LabClockStep {
    pub fn error(&self) -> ClockError {
        ClockError::in_seconds(self.offset, self.drift)
    }
}

/// The setting that holds these steps, unless there are none.
pub fn setting(steps: &[ClockStep], nodes: &NodeNames) -> Option<(String, String)> {
    let step = |step: &ClockStep| LabClockStep {
        at: step.at.seconds(),
        node: nodes[step.node].to_owned(),
        offset: step.error.offset(),
        drift: step.error.drift(),
    };
    let steps: Vec<LabClockStep> = steps.iter().map(step).collect();
    (!steps.is_empty()).then(|| (SETTING.to_owned(), json!(steps).to_string()))
}

/// The steps that these settings hold.
pub fn read(settings: &[(String, String)]) -> serde_json::Result<Vec<LabClockStep>> {
    let setting = settings.iter().find(|(name, _)| name == SETTING);
    setting.map_or(Ok(vec![]), |(_, json)| serde_json::from_str(json))
}
