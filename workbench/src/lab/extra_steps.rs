//! Stores the parts of an experiment that `Experiment` has no field for:
//! - *clock steps*, which change a node's clock
//! - *holds*, which delay a link's messages until a given time
//! - *reconfigurations*, which change the cluster's membership
//! - the latencies of duplicated messages
//!
//! A new field, or a new variant of `Intervention`, would break the public API. So these *extra steps* are stored as
//! JSON lists in the experiment's settings. The lab's web page shows the first three kinds like any other step.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use world::clock::{ClockError, ClockStep};
use world::error::Error;
use world::membership::Reconfiguration;
use world::names::NodeNames;
use world::network::faults::MessagePlace;
use world::network::hold::Hold;
use world::plan::scenario::{Scenario, TimedStep};
use world::time::Time;

use super::step::{node_index, time};

const CLOCKS: &str = "clock-steps";
const HOLDS: &str = "holds";
const RECONFIGURATIONS: &str = "reconfigurations";
const DUPLICATE_LATENCIES: &str = "duplicate-latencies";

/// The names of the settings that store extra steps. Unlike other settings, they are not keys of a scenario file.
pub const SETTINGS: [&str; 4] = [CLOCKS, HOLDS, RECONFIGURATIONS, DUPLICATE_LATENCIES];

/// The latency of a duplicate of the nth message on a link, as `(sender, receiver, n, milliseconds)`.
type DuplicateLatency = (String, String, u64, u64);

/// A clock step as the page sees it: `{"at":2.0,"node":"n1","offset":-0.25,"drift":0.01}`.
#[derive(Serialize, Deserialize)]
struct LabClockStep {
    at: f64,
    node: String,
    offset: f64,
    drift: f64,
}

/// A hold as the page sees it: `{"at":1.0,"until":2.5,"from":"n1","to":"n0"}`.
#[derive(Serialize, Deserialize)]
struct LabHold {
    at: f64,
    until: f64,
    from: String,
    to: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sent_before: Option<f64>,
}

/// A reconfiguration as the page sees it: `{"at":1.0,"members":["n1","n3"],"node":"n1","grace_period":2.0}`.
#[derive(Serialize, Deserialize)]
struct LabReconfiguration {
    at: f64,
    members: Vec<String>,
    node: String,
    grace_period: f64,
}

/// Encodes the scenario's extra steps as settings.
pub fn write(scenario: &Scenario, nodes: &NodeNames) -> impl Iterator<Item = (String, String)> {
    let (mut clocks, mut holds) = (vec![], vec![]);
    let name = |node: usize| nodes[node].to_owned();
    for step in scenario.timeline() {
        let (at, until) = (step.at().seconds(), step.until().seconds());
        if let TimedStep::Clock(ClockStep { node, error, .. }) = step {
            let (offset, drift) = (error.offset(), error.drift());
            clocks.push(json!(LabClockStep { at, node: name(node), offset, drift }));
        } else if let TimedStep::Hold(Hold { from, to, sent_before, .. }) = step {
            let sent_before = sent_before.map(|time| time.seconds());
            holds.push(json!(LabHold { at, until, from: name(from), to: name(to), sent_before }));
        }
    }
    let reconfigurations = scenario.reconfigurations().iter().map(|step| {
        let members = step.members.iter().copied().map(name).collect();
        let (at, grace_period) = (step.at.seconds(), step.grace_period.as_secs_f64());
        json!(LabReconfiguration { at, members, node: name(step.node), grace_period })
    });
    let latencies = scenario.faults.places().filter_map(|place| {
        let [from, to] = [place.src, place.dest].map(|end| nodes.of_endpoint(end));
        Some(json!([from, to, place.nth, scenario.faults.duplicate_latency(place)?.as_millis()]))
    });
    let lists = [
        (CLOCKS, clocks),
        (HOLDS, holds),
        (RECONFIGURATIONS, reconfigurations.collect()),
        (DUPLICATE_LATENCIES, latencies.collect()),
    ];
    let lists = lists.into_iter().filter(|(_, list)| !list.is_empty());
    lists.map(|(name, list)| (name.to_owned(), Json::from(list).to_string()))
}

/// Decodes the extra steps from `settings`.
pub fn read(settings: &[(String, String)], nodes: &NodeNames) -> Result<Vec<TimedStep>, Error> {
    let mut steps = vec![];
    for LabClockStep { at, node, offset, drift } in list(settings, CLOCKS)? {
        let error = ClockError::in_seconds(offset, drift);
        steps.push(TimedStep::Clock(ClockStep::new(time(at)?, node_index(nodes, &node)?, error)));
    }
    for LabHold { at, until, from, to, sent_before } in list(settings, HOLDS)? {
        let link = (node_index(nodes, &from)?, node_index(nodes, &to)?);
        let hold = Hold::new(link, time(at)?, time(until)?);
        steps.push(TimedStep::Hold(hold.only_sent_before(time(sent_before.unwrap_or(until))?)));
    }
    for LabReconfiguration { at, members, node, grace_period } in list(settings, RECONFIGURATIONS)?
    {
        let members = members.iter().map(|member| node_index(nodes, member));
        let mut step = Reconfiguration::new(time(at)?, members.collect::<Result<_, _>>()?);
        (step.node, step.grace_period) =
            (node_index(nodes, &node)?, time(grace_period)?.since(Time::ZERO));
        steps.push(TimedStep::Reconfiguration(step));
    }
    Ok(steps)
}

/// Gives the scenario's duplicated messages the latencies from `settings`.
pub fn delay_duplicates(
    scenario: &mut Scenario,
    settings: &[(String, String)],
    nodes: &NodeNames,
) -> Result<(), Error> {
    for (from, to, nth, millis) in list::<DuplicateLatency>(settings, DUPLICATE_LATENCIES)? {
        if let (Some(src), Some(dest)) = (nodes.endpoint(&from), nodes.endpoint(&to)) {
            let latency = Some(Duration::from_millis(millis));
            scenario.faults.set_duplicate_latency(MessagePlace { src, dest, nth }, latency);
        }
    }
    Ok(())
}

fn list<T: DeserializeOwned>(settings: &[(String, String)], name: &str) -> Result<Vec<T>, Error> {
    let setting = settings.iter().find(|(other, _)| other == name);
    setting.map_or(Ok(vec![]), |(_, json)| serde_json::from_str(json)).map_err(|error| {
        let steps = name.replace('-', " ");
        Error::Asked(format!("the lab cannot read this experiment's {steps}: {error}"))
    })
}
