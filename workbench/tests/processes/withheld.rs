//! A run whose verdict is withheld has neither passed nor failed, in any command.

use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;

use libtest_mimic::Trial;
use serde_json::{Value as Json, json};
use world::error::WithheldReason;

use crate::assessment::{Answers, assert_says};
use crate::command;
use crate::harness::{Finished, Launcher, REPLY};
use crate::simulated::{RUN_AS_SIMULATION, simulation};
use crate::watch::Watch;

pub fn tests() -> Vec<Trial> {
    let trial = |reason: WithheldReason| {
        Trial::test(
            format!("every_command_withholds_the_verdict_for_{}", reason.name()),
            move || {
                every_command_withholds_the_verdict(reason);
                Ok(())
            },
        )
    };
    let mut trials = Vec::from(WithheldReason::ALL.map(trial));
    trials.extend(others::tests());
    trials
}

fn every_command_withholds_the_verdict(reason: WithheldReason) {
    const IDS: &str = "-w unique-ids --node-count 2 --time-limit 2";
    match reason {
        WithheldReason::Overload => {
            let stop =
                r#"kill -STOP $PPID; sleep 1.5; kill -CONT $PPID; reply '"type":"error","code":0'"#;
            // A trial start may send the first request, and then kill the node before it has resumed the workbench.
            let on_request = format!("if [ $((n += 1)) = 4 ]; then {stop}; else {NEW_ID}; fi");
            let words = "the workbench was delayed by";
            assert_withheld(&program("test", &on_request, "--seed 1").run(), words);
            // Concurrent runs share the workbench, so one would resume it while another needs it stopped.
            for_real_processes(&on_request, "--jobs 1", 1, words);
        }
        WithheldReason::Unconfirmed => {
            let on_request =
                format!(r#"[ "$(cat "$OUT/newest")" = $$ ] || exit 1; n=$((n + 1)); {NEW_ID}"#);
            for_real_processes(&on_request, "", 3, "failed beside other runs, but not alone");
        }
        WithheldReason::Thread => {
            in_simulations("uses:thread", IDS, "a thread may be the only cause")
        }
        WithheldReason::SharedFile => {
            in_simulations("uses:files", IDS, "a shared file may be the only")
        }
        WithheldReason::SharedProcess => {
            in_simulations("static:owner", IDS, "but not when each node had a")
        }
        WithheldReason::MissedClockFault => {
            let flags = "-w unique-ids --node-count 2 --time-limit 11 --clock-skew 100";
            in_simulations("uses:late-clock", flags, "a task escaped its node's clock fault");
        }
        WithheldReason::MissedPause => {
            let flags = "-w unique-ids --node-count 2 --time-limit 20 --rate 10 --nemesis pause \
                         --nemesis-interval 0.5";
            in_simulations("uses:late-task", flags, "sent a message while it was paused");
        }
    }
}

#[track_caller]
fn assert_withheld(finished: &Finished, words: &str) {
    let output = format!("{}{}", finished.stdout, finished.stderr);
    assert_says(&output, words);
    assert_eq!(finished.code, Some(255), "{output}");
    assert!(!output.contains("Failed ") && !output.contains("nvalid"), "{output}");
}

#[track_caller]
fn assert_no_assessment(finished: &Finished, words: &str) {
    assert_says(&finished.stdout, " has no verdict for ");
    assert_says(&finished.stdout, words);
    assert_eq!(finished.code, Some(2), "{}", finished.stdout);
}

fn simulated(server: &str, arguments: &str) -> Launcher {
    simulation(arguments)
        .with(|command, folder| command.env(RUN_AS_SIMULATION, server).current_dir(folder))
}

/// The lab's answer for the workload and the nodes of these flags, if each node gets a request at 10 s.
fn ask_the_lab(server: &str, flags: &str) -> Json {
    let flags = flags.replace("-w", "workload").replace("--", "");
    let words: Vec<&str> = flags.split(' ').collect();
    let settings: Vec<&[&str]> = words.chunks(2).take(2).collect();
    let mut steps = vec![];
    if flags.contains("clock-skew") {
        steps.push(json!({"at": 0, "do": "clock", "node": "n0", "offset": 1, "drift": 0}));
    }
    if flags.contains("nemesis pause") {
        steps.push(json!({"at": 10.5, "do": "pause", "nodes": ["n0"]}));
    }
    steps.extend(
        ["n0", "n1"].map(|node| json!({"at": 10, "do": "ask", "node": node, "op": "generate"})),
    );
    let question = json!({"run": {"settings": settings, "steps": steps}});

    let lab = simulation("lab").with(|command, folder| {
        fs::write(folder.join("question"), question.to_string()).expect("a file");
        *command = command::isolated(crate::harness::this_program());
        command.arg("lab").env(RUN_AS_SIMULATION, server).current_dir(folder);
        command.stdin(File::open(folder.join("question")).expect("a file"));
        command.stdout(Stdio::piped()).stderr(Stdio::piped())
    });
    let answer = lab.run().stdout;
    serde_json::from_str(&answer).unwrap_or_else(|_| panic!("{answer}"))
}

fn with_challenge(flags: &str) -> impl Fn(&Path) + Copy {
    move |folder| {
        fs::write(folder.join("workbench/challenges.mk"), format!("small = {flags}\n"))
            .expect("a file")
    }
}

fn in_simulations(server: &str, flags: &str, words: &str) {
    if server.starts_with("uses:") && runner::system::skip_without_interception() {
        return;
    }
    for command in ["test", "sweep --seeds 2", "shrink"] {
        assert_withheld(&simulated(server, &format!("{command} {flags} --seed 1")).run(), words);
    }

    let lab = ask_the_lab(server, flags);
    assert_eq!(lab["verdict"]["kind"], "none", "{}", lab["verdict"]);
    assert_says(&lab["verdict"]["points"].to_string(), words);
    assert_says(&lab["promise"].to_string(), "IDs");

    let answers = Answers::about(server, with_challenge(flags));
    answers.assert_no_command_says_meets();
    assert_no_assessment(&answers.test, words);
    assert_says(&answers.watch, "No verdict: ");
    assert_says(&answers.watch, words);
    assert_says(&answers.progress, "my-stage has no verdict with seed 1");
}

const NEW_ID: &str = r#"reply '"type":"generate_ok","id":'$n"#;
const SHORT: &str = "--node-count 1 --time-limit 1 --rate 10 --recovery-time 0.1";

/// `workbench COMMAND` for the challenge `unique-ids`, with a node that runs `on_request` for each client request.
fn program(name: &str, on_request: &str, flags: &str) -> Launcher {
    let script = format!(
        r#"echo $$ >"$OUT/newest"
        {REPLY}
        while read -r line; do case $line in *init*) reply '"type":"init_ok"';; *) {on_request};; esac; done"#
    );
    let arguments = match name {
        "assess" => format!("assess unique-ids --bin sh {flags} -- {SHORT}"),
        _ => format!("{name} --challenge unique-ids --bin sh {flags} {SHORT}"),
    };
    Launcher::of("good").without_program().with(|command, folder| {
        fs::write(folder.join("node.sh"), script).expect("a file");
        *command = command::workbench();
        command.current_dir(folder).env("OUT", folder).args(arguments.split_whitespace());
        command.arg("--").arg(folder.join("node.sh"));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped())
    })
}

fn for_real_processes(on_request: &str, jobs: &str, seeds: u64, words: &str) {
    let seeds = &format!("--seeds {seeds} {jobs}");
    assert_withheld(&program("sweep", on_request, seeds).run(), words);
    assert_withheld(&program("shrink", on_request, &format!("--seed 1 {jobs}")).run(), words);
    assert_no_assessment(&program("assess", on_request, seeds).run(), words);

    let watch = Watch::of(program("watch", on_request, &format!("{seeds} --port 0")));
    watch.wait_for_end_of_round();
    let output = watch.end().stdout;
    assert_says(&output, "No verdict: ");
    assert_says(&output, words);
}

mod others {
    use super::*;

    crate::tests![
        the_lab_withholds_a_pass_that_needs_a_shared_static,
        an_assessment_accepts_the_limit_on_jobs_that_it_advises,
        a_program_fails_if_it_crashes_but_not_if_it_cannot_be_started,
        a_program_does_not_fail_if_the_workbench_is_killed,
        a_program_does_not_fail_if_its_script_is_in_another_folder,
    ];

    const IDS: &str = "-w unique-ids --node-count 2 --time-limit 2";

    fn the_lab_withholds_a_pass_that_needs_a_shared_static() {
        let verdict = &ask_the_lab("static:reset", IDS)["verdict"];
        assert_says(&verdict["points"].to_string(), "passed, but not when each node had a process");
    }

    fn an_assessment_accepts_the_limit_on_jobs_that_it_advises() {
        let on_request =
            format!(r#"[ "$(cat "$OUT/newest")" = $$ ] || exit 1; n=$((n + 1)); {NEW_ID}"#);
        let finished = program("assess", &on_request, "--seeds 3 --jobs 1").run();
        assert_says(&finished.stdout, "passes 3 seeds of unique-ids");
    }

    fn a_program_fails_if_it_crashes_but_not_if_it_cannot_be_started() {
        for (program, verdict) in
            [("false", "false fails echo."), ("./missing", "missing has no verdict for echo.")]
        {
            let finished = Launcher::of("good").without_program().with(|command, folder| {
                *command = command::workbench();
                command.current_dir(folder).args(["assess", "echo", "--bin", program]);
                command.stdout(Stdio::piped()).stderr(Stdio::piped())
            });
            assert_says(&finished.run().stdout, verdict);
        }
    }

    fn a_program_does_not_fail_if_its_script_is_in_another_folder() {
        let launcher = Launcher::of("good").without_program().with(|command, folder| {
            fs::write(folder.join("relative-node.sh"), "").expect("a file");
            *command = command::workbench();
            command
                .current_dir(folder)
                .args("assess echo --bin sh -- -- relative-node.sh".split(' '));
            command.stdout(Stdio::piped()).stderr(Stdio::piped())
        });
        let output = launcher.run().stdout;
        assert_says(&output, " has no verdict for echo.");
        assert_says(&output, "pass an absolute path");
    }

    fn a_program_does_not_fail_if_the_workbench_is_killed() {
        let finished = program("assess", "kill -KILL $PPID", "--seeds 1").run();
        assert_says(&finished.stdout, " has no verdict for ");
    }
}
