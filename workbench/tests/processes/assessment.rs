//! `watch`, `progress` and the `assess` command behind `make test` agree on whether a stage meets its challenge.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::command;
use crate::harness::{Finished, Launcher};
use crate::watch::{Watch, in_workspace, launcher, write_rule_tests};

crate::tests![
    the_commands_agree_on_a_stage_that_meets_its_challenge,
    the_commands_agree_on_a_stage_that_fails_only_a_race,
    the_commands_agree_on_a_stage_that_fails_only_a_checkpoint,
    the_commands_agree_on_a_stage_that_fails_only_a_rule_test,
    the_commands_agree_that_untested_rules_give_no_verdict,
    a_final_checkpoint_runs_after_the_sweep,
    a_missed_checkpoint_shows_what_the_node_said,
    a_stack_overflow_can_be_debugged,
    the_commands_agree_on_where_to_debug_a_runaway,
    no_command_says_meets_if_added_flags_turn_checks_off,
    deleting_the_rule_tests_keeps_the_checkpoints,
    a_chapters_watch_command_gives_the_stage_its_challenge,
    a_stage_with_another_name_moves_on_only_if_it_meets_the_challenge,
    progress_shows_the_course_and_the_next_chapter,
    progress_omits_the_parts_that_the_reader_has_not_reached,
    progress_reports_a_stage_that_does_not_compile,
    progress_remembers_a_pass_until_something_changes,
    a_failing_experiment_does_not_undo_a_step,
];

/// The stage's server. It forwards each value once, so it fails exactly if there is a partition.
const SERVER: &str = "forwards";

/// What each command says about the stage.
pub struct Answers {
    pub watch: String,
    pub test: Finished,
    pub progress: String,
}

impl Answers {
    /// Runs each command in a workspace of its own, after `prepare` has changed it.
    fn after(prepare: fn(&Path)) -> Answers {
        Answers::about(SERVER, prepare)
    }

    pub fn about(server: &str, prepare: impl Fn(&Path) + Copy) -> Answers {
        let watch = Watch::of(prepared(launcher(server, "--challenge my-stage --draw"), prepare));
        watch.wait_for_end_of_round();

        let test = assessed(server, prepare);
        Answers { watch: watch.end().stdout, test, progress: progress(server, prepare) }
    }

    #[track_caller]
    pub fn assert_no_command_says_meets(&self) {
        for output in [&self.watch, &self.test.stdout, &self.progress] {
            assert!(!output.contains("meets"), "{output}");
        }
    }
}

fn prepared(launcher: Launcher, prepare: impl Fn(&Path)) -> Launcher {
    launcher.with(|command, folder| {
        prepare(folder);
        command
    })
}

/// What the assessment behind `make test` says about a server, after `prepare` has changed its workspace.
pub fn assessed(server: &str, prepare: impl Fn(&Path)) -> Finished {
    let test = prepared(in_workspace(server, ""), prepare).with(|command, folder| {
        fs::write(folder.join("built"), server).expect("a file");
        *command = assess(folder);
        command
    });
    test.run()
}

/// The command that `make test MODULE=my-stage SEEDS=10` starts.
fn assess(folder: &Path) -> Command {
    let mut command = command::isolated(folder.join("simulate-my-stage"));
    command.current_dir(folder).env("CARGO", folder.join("cargo"));
    command.args(["assess", "my-stage", "my-stage", "--seeds", "10", "--"]);
    command.args(["--reproduce-with", "make simulate MODULE=my-stage DRAW=yes"]);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn progress(source: &str, prepare: impl Fn(&Path)) -> String {
    let finished =
        prepared(in_workspace(source, "progress --draw --programs . --seeds 10"), prepare).run();
    assert_eq!(finished.code, Some(0), "{}", finished.stderr);
    finished.stdout
}

fn append(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
    fs::write(path, fs::read_to_string(path).unwrap_or_default() + text).expect("a file");
}

fn add_checkpoint_with_partition(folder: &Path) {
    let scenario = "# A value crosses a cut.\n\
                    workload = 'broadcast'\nnode-count = 2\nsteps = [\
                    { at = 0, partition = 'n0 | n1' }, \
                    { at = 0, node = 'n0', op = 'broadcast', value = 0 }]";
    append(&folder.join("workbench/checkpoints/small/1-a-cut.toml"), scenario);
}

fn add_course(folder: &Path) {
    let course = "small = { part = 'I. Sizes', stage = 'my-stage' }\nlarge = { continues = 'small', stage = 'my-stage' }\n";
    append(&folder.join("book/course.toml"), course);
}

#[track_caller]
pub fn assert_says(output: &str, words: &str) {
    let unwrapped = output.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(unwrapped.contains(words), "no {words:?} in:\n{output}");
}

fn the_commands_agree_on_a_stage_that_meets_its_challenge() {
    let answers = Answers::after(|_| {});
    assert_says(&answers.watch, "my-stage meets small with 10 seeds.");
    assert_says(&answers.test.stdout, "my-stage meets small with 10 seeds.");
    assert_eq!(answers.test.code, Some(0));
    assert_says(&answers.progress, "small my-stage meets it");
}

fn the_commands_agree_on_a_stage_that_fails_only_a_race() {
    let answers = Answers::after(|folder| {
        append(
            &folder.join("workbench/challenges.mk"),
            "small_targets = --races quiet-partition\n",
        );
    });
    answers.assert_no_command_says_meets();
    let command = "make simulate MODULE=my-stage CHALLENGE=small DRAW=yes SEED=4";
    assert_says(&answers.watch, "Seed 4 is invalid");
    assert_says(&answers.test.stdout, "my-stage fails small. Seed 4 is invalid");
    assert_says(&answers.test.stdout, "Finding: lost");
    assert_says(&answers.test.stdout, &format!("To see why: {command}"));
    for answer in [&answers.watch, &answers.test.stdout, &answers.progress] {
        assert_says(answer, "\"quiet partition\", a case that Maelstrom doesn't have");
    }
    assert_eq!(answers.test.code, Some(1));
    assert_says(&answers.progress, "small my-stage fails with seed 4");
    assert_says(&answers.progress, &format!("Failed: {command}"));
}

fn the_commands_agree_on_a_stage_that_fails_only_a_checkpoint() {
    let answers = Answers::after(add_checkpoint_with_partition);
    answers.assert_no_command_says_meets();
    let command =
        "make simulate MODULE=my-stage SCENARIO=workbench/checkpoints/small/1-a-cut.toml SEED=";
    for output in [&answers.watch, &answers.test.stdout] {
        assert_says(output, "Checkpoint 1 of 1 (a cut) is not reached.");
        assert_says(output, command);
    }
    assert_eq!(answers.test.code, Some(1));
    assert_says(&answers.progress, "small my-stage misses a checkpoint: a cut");
    assert_says(&answers.progress, command);
}

fn a_final_checkpoint_runs_after_the_sweep() {
    let add_final_checkpoint = |folder: &Path| {
        add_checkpoint_with_partition(folder);
        append(
            &folder.join("workbench/checkpoints/small/1-a-cut.toml"),
            "\ncheckpoint = 'final'\n",
        );
    };
    let common_mistake = Answers::about("silent", add_final_checkpoint);
    let corner_case = Answers::about(SERVER, add_final_checkpoint);
    for (answers, words) in
        [(common_mistake, "Seed 1 is invalid"), (corner_case, "(a cut) is not reached")]
    {
        assert_says(&answers.watch, words);
        assert_says(&answers.test.stdout, words);
    }
}

fn a_missed_checkpoint_shows_what_the_node_said() {
    let add_checkpoint_with_write = |folder: &Path| {
        let scenario = "workload = 'g-counter'\nnode-count = 1\n\
                        steps = [{ at = 0, node = 'n0', op = 'add', value = 1 }]";
        append(&folder.join("workbench/checkpoints/small/1-a-sum.toml"), scenario);
    };
    for (answers, cause) in [
        (Answers::about("panics", add_checkpoint_with_partition), "no way to n1"),
        (Answers::about("counts-in-lin-kv", add_checkpoint_with_partition), "Its reply:"),
        (Answers::after(add_checkpoint_with_write), "unknown type `add`"),
    ] {
        assert_says(&answers.watch, cause);
    }
}

fn a_stack_overflow_can_be_debugged() {
    if runner::system::skip_without_interception() {
        return;
    }
    let in_sweep = Answers::about("uses:recursion", |folder| append(&folder.join("Makefile"), ""));
    assert_says(&in_sweep.test.stdout, "To debug it: make debug MODULE=my-stage CHALLENGE=small");
    let record = in_sweep.test.store.with_file_name("target/failures/my-stage");
    assert_says(&fs::read_to_string(record).expect("a file"), "DRAW=yes SEED=1");

    let in_checkpoint = Answers::about("uses:recursion", add_checkpoint_with_partition);
    for output in [&in_checkpoint.watch, &in_checkpoint.test.stdout] {
        assert_says(output, "To debug it: make debug MODULE=my-stage SCENARIO=");
    }
}

fn the_commands_agree_on_where_to_debug_a_runaway() {
    let answers = Answers::about("uses:large-message", add_checkpoint_with_partition);
    for output in [&answers.watch, &answers.test.stdout, &answers.progress] {
        assert_says(output, "To debug it: make debug MODULE=my-stage ");
        assert_says(output, " AT=n");
    }
    assert_eq!(answers.test.code, Some(5), "`make test` then skips the stage's own tests");
}

fn the_commands_agree_on_a_stage_that_fails_only_a_rule_test() {
    let answers =
        Answers::after(|folder| write_rule_tests(folder, "echo Broken: a rule; exit 101"));
    answers.assert_no_command_says_meets();
    for output in [&answers.watch, &answers.test.stdout] {
        assert_says(output, "but a rule test fails.");
        assert_says(output, "Broken: a rule");
    }
    assert_eq!(answers.test.code, Some(1));
    assert_says(&answers.progress, "small my-stage fails its rule tests");
    assert_says(&answers.progress, "Failed: make test MODULE=my-stage");
}

fn the_commands_agree_that_untested_rules_give_no_verdict() {
    let note = workbench_make::own_stage::UNTESTED_RULES_NOTE;
    let script = format!("echo Not tested: a rule; echo \"{note}\"; exit 101");
    let answers = Answers::about(SERVER, |folder: &Path| write_rule_tests(folder, &script));
    answers.assert_no_command_says_meets();
    for output in [&answers.watch, &answers.test.stdout] {
        assert_says(output, "but some rules could not be tested.");
        assert_says(output, "Not tested: a rule");
        assert!(!output.contains("fails") && !output.contains("Invalid"), "{output}");
    }
    assert_says(&answers.test.stdout, "my-stage has no verdict for small.");
    assert_eq!(answers.test.code, Some(2));
    assert_says(&answers.progress, "small my-stage has no verdict: some rules could not be tested");
    assert_says(&answers.progress, "No verdict: make test MODULE=my-stage");
}

fn no_command_says_meets_if_added_flags_turn_checks_off() {
    let answers = Answers::after(|folder| {
        add_checkpoint_with_partition(folder);
        let path = folder.join("my-stage/Cargo.toml");
        let manifest = fs::read_to_string(&path).expect("a manifest");
        fs::write(path, manifest.replace("$(small)", "$(small) --rate 3")).expect("a file");
    });
    answers.assert_no_command_says_meets();
    for output in [&answers.watch, &answers.test.stdout, &answers.progress] {
        assert_says(output, "they turn off its checkpoints");
    }
    assert_eq!(answers.test.code, Some(3));
}

fn deleting_the_rule_tests_keeps_the_checkpoints() {
    let answers = Answers::after(|folder| {
        add_checkpoint_with_partition(folder);
        append(&folder.join("my-stage/Cargo.toml"), "\n[dev-dependencies.book-rules]\n");
    });
    answers.assert_no_command_says_meets();
    assert_says(&answers.progress, "small my-stage misses a checkpoint: a cut");
}

fn a_chapters_watch_command_gives_the_stage_its_challenge() {
    let watch = Watch::of(prepared(launcher(SERVER, "--challenge large --draw"), add_course));
    watch.wait_for("valid");
    let manifest =
        fs::read_to_string(watch.folder.join("my-stage/Cargo.toml")).expect("a manifest");
    assert!(manifest.contains("$(large)"), "{manifest}");
    assert_says(&watch.end().stderr, "Edited my-stage/Cargo.toml: every command now tests large.");
}

fn a_stage_with_another_name_moves_on_only_if_it_meets_the_challenge() {
    fn add_steps(folder: &Path) {
        let flags = "-w broadcast --node-count 2 --time-limit 1";
        let challenges = format!("easy = {flags} --rate 50\nhard = {flags} --loss 1\n");
        append(&folder.join("workbench/challenges.mk"), &challenges);
        let course = "small.stage = 'mine'\neasy.stage = 'mine'\nhard.stage = 'mine'\n";
        append(&folder.join("book/course.toml"), course);
    }

    let watch = Watch::of(prepared(launcher(SERVER, "--challenge hard --draw"), add_steps));
    watch.wait_for("invalid");
    assert!(!watch.end().stderr.contains("Edited"));

    let watch = Watch::of(prepared(launcher(SERVER, "--challenge easy --draw"), add_steps));
    watch.wait_for("valid");
    assert!(!watch.end().stderr.contains("Edited"), "a few seeds are not enough");

    let watch =
        Watch::of(prepared(launcher(SERVER, "--challenge easy --draw --seeds 100"), add_steps));
    watch.wait_for("valid");
    assert_says(&watch.end().stderr, "every command now tests easy.");
}

fn progress_shows_the_course_and_the_next_chapter() {
    assert_eq!(
        progress(SERVER, add_course),
        "I. Sizes\n  small  my-stage meets it\n  large  -\n\nEach sweep had 10 seeds.\n\
         Next: make watch MODULE=my-stage CHALLENGE=large\nRead: book/src/large.md\n"
    );
}

fn progress_omits_the_parts_that_the_reader_has_not_reached() {
    let output = progress(SERVER, |folder| {
        let course =
            "first.part = 'I'\nskipped.part = 'II'\nsmall.part = 'III'\nlarge.part = 'IV'\n";
        append(&folder.join("book/course.toml"), course);
    });
    let parts = "I\n  first  -\n\nIII\n  small  my-stage meets it\n\n";
    assert!(output.starts_with(&format!("{parts}Not started: 2 other parts.\n")), "{output}");
}

fn progress_reports_a_stage_that_does_not_compile() {
    assert_says(&progress("broken", |_| {}), "small my-stage does not compile");
}

fn progress_remembers_a_pass_until_something_changes() {
    // After each edit, the script prints whether `progress` has started the simulation.
    let script = r#"for edit in : : 'echo >>simulate-my-stage' : 'mkdir my-stage/tests; echo >my-stage/tests/rules.rs' \
        'echo >>my-stage/tests/rules.rs' 'sed -i.old s/2/3/ workbench/challenges.mk' :
    do
        eval "$edit"
        rm -f commands
        "$0" "$@" | grep -q 'meets it' || exit 1
        if [ -e commands ]; then printf 'ran '; else printf 'remembered '; fi
    done
    echo; exit"#;
    let launcher = in_workspace(SERVER, "progress --draw --programs . --seeds 2").after(script);
    let finished = launcher.with(|command, folder| {
        add_course(folder);
        command.current_dir(folder).env("CARGO", folder.join("cargo"))
    });
    assert_says(&finished.run().stdout, "ran remembered ran remembered ran ran ran remembered");
}

fn a_failing_experiment_does_not_undo_a_step() {
    let output = progress(SERVER, |folder| {
        append(&folder.join("book/course.toml"), "small = {}\n");
        append(
            &folder.join("a-copy/Cargo.toml"),
            "[package.metadata.stage]\nflags = '$(small) typo'\n",
        );
    });
    assert_says(&output, "small my-stage meets it");
    assert_says(&output, "a-copy doesn't meet small, but my-stage meets it.");
}
