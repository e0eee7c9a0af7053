//! The liveness check and the limits on bytes and hot keys with real processes, and in a stored run.

use crate::harness::{Launcher, workbench};

crate::tests![
    a_stored_run_of_processes_keeps_its_liveness_check_and_its_limit_on_bytes,
    a_stored_run_of_processes_keeps_its_hot_key,
];

fn a_stored_run_of_processes_keeps_its_liveness_check_and_its_limit_on_bytes() {
    let scenario = "workload = 'unique-ids'\nnode-count = 3\ntime-limit = 0.1\nliveness = 1\nmax-bytes-per-op = 7
        steps = [{ at = 0, node = 'n0', op = 'generate' }]";
    let script = r#"while read -r line; do case $line in
        *init*) reply '"type":"init_ok"';;
        *) reply '"type":"error","code":11,"text":"no leader"';;
    esac; done"#;
    let expected = [
        "completed no generate within 1 s",
        "5 generate requests in that time: error 11: no leader (5 times)",
        "server-bytes-per-op 0, at most 7",
    ];
    let finished = Launcher::of_scripted_scenario(script, scenario).run().ends(1, &expected);
    assert_eq!(finished.json("results.json")["liveness"]["valid?"], false);

    let again = workbench(&["check".as_ref(), finished.store.join("latest").as_ref()]);
    let printed = String::from_utf8_lossy(&again.stdout);
    assert_eq!(again.status.code(), Some(1), "{printed}");
    assert!(expected.iter().all(|words| printed.contains(words)), "{printed}");
}

fn a_stored_run_of_processes_keeps_its_hot_key() {
    let steps = ["{ at = 0, node = 'n0', op = 'generate' }"; 40].join(", ");
    let scenario = format!(
        "workload = 'unique-ids'\nnode-count = 1\nconcurrency = 40\ntime-limit = 0.1\nmax-key-share = 50\nsteps = [{steps}]"
    );
    let script = r#"id=0; while read -r line; do case $line in
        *init*) reply '"type":"init_ok"';;
        *generate*)
            id=$((id + 1))
            echo '{"src":"n0","dest":"lin-kv","body":{"type":"write","key":"all","value":1,"msg_id":1}}'
            reply '"type":"generate_ok","id":'$id;;
    esac; done"#;
    let expected = ["hot-key-share 100%, at most 50%", r#"the key "all" of lin-kv is a hot key"#];
    let finished = Launcher::of_scripted_scenario(script, &scenario).run().ends(1, &expected);

    let again = workbench(&["check".as_ref(), finished.store.join("latest").as_ref()]);
    let printed = String::from_utf8_lossy(&again.stdout);
    assert_eq!(again.status.code(), Some(1), "{printed}");
    assert!(expected.iter().all(|words| printed.contains(words)), "{printed}");
}
