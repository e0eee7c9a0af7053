//! The `Cargo.toml` of a reader's own stage: make and the workbench read it alike, however it is written.

use workbench::challenge::{flags_with_draw, read_challenges, set_challenge};

use crate::makefile::workspace::{Workspace, assert_contains};

/// The same flags, as people write them in TOML.
const MANIFESTS: [&str; 12] = [
    "[package.metadata.stage]\nflags = \"$(echo) --rate 5\"\nprevious = \"second-stage\"\n",
    "[package.metadata.stage]\nflags=\"$(echo) --rate 5\"\nprevious=\"second-stage\"",
    "[package.metadata.stage]\nflags = '$(echo) --rate 5'\nprevious = 'second-stage' # it's \"that\"\n",
    "[package.metadata.stage]\nflags = \"$(echo)  --rate 5\"  # was \"echo\" before\nprevious = \"second-stage\"\n",
    "[ package . metadata . \"stage\" ]  # Mine.\n  flags = \"$(echo) --rate \\\"5\\\"\"\n  previous = \"second-stage\"\n",
    "[package.metadata.stage]\r\nflags = \"$(echo) --rate 5\"\r\nprevious = \"second-stage\"\r\n",
    "[package.metadata.stage]\nflags = \"\"\"\n$(echo) \\\n    --rate 5\n\"\"\"\nprevious = \"second-stage\"\n",
    "[package.metadata.stage]\nflags = '''\n$(echo)\n--rate 5'''\nprevious = '''second-stage'''\n",
    "[package.metadata]\nstage.flags = \"$(echo) --rate 5\"\nstage.previous = \"second-stage\"\n",
    "[package.metadata]\nstage = { previous = \"second-stage\", flags = \"$(echo) --rate 5\" }\n",
    "[package.metadata.other]\nflags = \"no\"\nlist = [\"a\", # ]\n  { flags = 'no' }]\n\n\
     [package.metadata.stage]\n\"flags\" = \"$(echo) --rate 5\"\n'previous' = \"second-stage\"\n[lib]\nflags = 5\n",
    "[package.metadata.stage]\nflags = \"--rate 5 $(echo) --rate 5\"\nprevious = \"second-stage\"\n",
];

const PACKAGE: &str = "\u{feff}[package]\nname = \"mine\"\ndescription = \"\"\"\n[package.metadata.stage]\nflags = \"no\"\"\"\"\n\n";

#[test]
fn make_and_the_workbench_read_the_same_flags() {
    let workspace = Workspace::new();
    workspace.write("mine/src/lib.rs", &workspace.read("second-stage/src/lib.rs"));
    for manifest in MANIFESTS {
        workspace.write("mine/Cargo.toml", &format!("{PACKAGE}{manifest}"));
        let challenges = read_challenges(&workspace.path("")).expect("challenges");
        let mine = challenges.iter().find(|challenge| challenge.name == "mine").expect("a stage");
        assert_eq!(mine.began_as.as_deref(), Some("echo"), "{manifest}");
        workspace.make(&["run", "MODULE=mine"]).succeeds();
        let test = workspace.called("target/debug/workbench").expect("a run");
        let flags = format!("test {} --bin target/debug/mine ", mine.flags);
        assert!(test.starts_with(&flags), "{manifest}\n{flags}\n{test}");
        assert!(mine.flags.ends_with(" --rate 5"), "{manifest}: {}", mine.flags);
        let compared = workspace.make(&["diff", "MODULE=mine"]).succeeds();
        assert_eq!(compared, "second-stage -> mine: no difference\n", "{manifest}");
    }
}

/// Otherwise the command that `make watch` prints would give another run.
#[test]
fn make_and_the_workbench_draw_the_same_conditions() {
    let workspace = Workspace::new();
    workspace.stage("adds", "$(second-stage) --rate 5");
    workspace.write("own/Cargo.toml", "[package.metadata.stage]\nflags = \"-w echo --rate 5\"\n");
    for stage in ["second-stage", "adds", "own"] {
        workspace.make(&["run", &format!("MODULE={stage}"), "DRAW=yes"]).succeeds();
        let test = workspace.called("target/debug/workbench").expect("a run");
        let flags = flags_with_draw(&workspace.path(""), stage).expect("a challenge");
        assert!(test.starts_with(&format!("test {flags} --bin ")), "{flags}\n{test}");
    }
    for (typed, why) in [
        ("DRAW=maybe", "say yes or no"),
        ("SCENARIO=cut.toml", "DRAW= has no effect with SCENARIO="),
        ("BENCH=maelstrom", "DRAW= has no effect with BENCH=maelstrom"),
    ] {
        assert_contains(&workspace.make(&["run", "MODULE=echo", "DRAW=yes", typed]).fails(), why);
    }
}

#[test]
fn a_stage_keeps_its_next_challenge_however_its_manifest_is_written() {
    let workspace = Workspace::new();
    for manifest in MANIFESTS {
        let manifest = format!("{PACKAGE}{manifest}");
        workspace.write("mine/Cargo.toml", &manifest);
        let is_kept = set_challenge(&workspace.path(""), "mine", "second-stage");
        assert!(is_kept.expect("a manifest"), "{manifest}");
        let expected = manifest.replacen("$(echo)", "$(second-stage)", 1);
        assert_eq!(workspace.read("mine/Cargo.toml"), expected);
    }
}

#[test]
fn a_stage_without_a_challenge_is_refused_when_it_is_run() {
    let workspace = Workspace::new();
    workspace.write("mine/Cargo.toml", "[package.metadata.stage]\nflags = [\"-w\", \"echo\"]\n");
    let text = workspace.make(&["run", "MODULE=mine"]).fails();
    assert_contains(
        &text,
        "mine/Cargo.toml: [package.metadata.stage] names no challenge: write flags = \"$(echo)\"",
    );
    workspace.make(&["run", "MODULE=echo"]).succeeds();
}
