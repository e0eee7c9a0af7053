//! Tests that lines on a node's stdout that are not messages are dropped and reported.

use crate::files;
use crate::harness::{Finished, Launcher};

crate::tests![
    a_reply_without_a_newline_is_reported,
    a_line_of_100_mb_is_dropped,
    trailing_text_and_repeated_fields_do_no_harm,
    invalid_lines_are_dropped_and_reported,
    an_unreadable_reply_is_reported,
    a_node_that_closes_its_stdout_is_reported,
];

/// Asserts that a run continues after an invalid line, and that every output reports the line.
fn run_and_assert_reported(launcher: Launcher, reason: &str, line: &str) {
    assert_reported(launcher.flags("-w echo --node-count 1").run(), reason, line);
}

fn assert_reported(finished: Finished, reason: &str, line: &str) {
    let told = format!("n0 printed a line that is not a valid message: {reason}");
    assert!(finished.stderr.contains(&told), "\"{told}\" is not in:\n{}", finished.stderr);
    let summary = "Invalid output  n0 printed 1 line that is not a valid message";
    let finished = finished.ends(1, &[summary, reason]);
    files::check(&finished);
    let fault = &finished.json("results.json")["invalid-output"]["n0"];
    assert_eq!(fault["count"], 1);
    assert_eq!(fault["first"][0]["line"], line);
    let found = fault["first"][0]["reason"].as_str().expect("a reason");
    assert!(found.contains(reason), "\"{reason}\" is not in: {found}");
    let edn = finished.text("results.edn");
    assert!(edn.contains(":invalid-output {\"n0\" {:count 1"), "{edn}");
}

fn invalid_lines_are_dropped_and_reported() {
    let reason = "it is not JSON: expected a value, at column 1";
    run_and_assert_reported(Launcher::of("prints").arguments(["hello"]), reason, "hello");
    // If the network rejects a message, only its body is quoted. The reason names the destination.
    let line = r#"{"src":"n0","dest":"c99","body":{}}"#;
    let reason = "its destination, \"c99\", is neither a node";
    run_and_assert_reported(Launcher::of("prints").arguments([line]), reason, "{}");
}

fn an_unreadable_reply_is_reported() {
    // The network delivers this reply, but the client can't parse it.
    let deep = format!("{}{}", "[".repeat(200), "]".repeat(200));
    let body = format!(r#"{{"type":"echo_ok","in_reply_to":1,"echo":{deep}}}"#);
    let line = format!(r#"{{"src":"n0","dest":"c1","body":{body}}}"#);
    let launcher = Launcher::of("prints").flags("-w echo --node-count 1").arguments([&*line]);
    let reason = "Bad replies     1 to echo: \"echo\" cannot be read: it is nested too deep";
    launcher.run().ends(1, &[reason]);
}

fn trailing_text_and_repeated_fields_do_no_harm() {
    let more = "more follows on the line, and is ignored";
    let twice = "its body has \"type\" twice: the last one counts";
    for (before, after, reason) in
        [("", " and so on", more), ("", r#"{"src":"n0"}"#, more), (r#""type":"error","#, "", twice)]
    {
        let launcher = Launcher::of("writes")
            .flags("-w echo --node-count 1 --availability total --strict=false");
        let finished = launcher.arguments([before, after]).run();
        let told =
            finished.ends(0, &["every reply returned what was sent", "Invalid output ", reason]);
        files::check(&told);
    }
}

fn a_reply_without_a_newline_is_reported() {
    // First during set-up, and then during the main phase.
    let launcher = Launcher::of("ends-no-line").flags("-w echo --node-count 1").arguments(["init"]);
    let words = [
        "n0 did not answer with init_ok within 10 s",
        "It has written 66 bytes without a newline: {\"body\":{",
        "A message ends with a newline.",
        "It wrote no complete line to stdout.",
    ];
    launcher.run().fails(255, &words);
    let launcher = Launcher::of("ends-no-line").flags("-w echo --node-count 1").arguments(["echo"]);
    let words =
        ["Echoes          1: none succeeded", "bytes without a newline, and no answer in time"];
    launcher.run().ends(1, &words);
}

fn a_line_of_100_mb_is_dropped() {
    let line = format!("{}… (100000000 bytes)", "x".repeat(200));
    let reason = "it is 100000000 bytes long, too long for a message";
    let finished = Launcher::of("prints-100-MB").flags("-w echo --node-count 1").run();
    // On an overloaded machine, the client times out before the whole line has been read.
    if finished.stderr.contains("bytes without a newline, and no answer in time") {
        finished.ends(1, &["no echo succeeded", "Invalid output  n0 printed"]);
    } else {
        assert_reported(finished, reason, &line);
    }
}

fn a_node_that_closes_its_stdout_is_reported() {
    let script = "read line; echo '{\"src\":\"n0\",\"dest\":\"c0\",\
                  \"body\":{\"type\":\"init_ok\",\"in_reply_to\":1}}'; exec >&-; exec sleep 100";
    let finished = Launcher::of_script(script).flags("-w echo --node-count 1").run();
    let reason = "it closed its stdout, so it can no longer answer";
    assert!(finished.stderr.contains(reason), "{}", finished.stderr);
    let finished = finished.ends(1, &[reason, "no echo succeeded"]);
    assert_eq!(finished.json("results.json")["invalid-output"]["n0"]["count"], 1);
}
