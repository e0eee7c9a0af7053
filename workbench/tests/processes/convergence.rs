//! The progress of a run shows which nodes are behind, and when they catch up.

use crate::harness::Launcher;

crate::tests![a_node_catches_up_if_values_are_retried, a_node_stays_behind_if_a_value_is_lost];

const SCENARIO: &str = r#"
workload = "broadcast"
node-count = 2
time-limit = 2
recovery-time = 3
steps = [
  { at = 0, partition = "n0 | n1" },
  { at = 0, node = "n0", op = "broadcast" },
  { at = 1, node = "n1", op = "read" },
]
"#;

/// The progress lines that describe reads, without their times.
fn lines_about_reads(node: &str) -> Vec<String> {
    let finished = Launcher::of_scenario(node, SCENARIO).run();
    let lines = finished.stderr.lines().filter_map(|line| Some(line.split_once(" s  ")?.1));
    lines
        .filter(|line| line.contains(':') && !line.contains(" logs: "))
        .map(str::to_owned)
        .collect()
}

fn a_node_catches_up_if_values_are_retried() {
    assert_eq!(
        lines_about_reads("broadcast-3c"),
        [
            "behind: n1 by 1 value",
            "caught up: n1",
            "final reads: n0 and n1 returned the acknowledged value"
        ]
    );
}

fn a_node_stays_behind_if_a_value_is_lost() {
    assert_eq!(
        lines_about_reads("forwards"),
        [
            "behind: n1 by 1 value",
            "behind: n1 by 1 value",
            "final reads: n0 returned the acknowledged value"
        ]
    );
}
