//! What the chapters of Part V show. Their sequence diagrams are in `sequences`.

mod raft;

use book_runs::servers;
use world::checker::Verdict::{self, Invalid, Valid};

use crate::{keep, make, shortened};

/// The name of an output, its command, the verdict, and the heading of the part of the summary to show.
pub const RUNS: &[(&str, &str, Verdict, &str)] = &[
    (
        "turn-raft-leadership.txt",
        "make simulate MODULE=raft-dedup CHALLENGE=raft-leadership SEED=1",
        Invalid,
        "Downtime",
    ),
    ("raft-leadership.txt", "make simulate MODULE=raft-leadership SEED=1", Valid, "Downtime"),
    (
        "turn-raft-reads.txt",
        "make simulate MODULE=raft-leadership CHALLENGE=raft-reads SEED=1",
        Invalid,
        "Idle reads",
    ),
    ("raft-reads.txt", "make simulate MODULE=raft-reads SEED=1", Valid, "Idle reads"),
    (
        "turn-raft-snapshots.txt",
        "make simulate MODULE=raft-sessions CHALLENGE=raft-snapshots SEED=1",
        Invalid,
        "Disk overhead",
    ),
    ("raft-snapshots.txt", "make simulate MODULE=raft-snapshots SEED=1", Valid, "Disk overhead"),
    (
        "turn-raft-membership.txt",
        "make simulate MODULE=raft-snapshots CHALLENGE=raft-membership SEED=1",
        Invalid,
        "Members",
    ),
    ("raft-membership.txt", "make simulate MODULE=raft-membership SEED=2", Valid, "Members"),
    ("two-phase-commit.txt", "make simulate MODULE=two-phase-commit SEED=1", Valid, "Targets"),
    ("commit-record.txt", "make simulate MODULE=commit-record SEED=1", Valid, "Messages"),
    (
        "turn-percolator.txt",
        "make simulate MODULE=commit-record CHALLENGE=percolator SEED=10",
        Invalid,
        "Targets",
    ),
    ("percolator.txt", "make simulate MODULE=percolator SEED=10", Valid, "Targets"),
    (
        "percolator-write-skew.txt",
        "make simulate MODULE=percolator FLAGS=\"--consistency-models strict-serializable\" SEED=1",
        Invalid,
        "Models",
    ),
];

pub const BLOCKS: &str = "make sweep MODULE=two-phase-commit CHALLENGE=commit-record SEEDS=10";

/// The line of a summary that has this heading, with the indented lines that continue it.
fn part(summary: &str, heading: &str) -> String {
    let mut lines = summary.lines().skip_while(|line| !line.starts_with(heading));
    let first = lines.next().unwrap_or_else(|| panic!("no {heading} in:\n{summary}"));
    let rest = lines.take_while(|line| line.starts_with(' '));
    [first].into_iter().chain(rest).map(|line| format!("{line}\n")).collect()
}

#[test]
fn the_runs_have_the_verdicts_and_summaries_that_the_chapters_show() {
    for (name, command, verdict, heading) in RUNS {
        let make = make(command);
        let run = make.judged(&servers::named(make.module()), make.module());
        let printed = run.printed();
        assert_eq!(run.results.verdict, *verdict, "{command}\n{printed}");
        keep(name, &part(&printed, heading));
    }
}

#[test]
fn two_phase_commit_blocks_during_long_outages() {
    let printed = make(BLOCKS)
        .without_shrinking()
        .prints(&servers::named("two-phase-commit"), "two-phase-commit");
    assert!(printed.contains("\nFailed "), "{printed}");
    keep("turn-commit-record.txt", &shortened(&printed));
}
