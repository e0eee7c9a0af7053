//! What the chapters on primary-backup replication show.

use book_runs::make::leave_out_set_up;
use book_runs::servers::named;
use workbench::report::message_window::Window;
use workbench::report::replay::trace;
use workbench::simulation::JudgedRun;
use workbench::{Finding, Verdict};
use world::time::Time;

use crate::small_runs::run;
use crate::{keep, make, shortened};

/// The name of each output, and the sweep in which a stage fails the next challenge.
pub const SWEEPS: [(&str, &str); 2] = [
    ("turn-backup-sync.txt", "make sweep MODULE=backup-async CHALLENGE=backup-sync SEEDS=20"),
    ("turn-backup-views.txt", "make sweep MODULE=backup-sync CHALLENGE=backup-views SEEDS=20"),
];

fn replay(run: &JudgedRun, millis: i64) -> String {
    let mut window = run.window(Window { from: Time::ZERO, to: Time::from_millis(millis) });
    leave_out_set_up(&mut window);
    trace(&window)
}

#[test]
fn each_stage_fails_the_next_challenge() {
    for (name, command) in SWEEPS {
        let make = make(command).without_shrinking();
        let printed = make.prints(&named(make.module()), make.module());
        assert!(printed.contains("\nFailed "), "{printed}");
        keep(name, &shortened(&printed));
    }
}

#[test]
fn a_failover_loses_a_write_unless_the_primary_waits() {
    let scenario = include_str!("small_runs/lost-write.toml");
    assert_eq!(run(named("backup-sync"), scenario).results.verdict, Verdict::Valid);
    let run = run(named("backup-async"), scenario);
    let printed = run.printed();
    let story = printed.split("\n\n").find(|paragraph| paragraph.starts_with("The lost write"));
    keep("lost-write.txt", &format!("{}\n", story.expect(&printed)));
    keep("trace-lost-write.json", &replay(&run, 3200));
}

#[test]
fn a_partition_causes_a_split_brain_unless_the_nodes_agree_on_the_view() {
    let scenario = include_str!("small_runs/two-primaries.toml");
    assert_eq!(run(named("backup-views"), scenario).results.verdict, Verdict::Valid);
    let run = run(named("backup-sync"), scenario);
    assert!(run.results.findings().contains(&Finding("incompatible-order")), "{}", run.printed());
    keep("trace-two-primaries.json", &replay(&run, 4600));
}

#[test]
fn a_deposed_primary_is_fenced() {
    let run = run(named("backup-views"), include_str!("small_runs/fenced-primary.toml"));
    assert_eq!(run.results.verdict, Verdict::Valid);
    for text in ["view is outdated", "a backup did not acknowledge", r#"["r",1,[7]]"#] {
        assert!(run.journal.contains(text), "no {text} in {}", run.journal);
    }
    keep("trace-fenced-primary.json", &replay(&run, 3400));
}
