//! `FROM=` with the solution to an exercise.

use crate::folder::{Folder, assert_contains};

const INDEX: &str = r#"
two-words = { challenge = "second-stage", flags = "--topology line", previous = "echo" }
lossy = { challenge = "echo", wrong = true }
"#;

fn with_solutions(folder: Folder) -> Folder {
    folder.copy("workbench/starter");
    folder.write("book/solutions/index.toml", INDEX);
    folder.write("book/solutions/two_words.rs", "//! A solution.\n");
    folder.write("book/solutions/wrong/lossy.rs", "//! A bug.\n");
    folder
}

#[test]
fn a_new_stage_gets_the_server_the_challenge_and_the_flags() {
    for typed in ["two-words", "two_words", "two_words.rs", "book/solutions/two_words.rs"] {
        let folder = with_solutions(Folder::new());
        let text = folder.does(&format!("make new MODULE=mine FROM={typed}"));
        assert_contains(&text, "mine/ starts as a copy of the solution two-words. ");
        assert_eq!(folder.read("mine/src/lib.rs"), "//! A solution.\n");
        assert_contains(&folder.read("mine/src/main.rs"), "use mine::Server;");
        let run = folder.does("make run MODULE=mine");
        assert_contains(&run, " test -w broadcast --rate 10 --topology line ");
        assert_eq!(folder.workspace().stage_before("mine").unwrap(), "echo");
    }
}

#[test]
fn a_solutions_flags_are_dropped_under_another_challenge() {
    let folder = with_solutions(Folder::new());
    folder.does("make new MODULE=mine FROM=two-words WORKLOAD=echo");
    assert_contains(&folder.read("mine/Cargo.toml"), "\nflags = \"$(echo)\"\n");
}

#[test]
fn a_wrong_solution_is_labelled() {
    let folder = with_solutions(Folder::new());
    assert_contains(&folder.does("make new MODULE=mine FROM=lossy"), "is wrong on purpose");
    assert_eq!(folder.read("mine/src/lib.rs"), "//! A bug.\n");
}

#[test]
fn a_readers_stage_with_the_same_name_wins() {
    let folder = with_solutions(Folder::new());
    folder.does("make new MODULE=lossy FROM=lossy");
    folder.write("lossy/src/lib.rs", "//! Fixed.\n");
    folder.does("make new MODULE=mine FROM=lossy");
    assert_eq!(folder.read("mine/src/lib.rs"), "//! Fixed.\n");
}

#[test]
fn diff_takes_a_solution_on_either_side() {
    let folder = with_solutions(Folder::with_makefile());
    for (variables, summary) in [
        ("MODULE=echo FROM=lossy", "lossy -> echo: 1"),
        ("MODULE=two-words", "echo -> two-words: 1"),
    ] {
        assert_contains(&folder.shell(&format!("make diff {variables}")).succeeds(), summary);
    }
}

#[test]
fn a_diff_with_a_solution_includes_the_stages_other_modules() {
    let folder = with_solutions(Folder::with_makefile());
    folder.does("make new MODULE=mine FROM=lossy");
    folder.write("mine/src/retry.rs", "fn retry() {}\n");
    for (variables, end) in [
        (
            "MODULE=mine FROM=lossy",
            "+fn retry() {}\nlossy -> mine: 1 file changed, 1 insertion(+)\n",
        ),
        (
            "MODULE=lossy FROM=mine",
            "-fn retry() {}\nmine -> lossy: 1 file changed, 1 deletion(-)\n",
        ),
    ] {
        assert_contains(&folder.shell(&format!("make diff {variables}")).succeeds(), end);
    }
}

#[test]
fn error_messages_mention_the_solutions() {
    let folder = with_solutions(Folder::new());
    for line in ["make run MODULE=lossy", "make compare MODULE=echo FROM=lossy"] {
        assert_contains(
            &folder.rejects(line),
            "`make new MODULE=lossy FROM=lossy` creates a stage",
        );
    }
    assert_contains(
        &folder.rejects("make new MODULE=mine FROM=losy"),
        "solutions: lossy two-words.",
    );
    folder.write("book/solutions/index.toml", "lossy = {}");
    let text = folder.rejects("make new MODULE=mine FROM=lossy");
    assert_contains(&text, "index.toml: `lossy` needs a `challenge`");
    folder.does("make run MODULE=echo");
}

#[test]
fn copying_modified_tutorial_code_warns_and_says_how_to_restore_it() {
    let folder = with_solutions(Folder::with_makefile());
    folder.shell("git init && git add . && git commit -m Start").succeeds();
    for (source, file) in [
        ("FROM=echo", "echo/src/lib.rs"),
        ("FROM=lossy", "book/solutions/wrong/lossy.rs"),
        ("CHALLENGE=echo", "workbench/starter/src/lib.rs"),
    ] {
        let new = format!("make new MODULE=mine {source}");
        folder.write(file, "//! A mutation.\n");
        let text = folder.shell(&new).succeeds();
        assert_contains(
            &text,
            &format!("warning: mine/ includes your uncommitted changes to {file}."),
        );
        folder.shell(text.lines().find(|line| line.contains("git stash")).unwrap()).succeeds();
        folder.does("make remove MODULE=mine");
        assert!(!folder.does(&new).contains("warning"), "{source}");
        folder.does("make remove MODULE=mine");
    }
}

#[test]
fn copying_a_modified_stage_of_the_reader_does_not_warn() {
    let folder = with_solutions(Folder::new());
    folder.does("make new MODULE=mine FROM=lossy");
    folder.shell("git init && git add . && git commit -m Start").succeeds();
    folder.write("mine/src/lib.rs", "//! Fixed.\n");
    assert!(!folder.does("make new MODULE=next FROM=mine").contains("warning"));
}
