//! Tests how the smallest run describes disks and restarts, and how runs with many faults shrink.

use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::sleep;
use workbench::options::Options;
use workbench::output::rows::Rows;
use workbench::shrink::{Effort, Shrunk, shrink};
use workbench::simulation::{JudgedRun, judge_run, simulate_run};
use workbench::sweep::judge_seed;
use world::record::disk::TORN_WRITE;
use world::record::journal::Journal;

use super::{run, server};
use crate::support::{scenario_options, story_of};

const IDS: &str = "-w unique-ids --node-count 2 --time-limit 10 --rate 100 --concurrency 10n \
                   --nemesis kill --nemesis-interval 0.5";

const SAVES_LATE: u8 = 0;
const SKIPS_AHEAD: u8 = 1;
const LOADS_EACH_TIME: u8 = 2;
const NO_DISK: u8 = 3;

/// How many IDs `SKIPS_AHEAD` assumes that it can have issued since its last save.
const SKIPPED: u64 = 60;

/// Issues IDs from a counter, which does not always survive a restart.
struct Counter<const BUG: u8> {
    node: Node,
    count: Arc<Mutex<u64>>,
}

impl<const BUG: u8> Handler for Counter<BUG> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        let start = match BUG {
            SAVES_LATE => node.disk().load().unwrap().unwrap_or(0),
            SKIPS_AHEAD => node.disk().load().unwrap().map_or(0, |saved: u64| saved + SKIPPED),
            _ => 0,
        };
        let count = Arc::new(Mutex::new(start));
        if BUG == SKIPS_AHEAD {
            let (owner, count) = (node.clone(), count.clone());
            node.spawn(async move {
                loop {
                    owner.disk().save(&*count.lock()).unwrap();
                    sleep(Duration::from_secs(1)).await;
                }
            });
        }
        Counter { node, count }
    }

    async fn handle(&self, _: Value) -> Result<Value> {
        let (node, mut count) = (self.node.clone(), self.count.lock());
        if BUG == LOADS_EACH_TIME {
            [*count] = node.disk().load()?.unwrap_or([0]);
        }
        *count += 1;
        let count = *count;
        match BUG {
            LOADS_EACH_TIME => node.disk().save_without_sync(&[count])?,
            SAVES_LATE => self.node.spawn(async move {
                sleep(Duration::from_millis(50)).await;
                node.disk().save(&count).unwrap();
            }),
            _ => {}
        }
        Ok(json!({"type": "generate_ok", "id": format!("{}-{count}", self.node.id())}))
    }
}

/// Shrinks the first failing seed, and simulates the result.
fn smallest(program: &Program, flags: &str) -> (Shrunk, JudgedRun) {
    let options: Options = flags.parse().unwrap();
    let seed = (1..=50).find(|seed| !judge_seed(program, &options, *seed).is_valid()).unwrap();
    let shrunk = shrink(Effort::Full, program, &options, seed, |_| true).unwrap();
    let small = shrunk.options(&options, seed).unwrap();
    let run = judge_run(program.clone(), &small, shrunk.case.seed).unwrap();
    (shrunk, run)
}

#[test]
fn a_node_without_a_disk_reads_differently_from_one_that_saves_late() {
    let shown = |program: Program| {
        let (shrunk, run) = smallest(&program, IDS);
        (story_of(&run), shrunk.summarize(&run.finished()).why.unwrap().lines.pop().unwrap())
    };
    let (_, reason) = shown(Program::of::<Counter<NO_DISK>>());
    assert_eq!(reason, "n0 never used its disk");

    let (story, reason) = shown(Program::of::<Counter<SAVES_LATE>>());
    assert!(reason.ends_with("n0 had saved nothing"), "{reason}");
    insta::assert_snapshot!(story);
}

#[test]
fn a_sweep_prints_the_reason_for_its_smallest_run_under_a_heading() {
    let program = server("ids::COUNTS_IN_MEMORY");
    let (shrunk, run) = smallest(&program, IDS);
    let smallest = shrunk.summarize(&run.finished());
    let heading = smallest.why.clone().unwrap().heading;
    let mut rows = Rows::default();
    smallest.add_to(&mut rows, None);
    assert!(rows.to_string().contains(&heading));
}

#[test]
fn a_story_shows_each_save_after_its_cause_and_that_a_restart_brings_no_topology() {
    let scenario = "workload = 'broadcast'\nnode-count = 2
        steps = [{ at = 0, node = 'n0', op = 'broadcast' }, { at = 1, kill = 'n1' }]";
    insta::assert_snapshot!(story_of(&run(server("values::RIGHT"), scenario)));
}

#[test]
fn a_save_at_the_instant_of_a_kill_comes_before_the_kill() {
    let scenario = "workload = 'unique-ids'\nnode-count = 1\nsteps = [{ at = 0, kill = 'n0' }]";
    let story = story_of(&run(Program::of::<Counter<SKIPS_AHEAD>>(), scenario));
    assert!(story.starts_with("     0.000 s  n0 saves 0\n     0.000 s  n0 is killed\n"), "{story}");
}

/// Saves an empty list, then a list that is too long to be recorded in full, and then an empty list again.
struct GrowsAndShrinks(Node);

impl Handler for GrowsAndShrinks {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        GrowsAndShrinks(node)
    }

    async fn handle(&self, _: Value) -> Result<Value> {
        for length in [0, 10_000, 0] {
            self.0.disk().save(&vec![7; length])?;
        }
        Ok(json!({"type": "generate_ok", "id": 1}))
    }
}

#[test]
fn equal_saves_are_not_folded_across_a_truncated_save() {
    let scenario = "workload = 'unique-ids'\nnode-count = 1
        steps = [{ at = 0, node = 'n0', op = 'generate' }, { at = 1, kill = 'n0' }]";
    let story = story_of(&run(Program::of::<GrowsAndShrinks>(), scenario));
    assert_eq!(story.matches("n0 saves []\n").count(), 2, "{story}");
}

/// The story of a run in which n0 sends n1 two requests with the same `msg_id`, and n1 then replies once.
fn story_of_reused_id(first: &str, second: &str) -> String {
    let scenario = "workload = 'echo'\nnode-count = 2
        steps = [{ at = 1, node = 'n0', op = 'echo', value = 'hello' }]";
    let mut run = run(Program::of::<echo::Server>(), scenario);
    // Only a story with many messages pairs requests with their replies.
    let pings = (0..20).map(|ms| (ms, "n0", "n1", json!({"type": "ping"})));
    let calls = [
        (100, "n0", "n1", json!({"type": first, "msg_id": 1})),
        (500, "n0", "n1", json!({"type": second, "msg_id": 1})),
        (501, "n1", "n0", json!({"type": "done", "in_reply_to": 1})),
    ];
    for (ms, src, dest, body) in pings.chain(calls) {
        let (id, time) = (1_000 + ms, ms * 1_000_000);
        let message = json!({
            "id": id, "src": src, "dest": dest, "sent": time, "delivered": time, "body": body,
        });
        run.journal.push_str(&format!("{message}\n"));
    }
    story_of(&run)
}

#[test]
fn a_reply_is_paired_with_the_request_that_reused_an_id_unless_that_is_a_retry() {
    let reused = story_of_reused_id("old", "new");
    let (_, after) = reused.split_once("n0 -> n1 new\n").unwrap();
    assert!(after.trim_start().starts_with("from n1: done\n"), "{reused}");
    let retried = story_of_reused_id("old", "old");
    assert!(retried.contains("from n1: done, sent at 0.501 s"), "{retried}");
}

#[test]
fn a_torn_write_appears_in_the_story_and_in_the_summary() {
    let with_seed = |seed| {
        let scenario = format!(
            "workload = 'unique-ids'\nnode-count = 1\navailability = 'total'\nseed = {seed}
            steps = [{{ at = 0, node = 'n0', op = 'generate' }}, {{ at = 0.1, kill = 'n0' }},
            {{ at = 0.2, start = 'n0' }}, {{ at = 0.3, node = 'n0', op = 'generate' }}]"
        );
        run(Program::of::<Counter<LOADS_EACH_TIME>>(), &scenario)
    };
    let mut torn = 0;
    for run in (1..=20).map(with_seed) {
        let is_torn = run.info.outages[0].disk.as_ref().is_some_and(|harm| harm.contains("tore"));
        let (story, summary) = (story_of(&run), run.printed());
        assert!(story.contains("0.000 s  n0 writes [1] without syncing\n"), "{story}");
        assert_eq!(story.contains("0.300 s  n0 loads a torn write: "), is_torn, "{story}");
        assert_eq!(summary.contains("Torn writes     n0 loaded"), is_torn, "{summary}");
        torn += usize::from(is_torn);
    }
    assert!(torn > 0);
}

/// Issues IDs from a counter, and appends a line for each. It never removes a torn line, which hides all later ones.
struct KeepsTornTail {
    node: Node,
    count: Mutex<usize>,
}

impl Handler for KeepsTornTail {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        let log = node.disk().read().unwrap();
        let count = log.chunks(7).take_while(|line| *line == b"issued\n").count();
        node.disk().truncate(log.len()).unwrap();
        KeepsTornTail { node, count: Mutex::new(count) }
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        self.node.disk().append(b"issued\n")?;
        self.node.disk().sync()?;
        *self.count.lock() += 1;
        Ok(json!({"type": "generate_ok", "id": *self.count.lock()}))
    }
}

#[test]
fn a_torn_append_appears_in_the_story_and_in_the_summary_of_a_later_failure() {
    let scenario = |seed| {
        format!(
            "workload = 'unique-ids'\nnode-count = 1\nseed = {seed}
            steps = [{{ at = 0.1, node = 'n0', op = 'generate' }}, {{ at = 0.102, kill = 'n0' }},
            {{ at = 0.2, start = 'n0' }}, {{ at = 0.3, node = 'n0', op = 'generate' }}, {{ at = 0.4, kill = 'n0' }},
            {{ at = 0.5, start = 'n0' }}, {{ at = 0.6, node = 'n0', op = 'generate' }}]"
        )
    };
    let program = Program::of::<KeepsTornTail>();
    let is_torn = |seed: &u64| {
        run(program.clone(), &scenario(*seed)).info.outages[0].disk.as_deref() == Some(TORN_WRITE)
    };
    let seed = (1..=20).find(is_torn).unwrap();
    let failed = run(program.clone(), &scenario(seed));
    let shrunk =
        shrink(Effort::Full, &program, &scenario_options(scenario(seed)), seed, |_| true).unwrap();
    let why = shrunk.summarize(&failed.finished()).why.unwrap().lines.join("\n");
    insta::assert_snapshot!(format!("{}\n{why}", story_of(&failed)));
    assert!(failed.printed().contains("Torn writes     n0 loaded"), "{}", failed.printed());
}

#[test]
fn a_sweep_says_that_a_failed_node_loaded_a_torn_write_and_one_kill_is_enough() {
    let program = server("values::NEVER_SYNCS");
    let options =
        "-w broadcast --node-count 2 --nemesis kill --nemesis-interval 0.5".parse().unwrap();
    let outcomes = (1..=8).map(|seed| judge_seed(&program, &options, seed));
    let failed: Vec<_> = outcomes.filter(|outcome| outcome.error.is_some()).collect();
    assert!(!failed.is_empty());
    for outcome in failed {
        let reason = outcome.reason();
        assert!(
            reason.contains("loaded a write that a kill tore before it was synced"),
            "{reason}"
        );
        let shrunk = shrink(Effort::Full, &program, &options, outcome.seed, |_| true).unwrap();
        assert!(shrunk.case.size().ends_with(", 1 node and 1 kill"), "{}", shrunk.case.size());
    }
}

#[test]
fn a_partition_that_cuts_no_link_is_not_in_the_story() {
    let flags =
        "-w echo --node-count 3 --time-limit 8 --rate 0.5 --nemesis partition --nemesis-interval 1";
    let runs = (1..=10)
        .map(|seed| judge_run(Program::of::<echo::Server>(), &flags.parse().unwrap(), seed));
    let mut without_effect = 0;
    for run in runs.map(Result::unwrap) {
        let all = run.info.partitions.len();
        let cutting = run.info.partitions.iter().filter(|cut| !cut.blocked.is_empty()).count();
        assert_eq!(story_of(&run).matches("a partition starts").count(), cutting);
        without_effect += all - cutting;
    }
    assert!(without_effect > 0);
}

#[test]
fn a_run_without_a_journal_records_no_activity() {
    let options = IDS.parse().unwrap();
    let run = simulate_run(server("ids::RIGHT"), &options, 1, Journal::counting());
    assert_eq!(run.unwrap().0.history.activity(), None);
}

#[test]
fn a_bug_that_needs_many_operations_shrinks_to_one_node_and_one_kill_and_is_abridged() {
    let flags = "-w unique-ids --node-count 3 --concurrency 40n --time-limit 8 --rate 120 \
                 --nemesis partition,kill,pause --nemesis-interval 0.5";
    let (shrunk, run) = smallest(&Program::of::<Counter<SKIPS_AHEAD>>(), flags);
    assert_eq!(shrunk.case.size(), format!("{} operations, 1 node and 1 kill", SKIPPED + 2));
    assert!(!shrunk.is_cut_short);
    let printed = shrunk.describe(&shrunk.effort(0.0), Some(&run.finished()));
    assert!(printed.lines().count() < 70, "{printed}");
    for needed in ["n0 is killed", "n0 loads 0", "kill = \"n0\"", "abridged from store/latest"] {
        assert!(printed.contains(needed), "{printed}");
    }
}

#[test]
fn the_story_lists_the_links_of_a_partition_without_sides() {
    let run = run(Program::of::<echo::Server>(),
        "workload = 'echo'\nnode-count = 3\nsteps = [{ at = 0, partition = ['n2 -> n0', 'n1 <-> n2'] },
        { at = 1, partition = 'n0 | n1 n2' }, { at = 2, node = 'n0', op = 'echo', value = 'hello' }]",
    );
    let story = story_of(&run);
    assert!(story.contains("a partition starts: it cuts n1 <-> n2, n2 -> n0\n"), "{story}");
    assert!(story.contains("a partition starts: n0 | n1 n2\n"), "{story}");
}
