//! Kills and pauses of real processes.

use std::thread;

use known_bad::outages::CASES;
use rustix::process::Signal;

use crate::harness::{ENDLESS, Launcher, workbench};

crate::tests![
    a_restarted_process_keeps_only_its_disk,
    a_node_that_may_be_killed_runs_in_its_own_folder,
    #[cfg(target_os = "linux")]
    killing_a_node_kills_its_daemon_and_no_other,
    no_process_survives_a_signal_in_any_phase_of_an_outage;
    ignored: each_scenario_fails_the_wrong_processes_and_passes_the_right_one
];

/// A node that answers `init` and has a child process.
const PARENT: &str = r#"sleep 10000 & echo pid $! >&2
    echo "life $WORKBENCH_RESTARTS" >> lives
    echo "begins life $WORKBENCH_RESTARTS" >&2
    while read -r line; do
        echo "$line" | sed 's/.*"src":\("[^"]*"\),"dest":\("[^"]*"\).*/{"src":\2,"dest":\1,"body":{"type":"init_ok","in_reply_to":1}}/'
    done"#;

fn a_restarted_process_keeps_only_its_disk() {
    // A client times out after 5 s, so the value is acknowledged before the kill or never.
    let scenario = "workload = 'broadcast'\nnode-count = 1\nfinal-read = 6\nsteps = [
        { at = 0, pause = 'n0' }, { at = 0, node = 'n0', op = 'broadcast' }, { at = 0.1, resume = 'n0' },
        { at = 5.5, kill = 'n0' }]";
    let [right, wrong] = ["values::RIGHT", "values::KEEPS_ALL_IN_MEMORY"]
        .map(|node| Launcher::of_scenario(node, scenario).start());
    let right = right.finish().ends(0, &["paused: n0", "down: n0"]);
    assert_eq!(right.text("node-disks/n0/disk.json"), "[0]");
    assert_eq!(right.pids().len(), 2, "the log has both lives");
    assert!(right.text("history.txt").contains(":nemesis\t:info\t:kill\t{\"n0\" :killed}\n"));
    let wrong = wrong.finish().ends(1, &["and was killed at"]);
    let again = workbench(&["check".as_ref(), wrong.store.join("latest").as_os_str()]);
    assert_eq!(String::from_utf8_lossy(&again.stdout), wrong.stdout);
}

fn endless(faults: &str) -> Launcher {
    let flags = format!("-w echo --node-count 2 --rate 0 --seed 1 --log-stderr --nemesis {faults}");
    Launcher::of_script(PARENT).flags(&flags).flags(ENDLESS).flags("--nemesis-interval 0.05")
}

fn a_node_that_may_be_killed_runs_in_its_own_folder() {
    // Restarts come faster than any machine can start processes. Logs and Ctrl-C must still get through.
    let mut running = endless("kill").flags("--node-count 8 --nemesis-interval 0.001").start();
    (0..2).for_each(|_| drop(running.wait_for("n0: begins life")));
    running.signal(Signal::INT);
    let lives = running.finish().text("node-disks/n0/lives");
    assert!(lives.starts_with("life 0\nlife ") && lives.matches("life 0").count() == 1, "{lives}");
}

/// The daemon has left the node's process group, lost its parent, and cleared its environment.
#[cfg(target_os = "linux")]
fn killing_a_node_kills_its_daemon_and_no_other() {
    use crate::harness::{is_gone, wait_until};

    let daemon = r#"(setsid env -i sh -c 'echo daemon $$ >&2; exec sleep 10000' &)"#;
    let scenario =
        "workload = 'echo'\nnode-count = 2\ntime-limit = 100000\nsteps = [{ at = 1, kill = 'n0' }]";
    let launcher =
        Launcher::of_scenario("good", scenario).without_program().flags("--log-stderr --bin sh");
    let mut running = launcher.arguments(["-c", &format!("{daemon}\n{PARENT}")]).start();
    let mut lines = [(); 2].map(|()| running.wait_for(": daemon "));
    lines.sort();
    let [killed, spared] = lines.map(|line| line.rsplit(' ').next().unwrap().parse().unwrap());
    wait_until("the end of the daemon of n0", || is_gone(killed).then_some(()));
    assert!(!is_gone(spared));
    running.signal(Signal::INT);
    running.finish();
    wait_until("the end of the daemon of n1", || is_gone(spared).then_some(()));
}

fn no_process_survives_a_signal_in_any_phase_of_an_outage() {
    for signal in [Signal::INT, Signal::TERM, Signal::KILL] {
        for moment in ["paused", "down", "begins life"] {
            let mut running = endless("kill,pause").start();
            running.wait_for("main phase");
            running.wait_for(moment);
            running.signal(signal);
            // `finish` waits until each of these processes has exited.
            assert!(running.finish().pids().len() >= 4);
        }
    }
}

/// The scenarios give a process half a second to start, so this needs a machine that is not overloaded.
fn each_scenario_fails_the_wrong_processes_and_passes_the_right_one() {
    for cases in CASES.chunks(6) {
        thread::scope(|scope| {
            for case in cases {
                let Some(scenario) = case.scenario else { continue };
                scope.spawn(move || {
                    let finished = Launcher::of_scenario(case.name, scenario).run();
                    let said = format!("{}\n{}{}", case.name, finished.stderr, finished.stdout);
                    assert_eq!(finished.code, Some(i32::from(!case.is_right())), "{said}");
                    assert!(!said.contains("succeeded, so"), "{said}");
                });
            }
        });
    }
}
