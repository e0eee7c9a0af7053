//! The explanations of duplicated IDs.

use serde_json::{Value as Json, json};
use world::record::faults::InjectedFault;
use world::time::Time;
use world::workload::DuplicatedId;
use world::workload::WorkloadKind::UniqueIds;

use super::{ROUNDED, explain, printed, then};
use crate::checks::run::Run;
use crate::support::assert_contains;

fn generated(ids: impl IntoIterator<Item = Json>) -> String {
    let mut run = Run::new();
    for (ms, id) in (0..).zip(ids) {
        let generate = run.invoke_json(ms, 0, "generate", json!(null));
        run.ok(ms, generate, id);
    }
    printed(&run, UniqueIds)
}

#[test]
fn duplicated_ids_that_look_rounded_get_a_hint() {
    let advice = "above 2^53 and look rounded to 64-bit floats: send them as strings";
    assert_contains(&generated([ROUNDED; 2].map(Json::from)), advice);
    assert_contains(&generated([ROUNDED; 2].map(|id| json!(["n0", id]))), advice);
    for ids in [[ROUNDED, ROUNDED, ROUNDED + 1], [7, 7, ROUNDED]] {
        assert!(!generated(ids.map(Json::from)).contains("rounded"), "{ids:?}");
    }
}

#[test]
fn only_numeric_ids_have_a_range() {
    assert_contains(&generated((1..=100).map(Json::from)), "from 1 to 100");
    let strings = generated((1..=100).map(|count| json!(format!("n0-{count}"))));
    assert_contains(&strings, r#"such as "n0-1" and "n0-99""#);
}

#[test]
fn reasons_keep_their_type_when_they_mention_a_clock() {
    let mut run = Run::new();
    run.history
        .record(Time::ZERO, InjectedFault::Clock { node: "n0".into(), offset: -1.0, drift: 0.0 });
    (0..2).for_each(|_| then(&mut run, 0, "generate", Json::Null, json!(7)));
    assert_contains(&printed(&run, UniqueIds), "n0's wall clock was");
    assert_eq!(explain(&run, UniqueIds).of::<DuplicatedId>().len(), 1);
}

#[test]
fn the_first_and_last_four_occurrences_of_an_id_are_shown() {
    let lines = |times| -> Vec<String> {
        let mut run = Run::new();
        for ms in 0..times {
            let generate = run.invoke_json(ms, 0, "generate", json!(null));
            run.ok(ms, generate, json!(7));
        }
        let explanation = explain(&run, UniqueIds);
        let paragraph = explanation.paragraphs(&[]).next().unwrap();
        assert_eq!(paragraph.heading, format!("ID 7 was returned {times} times"));
        paragraph.lines
    };
    let eight = lines(8);
    assert_eq!((eight.len(), &*eight[4]), (8, "n0 returned it at 0.004 s"));
    let nine = lines(9);
    assert_eq!((nine.len(), &*nine[4]), (9, "1 more time"));
    let many = lines(100);
    assert_eq!((many.len(), &*many[4]), (9, "92 more times"));
    assert_eq!(many[8], "n0 returned it at 0.099 s");
}
