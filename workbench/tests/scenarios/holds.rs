//! Tests the `hold` step, which makes a link hold its messages and release them later.

use runner::cluster::tasks::Program;
use workbench::lab::Experiment;
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::JudgedRun;
use world::plan::scenario::ScenarioFile;
use world::time::Time;

use crate::support::run_scenario;
use crate::support::servers::NeedsAll;

/// The server answers when both peers have replied to its ping.
const HELD_REPLY: &str = r#"workload = "unique-ids"
node-count = 3

steps = [
  { at = 0, node = "n0", op = "generate" },
  { at = 1, hold = "n1 -> n0", until = 1.4 },
  { at = 1, node = "n0", op = "generate" },
  { at = 1.2, node = "n0", op = "generate" },
  { at = 1.2, node = "n2", op = "generate" },
  { at = 1.5, node = "n0", op = "generate" },
]
"#;

fn options(text: &str) -> Result<Options, String> {
    Options::of_scenario(ScenarioFile::new("hold.toml", text)).map_err(|error| error.to_string())
}

/// Asserts when each operation had its last reply. The server then takes 5 ms to save its counter.
#[track_caller]
fn assert_replies(run: &JudgedRun, millis: [i64; 5]) {
    let times = run.recording.history.pairs().map(|(_, _, completed)| completed.unwrap().time);
    assert_eq!(times.collect::<Vec<_>>(), millis.map(|millis| Time::from_millis(millis + 5)));
}

#[test]
fn only_messages_sent_on_the_link_during_the_hold_wait_for_its_end() {
    assert_replies(&run_scenario::<NeedsAll>(HELD_REPLY), [0, 1400, 1400, 1200, 1500]);
}

fn overtaken_reply() -> String {
    HELD_REPLY.replace("until", "sent-before = 1.1, until")
}

#[test]
fn messages_sent_after_the_cutoff_overtake_the_held_messages() {
    assert_replies(&run_scenario::<NeedsAll>(&overtaken_reply()), [0, 1400, 1200, 1200, 1500]);
}

#[test]
fn a_hold_never_shortens_a_latency() {
    let run = run_scenario::<NeedsAll>(&format!("latency = 150\n{HELD_REPLY}"));
    assert_replies(&run, [300, 1400, 1500, 1500, 1800]);
}

#[test]
fn the_end_of_the_main_phase_releases_messages() {
    let text = format!("time-limit = 1.6\n{HELD_REPLY}")
        .replace("1.4", "9")
        .replace("at = 1,", "at = 1.2,");
    assert_replies(&run_scenario::<NeedsAll>(&text), [0, 1600, 1600, 1200, 1600]);
}

#[test]
fn a_hold_survives_the_plan_and_the_lab() {
    for text in [HELD_REPLY, &overtaken_reply()] {
        let options = options(text).unwrap();
        let planned = options.render_scenario(&options.whole_plan(1).unwrap(), 1);
        assert_eq!(planned.replace("time-limit = 2\n", ""), text);
        let experiment = Experiment::read(ScenarioFile::new("hold.toml", text)).unwrap();
        assert_eq!(experiment.scenario().unwrap(), text);
    }
}

#[test]
fn shrinking_keeps_only_the_hold_that_matters() {
    let text = r#"workload = "unique-ids"
        node-count = 3
        availability = "total"
        steps = [
          { at = 0, node = "n1", op = "generate" },
          { at = 0.5, hold = "n0 <-> n1", until = 0.6 },
          { at = 1.234, hold = "n2 -> n1", until = 3.456 },
          { at = 2, node = "n1", op = "generate" },
        ]"#;
    let shrunk =
        shrink(Effort::Full, &Program::of::<NeedsAll>(), &options(text).unwrap(), 1, |_| true)
            .unwrap();
    assert_eq!(shrunk.case.size(), "1 operation, 2 nodes and 1 hold");
}

#[test]
fn a_wrong_hold_is_rejected_with_advice() {
    for (fields, advice) in [
        ("hold = 'n0 -> n1'", "a step needs `until`"),
        ("hold = 'n0 -> n1', until = 1", "`until` is a time, not a duration"),
        ("hold = 'n0 -> n0', until = 2", "this hold has no link between two nodes"),
        ("hold = 'n0', until = 2", "n1 is on no side of this hold"),
        ("hold = 'n0 -> n7', until = 2", "there is no node n7"),
        (
            "hold = 'n0 -> n1', until = 2, heal = true",
            "a step takes at, hold, sent-before and until",
        ),
        ("hold = 'n0 -> n1', until = 2, sent-before = 0.5", "a time during the hold"),
        ("hold = 'n0 -> n1', until = 2, sent-before = 3", "a time during the hold"),
    ] {
        let text = format!("workload = 'echo'\nnode-count = 2\nsteps = [{{ at = 1, {fields} }}]");
        let why = options(&text).unwrap_err();
        assert!(why.contains(advice), "{why}");
    }
}
