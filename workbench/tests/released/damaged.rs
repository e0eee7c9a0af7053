//! Tests truncated or corrupted files in a store, as after an interrupted copy or on a full disk.
//! Every command must reject them, and leave the folder unchanged.

use std::fs;

use super::{files, store, workbench};

/// A run that lost a value.
const RUN: &str = "broadcast/20261222T124018.184Z";

const SWEEP: &str = "sweep/20261222T124012.844Z";

/// The text without its last `count` lines.
fn without_lines(text: &str, count: usize) -> String {
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    lines[..lines.len() - count].concat()
}

fn half(text: &str) -> String {
    text[..text.len() / 2].to_owned()
}

/// Damages a file in the store of d4d4841. Asserts that every command rejects the folder and
/// changes no file. Returns the error message of `workbench report`.
#[track_caller]
fn refusal(folder: &str, name: &str, damage: impl Fn(&str) -> String, commands: &[&str]) -> String {
    let store = store("d4d4841");
    let folder = store.path().join(folder);
    let path = folder.join(name);
    fs::write(&path, damage(&fs::read_to_string(&path).unwrap())).unwrap();
    let before = files(&folder);
    let mut said = String::new();
    for command in commands {
        let (status, words) = workbench(command, &folder);
        assert_eq!(status, 255, "{command}: {words}");
        assert!(files(&folder) == before, "{command} changed a file");
        said = words;
    }
    let place = format!("could not read {}: ", path.canonicalize().unwrap().display());
    said.trim_end().strip_prefix(&place).unwrap_or_else(|| panic!("{said}")).to_owned()
}

fn of_run(name: &str, damage: impl Fn(&str) -> String) -> String {
    // A trace needs no history.
    let commands = ["trace", "check", "diagram", "report"];
    refusal(RUN, name, damage, &commands[usize::from(name == "history.json")..])
}

#[test]
fn a_run_with_a_truncated_file_gets_no_new_verdict() {
    for (name, damage, what) in [
        ("history.json", half as fn(&str) -> String, "it ends in the middle of a"),
        ("history.json", |text| without_lines(text, 3), "it ends in the middle of a"),
        // The file was truncated, and then someone added the closing bracket.
        (
            "history.json",
            |text| without_lines(text, 2).trim_end_matches(",\n").to_owned() + "]\n",
            "it has only 1 of 3 operations",
        ),
        ("history.json", |_| String::new(), "it ends in the middle of a value"),
        ("journal.jsonl", half, "it ends in the middle of a string"),
        ("journal.jsonl", |text| without_lines(text, 1), "it has only 14 of 15 messages"),
        ("journal.jsonl", |_| String::new(), "it has only 0 of 15 messages"),
        ("run.json", half, "it ends in the middle of a value"),
    ] {
        let said = of_run(name, damage);
        assert!(said.starts_with(what), "{name}: {said}");
        assert!(said.ends_with(", as after an interrupted copy or on a full disk"), "{said}");
    }
}

#[test]
fn a_sweep_that_lost_runs_gets_no_new_page() {
    for (name, damage, what) in [
        ("runs.jsonl", half as fn(&str) -> String, "it ends in the middle of an object"),
        ("runs.jsonl", |text| without_lines(text, 1), "it has only 29 of 30 runs"),
        ("sweep.json", half, "it ends in the middle of a string"),
    ] {
        let said = refusal(SWEEP, name, damage, &["report"]);
        assert!(said.starts_with(what), "{name}: {said}");
    }
}

#[test]
fn a_mistake_is_named_with_its_line() {
    for (name, right, wrong, said) in [
        ("run.json", "{\n", "{\n  // mine\n", "line 2: key must be a string"),
        ("run.json", "\"seed\": 3", "\"seed\": three", "line 5: expected a value"),
        ("run.json", "\"seed\": 3,", "\"sead\": 3,", "missing field `seed`"),
        ("history.json", "}]\n", "},]\n", "line 10: trailing comma"),
        ("history.json", "\"f\":\"read\"", "\"f\":\"raed\"", "item 7: no event of a history: "),
        ("journal.jsonl", "{\"id\":3", "{\"id\":three", "line 4: expected a value"),
        (
            "journal.jsonl",
            "{\"id\":0,\"src\"",
            "\n\n{\"id\":0,\"from\"",
            "line 3: missing field `src`",
        ),
    ] {
        let words = of_run(name, |text| {
            assert!(text.contains(right), "{name}");
            text.replacen(right, wrong, 1)
        });
        assert!(words.starts_with(said), "{name}: {words}");
    }
}

#[test]
fn a_newer_format_is_rejected_with_the_advice_to_upgrade() {
    for (folder, name, command) in [(RUN, "run.json", "check"), (SWEEP, "sweep.json", "report")] {
        let store = store("d4d4841");
        let folder = store.path().join(folder);
        let text = fs::read_to_string(folder.join(name)).unwrap();
        fs::write(folder.join(name), text.replacen('{', r#"{"format": 4,"#, 1)).unwrap();
        let before = files(&folder);
        let (status, words) = workbench(command, &folder);
        assert!(
            status == 254 && words.contains("has format 4") && words.contains("Upgrade"),
            "{words}"
        );
        assert!(files(&folder) == before, "{command} changed a file");
    }
}

/// Results are derived from the other files, so they can be regenerated.
#[test]
fn damaged_results_are_replaced() {
    for name in ["results.json", "results.edn", "summary.json", "report.html", "trace.json"] {
        let store = store("d4d4841");
        let folder = store.path().join(RUN);
        let (status, words) = workbench("check", &folder);
        assert_eq!(status, 1, "{words}");
        let whole = files(&folder);
        fs::write(folder.join(name), half(&fs::read_to_string(folder.join(name)).unwrap()))
            .unwrap();
        assert_eq!(workbench("check", &folder), (1, words), "{name}");
        assert!(files(&folder) == whole, "{name}");
    }
}
