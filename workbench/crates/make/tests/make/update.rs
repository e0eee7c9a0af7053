//! Follows the book's instructions for updating a clone that contains a reader's stages.

use crate::folder::{Folder, assert_contains, repository};

const COMMIT: &str = "git add . && git commit --quiet --message Work";

/// The tutorial and a clone of it. Each has since added a stage, at the same position in `Cargo.lock`.
fn diverged() -> (Folder, Folder) {
    let ours = Folder::with_makefile();
    ours.copy(".gitattributes");
    ours.copy(".gitignore");
    ours.write("Cargo.lock", "version = 4\n");
    ours.shell(&format!("git init --quiet --initial-branch main && {COMMIT}")).succeeds();

    let theirs = Folder::bare();
    // This is git's default on Windows. CRLF line endings would break the Makefile and the scripts.
    let clone = "git clone --quiet --config core.autocrlf=true";
    theirs.shell(&format!("{clone} '{}' .", ours.path("").display())).succeeds();
    // The lock entry that cargo adds for any stage.
    theirs.write("Cargo.lock", "version = 4\n\n[[package]]\nname = \"mine\"\n");
    theirs.own_stage("mine", "$(echo)");
    theirs.line("assignment = -w echo --rate 5");

    ours.stage("third-stage", "-w echo --rate 3");
    ours.write("Cargo.lock", "version = 4\n\n[[package]]\nname = \"third-stage\"\n");
    ours.shell(COMMIT).succeeds();
    (ours, theirs)
}

/// The book's command, with the address of `ours` filled in.
fn line_of_the_book(ours: &Folder) -> String {
    let entries = repository().join("book/src").read_dir().expect("the book").flatten();
    let pages: String = entries.flat_map(|entry| std::fs::read_to_string(entry.path())).collect();
    let is_update = |line: &&str| line.starts_with("git ") && line.contains("git pull");
    let line = pages.lines().find(is_update).expect("how to update");
    line.replace("ADDRESS", &format!("'{}'", ours.path("").display()))
}

#[track_caller]
fn assert_updated(theirs: &Folder, ours: &Folder) {
    assert_eq!(theirs.read("Cargo.lock"), ours.read("Cargo.lock"));
    assert!(!theirs.read("workbench/crates/make/start.sh").contains('\r'));
    assert_eq!(theirs.workspace().own_stages(), ["mine"]);
    assert!(theirs.workspace().is_listed("assignment"));
    assert_eq!(theirs.workspace().stage_before("third-stage").unwrap(), "second-stage");
}

#[test]
fn stages_that_are_not_committed_survive_an_update() {
    let (ours, theirs) = diverged();
    theirs.shell(&line_of_the_book(&ours)).succeeds();
    assert_updated(&theirs, &ours);
}

#[test]
fn a_clone_of_an_outdated_fork_is_updated() {
    let (ours, theirs) = diverged();
    let fork = Folder::bare();
    fork.shell(&format!("git clone --quiet --bare '{}' .", theirs.path("").display())).succeeds();
    theirs.shell(&format!("git remote set-url origin '{}'", fork.path("").display())).succeeds();
    theirs.shell(&line_of_the_book(&ours)).succeeds();
    assert_updated(&theirs, &ours);
}

#[test]
fn a_branch_with_the_readers_commits_is_updated() {
    let (ours, theirs) = diverged();
    // With this setting, a plain `git pull` refuses to merge.
    theirs.shell("git config pull.ff only").succeeds();
    theirs.shell("git switch --quiet --create my-work").succeeds();
    theirs.shell("git add mine && git commit --quiet --message Work").succeeds();
    theirs.shell(&line_of_the_book(&ours)).succeeds();
    assert_updated(&theirs, &ours);
    assert_contains(&theirs.shell("git status").succeeds(), "On branch my-work");
}

#[test]
fn make_prints_a_command_that_resolves_a_lock_file_conflict() {
    for rebases in [false, true] {
        let (ours, theirs) = diverged();
        let pull = if rebases { "git pull --rebase".to_owned() } else { line_of_the_book(&ours) };
        theirs.shell(COMMIT).succeeds();
        assert_contains(&theirs.shell(&pull).fails(), "Merge conflict in Cargo.lock");
        let text = theirs.shell("make run MODULE=mine").fails();
        let (_, line) = text.lines().find_map(|line| line.split_once("again: ")).expect(&text);
        theirs.shell(line).succeeds();
        assert_updated(&theirs, &ours);
        assert_contains(&theirs.shell("git status").succeeds(), "Your branch is ahead of ");
    }
}
