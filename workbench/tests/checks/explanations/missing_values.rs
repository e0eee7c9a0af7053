//! What happened to the copies of a missing value, according to hand-made journals.

use serde_json::json;
use workbench::output::summary::summary;
use world::checker::Verdict;
use world::names::NodeNames;
use world::network::partition::{Partition, PartitionShape};
use world::random;
use world::record::history::Failure;
use world::record::partitions::{PartitionRecord, PartitionSpan};
use world::time::Time;
use world::workload::WorkloadKind::Broadcast;
use world::workload::set::MissingValue;

use super::explain_with;
use crate::checks::run::Run;

/// One partition of each shape, over three nodes.
fn partitions() -> Vec<PartitionRecord> {
    let shapes = [PartitionShape::One, PartitionShape::MajoritiesRing];
    let partition = |(number, shape)| {
        let mut rng = random::generator(1, "test");
        let partition = Partition::of_shape(number, shape, &NodeNames::numbered(3), &mut rng);
        PartitionRecord::from(&PartitionSpan { partition, from: Time::ZERO, until: None })
    };
    shapes.into_iter().enumerate().map(partition).collect()
}

/// The message that brought value 0 to n2.
pub const TOLD_N2: &str = r#"{"id":0,"src":"n0","dest":"n2","sent":101000000,"delivered":101000000,"body":{"message":0}}
"#;

/// The lines that explain why a value is missing, given the rest of the journal.
fn explanation_lines(run: &Run, journal: &str) -> Vec<String> {
    let journal = format!("{TOLD_N2}{journal}");
    let words = explain_with(run, Broadcast, &journal).in_words(&partitions());
    words.lines().skip(2).map(|line| line.trim_start().to_owned()).collect()
}

/// n0 acknowledges value 0, and n1's read at 30 s misses it.
pub fn missing_from_n1() -> Run {
    let mut run = Run::new();
    run.broadcast_ok(100..101, 0);
    let reads = [0, 1, 2].map(|process| run.final_read(30_000, process));
    for (read, found) in reads.into_iter().zip([vec![0], vec![], vec![0]]) {
        run.found(30_001, read, &found);
    }
    run
}

/// A line of the journal: a broadcast of value 0 sent to n1 at `ms`.
pub fn copy(id: u64, src: &str, ms: u64, fate: &str) -> String {
    let sent = ms * 1_000_000;
    format!(
        r#"{{"id":{id},"src":"{src}","dest":"n1","sent":{sent}{fate},"body":{{"message":0}}}}{}"#,
        "\n"
    )
}

#[test]
fn each_fate_of_a_copy_is_described() {
    for (fate, words) in [
        (
            r#","dropped":4062000000,"partition":0"#,
            "n0 -> n1 at 4.000 s, dropped at 4.062 s by the partition n1 | n0 n2; never sent again",
        ),
        (
            r#","dropped":4062000000,"partition":1"#,
            "n0 -> n1 at 4.000 s, dropped at 4.062 s by a majorities-ring, in which n0 could not \
             reach n1; never sent again",
        ),
        (
            r#","lost":4100000000"#,
            "n0 -> n1 at 4.000 s, lost by the network at 4.100 s; never sent again",
        ),
        (
            r#","delivered":4100000000"#,
            "n0 -> n1 at 4.000 s, delivered at 4.100 s, but missing from n1's read at 30.000 s",
        ),
        (
            r#","delivered":4100000000,"duplicate":true"#,
            "n0 -> n1 at 4.000 s, duplicated by the network, delivered at 4.100 s, but missing \
             from n1's read at 30.000 s",
        ),
        (
            r#","delivered":30000000000"#,
            "n0 -> n1 at 4.000 s, delivered at 30.000 s, just as n1 was read",
        ),
        (
            r#","delivered":30002000000"#,
            "n0 -> n1 at 4.000 s, delivered at 30.002 s, too late for n1's read at 30.000 s",
        ),
        ("", "n0 -> n1 at 4.000 s, still in flight when the run ended"),
    ] {
        let told = explanation_lines(&missing_from_n1(), &copy(7, "n0", 4_000, fate));
        assert_eq!(told[1..].join(" "), words);
        let arrived = fate.contains("delivered");
        let first =
            ["n0 acknowledged it at 0.101 s; n1 never got it", "n0 acknowledged it at 0.101 s"];
        assert_eq!(told[0], first[usize::from(arrived)]);
    }
}

/// Not counted: messages from clients, to other nodes or with other values, and fields such as
/// `msg_id` that happen to equal the value.
#[test]
fn only_messages_that_carry_the_value_count_as_copies() {
    let journal = [
        r#"{"id":0,"src":"c0","dest":"n1","sent":200000000,"delivered":200000000,"body":{"message":0}}"#,
        r#"{"id":1,"src":"n1","dest":"n0","sent":200000000,"delivered":200000000,"body":{"message":0}}"#,
        r#"{"id":2,"src":"n0","dest":"n1","sent":200000000,"delivered":200000000,"body":{"number":1,"msg_id":0}}"#,
        r#"{"id":3,"src":"n0","dest":"n1","sent":200000000,"delivered":200000000,"body":{"in_reply_to":0}}"#,
        r#"{"id":4,"src":"n0","dest":"n1","sent":200000000,"delivered":200000000,"body":{"type":"error","code":0}}"#,
        r#"{"id":5,"src":"n0","dest":"n1","sent":1,"delivered":1,"body":{"message":["0",0.0,10]}}"#,
    ];
    let told = explanation_lines(&missing_from_n1(), &journal.join("\n"));
    let expected = ["n0 acknowledged it at 0.101 s; n1 never got it", "it was never sent to n1"];
    assert_eq!(told, expected);
}

#[test]
fn a_value_of_the_wrong_type_is_not_reported_as_forgotten_or_unsent() {
    for (returned, words) in [(json!("0"), "\"0\""), (json!(0.0), "0.0")] {
        let mut run = Run::new();
        run.broadcast_ok(100..101, 0);
        for (process, values) in [(1, vec![json!(0)]), (0, vec![returned])] {
            let read = run.final_read(30_000, process);
            run.returned(30_001, read, values);
        }
        let words = format!(
            "n0's read at 30.001 s returned it as {words}, but the client sent the integer 0"
        );
        let expected = ["n0 acknowledged it at 0.101 s", &words];
        assert_eq!(explanation_lines(&run, "")[..2], expected[..2]);
    }
}

#[test]
fn the_first_and_last_of_many_copies_are_shown() {
    let lost = |id: u64, src| copy(id, src, id * 100, &format!(r#","lost":{}"#, id * 100_000_000));
    let sender = |id| if id == 1 || id == 10 { "n2" } else { "n0" };
    let mut journal: Vec<String> = (1..=51).map(|id| lost(id, sender(id))).collect();
    // The journal is not sorted by send time.
    journal.rotate_left(20);
    let all = TOLD_N2.to_owned() + &journal.concat();
    let explanation = explain_with(&missing_from_n1(), Broadcast, &all);
    let lacking = &explanation.of::<MissingValue>()[0].lacking[0];
    let ids: Vec<u64> = lacking.copies.iter().map(|copy| copy.id).collect();
    assert_eq!((lacking.sent, ids), (51, vec![1, 2, 3, 4, 48, 49, 50, 51]));
    assert_eq!(
        explanation_lines(&missing_from_n1(), &journal.concat())[1..],
        [
            // n2's second attempt is not among the retained copies, so it isn't mentioned.
            "n2 -> n1 at 0.100 s, lost by the network at 0.100 s",
            "49 more copies to n1 in between",
            "n0 -> n1 at 5.100 s, lost by the network at 5.100 s; its last attempt in this",
            "run",
            "n0's last 5 attempts to reach n1 were 0.100 s, 0.100 s, 0.100 s and 0.100 s",
            "apart, and the read came 24.900 s later",
        ]
    );
}

#[test]
fn four_copies_are_all_shown() {
    let journal = |copies| -> String {
        (1..=copies).map(|id| copy(id, "n0", id * 100, r#","lost":4000000000"#)).collect()
    };
    let lines = |copies| {
        let words = explanation_lines(&missing_from_n1(), &journal(copies)).join(" ");
        (words.matches("n0 -> n1 at").count(), words.contains("more cop"))
    };
    assert_eq!(lines(4), (4, false));
    assert_eq!(lines(5), (2, true));
}

/// The second copy of a duplicated message is not a retry.
#[test]
fn a_node_that_retries_is_not_said_to_have_given_up() {
    let lost = r#","lost":4000000000"#;
    let journal = copy(1, "n0", 1_000, lost)
        + &copy(2, "n0", 2_000, lost)
        + &copy(2, "n0", 2_000, &format!(r#"{lost},"duplicate":true"#));
    assert_eq!(
        explanation_lines(&missing_from_n1(), &journal)[1..],
        [
            "n0 -> n1 at 1.000 s, lost by the network at 4.000 s",
            "n0 -> n1 at 2.000 s, lost by the network at 4.000 s; its last attempt in this",
            "run",
            "n0 -> n1 at 2.000 s, duplicated by the network, lost by the network at",
            "4.000 s; its last attempt in this run",
            "n0's last 2 attempts to reach n1 were 1.000 s apart, and the read came",
            "28.000 s later",
        ]
    );
}

/// n2's last read comes before the value is broadcast.
#[test]
fn a_read_before_the_broadcast_proves_nothing() {
    let mut run = Run::new();
    run.read_ok(50..51, 2, &[]);
    run.broadcast_ok(100..101, 0);
    run.final_read_ok(30_000..30_001, 1, &[]);
    assert_eq!(explanation_lines(&run, "")[0], "n0 acknowledged it at 0.101 s; n1 never got it");
}

/// n0 acknowledges value 0. n1 returns it in two reads, but not in the third.
pub fn forgotten_by_n1() -> Run {
    let mut run = Run::new();
    run.broadcast_ok(100..101, 0);
    for (ms, found) in [(1_000, vec![0]), (2_000, vec![0]), (3_000, vec![])] {
        run.read_ok(ms..ms + 1, 1, &found);
    }
    run
}

#[test]
fn a_node_that_once_had_a_value_is_reported_to_have_forgotten_it() {
    assert_eq!(
        explanation_lines(&forgotten_by_n1(), ""),
        [
            "n0 acknowledged it at 0.101 s",
            "n1 returned it in a read at 2.000 s, but not at 3.000 s",
        ]
    );
    let mut acknowledged = Run::new();
    acknowledged.broadcast_ok(100..101, 1);
    acknowledged.final_read_ok(30_000..30_001, 1, &[]);
    assert_eq!(
        explanation_lines(&acknowledged, ""),
        ["n1 acknowledged it at 0.101 s", "but it is missing from n1's read at 30.000 s",]
    );
}

/// n0 forwards the value, but neither acknowledges nor keeps it.
#[test]
fn an_unacknowledged_value_can_be_lost() {
    let text = "no".to_owned();
    let malformed = || Failure::Malformed {
        text: "broadcast_ok has no field \"took\"".to_owned(),
        kind: "broadcast_ok has no field".to_owned(),
        body: r#"{"type":"broadcast_ok","took":3}"#.to_owned(),
    };
    for (failure, is_definite, got) in [
        (Failure::Timeout, false, "no answer in time"),
        (Failure::Reply { code: json!(11), text }, true, "error 11"),
        (malformed(), false, "an answer that does not fit"),
    ] {
        let mut run = Run::new();
        let broadcast = run.broadcast(100, 0);
        match is_definite {
            true => run.fail(5_100, broadcast, failure),
            false => run.info(5_100, broadcast, failure),
        }
        for (ms, process, found) in [(6_000, 1, vec![0]), (7_000, 0, vec![])] {
            run.read_ok(ms..ms + 1, process, &found);
        }
        let expected = [
            &*format!("a client sent it to n0 at 0.100 s, and got {got}"),
            "it is missing from n0's read at 7.000 s",
        ];
        assert_eq!(explanation_lines(&run, ""), expected);
    }
}

#[test]
fn strict_makes_an_incomplete_run_invalid() {
    // n1 is read first, so the value is stable although n1 misses it.
    let mut run = missing_from_n1();
    let lenient = run.check(Broadcast);
    run.strict = true;
    let strict = run.check(Broadcast);
    assert_eq!((lenient.verdict, strict.verdict), (Verdict::Valid, Verdict::Invalid));
    assert!(!summary(&lenient, &[]).contains("--strict"));
    assert!(summary(&strict, &[]).contains("and that makes the run invalid (--strict)"));
}
