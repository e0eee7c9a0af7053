//! Every flag that adds a check has a server here that violates it. The check must notice that in a healthy cluster,
//! and also after each kind of fault, because a fault that has ended excuses nothing.

use std::time::Duration;

use clap::{Args, Command};
use common::{Message, Output};
use known_bad::broadcast::{DropsEveryTenthValue, Flawless, Server as Broadcast};
use known_bad::logs::at_service::{Compares, Lists};
use known_bad::protocol::{an_error_the_second_time, changes};
use known_bad::steady_state::{Disrupts, KeepsEveryResult, Logged, LogsReads};
use known_bad::transactions::at_service::InLinKv;
use known_bad::transactions::one_node::{OneNode, Serial};
use known_bad::unavailable::RejectsEverything;
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use workbench::options::Options;
use world::plan::scenario::{Scenario, ScenarioFile};

use crate::requirements::invalid;
use crate::results;

/// The flags under "Checks" that only adjust another flag's check.
const MODIFIERS: [&str; 3] = ["excuse-outages", "minority-links", "probe-one-node"];

/// The flags that add a check, although `--help` lists them under another heading.
const LISTED_ELSEWHERE: [&str; 4] =
    ["max-staleness", "final-reads", "committed-offsets", "capacity"];

/// Scenario steps for each kind of fault. All have ended long before `FIRST_OPERATION`.
const FAULTS: [&str; 7] = [
    "",
    r#"{ at = 0.1, partition = "n0 | n1 n2 n3" }, { at = 0.5, heal = true },"#,
    r#"{ at = 0.1, kill = "n3" }, { at = 0.5, start = "n3" },"#,
    r#"{ at = 0.1, pause = "n3" }, { at = 0.5, resume = "n3" },"#,
    r#"{ at = 0.1, hold = "n0 -> n1", until = 0.5 },"#,
    r#"{ at = 0.1, clock = "n3", offset = 0.5 },"#,
    r#"{ at = 0.1, reconfigure = "n0 n1 n2" },"#,
];

const FIRST_OPERATION: Duration = Duration::from_secs(8);

/// Each check's flag with its value, the run's other flags, a server that violates the check, and what is reported.
fn violations() -> Vec<(&'static str, &'static str, Program, &'static str)> {
    const VALUES: &str = "-w broadcast --latency 100";
    const REGISTERS: &str = "-w txn-rw-register --consistency-models read-uncommitted";
    const LISTS: &str = "-w txn-list-append";
    const LIVE_LISTS: &str = "-w txn-list-append --liveness 2";
    let flawless = Program::of::<Broadcast<Flawless>>;
    let unreliable = || changes::<Broadcast<Flawless>>("read_ok", an_error_the_second_time);
    let unreplicated = Program::of::<OneNode<Serial>>;
    let one_key = Program::of::<InLinKv<true>>;
    let drops = Program::of::<Broadcast<DropsEveryTenthValue>>();
    let forgets = answering(Program::of::<Lists<Compares>>(), |_, request| {
        (request["type"] == "commit_offsets").then(|| json!({"type": "commit_offsets_ok"}))
    });
    let (logs_reads, disrupts) =
        (Program::of::<Logged<LogsReads>>(), Program::of::<Logged<Disrupts>>());
    let never_compacts = Program::of::<Logged<KeepsEveryResult>>();
    let stopped = Program::of::<RejectsEverything>();
    vec![
        ("availability total", VALUES, unreliable(), "availability"),
        ("max-failures 0", VALUES, unreliable(), "failures"),
        ("strict", VALUES, drops, "incomplete"),
        ("max-msgs-per-op 1", VALUES, flawless(), "server-msgs-per-op"),
        ("max-bytes-per-op 10", VALUES, flawless(), "server-bytes-per-op"),
        ("max-median-latency 10", VALUES, flawless(), "median-latency"),
        ("max-latency 10", VALUES, flawless(), "max-latency"),
        ("must-serve every-node", "-w txn-list-append", rejects_at_n1(one_key()), "not-serving"),
        ("liveness 2", LISTS, stopped, "no-progress"),
        ("max-disk-overhead 150", LIVE_LISTS, never_compacts, "disk-overhead"),
        ("write-free-reads", LIVE_LISTS, logs_reads, "writes-on-read"),
        ("max-downtime 400 --minority-links send-only", LIVE_LISTS, disrupts, "downtime"),
        ("no-services", LISTS, one_key(), "a failed node"),
        ("max-service-bytes 100", LISTS, one_key(), "a failed node"),
        ("max-key-share 75", LISTS, one_key(), "hot-key-share"),
        ("capacity 5", VALUES, flawless(), "overloaded"),
        ("max-staleness 100", REGISTERS, unreplicated(), "missing-write"),
        ("final-reads", REGISTERS, unreplicated(), "diverged"),
        ("committed-offsets", "-w kafka --rate 200", forgets, "forgotten-commit"),
    ]
}

/// Answers the clients' requests in the place of `server`, if `answer` returns a reply for the node and the request.
pub fn answering(server: Program, answer: fn(&str, &Value) -> Option<Value>) -> Program {
    server.filtered(move |message, send| {
        let request: Value = serde_json::from_str(message.body.get()).unwrap();
        let reply = answer(&message.dest, &request).filter(|_| message.src.starts_with('c'));
        let Some(mut reply) = reply else { return Some(message) };
        reply["in_reply_to"] = request["msg_id"].clone();
        send(Output::Message(Message::new(&message.dest, &message.src, &reply).unwrap()));
        None
    })
}

fn rejects_at_n1(server: Program) -> Program {
    answering(server, |node, request| {
        (node == "n1" && request["type"] == "txn").then(|| json!({"type": "error", "code": 11}))
    })
}

/// A run of `flags` whose operations start after the steps `fault`.
fn after(fault: &str, flags: &str) -> Options {
    let options: Options =
        format!("--node-count 4 --rate 60 --time-limit 2 {flags}").parse().unwrap();
    let steps = options.whole_plan(1).unwrap().steps.into_iter();
    let later = steps.filter_map(|step| step.retimed(|time| time + FIRST_OPERATION));
    let text = options.render_scenario(&Scenario::new(later), 1);
    let text = text.replacen("steps = [", &format!("steps = [{fault}"), 1);
    Options::of_scenario(ScenarioFile::new("scenario", text)).unwrap()
}

#[test]
fn every_check_has_a_server_that_violates_it() {
    let command = Options::augment_args(Command::new("test"));
    let checks = command.get_arguments().filter(|flag| flag.get_help_heading() == Some("Checks"));
    let mut names: Vec<_> =
        checks.filter_map(|flag| flag.get_long()).chain(LISTED_ELSEWHERE).collect();
    assert!(names.len() > MODIFIERS.len() + LISTED_ELSEWHERE.len(), "only {names:?}");
    let violations = violations();
    let is_violated = |name| violations.iter().any(|row| row.0.split(' ').next() == Some(name));
    names.retain(|name| !MODIFIERS.contains(name) && !is_violated(*name));
    assert_eq!(names, [""; 0]);
}

#[test]
fn every_check_finds_its_violation_after_each_kind_of_fault() {
    let mut missed = String::new();
    let can_inject = |fault: &&str| !fault.contains("clock") || runner::system::is_intercepted();
    for (flag, others, server, expected) in violations() {
        let server = answering(server, |_, request| {
            (request["type"] == "reconfigure").then(|| json!({"type": "reconfigure_ok"}))
        });
        for fault in FAULTS.into_iter().filter(can_inject) {
            // The downtime check needs fixed members, and rejects any other scenario.
            if flag.starts_with("max-downtime") && fault.contains("reconfigure") {
                continue;
            }
            let options = after(fault, &format!("{others} --{flag}"));
            let found = match results(&server, &options, 1) {
                Ok(results) => invalid(&results),
                Err(_) => vec!["a failed node"],
            };
            if !found.contains(&expected) {
                missed += &format!("--{flag} after [{fault}]: {found:?}\n");
            }
        }
    }
    assert_eq!(missed, "");
}
