//! Every command and every page shows the same outcome, however a run ends.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use common::{Handler, Mutex, Node};
use libtest_mimic::Trial;
use scraper::{Html, Selector};
use serde_json::{Value as Json, json};

use self::Shown::{Failed, Passed, Undecided};
use crate::assessment::assessed;
use crate::harness::Finished;
use crate::simulated::{RUN_AS_SIMULATION, simulation};
use crate::watch::{Watch, launcher};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Shown {
    Passed,
    Failed,
    Undecided,
}

/// One way for a run to end.
#[derive(Clone, Copy)]
struct Ending {
    name: &'static str,
    /// A server from `nodes.rs`.
    server: &'static str,
    flags: &'static str,
    expected: Shown,
}

const BROADCAST: &str = "-w broadcast --node-count 2 --time-limit 2";
const IDS: &str = "-w unique-ids --node-count 2 --time-limit 2";
/// The check of the disks is inconclusive for a server that has none.
const DISKS: &str =
    "-w txn-list-append --node-count 1 --time-limit 2 --liveness 2 --max-disk-overhead 100";

#[rustfmt::skip]
const ENDINGS: [Ending; 7] = [
    Ending { name: "valid", server: "forwards", flags: BROADCAST, expected: Passed },
    Ending { name: "invalid", server: "silent", flags: BROADCAST, expected: Failed },
    Ending { name: "failed_set_up", server: "counts-in-lin-kv", flags: BROADCAST, expected: Failed },
    Ending { name: "abort", server: "uses:exit", flags: "-w echo --node-count 1 --time-limit 2", expected: Failed },
    Ending { name: "unknown", server: "lists-in-memory", flags: DISKS, expected: Undecided },
    Ending { name: "runaway", server: "stalls", flags: BROADCAST, expected: Undecided },
    Ending { name: "withheld", server: "uses:thread", flags: IDS, expected: Undecided },
];

/// A correct server for `txn-list-append` on one node, as long as it isn't killed.
pub struct ListsInMemory(Mutex<BTreeMap<String, Vec<Json>>>);

impl Handler for ListsInMemory {
    type Request = Json;
    type Response = Json;

    fn init(_: Node) -> Self {
        ListsInMemory(Mutex::default())
    }

    async fn handle(&self, mut request: Json) -> common::Result<Json> {
        let mut lists = self.0.lock();
        for step in request["txn"].as_array_mut().expect("a transaction") {
            let list = lists.entry(step[1].to_string()).or_default();
            if step[0] == "append" {
                list.push(step[2].clone());
            } else {
                step[2] = json!(list);
            }
        }
        Ok(json!({"type": "txn_ok", "txn": request["txn"]}))
    }
}

pub fn tests() -> Vec<Trial> {
    let trial = |ending: Ending| {
        Trial::test(format!("everything_shows_one_outcome_for_{}", ending.name), move || {
            everything_shows_one_outcome(ending);
            Ok(())
        })
    };
    ENDINGS.map(trial).into()
}

fn everything_shows_one_outcome(ending: Ending) {
    if ending.server.starts_with("uses:") && runner::system::skip_without_interception() {
        return;
    }
    let (run, sweep) = (ending.run("test --seed 1"), ending.run("sweep --seeds 2"));
    let scenario = run.text("scenario.toml");

    let mut shown = vec![("terminal", in_terminal(&run)), ("sweep", in_summary(&sweep))];
    shown.extend(on_pages(&run, "the run's row", "the run's report"));
    shown.extend(on_pages(&sweep, "the sweep's row", "the sweep's report"));
    shown.extend(in_watch(ending, &scenario));
    shown.push(("make test", in_assessment(ending)));
    assert!(shown.iter().all(|(_, outcome)| *outcome == ending.expected), "{shown:?}");
}

impl Ending {
    fn run(self, command: &str) -> Finished {
        let launcher = simulation(&format!("{command} {}", self.flags));
        launcher
            .with(|command, folder| command.env(RUN_AS_SIMULATION, self.server).current_dir(folder))
            .run()
    }

    fn write_challenge(self, folder: &Path) {
        let challenge = format!("small = {}\n", self.flags);
        fs::write(folder.join("workbench/challenges.mk"), challenge).expect("a file");
    }
}

/// The outcome that the `phrases` in a text stand for. They must not contradict each other.
#[track_caller]
fn said(text: &str, phrases: &[(&str, Shown)]) -> Shown {
    let found = phrases.iter().filter(|(phrase, _)| text.contains(phrase));
    let mut outcomes: Vec<Shown> = found.map(|(_, outcome)| *outcome).collect();
    outcomes.dedup();
    assert!(outcomes.len() == 1, "{outcomes:?} in:\n{text}");
    outcomes[0]
}

/// The outcome that a CSS class, and with it a colour, stands for.
#[track_caller]
fn of_class(class: &str) -> Shown {
    match class {
        "valid" => Passed,
        "invalid" => Failed,
        "unknown" | "none" => Undecided,
        _ => panic!("no outcome has the class {class}"),
    }
}

fn in_terminal(run: &Finished) -> Shown {
    let phrases = [
        ("Everything looks good!", Passed),
        ("Analysis invalid!", Failed),
        ("The run failed.", Failed),
        ("no anomalies found", Undecided),
        ("No verdict.", Undecided),
    ];
    said(&format!("{}{}", run.stdout, run.stderr), &phrases)
}

fn in_summary(sweep: &Finished) -> Shown {
    let phrases = [
        (" 2: 2 valid", Passed),
        (" 2: 2 invalid", Failed),
        (" 2: 2 failed early", Failed),
        ("\nFailed ", Failed),
        ("The run failed.", Failed),
        (" 2: 2 unknown", Undecided),
        (" without verdict", Undecided),
        ("\nNo verdict ", Undecided),
    ];
    said(&format!("{}{}", sweep.stdout, sweep.stderr), &phrases)
}

/// The outcome in the index, and in the report, if the command has left enough for one.
fn on_pages(
    command: &Finished,
    row_name: &'static str,
    report_name: &'static str,
) -> Vec<(&'static str, Shown)> {
    let folder = workbench::store::newest(&command.store).expect("a folder");
    // After an abort, only the next command can update the index.
    workbench::report::index::write_index(&command.store).expect("an index");

    let class = |page: &Path, selector: &str| {
        let page = Html::parse_document(&fs::read_to_string(page).ok()?);
        let element = page.select(&Selector::parse(selector).expect("a selector")).next()?;
        Some(of_class(element.attr("class")?.trim_start_matches("verdict ")))
    };
    let row = class(&command.store.join("index.html"), "tbody tr").expect("a row");
    let report = class(&folder.path().join("report.html"), "#verdict");
    [(row_name, row)].into_iter().chain(report.map(|report| (report_name, report))).collect()
}

fn in_watch(ending: Ending, scenario: &str) -> [(&'static str, Shown); 3] {
    let watch = launcher(ending.server, "--challenge my-stage").with(|command, folder| {
        ending.write_challenge(folder);
        command
    });
    let watch = Watch::of(watch);
    watch.wait_for_end_of_round();
    let page = of_class(watch.state()["kind"].as_str().expect("a class"));
    let lab = in_lab(&watch, scenario);

    let phrases = [
        ("  my-stage meets ", Passed),
        ("  my-stage passes ", Passed),
        ("  Invalid: ", Failed),
        ("  Unknown: ", Undecided),
        ("  No verdict: ", Undecided),
    ];
    [("watch's page", page), ("lab", lab), ("watch", said(&watch.end().stdout, &phrases))]
}

fn in_lab(watch: &Watch, scenario: &str) -> Shown {
    let parse =
        |text: &str| serde_json::from_str::<Json>(text).unwrap_or_else(|_| panic!("{text}"));
    let experiment = parse(&watch.post("/lab/read", &json!(scenario)).1);
    match watch.post("/lab/ask", &json!({"run": experiment})) {
        (200, run) => of_class(parse(&run)["verdict"]["kind"].as_str().expect("a class")),
        // The page takes the outcome of a run without a record from the status.
        (422, _) => Failed,
        (500, _) => Undecided,
        other => panic!("{other:?}"),
    }
}

fn in_assessment(ending: Ending) -> Shown {
    let phrases = [
        ("my-stage meets ", Passed),
        ("my-stage fails ", Failed),
        ("my-stage has no verdict ", Undecided),
    ];
    said(&assessed(ending.server, |folder| ending.write_challenge(folder)).stdout, &phrases)
}
