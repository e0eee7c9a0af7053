//! The verdict and explanations at the top of a report.

use scraper::Html;
use serde_json::{Value as Json, json};

use crate::page::stored::{Stored, count, text};

fn page(stored: &Stored) -> Html {
    Html::parse_document(&stored.page())
}

#[test]
fn a_valid_run_says_so_and_how_to_reproduce_it() {
    let mut stored = Stored::new();
    stored.operation("hello", "hello", None);
    let page = page(&stored);
    assert_eq!(text(&page, "title"), "Valid: echo, seed 1");
    assert_eq!(text(&page, "h1"), "✓ Valid The only echo returned what was sent");
    assert_eq!(text(&page, "#reproduce-command"), "make simulate MODULE=echo SEED=1");
    assert_eq!(count(&page, "#why"), 0, "there is nothing to explain");
}

#[test]
fn a_planned_crash_is_not_held_against_a_valid_run() {
    let mut stored = Stored::new();
    stored.run["workload"] = "kafka".into();
    for (f, request, kind, reply) in [
        ("send", json!([["send", "0", 1]]), "ok", json!([["send", "0", [0, 1]]])),
        ("poll", json!([["poll"]]), "ok", json!([["poll", {"0": [[0, 1]]}]])),
        ("crash", Json::Null, "info", Json::Null),
    ] {
        let ms = stored.history.len() as u64;
        stored.event(ms, "invoke", f, request, "n0", false);
        stored.event(ms, kind, f, reply, "n0", false);
    }
    let page = page(&stored);
    assert_eq!(text(&page, "h1"), "✓ Valid 1 message in 1 log, and every message was read");
    assert_eq!(count(&page, ".points"), 0, "{}", text(&page, "#verdict"));
    let body = text(&page, "body");
    assert!(body.contains("2 ok, 0 not, 1 crashed on purpose"), "{body}");
}

/// A run of `values` broadcasts, which n0 acknowledges in the first milliseconds.
fn broadcasts(values: usize) -> Stored {
    let mut stored = Stored::new();
    stored.run["workload"] = "broadcast".into();
    stored.run["outcome"] = "invalid".into();
    for value in 0..values {
        stored.event(0, "invoke", "broadcast", json!(value), "n0", false);
        stored.event(1, "ok", "broadcast", json!(value), "n0", false);
    }
    stored
}

/// A node's final read, and what it returns.
fn final_read(stored: &mut Stored, node: &str, ms: u64, values: &[usize]) {
    stored.event(ms, "invoke", "read", Json::Null, node, true);
    stored.event(ms + 1, "ok", "read", json!(values), node, true);
}

/// A replay holds 100,000 messages. This run has one per millisecond for 150 s.
#[test]
fn the_replay_of_a_long_run_shows_what_went_wrong() {
    let mut stored = Stored::new();
    (0..150_000).for_each(|_| stored.message(&json!({"type": "gossip"})));
    stored.run["end"] = 150_000_000_000_i64.into();
    stored.run["outcome"] = "invalid".into();
    for (ms, reply) in [(1_000, "a"), (149_000, "b")] {
        stored.event(ms, "invoke", "echo", "a".into(), "n0", false);
        stored.event(ms, "ok", "echo", reply.into(), "n0", false);
    }
    let page = page(&stored);
    let expected_end = "This one starts at 100.000 s, shortly before the violation.";
    let note = text(&page, "#replay .note");
    assert!(note.ends_with(expected_end), "{note}");
    assert_eq!(count(&page, "#why a.watch[data-at='149']"), 1);
}

#[test]
fn final_reads_that_do_not_fit_into_the_replay_get_a_second_one() {
    let mut stored = broadcasts(1);
    let body = json!({"type": "gossip", "state": "x".repeat(3_000)});
    (0..4_000).for_each(|_| stored.message(&body));
    stored.run["end"] = 3_901_000_000_i64.into();
    final_read(&mut stored, "n1", 3_900, &[]);
    let page = page(&stored);
    let traces = ["#replay > .replayed[data-from='0'] script", "#ending script"];
    let [first, second] = traces.map(|script| text(&page, script).parse::<Json>().unwrap());
    assert!(first["left_out"] != 0 && first["violation"].is_null());
    assert_eq!(second["violation"]["marks"], json!([{"node": 1, "at": 39_010, "invoked": 39_000}]));
    assert_eq!(count(&page, ".note a[href='#ending'][data-at='3.901']"), 1);
}

#[test]
fn a_shrunk_run_is_named_after_the_seed_that_its_command_shrinks() {
    let mut stored = Stored::new();
    stored.operation("hello", "hello", None);
    (stored.run["seed"], stored.run["shrunk-from"]) = (3.into(), 1.into());
    let page = page(&stored);
    assert_eq!(text(&page, "title"), "Valid: echo, shrunk from seed 1");
    assert_eq!(text(&page, ".run"), "echo · echo on 2 nodes, shrunk from seed 1");
}

/// Both runs are within a replay's message limit, but over its byte limit: 9 MB and 27 MB.
#[test]
fn a_report_of_large_messages_stops_growing_and_still_replays_the_violation() {
    let [short, long] = [3_000, 9_000].map(|ms| {
        let mut stored = Stored::new();
        let body = json!({"type": "gossip", "state": "x".repeat(3_000)});
        (0..ms).for_each(|_| stored.message(&body));
        stored.run["end"] = (ms * 1_000_000_u64).into();
        stored.run["outcome"] = "invalid".into();
        stored.event(ms - 100, "invoke", "echo", "a".into(), "n0", false);
        stored.event(ms - 100, "ok", "echo", "b".into(), "n0", false);
        stored.page()
    });
    assert!(long.len() < short.len() * 11 / 10, "{} and {} bytes", short.len(), long.len());
    assert_eq!(count(&Html::parse_document(&long), "#why a.watch[data-at='8.9']"), 1);
}

#[test]
fn a_lost_value_is_explained_with_a_link_to_its_moment() {
    let mut stored = broadcasts(7);
    stored.run["partitions"] = json!([{
        "number": 0, "shape": "one", "sides": "n0 | n1", "from": 0, "until": 1_000_000_000,
        "blocked": {"n0": ["n1"], "n1": ["n0"]},
    }]);
    stored.journal.push(
        json!({"id": 1, "src": "n0", "dest": "n1", "sent": 410_000_000, "dropped": 420_000_000,
               "partition": 0, "body": {"type": "broadcast", "message": 3}})
        .to_string(),
    );
    stored.journal.push(
        json!({"id": 2, "src": "n0", "dest": "n1", "sent": 2_000_000, "delivered": 2_000_000,
               "body": {"type": "broadcast", "message": [0, 1, 2, 4, 5, 6]}})
        .to_string(),
    );
    final_read(&mut stored, "n1", 2000, &[0, 1, 2, 4, 5, 6]);
    let page = page(&stored);
    assert_eq!(text(&page, "h1"), "✗ Invalid Value 3 was lost");
    assert_eq!(
        text(&page, ".points"),
        "1 of 7 values was lost Final reads are incomplete: n1 is missing 1 value"
    );
    assert_eq!(text(&page, "#why h3"), "Why value 3 was lost");
    let words = text(&page, "#why ul");
    assert!(words.contains("dropped at 0.420 s by the partition n0 | n1; never sent"), "{words}");
    assert_eq!(count(&page, "#verdict a.watch[data-at='0.41'][data-value='3']"), 1);
    assert_eq!(count(&page, "#why a.watch[data-at='0.41'][data-value='3']"), 1);
}

#[test]
fn a_target_that_was_not_measured_comes_after_the_cause() {
    let mut stored = broadcasts(1);
    stored.run["targets"] = json!({"max-median-latency": 100});
    stored.history[1]["type"] = "fail".into();
    stored.history[1]["error"] = json!(["temporarily-unavailable", ""]);
    final_read(&mut stored, "n1", 2000, &[]);
    let page = page(&stored);
    assert_eq!(text(&page, "h1"), "✗ Invalid No broadcast succeeded");
    assert!(text(&page, ".points").contains("median-latency not measured"));
}

#[test]
fn a_partition_that_cuts_no_link_has_no_caption_and_no_shading() {
    let mut stored = Stored::new();
    stored.operation("hello", "hello", None);
    stored.message(&json!({"type": "echo"}));
    stored.run["partitions"] = json!([{
        "number": 0, "shape": "minority-third", "sides": "n0 n1", "from": 0,
        "until": 1_000_000_000, "blocked": {},
    }]);
    let page = page(&stored);
    assert_eq!(count(&page, "run-replay li"), 0);
    assert!(!text(&page, "#plots").contains("network partitioned"));
}

#[test]
fn a_large_partition_is_abridged_in_its_caption_but_not_in_the_table() {
    let mut stored = Stored::new();
    stored.operation("hello", "hello", None);
    stored.message(&json!({"type": "echo"}));
    let others: Vec<_> = (1..1000).map(|node| format!("n{node}")).collect();
    let sides = format!("n0 | {}", others.join(" "));
    stored.run["partitions"] = json!([{
        "number": 0, "shape": "one", "sides": sides, "from": 0,
        "until": null, "blocked": {"n0": ["n1"]},
    }]);
    let page = page(&stored);
    let caption = text(&page, "run-replay li");
    assert!(caption.contains("n0 | n1 n2") && caption.ends_with('…'), "{caption}");
    assert!(text(&page, "#numbers").contains(&sides));
}

#[test]
fn folded_and_omitted_explanations_are_counted_by_kind() {
    let mut stored = broadcasts(40);
    final_read(&mut stored, "n1", 2000, &(35..40).collect::<Vec<_>>());
    final_read(&mut stored, "n0", 3000, &(10..40).collect::<Vec<_>>());
    let page = page(&stored);
    assert_eq!(text(&page, "#why summary"), "Show 8 lost values and 19 incomplete values");
    assert_eq!(text(&page, "#why > .note"), "Not shown: 5 incomplete values; see results.json.");
}

#[test]
fn messages_that_arrive_twice_are_not_subtracted_from_those_that_never_arrive() {
    let mut stored = Stored::new();
    let body = json!({"type": "gossip"});
    (0..3).for_each(|_| stored.message(&body));
    stored.journal.push(
        json!({"id": 3, "src": "n0", "dest": "n1", "sent": 1, "lost": 2, "body": body}).to_string(),
    );
    let counts = json!({"sent": 2, "received": 3, "messages": 2});
    stored.run["traffic"]["all"] = counts.clone();
    stored.run["traffic"]["servers"] = counts;
    let numbers = text(&page(&stored), "#numbers");
    assert!(numbers.contains("with clients000– between servers231–"), "{numbers}");
}

#[test]
fn a_sentence_replaces_two_plots_when_every_reply_is_instant() {
    let mut stored = Stored::new();
    stored.operation("hello", "hello", None);
    stored.message(&json!({"type": "echo"}));
    let sentence = "Every reply was instantaneous";
    let at_once = page(&stored);
    assert!(text(&at_once, "#plots").contains(sentence));
    assert_eq!(count(&at_once, "#plots svg"), 1, "that of the messages");
    stored.history[1]["time"] = 1_000_000.into();
    let waited = page(&stored);
    assert!(!text(&waited, "#plots").contains(sentence));
    assert_eq!(count(&waited, "#plots svg"), 3);
}

#[test]
fn a_run_without_a_verdict_has_a_page_that_says_why() {
    let mut stored = Stored::new();
    let error = "n0 exited with status 3\n\nThe last it wrote to stderr:\n  <oh> no";
    stored.run["outcome"] = json!({"no-verdict": error});
    let page = page(&stored);
    assert_eq!(text(&page, "h1"), "✗ Failed n0 exited with status 3");
    assert_eq!(text(&page, "#verdict pre"), "The last it wrote to stderr: <oh> no");
    assert!(text(&page, "main").contains("there is nothing to count, plot or replay"));
    for section in ["#numbers", "#plots", "#replay", "#messages", "#history", "svg"] {
        assert_eq!(count(&page, section), 0, "{section} would be empty");
    }
    let links = text(&page, ".bar ul");
    assert_eq!(links, "Verdict Logs Its sweep All runs");
}
