//! Stored files that another program has reformatted give the same verdict, or a helpful error.

use std::fs;

use serde_json::Value as Json;

use super::{store, workbench};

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
fn check(run: &str, name: &str, save: impl Fn(&str) -> String) -> (i32, String) {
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
                ("byte-order mark", |text| format!("\u{feff}{text}")),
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
fn another_encoding_is_named_with_the_command_that_converts_it() {
    let utf_16: Vec<u8> = "\u{feff}{}".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (bytes, words) in [
        (
            &utf_16[..],
            "it is in UTF-16: save it in UTF-8, or convert it with `iconv -f UTF-16LE -t UTF-8`\n",
        ),
        (
            b"{\n\"introduction\": \"gr\xf6\xdfe\"}",
            "line 2 is not in UTF-8: save it in UTF-8, or convert it with `iconv -f CP1252 -t UTF-8`\n",
        ),
    ] {
        for name in ["run.json", "journal.jsonl"] {
            let store = store("d4d4841");
            let folder = store.path().join(RUNS[0]);
            fs::write(folder.join(name), bytes).unwrap();
            let (status, said) = workbench("check", &folder);
            assert!(status == 255 && said.ends_with(words), "{name}: {said}");
        }
    }
}
