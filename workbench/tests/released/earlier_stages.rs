//! Tests that the API used by stages from earlier releases still compiles and behaves the same.

use std::fs;
use std::time::Duration;

use broadcast_3b::Server as ForwardingServer;
use broadcast_3c::Server;
use common::{Header, Message, MessageId, Transcript};
use workbench::history::Traffic;
use workbench::spread::Spread;
use workbench::stage::{Simulated, Stage};
use world::checker::{Finding, Verdict};

const INIT: &str = r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#;

/// A stage whose challenge is in its `Cargo.toml`, as text.
fn stage() -> Stage {
    let folder = tempfile::tempdir().unwrap();
    let manifest = r#"
        [package]
        name = "my-stage"

        [package.metadata.stage]
        previous = "broadcast-3c"
        flags = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition"
    "#;
    fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
    Stage::read(folder.path().to_str().unwrap())
}

#[test]
fn a_run_has_the_earlier_names_as_well() {
    let stage = stage();
    assert_eq!(stage.name, "my-stage");
    let run: Simulated = stage.simulate::<Server>(&stage.flags, 1);
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    assert_eq!(run.results.findings(), [], "{run}");
    let heal = run.recording.cuts.last().and_then(|cut| cut.until).expect("a heal");
    let spread: &Spread = &run.recording.spread;
    let settled = spread.settled_after(heal);
    assert!(settled.is_some_and(|time| time <= Duration::from_millis(3500)), "{settled:?}");
    let Traffic { sent, .. } = run.recording.traffic.servers;
    assert!(sent > 40 * spread.values() as u64, "{sent}");

    let run = stage.simulate::<ForwardingServer>(&stage.flags, 1);
    assert_eq!(run.results.findings(), [Finding::Lost, Finding::Incomplete], "{run}");
}

#[test]
fn sweeps_and_journals_keep_their_original_import_paths() {
    use runner::cluster::tasks::Program;
    use workbench::carried::carried;
    use workbench::journal::Line;
    use workbench::report::scene::{Scene, Window};
    use workbench::simulation::{Judged, judge_run};
    use workbench::sweep::{SeedOutcome, judge_seed};
    use world::time::Time;

    let (program, options) = (Program::of::<ForwardingServer>(), stage().flags.parse().unwrap());
    let SeedOutcome { verdict, values, .. } = judge_seed(&program, &options, 1);
    assert_eq!(verdict, Some(Verdict::Invalid));

    let run: Judged = judge_run(program, &options, 1).unwrap();
    let lines = run.journal.lines().map(|line| serde_json::from_str::<Line>(line).unwrap());
    assert_eq!(lines.flat_map(|line| carried(line.body)).max(), Some(values - 1));
    let scene: Scene = run.scene(Window { from: Time::ZERO, to: Time::MAX });
    assert!(scene.messages.len() > values);
}

#[test]
fn the_original_functions_still_explain_write_and_print_a_run() {
    use workbench::explain::explain;
    use workbench::report::diagram::telling;
    use workbench::report::history::{write_json, write_text};
    use workbench::report::printed::printed;
    use workbench::report::{operations, summary};

    let stage = stage();
    let run = stage.simulate::<ForwardingServer>(&stage.flags, 1);
    let (history, cuts) = (&run.recording.history, &run.recording.cuts);
    let explanation = explain(history, &run.results, run.journal.as_bytes()).unwrap();
    let (store, page) = ("store/latest".as_ref(), "store/latest/report.html".as_ref());
    let text = printed(&run.info, cuts, &run.results, &explanation, store, Some(page));
    assert_eq!(text, run.printed());
    assert!(text.contains(&summary::summary(&run.results, cuts)), "{text}");
    let window = telling(&run.scene_of_all());
    assert!(window.from < window.to);

    let (mut lines, mut json) = (vec![], vec![]);
    write_text(history, &mut lines).unwrap();
    assert_eq!(lines.iter().filter(|byte| **byte == b'\n').count(), history.events().len());
    write_json(history, &mut json).unwrap();
    let read = operations::read(&json[..]).unwrap();
    assert_eq!(read.iter().filter(|read| read.node.is_some()).count(), history.operations().len());
}

#[test]
fn a_transcript_has_the_earlier_names_as_well() {
    let transcript = Transcript::new::<Server>(1)
        .tell(INIT)
        .tell(r#"{"src":"c1","dest":"n1","body":{"type":"broadcast","message":7}}"#)
        .wait(Duration::from_secs(1))
        .end();
    let sent = r#"<- {"src":"n1","dest":"n2","body":{"type":"broadcast","message":7,"msg_id":1}}"#;
    assert!(transcript.contains(sent), "{transcript}");
}

#[test]
fn the_ids_of_a_header_can_be_read_as_numbers_or_as_message_ids() {
    let message = Message::parse(INIT.as_bytes()).unwrap();
    let Header { kind, msg_id, in_reply_to } = message.header().unwrap();
    let next: u64 = msg_id.map_or(0, |id| id + 1);
    let answers: Option<u64> = in_reply_to;
    assert_eq!((&*kind, next, answers), ("init", 2, None));
    assert_eq!(message.header().unwrap().msg_id, Some(MessageId::Short(1)));
}
