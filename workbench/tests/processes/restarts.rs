//! What a restarted process can rely on, and the hints that appear when it assumes more.

use std::fs::File;
use std::hint::black_box;
use std::process::ExitCode;

use crate::harness::{Finished, Launcher, this_program};
use crate::nodes;

crate::tests![
    a_crash_long_after_a_restart_is_not_attributed_to_it,
    a_crash_without_a_second_topology_names_that_rule,
    a_crash_of_a_single_node_is_not_attributed_to_the_topology,
    silence_after_a_restart_is_attributed_to_the_topology_unless_the_node_sends,
    a_slow_reply_to_init_after_a_restart_is_reported,
    a_missing_reply_to_init_after_a_restart_is_reported,
    init_is_the_first_message_after_a_restart,
    a_run_without_a_verdict_counts_the_starts_that_a_kill_interrupted,
    a_restart_waits_for_the_children_of_the_killed_process,
];

/// Runs as a node that locks a file, as embedded databases do. It uses so much memory that it is slow to exit.
pub fn hold_a_lock() -> ExitCode {
    let lock = File::create("lock").expect("a file");
    if let Err(error) = lock.try_lock() {
        eprintln!("the previous incarnation still holds the lock: {error}");
        return ExitCode::FAILURE;
    }
    let _memory = black_box(vec![1_u8; 300 << 20]);
    nodes::run("good")
}

fn a_restart_waits_for_the_children_of_the_killed_process() {
    let scenario = "workload = 'unique-ids'\nnode-count = 1\ntime-limit = 1\nsteps = [
        { at = 0.1, kill = 'n0' }, { at = 0.1, start = 'n0' }, { at = 0.5, node = 'n0', op = 'generate' }]";
    let launcher =
        Launcher::of_scenario("holds-a-lock", scenario).without_program().flags("--bin sh");
    let program = this_program();
    // Without `exec`, the node is a child of the script.
    launcher
        .arguments(["-c", r#""$0"; exit $?"#, program.to_str().expect("text")])
        .run()
        .ends(0, &[]);
}

const GENERATE_OK: &str = r#"reply '"type":"generate_ok","id":'$$"#;

/// Sends a request, and then a second one at the moment of a restart. The node runs
/// `on_request` for the second request, and `before_init_ok` for its second `init`.
fn restart(on_request: &str, before_init_ok: &str, time_limit: f64) -> Finished {
    let scenario = format!(
        "workload = 'unique-ids'\nnode-count = 1\nconcurrency = 2\ntime-limit = {time_limit}\nsteps = [
        {{ at = 0, worker = 0, op = 'generate' }}, {{ at = 1, kill = 'n0' }}, {{ at = 1.1, start = 'n0' }},
        {{ at = 1.1, worker = 1, op = 'generate' }}]"
    );
    let script = format!(
        r#"while read -r line; do case $WORKBENCH_RESTARTS$line in
            0*init*) reply '"type":"init_ok"';;
            0*) {GENERATE_OK};;
            *init*) {before_init_ok}; reply '"type":"init_ok"';;
            *) {on_request};;
        esac; done"#
    );
    Launcher::of_scripted_scenario(&script, &scenario).run()
}

fn init_is_the_first_message_after_a_restart() {
    let on_request = format!(r#"[ -n "$is_ready" ] || exit 1; {GENERATE_OK}"#);
    let finished = restart(&on_request, "is_ready=yes", 1.5).ends(0, &[]);
    assert!(!finished.stdout.contains("not ok"), "{}", finished.stdout);
}

fn a_run_without_a_verdict_counts_the_starts_that_a_kill_interrupted() {
    // No client has been answered before a kill, so no restart is tested, and there is no verdict.
    let scenario = "workload = 'broadcast'\nnode-count = 1\ntime-limit = 1\nfinal-read = 1\nmust-test = 'restart'\nsteps = [
        { at = 0.1, kill = 'n0' }, { at = 0.1, start = 'n0' }, { at = 0.3, kill = 'n0' }, { at = 0.3, start = 'n0' },
        { at = 0.5, kill = 'n0' }, { at = 0.5, start = 'n0' }]";
    let script = r#"while read -r line; do case $WORKBENCH_RESTARTS$line in
        [12]*) ;;
        *init*) reply '"type":"init_ok"';;
        *topology*) reply '"type":"topology_ok"';;
        *) reply '"type":"read_ok","messages":[]';;
    esac; done"#;
    let words = ["after 2 of 3 restarts, the node was killed again", "--nemesis-interval"];
    Launcher::of_scripted_scenario(script, scenario).run().ends(2, &words);
}

fn a_slow_reply_to_init_after_a_restart_is_reported() {
    let words = ["n0 was restarted at 1.100 s, and answered init only ", "--excuse-outages"];
    restart(GENERATE_OK, "sleep 2", 5.0).fails(0, &words);
}

fn a_missing_reply_to_init_after_a_restart_is_reported() {
    let words = ["n0 was restarted at 1.100 s, and had still not answered init 1."];
    restart(GENERATE_OK, "continue", 2.2).fails(0, &words);
}

/// Restarts n0, and sends it an `operation` long after it has answered its second `init`.
fn long_after_a_restart(workload: &str, operation: &str, cases: &str) -> Finished {
    let scenario = format!(
        "workload = '{workload}'\nnode-count = 2\ntime-limit = 4\nsteps = [
        {{ at = 0.1, kill = 'n0' }}, {{ at = 0.2, start = 'n0' }}, {{ at = 3.5, node = 'n0', {operation} }}]"
    );
    let scenario = scenario.replace("'broadcast'\n", "'broadcast'\nfinal-read = 4.5\n");
    let script = format!(
        r#"while read -r line; do case $line in
            *init*) reply '"type":"init_ok"';;
            *topology*) echo '{{"src":"n1","dest":"n0","body":{{"type":"hello","msg_id":0}}}}'; reply '"type":"topology_ok"';;
            *hello*) ;;
            {cases}
        esac; done"#
    );
    Launcher::of_scripted_scenario(&script, &scenario).run()
}

fn a_crash_long_after_a_restart_is_not_attributed_to_it() {
    let finished = long_after_a_restart("unique-ids", "op = 'generate'", "*) exit 1;;");
    let finished = finished.fails(255, &["n0 exited with status 1"]);
    assert!(!finished.stderr.contains("n0 was killed"), "{}", finished.stderr);
    assert!(!finished.stderr.contains("topology"), "{}", finished.stderr);
}

const BROADCAST: &str = "op = 'broadcast', value = 0";

fn a_crash_without_a_second_topology_names_that_rule() {
    let finished = long_after_a_restart("broadcast", BROADCAST, "*) exit 1;;");
    finished.fails(255, &["n0 was killed at 0.100 s", "second topology"]);
}

fn a_crash_of_a_single_node_is_not_attributed_to_the_topology() {
    let scenario = "workload = 'broadcast'\nnode-count = 1\nsteps = [
        { at = 0.1, kill = 'n0' }, { at = 0.2, start = 'n0' }, { at = 0.5, node = 'n0', op = 'read' }]";
    let script = r#"while read -r line; do case $line in
        *init*) reply '"type":"init_ok"';;
        *topology*) reply '"type":"topology_ok"';;
        *) exit 1;;
    esac; done"#;
    let finished = Launcher::of_scripted_scenario(script, scenario).run();
    let finished = finished.fails(255, &["n0 exited with status 1"]);
    assert!(!finished.stderr.contains("second topology"), "{}", finished.stderr);
}

fn silence_after_a_restart_is_attributed_to_the_topology_unless_the_node_sends() {
    for (forward, is_attributed) in [
        (":", true),
        (r#"echo '{"src":"n0","dest":"n1","body":{}}'"#, false),
        (r#"echo '{"src":"n0","dest":"n1","body":{"msg_id":0,"in_reply_to":0}}'"#, false),
    ] {
        let cases = format!(
            r#"*broadcast*) values=0; {forward}; reply '"type":"broadcast_ok"';;
            *read*) reply '"type":"read_ok","messages":['$values']';;"#
        );
        let finished = long_after_a_restart("broadcast", BROADCAST, &cases).ends(1, &[]);
        assert_eq!(
            finished.stdout.contains("after its restart at 0.200 s, n0"),
            is_attributed,
            "{}",
            finished.stdout
        );
    }
}
