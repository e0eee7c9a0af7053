//! The replay, the diagram, the story and the lab's banner all show the violation, whatever its kind.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use runner::cluster::tasks::Program;
use runner::console::Console;
use scraper::Html;
use serde_json::{Value as Json, json};
use tempfile::TempDir;
use tokio::time::sleep;
use workbench::command::single_run::conclude::conclude;
use workbench::lab::{Experiment, LabRun};
use workbench::options::Options;
use workbench::report::message_window::Window;
use workbench::report::render::render_report;
use workbench::report::replay::trace;
use workbench::run::KeptJournal;
use workbench::simulation::{JudgedRun, finish_run};
use workbench::store::Store;
use world::plan::scenario::ScenarioFile;

use crate::page::stored::text;
use crate::support::{marked_requests, run_scenario};

const CONFLICTING_CLAIMS: u8 = 0;
const CRASH: u8 = 1;
const REJECTS_ALL: u8 = 2;
const WRONG_REPLY: u8 = 3;
const UNSUPPORTED: u8 = 4;
const MALFORMED_REPLY: u8 = 5;
const UNWRITTEN_VALUE: u8 = 6;
const SLOW_FIRST_REPLY: u8 = 7;
const STORES_NOTHING: u8 = 8;

/// n0 sends n1 a heartbeat every 50 ms. At 3 s it also sends `handover`, which causes a conflicting claim, or a
/// crash at the next restart. Each node logs every message.
struct Pair<const BUG: u8>(Node);

impl<const BUG: u8> Handler for Pair<BUG> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        assert_eq!(node.disk().load::<bool>().unwrap(), None, "cannot recover from a handover");
        Pair(node)
    }

    fn start(self: Arc<Self>) {
        self.0.clone().spawn(async move {
            for round in (1..).take_while(|_| self.0.id() == "n0") {
                sleep(Duration::from_millis(50)).await;
                self.0.claim("leader", "n0");
                let kind = if round == 60 { "handover" } else { "heartbeat" };
                self.0.send("n1", &json!({"type": kind, "round": round}));
            }
        });
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        self.0.log(format!("received {request}"));
        match (request["type"].as_str(), BUG) {
            (Some("handover"), CONFLICTING_CLAIMS) => self.0.claim("leader", "n1"),
            (Some("handover"), CRASH) => self.0.disk().save(&true)?,
            (Some("txn"), REJECTS_ALL) => {
                return Err(Error::new(ErrorCode::TemporarilyUnavailable, "no leader"));
            }
            (Some("txn"), UNSUPPORTED) => return Err(Error::new(ErrorCode::NotSupported, "to do")),
            (Some("txn"), SLOW_FIRST_REPLY) => {
                if request["txn"] == json!([["append", 1, 2]]) {
                    sleep(Duration::from_millis(1)).await;
                }
                return Err(Error::new(ErrorCode::NotSupported, "to do"));
            }
            (Some("txn"), WRONG_REPLY) => {
                return Ok(json!({"type": "txn_ok", "txn": [["append", 8, 9]]}));
            }
            (Some("txn"), MALFORMED_REPLY) if self.0.id() == "n1" => {
                return Ok(json!({"type": "txn_ok"}));
            }
            (Some("txn"), UNWRITTEN_VALUE) if self.0.id() == "n1" => {
                return Ok(json!({"type": "txn_ok", "txn": [["append", 2, 3], ["r", 3, [7]]]}));
            }
            (Some("txn"), _) => return Ok(json!({"type": "txn_ok", "txn": request["txn"]})),
            _ => {}
        }
        Ok(json!({"type": "ok"}))
    }
}

/// The only operation is long before the handover. In a run with a crash, n1 is restarted after it.
fn scenario<const BUG: u8>(settings: &str) -> ScenarioFile {
    let restart =
        if BUG == CRASH { "{ at = 3.1, kill = 'n1' }, { at = 3.2, start = 'n1' }" } else { "" };
    let scenario = format!(
        "workload = 'txn-list-append'\nnode-count = 2\ntime-limit = 4\nstrict = true\n{settings}
        steps = [{{ at = 1, node = 'n1', op = 'txn', value = [['append', 1, 2]] }}, {restart}]"
    );
    ScenarioFile::new("the scenario", scenario)
}

/// The evidence in a run's folder.
struct Evidence {
    verdict: String,
    /// When the replay ends, in seconds.
    replay_end: f64,
    diagram: String,
    story: String,
}

fn evidence<const BUG: u8>(settings: &str) -> Evidence {
    evidence_of::<BUG>(scenario::<BUG>(settings))
}

fn evidence_of<const BUG: u8>(scenario: ScenarioFile) -> Evidence {
    let options = Options::of_scenario(scenario).unwrap();
    let run = finish_run(Program::of::<Pair<BUG>>(), &options, 1).unwrap();
    let folder = TempDir::new().unwrap();
    let KeptJournal::InMemory(journal) = &run.journal else { panic!("the journal is stored") };
    fs::write(folder.path().join("journal.jsonl"), journal.as_bytes()).unwrap();
    let store = Store::folder(folder.path());
    conclude(&run, "", &store, &Console::quiet(), |_| Ok(())).unwrap();
    // A report that is rendered again from the files must show the same evidence.
    render_report(&store).unwrap();
    let read = |name| fs::read_to_string(folder.path().join(name)).unwrap();
    let trace: Json = serde_json::from_str(&read("trace.json")).unwrap();
    let page = Html::parse_document(&read("report.html"));
    Evidence {
        verdict: text(&page, "#verdict"),
        replay_end: trace["to"].as_f64().unwrap() / 1e4,
        diagram: read("messages.svg"),
        story: text(&page, "#story pre"),
    }
}

fn banner<const BUG: u8>(settings: &str) -> Json {
    lab_run::<BUG>(scenario::<BUG>(settings))["promise"].take()
}

fn lab_run<const BUG: u8>(scenario: ScenarioFile) -> Json {
    let experiment = Experiment::read(scenario).unwrap();
    json!(LabRun::of(&Program::of::<Pair<BUG>>(), &experiment).unwrap())
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "no `{part}` in:\n{text}"));
}

#[test]
fn a_conflict_after_the_last_operation_is_shown_with_the_message_that_caused_it() {
    let Evidence { replay_end, diagram, story, .. } = evidence::<CONFLICTING_CLAIMS>("");
    assert!(replay_end >= 3.0, "{replay_end}");
    assert_contains(
        &diagram,
        &[">handover</text>", "n0 claims &quot;n0&quot; at", "n1 claims &quot;n1&quot; at"],
    );
    assert_contains(&story, &["n0 -> n1 handover round:60", "this conflicts with n0's claim"]);
}

#[test]
fn a_crash_after_the_last_operation_is_shown_with_the_message_that_caused_it() {
    let Evidence { replay_end, diagram, story, .. } = evidence::<CRASH>("");
    assert!(replay_end > 3.2, "{replay_end}");
    assert_contains(&diagram, &[">handover</text>", ">n1 fails at "]);
    assert_contains(
        &story,
        &["n0 -> n1 handover round:60", "cannot recover from a handover", "n1 logs: received"],
    );
}

#[test]
fn a_liveness_violation_is_shown_until_the_last_request() {
    let Evidence { diagram, story, .. } = evidence::<REJECTS_ALL>("liveness = 2");
    assert_contains(&diagram, &["sent at 4.000 s", "sent at 5.800 s", ">heartbeat</text>"]);
    assert_contains(
        &story,
        &["; the same for 3 later requests, the last at 5.600 s", "5.800 s txn "],
    );
}

#[test]
fn the_verdict_counts_excused_failures_separately() {
    for (is_excused, parts) in [
        (
            false,
            [
                "2 of 2 operations did not succeed",
                "; 1 of them came during or just after an outage",
            ],
        ),
        (true, ["1 of 1 operation did not succeed", "; outages excuse 1 other failure"]),
    ] {
        let scenario = format!(
            "workload = 'txn-list-append'\nnode-count = 2\navailability = 'total'\nexcuse-outages = {is_excused}
            steps = [{{ at = 0, kill = 'n0' }}, {{ at = 1, node = 'n0', op = 'txn', value = [['r', 1]] }},
                {{ at = 1, node = 'n1', op = 'txn', value = [['r', 1]] }}]"
        );
        let evidence = evidence_of::<REJECTS_ALL>(ScenarioFile::new("the scenario", scenario));
        assert_contains(&evidence.verdict, &parts);
    }
}

#[test]
fn failed_operations_are_shown_with_or_without_an_explanation() {
    let Evidence { diagram, .. } = evidence::<REJECTS_ALL>("availability = 'total'");
    assert_contains(&diagram, &["the request to n1 that failed", "no leader"]);
    let Evidence { diagram, .. } = evidence::<UNSUPPORTED>("");
    assert_contains(&diagram, &["the first operations that failed", "to do"]);
}

#[test]
fn a_wrong_reply_is_shown_beside_the_request_as_it_was_sent() {
    let Evidence { diagram, story, .. } = evidence::<WRONG_REPLY>("");
    assert_contains(&story, &[r#"txn [["append",1,2]] at n1: [["append",8,9]]"#]);
    assert_contains(&diagram, &["&quot;append&quot;,8,9", ">heartbeat</text>"]);
}

#[test]
fn the_lab_names_the_guarantee_that_was_broken() {
    assert_eq!(banner::<CONFLICTING_CLAIMS>(""), r#"All nodes agree on "leader"."#);
    assert_eq!(banner::<CRASH>(""), "No node crashes, hangs or floods the network.");
    let liveness = "After the faults, a connected majority answers within 2 s.";
    assert_eq!(banner::<REJECTS_ALL>("liveness = 2"), liveness);
    assert_eq!(banner::<WRONG_REPLY>(""), "Each reply matches its request.");
}

#[test]
fn the_lab_does_not_blame_the_consistency_model_for_a_wrong_reply() {
    let steps = "workload = 'txn-list-append'\nnode-count = 2\nstrict = true
        steps = [{ at = 1, node = 'n0', op = 'txn', value = [['append', 1, 2]] },
            { at = 2, node = 'n1', op = 'txn', value = [['append', 2, 3], ['r', 3]] }]";
    let scenario = || ScenarioFile::new("the scenario", steps);
    let malformed = "Each reply has the type and fields that the protocol requires.";
    let run = lab_run::<MALFORMED_REPLY>(scenario());
    assert_eq!(run["promise"], malformed);
    assert_contains(&run["protocol_violations"].to_string(), &["From n", "txn_ok"]);
    let unwritten = "A read returns only values that clients have written.";
    assert_eq!(lab_run::<UNWRITTEN_VALUE>(scenario())["promise"], unwritten);
}

#[test]
fn simultaneous_operations_have_different_marks() {
    let steps = "workload = 'txn-list-append'\nnode-count = 2
        steps = [{ at = 1, node = 'n1', op = 'txn', value = [['append', 1, 2]] },
            { at = 1, node = 'n1', op = 'txn', value = [['append', 1, 3]] }]";
    let values = |run: JudgedRun| {
        Vec::from_iter(marked_requests(&run).iter().map(|request| request["txn"][0][2].clone()))
    };
    assert_eq!(values(run_scenario::<Pair<UNSUPPORTED>>(steps)), [2, 3]);
    // The marks are in the order of the replies.
    assert_eq!(values(run_scenario::<Pair<SLOW_FIRST_REPLY>>(steps)), [3, 2]);
}

/// The nodes store nothing. All writes share one instant, and so do all final reads.
#[test]
fn only_the_cited_write_and_the_final_reads_of_its_key_are_marked() {
    let writes = (1..=12)
        .map(|key| format!("{{ at = 1, node = 'n0', op = 'txn', value = [['w', {key}, 1]] }}"));
    let run = run_scenario::<Pair<STORES_NOTHING>>(&format!(
        "workload = 'txn-rw-register'\nnode-count = 2\nfinal-reads = true
        consistency-models = ['read-uncommitted']\nsteps = [{}]",
        Vec::from_iter(writes).join(", ")
    ));
    let marked = Vec::from_iter(marked_requests(&run).iter().map(|request| request["txn"].clone()));
    let read = json!([1, 2, 3, 4].map(|key| json!(["r", key, null])));
    assert_eq!(marked, [json!([["w", 1, 1]]), read.clone(), read]);
    assert_contains(&trace(&run.whole_window()), &[r#""keys":["1"]"#]);

    // A replay of only the final reads has the violation too.
    let ending = Window { from: run.info.end, to: run.info.end };
    assert_contains(&trace(&run.window(ending)), &[r#""violation":"#]);
}
