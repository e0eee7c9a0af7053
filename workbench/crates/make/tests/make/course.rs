//! The next step that `make watch`, `make progress` and `make new` suggest is the step that the book describes.

use std::fs;

use workbench_make::course::{Course, StepStatus};
use workbench_make::own_stage::{NewStage, checker_fingerprint, move_on, outdated_checker};
use workbench_make::workspace::StageCrate;
use workbench_make::{Goal, Invocation, Variable, Workspace};

use crate::folder::{Folder, assert_contains, repository};

/// A copy of the tutorial's stages, without any stage of a reader.
fn tutorial() -> Folder {
    let folder = Folder::bare();
    let stages =
        ["echo", "unique-ids", "broadcast-3a", "broadcast-3b", "broadcast-3c", "book/stages"];
    let others =
        ["book/course.toml", "book/solutions", "workbench/challenges.mk", "workbench/starter"];
    stages.into_iter().chain(others).for_each(|path| folder.copy(path));
    folder
}

fn page(path: &str) -> String {
    fs::read_to_string(repository().join(path)).expect(path)
}

/// Executes a `make new`, and returns its output.
fn create(workspace: &Workspace, command: &str) -> String {
    let command = Invocation::read(command).unwrap();
    let (name, from) = (command.get_or(Variable::Stage, ""), command.get(Variable::From));
    let challenge = command.get(Variable::Challenge).or(from).unwrap();
    NewStage { name, from, challenge }.create(workspace).unwrap()
}

/// The stage that counts for a step, and its current challenge if it has moved on.
fn status(folder: &Folder, challenge: &str) -> String {
    let workspace = folder.workspace();
    let course = Course::read(&workspace).unwrap();
    match course.status(course.step(challenge).unwrap()) {
        StepStatus::Faced(stage) => stage.to_owned(),
        StepStatus::MovedOn { stage, challenge } => format!("{stage} at {challenge}"),
        _ => "not started".to_owned(),
    }
}

#[test]
fn a_reader_who_follows_the_suggestions_types_the_commands_of_each_chapter() {
    let folder = tutorial();
    let untouched = folder.workspace();
    let whole = Course::read(&untouched).unwrap();
    let mut met: Vec<(&str, &str)> = vec![];
    for step in whole.steps() {
        let workspace = folder.workspace();
        let course = Course::read(&workspace).unwrap();
        assert_eq!(course.status(step), StepStatus::NotStarted, "{}", step.challenge);
        let of_progress = course.command(step, None);
        if let Some(&(stage, challenge)) = met.last() {
            let of_watch =
                course.command(course.after(challenge).unwrap(), Some((stage, challenge)));
            assert_eq!(of_watch, of_progress);
        }
        let chapter = page(&step.chapter);
        let is_typed =
            chapter.lines().filter_map(Invocation::read).any(|typed| typed == of_progress);
        assert!(is_typed, "{} doesn't say `{of_progress}`", step.chapter);
        let (_, turn) = chapter.split_once("\n## Your turn\n").expect(&step.chapter);
        assert_contains(turn, &format!("make watch MODULE={}", step.stage));
        if of_progress.goal() == Goal::New {
            assert_contains(&create(&workspace, &of_progress.to_string()), &step.chapter);
        } else {
            assert!(course.is_later_step_for(&step.stage, &step.challenge));
            move_on(&workspace, &step.stage, &step.challenge, None).unwrap();
        }
        assert_eq!(status(&folder, &step.challenge), step.stage);
        met.push((&step.stage, &step.challenge));
    }
}

#[test]
fn the_course_has_every_stage_in_the_order_of_the_contents() {
    let folder = tutorial();
    let (workspace, contents) = (folder.workspace(), page("book/src/SUMMARY.md"));
    let course = Course::read(&workspace).unwrap();
    let challenges: Vec<&str> = course.steps().iter().map(|step| &*step.challenge).collect();
    assert_eq!(challenges, workspace.stages(), "book/course.toml must list every stage");
    let position =
        |chapter: &str| contents.find(&chapter.replace("book/src/", "(")).expect(chapter);
    assert!(course.steps().is_sorted_by_key(|step| position(&step.chapter)));
    for step in course.steps().iter().filter(|step| step.copies.is_none()) {
        let baseline = workspace.stage_before(&step.challenge).unwrap();
        assert_eq!(baseline, step.continues.as_deref().unwrap_or("starter"), "{}", step.challenge);
    }
}

#[test]
fn the_next_page_is_the_one_that_the_chapter_links_to_even_if_it_has_no_challenge() {
    let folder = tutorial();
    let next_page = |challenge| {
        let workspace = folder.workspace();
        Course::read(&workspace).unwrap().step(challenge).unwrap().next_page.clone()
    };
    assert_eq!(next_page("echo"), None, "this workspace has no contents");

    folder.copy("book/src/SUMMARY.md");
    assert_eq!(next_page("broadcast-3c").unwrap(), "book/src/snapshot-tests.md");
    let workspace = folder.workspace();
    for step in Course::read(&workspace).unwrap().steps() {
        let link = step.next_page.as_ref().unwrap().replace("book/src/", "](");
        assert!(page(&step.chapter).ends_with(&format!("{link})\n")), "{}", step.chapter);
    }
}

#[test]
fn a_step_continues_the_right_server_whatever_its_name() {
    let folder = tutorial();
    let new = |command| create(&folder.workspace(), command);
    let next = |just_met| {
        let workspace = folder.workspace();
        let course = Course::read(&workspace).unwrap();
        course.command(course.after("raft-election").unwrap(), just_met).to_string()
    };
    new("make new MODULE=same-workload FROM=backup-async");
    assert_contains(&next(None), "FROM=raft-election");
    new("make new MODULE=first FROM=raft-election");
    assert_contains(&next(None), "FROM=first");
    new("make new MODULE=second FROM=raft-election");
    assert_contains(&next(Some(("second", "raft-election"))), "FROM=second");
    assert_contains(&new("make new MODULE=empty CHALLENGE=raft-replication"), "FROM=first");
    assert_eq!(next(None), "make watch MODULE=empty");
}

#[test]
fn a_stage_counts_for_its_step_and_for_those_that_it_continues() {
    let folder = tutorial();
    create(&folder.workspace(), "make new MODULE=mine FROM=broadcast-3e");
    assert_eq!(status(&folder, "broadcast-3a"), "mine at broadcast-3e");
    assert_eq!(status(&folder, "broadcast-3d"), "mine at broadcast-3e");
    assert_eq!(status(&folder, "broadcast-3e"), "mine");
    assert_eq!(status(&folder, "broadcast-overload"), "not started");
    assert_eq!(status(&folder, "echo"), "not started");

    create(&folder.workspace(), "make new MODULE=a-copy FROM=broadcast-3d");
    assert_eq!(status(&folder, "broadcast-3d"), "a-copy");
    let created =
        create(&folder.workspace(), "make new MODULE=my-tree FROM=a-copy CHALLENGE=broadcast-3d");
    assert_contains(&created, "a-copy faces that challenge too");
    assert_eq!(status(&folder, "broadcast-3d"), "my-tree", "it has the chapter's name");
}

#[test]
fn a_kept_stage_keeps_the_credit_for_a_step_that_the_next_does_not_continue() {
    let folder = tutorial();
    create(&folder.workspace(), "make new MODULE=mine FROM=broadcast-3e");
    let note = move_on(&folder.workspace(), "mine", "broadcast-overload", Some("broadcast-3e"));
    assert_contains(&note.unwrap().unwrap(), "Edited mine/Cargo.toml");
    assert_eq!(status(&folder, "broadcast-3d"), "mine at broadcast-overload");

    create(&folder.workspace(), "make new MODULE=copy FROM=mine");
    assert!(!folder.read("copy/Cargo.toml").contains("passed"));
}

fn replace_flags(folder: &Folder, stage: &str, old: &str, new: &str) {
    let path = format!("{stage}/Cargo.toml");
    assert_contains(&folder.read(&path), old);
    folder.write(&path, &folder.read(&path).replace(old, new));
}

#[test]
fn a_new_copy_gets_the_flags_of_its_original_instead_of_a_reference() {
    for flags in ["$(echo)", "$(echo) --rate 5", "-w echo --rate 5"] {
        let folder = tutorial();
        folder.does("make new MODULE=mine FROM=echo");
        replace_flags(&folder, "mine", "$(echo)", flags);
        folder.does("make new MODULE=kept FROM=mine");
        assert_contains(&folder.read("kept/Cargo.toml"), &format!("flags = \"{flags}\""));
    }
}

#[test]
fn stages_that_already_refer_to_another_stay_behind_when_it_moves_on() {
    let folder = tutorial();
    folder.does("make new MODULE=mine FROM=broadcast-3b");
    folder.does("make new MODULE=other FROM=broadcast-3b");
    replace_flags(&folder, "other", "$(broadcast-3b)", "$(mine) --strict");

    let note = move_on(&folder.workspace(), "mine", "broadcast-3c", None).unwrap().unwrap();
    assert_contains(&note, "Edited other/Cargo.toml");
    assert_contains(&folder.read("other/Cargo.toml"), "flags = \"$(broadcast-3b) --strict\"");
}

#[test]
fn an_exercise_or_a_challenge_of_its_own_completes_no_step() {
    let folder = tutorial();
    for command in [
        "make new MODULE=random-ids FROM=unique-ids",
        "make new MODULE=my-remembering-log FROM=kafka-5b",
        "make new MODULE=lossy-counter FROM=lossy-counter",
        "make new MODULE=my-queue FROM=lock",
    ] {
        create(&folder.workspace(), command);
    }
    let manifest = folder.read("my-queue/Cargo.toml");
    folder.write("my-queue/Cargo.toml", &manifest.replace("$(lock)", "-w queue"));
    for challenge in ["unique-ids", "kafka-5a", "kafka-5b", "counter", "lock"] {
        assert_eq!(status(&folder, challenge), "not started");
    }
}

#[test]
fn an_exercise_whose_solution_cannot_meet_the_challenge_may_fail() {
    let folder = tutorial();
    for (stage, from, may_fail) in [
        ("slow-echo", "echo", true),
        ("my-bounded", "broadcast-3a", true),
        ("lossy-counter", "lossy-counter", true),
        ("random-ids", "unique-ids", false),
        ("my-snowflake-ids", "unique-ids", false),
        ("bounded", "broadcast-3c", false),
    ] {
        folder.does(&format!("make new MODULE={stage} FROM={from}"));
        let workspace = folder.workspace();
        assert_eq!(Course::read(&workspace).unwrap().fails_on_purpose(stage), may_fail, "{stage}");
    }
}

#[test]
fn only_a_later_step_of_the_same_stage_changes_its_challenge() {
    let folder = tutorial();
    create(&folder.workspace(), "make new MODULE=mine FROM=broadcast-3b");
    let workspace = folder.workspace();
    let course = Course::read(&workspace).unwrap();
    assert!(course.is_later_step_for("mine", "broadcast-3c"));
    for experiment in ["broadcast-3a", "broadcast-3b", "broadcast-3d", "mine"] {
        assert!(!course.is_later_step_for("mine", experiment), "{experiment}");
    }
}

#[test]
fn a_chapters_name_means_the_stage_that_was_kept_instead() {
    let folder = tutorial();
    create(&folder.workspace(), "make new MODULE=my-backup-async FROM=backup-sync");
    let copied = folder.does("make new MODULE=next FROM=my-backup-sync CHALLENGE=backup-views");
    assert_contains(&copied, "starts as a copy of my-backup-async");
    assert_contains(&folder.rejects("make remove MODULE=my-backup-sync"), "my-backup-sync");
    assert!(folder.path("my-backup-async").exists());
}

#[test]
fn a_copy_of_a_checker_is_outdated_once_its_original_changes() {
    let folder = tutorial();
    create(&folder.workspace(), "make new MODULE=teacher FROM=lock");
    let manifest = folder.read("teacher/Cargo.toml");
    folder.write("teacher/Cargo.toml", &manifest.replace("$(lock)", "-w lock --rate 5"));
    create(&folder.workspace(), "make new MODULE=student CHALLENGE=teacher");
    let outdated = |stage| outdated_checker(&folder.workspace(), stage, stage);

    let checker = folder.read("teacher/workload.rs");
    folder.write("student/workload.rs", &checker.replace('\n', "\r\n"));
    assert!(outdated("student").is_none());

    folder.write("teacher/workload.rs", &format!("{checker}const STRICTER: bool = true;\n"));
    assert!(outdated("teacher").is_none());
    assert!(outdated("student").is_none(), "both stages are the reader's own");

    folder.write("teacher/Cargo.toml", &manifest.replace("flags = ", "# "));
    folder.line("teacher = -w lock --rate 5");
    assert!(!outdated("student").unwrap().is_from_course());
    for number in 1..=2 {
        let own_work = format!("{checker}// Attempt {number}.\n");
        folder.write("student/workload.rs", &own_work);
        let advice = outdated("student").unwrap().to_string();
        folder.shell(advice.split_once("backup: ").unwrap().1).succeeds();
        assert!(outdated("student").is_none());
        assert_eq!(folder.read(&format!("student/workload.rs.{number}.bak")), own_work);
    }
}

#[test]
fn every_checker_of_the_course_is_listed_with_its_released_versions() {
    let workspace = Workspace::read(repository()).unwrap();
    let versions = page("book/checkers.txt");
    for step in Course::read(&workspace).unwrap().steps() {
        let stage = StageCrate::of_tutorial(repository(), &step.challenge);
        let path = stage.folder.join("workload.rs");
        let Ok(code) = fs::read_to_string(repository().join(&path)) else { continue };
        let fingerprint = checker_fingerprint(&code);
        assert!(
            versions.contains(&fingerprint),
            "{} has changed. Add {fingerprint} to book/checkers.txt, as that file describes.",
            path.display()
        );
    }
}

#[test]
fn a_released_checker_is_outdated_only_if_its_verdict_was_corrected() {
    let folder = tutorial();
    folder.copy("book/checkers.txt");
    let is_outdated_with = |checker: &str, challenge: &str| {
        let stage = format!("my-{challenge}");
        if !folder.path(&stage).exists() {
            folder.does(&format!("make new MODULE={stage} FROM={challenge}"));
        }
        folder.write(&format!("{stage}/workload.rs"), checker);
        outdated_checker(&folder.workspace(), &stage, &stage).is_some()
    };
    let heartbeat = include_str!("../checkers/heartbeat.rs");
    assert!(!is_outdated_with(include_str!("../checkers/causal-broadcast.rs"), "causal-broadcast"));
    assert!(!is_outdated_with(heartbeat, "heartbeat-gossip"));
    assert!(is_outdated_with(include_str!("../checkers/lock.rs"), "lock"));

    let edited = heartbeat.replace("return Err", "let _ = Err");
    assert!(is_outdated_with(&edited, "heartbeat-gossip"));
}

#[test]
fn a_copy_gets_its_checker_even_if_git_has_checked_out_the_link_as_a_plain_file() {
    let folder = tutorial();
    folder.write("book/stages/shard-handover/workload.rs", "../shard-routing/workload.rs");
    create(&folder.workspace(), "make new MODULE=mine FROM=shard-routing CHALLENGE=shard-handover");
    assert_eq!(folder.read("mine/workload.rs"), page("book/stages/shard-routing/workload.rs"));
    assert!(outdated_checker(&folder.workspace(), "mine", "mine").is_none());
}

#[test]
fn an_exercise_does_not_send_its_reader_to_the_chapter_on_its_challenge() {
    let folder = tutorial();
    let chapter = "book/src/broadcast-3b.md";
    assert_contains(&create(&folder.workspace(), "make new MODULE=mine FROM=busy"), chapter);
    assert!(!create(&folder.workspace(), "make new MODULE=busy FROM=busy").contains(chapter));
}

#[test]
fn a_mistake_in_the_course_is_explained() {
    let folder = Folder::new();
    for (text, why) in [
        ("echo = {", "book/course.toml: "),
        ("echo = 1", "echo must be a table"),
        ("echo = { continue = 'a' }", "keys from: stage, chapter, continues"),
        ("echo = { continues = 'a' }", "list a above it"),
    ] {
        folder.write("book/course.toml", text);
        assert_contains(&Course::read(&folder.workspace()).unwrap_err().to_string(), why);
    }
}
