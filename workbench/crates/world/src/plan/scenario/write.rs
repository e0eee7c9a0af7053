//! Writes a scenario (a script of operations and faults) as readable TOML, with one step per line.

use serde_json::{Number, Value as Json};

use super::Scenario;
use crate::clock::ClockChange;
use crate::compact::CollectCompact;
use crate::membership::Reconfiguration;
use crate::names::NodeNames;
use crate::network::faults::MessageFaults;
use crate::network::hold::Hold;
use crate::network::partition::{Partition, describe_links};
use crate::plan::generator::Assignment;
use crate::plan::step::{Action, Step};
use crate::time::Time;

/// Renders a scenario file that starts with the command-line `flags`. For example, `--rate 5` is passed as
/// `("rate", "5")`. A flag that takes no argument has the value `"true"`.
pub fn render(flags: &[(String, String)], scenario: &Scenario, nodes: &NodeNames) -> String {
    let mut file = flag_lines(flags);
    file += &ending_lines(scenario);
    if !scenario.steps.is_empty() {
        file += &format!("\nsteps = [\n{}]\n", step_lines(scenario, nodes));
    }
    if !scenario.message_faults.is_empty() {
        file += &format!("\nmessages = [\n{}]\n", message_lines(&scenario.message_faults, nodes));
    }
    file
}

fn flag_lines(flags: &[(String, String)]) -> String {
    let mut lines = String::new();
    for (name, value) in flags {
        // Leave JSON numbers unquoted, because they are valid TOML too. `007` is not a JSON number, so it gets quotes.
        let is_bare = value.parse::<bool>().is_ok() || value.parse::<Number>().is_ok();
        let value = if is_bare { value.clone() } else { quoted(value) };
        lines += &format!("{name} = {value}\n");
    }
    lines
}

/// The keys that say how the run ends: its time limit, and the time and order of the final operations.
fn ending_lines(scenario: &Scenario) -> String {
    let mut lines = String::new();
    if let Some(end) = scenario.time_limit {
        lines += &format!("time-limit = {}\n", seconds(end));
    }
    if let Some(time) = scenario.final_time {
        lines += &format!("final-read = {}\n", seconds(time));
    }
    if let Some(order) = &scenario.final_order {
        let order: Vec<String> = order.iter().map(usize::to_string).collect();
        lines += &format!("final-order = [{}]\n", order.join(", "));
    }
    lines
}

/// The items of the list `steps`.
fn step_lines(scenario: &Scenario, nodes: &NodeNames) -> String {
    let mut lines = String::new();
    for Step { at, action } in &scenario.steps {
        lines += &format!("  {{ at = {}, {} }},\n", seconds(*at), action_fields(action, nodes));
    }
    lines
}

/// The items of the list `messages`.
fn message_lines(faults: &MessageFaults, nodes: &NodeNames) -> String {
    let mut lines = String::new();
    for (place, fault) in faults.iter() {
        let from = quoted(&nodes.of_endpoint(place.src));
        let to = quoted(&nodes.of_endpoint(place.dest));
        let mut fields = format!("from = {from}, to = {to}, nth = {}", place.nth);
        if fault.is_lost {
            fields += ", lost = true";
        }
        if fault.is_duplicated {
            fields += ", duplicated = true";
        }
        if let Some(latency) = fault.latency {
            fields += &format!(", latency = {}", latency.as_millis());
        }
        if let Some(latency) = fault.duplicate_latency {
            fields += &format!(", duplicate-latency = {}", latency.as_millis());
        }
        lines += &format!("  {{ {fields} }},\n");
    }
    lines
}

fn action_fields(action: &Action, nodes: &NodeNames) -> String {
    match action {
        Action::Operation { assignment, f, value } => {
            let who = match assignment {
                Assignment::Node(node) => format!("node = {}", quoted(&nodes[*node])),
                Assignment::Turn(worker) => format!("worker = {worker}"),
            };
            let value = value.as_ref().map(|value| format!(", value = {}", argument(value)));
            format!("{who}, op = {}{}", quoted(f), value.unwrap_or_default())
        }
        Action::Partition(partition) => format!("partition = {}", cuts(partition, nodes)),
        Action::Heal => "heal = true".into(),
        Action::Nodes(fault) => {
            let names: Vec<&str> = fault.nodes.iter().map(|node| &nodes[*node]).collect();
            let is_all = names.len() == nodes.count().max(2) && nodes.place("all").is_none();
            let names = if is_all { "all".to_owned() } else { names.join(" ") };
            format!("{} = {}", fault.verb.name(), quoted(&names))
        }
        Action::Clock(change) => clock_fields(change, nodes),
        Action::Hold(hold) => hold_fields(hold, nodes),
        Action::Reconfigure(change) => reconfiguration_fields(change, nodes),
    }
}

fn clock_fields(ClockChange { node, error }: &ClockChange, nodes: &NodeNames) -> String {
    let fields = format!("clock = {}, offset = {}", quoted(&nodes[*node]), error.offset());
    if error.drift() == 0.0 { fields } else { format!("{fields}, drift = {}", error.drift()) }
}

fn hold_fields(hold: &Hold, nodes: &NodeNames) -> String {
    let mut fields =
        format!("hold = {}", quoted(&format!("{} -> {}", &nodes[hold.from], &nodes[hold.to])));
    if hold.cutoff() < hold.until {
        fields += &format!(", sent-before = {}", seconds(hold.cutoff()));
    }
    format!("{fields}, until = {}", seconds(hold.until))
}

fn reconfiguration_fields(change: &Reconfiguration, nodes: &NodeNames) -> String {
    let members: Vec<&str> = change.members.iter().map(|node| &nodes[*node]).collect();
    let mut fields = format!("reconfigure = {}", quoted(&members.join(" ")));
    if change.node != 0 {
        fields += &format!(", node = {}", quoted(&nodes[change.node]));
    }
    if !change.grace_period.is_zero() {
        fields += &format!(", grace-period = {}", seconds(Time::ZERO + change.grace_period));
    }
    fields
}

/// Formats a partition as sides (`"n0 | n1 n2"`) if possible, or else as a list of links.
fn cuts(partition: &Partition, nodes: &NodeNames) -> String {
    let names =
        |side: &Vec<usize>| side.iter().map(|node| &nodes[*node]).collect::<Vec<_>>().join(" ");
    if partition.pairs().next().is_none() {
        return quoted("none");
    }
    if let Some(sides) = partition.sides() {
        return quoted(&sides.iter().map(names).collect::<Vec<_>>().join(" | "));
    }
    let links = describe_links(&partition.pairs().collect_compact(), nodes);
    format!("[{}]", links.iter().map(|link| quoted(link)).collect::<Vec<_>>().join(", "))
}

/// A time in seconds, exact to the nanosecond, without trailing zeros: `0.25`.
fn seconds(time: Time) -> String {
    const SECOND: i64 = 1_000_000_000;
    let (whole, rest) = (time.nanos() / SECOND, time.nanos() % SECOND);
    let text = format!("{whole}.{rest:09}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Converts an operation's argument to TOML. Nulls at the end of a list are omitted, so `["r", 1, null]` becomes
/// `["r", 1]`. A custom workload's argument is a table, and keeps all its nulls.
fn argument(value: &Json) -> String {
    let Json::Array(list) = value else { return toml(value) };
    let end = list.iter().rposition(|item| !item.is_null()).map_or(0, |last| last + 1);
    format!("[{}]", list[..end].iter().map(argument).collect::<Vec<_>>().join(", "))
}

fn toml(value: &Json) -> String {
    match value {
        Json::String(text) => quoted(text),
        Json::Array(list) => format!("[{}]", list.iter().map(toml).collect::<Vec<_>>().join(", ")),
        Json::Object(fields) => {
            let field =
                |(name, value): (&String, &Json)| format!("{} = {}", quoted(name), toml(value));
            format!("{{ {} }}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        // TOML has no null, so write a placeholder. It is unambiguous, because we quote the keys of real tables.
        Json::Null => "{ null = true }".into(),
        Json::Bool(_) | Json::Number(_) => value.to_string(),
    }
}

/// Quotes a string. TOML uses the same escapes as JSON, but also requires the DEL character to be escaped.
fn quoted(text: &str) -> String {
    Json::from(text).to_string().replace('\u{7f}', "\\u007f")
}
