//! Stored files that another program has reformatted give the same verdict.

use std::fs;

use serde_json::Value as Json;

use super::{store, workbench};
use crate::support::with_byte_order_marks;

const RUNS: [&str; 2] = ["broadcast/20261222T124018.184Z", "txn-list-append/20261222T123934.137Z"];

/// Parses all JSON values in a file. A JSON Lines file has several.
fn values(text: &str) -> Vec<Json> {
    serde_json::Deserializer::from_str(text).into_iter().map(Result::unwrap).collect()
}

/// Formats the file as `jq .` and most editors do.
fn formatted(text: &str) -> String {
    let pretty = |value: &Json| serde_json::to_string_pretty(value).unwrap() + "\n";
    values(text).iter().map(pretty).collect()
}

/// Formats the file as `jq -c .` does.
fn compact(text: &str) -> String {
    values(text).iter().map(|value| format!("{value}\n")).collect()
}

/// Adds spaces after separators, roughly as Python's `json.dumps` does.
fn spaced(text: &str) -> String {
    text.replace("\":", "\": ").replace(",\"", ", \"").replace(",{", ", {")
}

/// The exit status of `workbench check` and what it says, without the path of the store.
fn check<T: AsRef<[u8]>>(run: &str, name: &str, save: impl Fn(&str) -> T) -> (i32, String) {
    let store = store("d4d4841");
    let folder = store.path().join(run);
    let path = folder.join(name);
    fs::write(&path, save(&fs::read_to_string(&path).unwrap())).unwrap();
    let (status, words) = workbench("check", &folder);
    (status, words.replace(store.path().to_str().unwrap(), ""))
}

#[test]
fn a_file_saved_by_another_program_gives_the_same_verdict() {
    for run in RUNS {
        let expected = check(run, "run.json", str::to_owned);
        for name in ["run.json", "history.json", "journal.jsonl"] {
            for (form, save) in [
                ("formatted", formatted as fn(&str) -> String),
                ("compact", compact),
                ("spaced", spaced),
                ("Windows", |text| format!("\u{feff}{}", text.replace('\n', "\r\n"))),
                ("blank lines", |text| format!("\n{}\n\n", text.replace('\n', "\n \n"))),
                ("no last line end", |text| text.trim_end().to_owned()),
            ] {
                assert_eq!(check(run, name, save), expected, "{name}, {form}");
            }
        }
    }
}

#[test]
fn a_file_with_a_byte_order_mark_gives_the_same_verdict() {
    let expected = check(RUNS[0], "run.json", str::to_owned);
    for name in ["run.json", "history.json", "journal.jsonl"] {
        for encoding in 0..3 {
            let save = |text: &str| with_byte_order_marks(text)[encoding].clone();
            assert_eq!(check(RUNS[0], name, save), expected, "{name}, encoding {encoding}");
        }
    }
}
