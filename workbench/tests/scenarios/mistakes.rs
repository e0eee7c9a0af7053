//! An error in a scenario is reported with its line and with advice.

use std::fmt::Write;

use crate::support::with_byte_order_marks;
use workbench::options::Options;
use world::plan::scenario::ScenarioFile;

/// The error for a scenario with this text.
fn mistake(text: &str) -> String {
    match Options::of_scenario(ScenarioFile::new("cut.toml", text)) {
        Ok(_) => panic!("nothing wrong with:\n{text}"),
        Err(error) => error.to_string(),
    }
}

#[test]
fn every_mistake_is_named_with_its_line() {
    let mut page = String::new();
    for steps in [
        "{ at = 0, node = \"n7\", op = \"read\" }",
        "{ at = 0, node = \"n0\", op = \"write\" }",
        "{ at = 0, node = \"n0\", op = \"broadcast\", value = 100000 }",
        "{ at = 0, node = \"n0\", op = \"read\", value = 1 }",
        "{ at = 0, node = \"n0\", op = \"read\", worker = 1 }",
        "{ at = 0, worker = 3, op = \"read\" }",
        "{ at = 0, op = \"read\" }",
        "{ at = 0, node = \"n0\" }",
        "{ node = \"n0\", op = \"read\" }",
        "{ at = -1, node = \"n0\", op = \"read\" }",
        "{ at = \"1 s\", node = \"n0\", op = \"read\" }",
        "{ at = nan, heal = true }",
        "{ at = 1, heal = false }",
        "{ at = 1, heal = true, node = \"n0\" }",
        "{ at = 1, partition = \"n0 n1 n2\" }",
        "{ at = 1, partition = \"n0 | n1\" }",
        "{ at = 1, partition = \"n0 | n0 n1 n2\" }",
        "{ at = 1, partition = [\"n0 -> n9\"] }",
        "{ at = 1, partition = \"n0 -> \" }",
        "{ at = 1, partition = [] }",
        "{ at = 1, kill = 'n9' }",
        "{ at = 1, start = true }",
        "{ at = 1, pause = '' }",
        "{ at = 1, kill = 'n0', pause = 'n1' }",
        "{ at = 2, heal = true }, { at = 1, heal = true }",
        "{ at = 1, node = \"n0\", op = \"broadcast\", value = 0 }, \
         { at = 2, node = \"n1\", op = \"broadcast\", value = 0 }",
        "7",
    ] {
        let text = format!("workload = \"broadcast\"\nnode-count = 3\nsteps = [\n  {steps}\n]\n");
        let _ = writeln!(page, "{}\n", mistake(&text));
    }
    for message in [
        "{ from = \"n0\", to = \"n1\", nth = 1 }",
        "{ from = \"n0\", to = \"n1\", nth = 0, lost = true }",
        "{ from = \"n0\", to = \"n1\", nth = 1, lost = true, latency = 3 }",
        "{ from = \"n0\", to = \"c1\", nth = 1, lost = true }",
        "{ from = \"n0\", to = \"n5\", nth = 1, lost = true }",
        "{ from = \"n0\", to = \"n1\", lost = true }",
        "{ from = \"n0\", to = \"n1\", nth = 1, latency = 0.5 }",
        "{ from = \"n0\", to = \"n1\", nth = 1, lost = true }, \
         { from = \"n0\", to = \"n1\", nth = 1, latency = 5 }",
    ] {
        let text =
            format!("workload = \"broadcast\"\nnode-count = 2\nmessages = [\n  {message}\n]\n");
        let _ = writeln!(page, "{}\n", mistake(&text));
    }
    for text in [
        "node-count = 3",
        "workload = \"broadcast\"\nrate = 5",
        "workload = \"broadcast\"\nnodecount = 5",
        "workload = \"broadcast\"\nnode-count = true",
        "workload = \"broadcast\"\n[[step]]\nat = 1",
        "workload = \"broadcast\"\nsteps = 7",
        "workload = \"echo\"\nfinal-read = 7",
        "workload = \"echo\"\nnode-count = 1\nfinal-order = [0]",
        "workload = \"broadcast\"\nnode-count = 2\nfinal-order = [0]",
        "workload = \"broadcast\"\nnode-count = 2\nfinal-order = [0, 2]",
        "workload = \"broadcast\"\ntime-limit = 10\nfinal-read = 7",
        "workload = \"broadcast\"\ntime-limit = 1\nsteps = [{ at = 1, heal = true }]",
        "workload = \"broadcast\"\nsteps = [\n  { at = 1 heal = true }\n]",
        "workload = \"broad",
    ] {
        let _ = writeln!(page, "{}\n", mistake(text));
    }
    insta::assert_snapshot!(page);
}

#[test]
fn a_flag_with_an_invalid_value_is_rejected() {
    for setting in ["workload = \"broadcst\"", "node-count = 0", "latency = \"fast\""] {
        let text = format!("{setting}\nworkload = \"broadcast\"");
        let text = if setting.starts_with("workload") { setting.into() } else { text };
        assert!(mistake(&text).contains("invalid value"), "{}", mistake(&text));
    }
    let upper = mistake("workload = \"BROADCAST\"");
    assert!(upper.contains("write it in lower case, `broadcast`\n"), "{upper}");
}

#[test]
fn an_error_shows_a_character_that_only_looks_like_ascii() {
    for (line, character) in
        [("node-count =\u{a0}2", '\u{a0}'), ("node–count = 2", '–'), ("nodes = [“n0”]", '“')]
    {
        let said = mistake(&format!("workload = \"echo\"  # “echo” – what else?\n{line}\n"));
        assert!(said.starts_with("cut.toml, line 2: this is not valid TOML: "), "{said}");
        assert!(said.contains(&format!("`{character}` is not an ASCII character")), "{said}");
    }
    let other = mistake("workload = \"echo\"  # “echo”\nnode-count = two");
    assert!(!other.contains("ASCII"), "it is in a comment: {other}");
}

#[test]
fn a_comma_between_the_nodes_of_a_side_is_named_as_the_mistake() {
    for fields in [
        "partition = 'n0 | n1, n2'",
        "partition = ['n0, n1 | n2']",
        "hold = 'n0 | n1, n2', until = 2",
    ] {
        let text = format!("workload = 'echo'\nnode-count = 3\nsteps = [{{ at = 1, {fields} }}]");
        let why = mistake(&text);
        assert!(why.contains("the nodes of a side are separated by spaces"), "{why}");
    }
}

#[test]
fn a_scenario_with_a_byte_order_mark_equals_the_plain_one() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("cut.toml");
    let opened = |content: &[u8]| {
        std::fs::write(&path, content).unwrap();
        ScenarioFile::open(&path).unwrap()
    };
    let text = "workload = \"echo\"\n# größe";
    for content in with_byte_order_marks(text) {
        assert_eq!(opened(&content), opened(text.as_bytes()));
    }

    // `include_str!` keeps the mark.
    let file = ScenarioFile::new("cut.toml", "\u{feff}workload = \"echo\"");
    assert_eq!(Options::of_scenario(file).unwrap().workload.name(), "echo");
}

#[test]
fn huge_and_wrongly_encoded_files_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let opened = |name: &str, content: &[u8]| {
        let path = folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        ScenarioFile::open(&path).unwrap_err().to_string()
    };
    let large = vec![b'#'; 20_000_000];
    assert!(opened("large", &large).contains("is larger than 16 MB, the limit for a scenario"));
    let latin_1 = opened("latin-1", b"workload = 'echo'\n# gr\xf6\xdfe");
    assert!(latin_1.ends_with("latin-1: line 2 is not valid UTF-8: save the file as UTF-8 text"));
    let missing = ScenarioFile::open(&folder.path().join("missing")).unwrap_err();
    assert!(missing.to_string().starts_with("could not read the scenario "), "{missing}");
    assert!(ScenarioFile::open(folder.path()).is_err());
}
