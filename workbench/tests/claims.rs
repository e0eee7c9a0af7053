//! Claims in simulations, and the stories of nodes that send heartbeats.

use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::sleep;
use workbench::shrink::{Effort, FailureKind, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use world::checker::{Finding, Verdict};

use crate::support::run_scenario;
use crate::support::story_of;

/// Makes no claim.
const SILENT: u8 = 0;
/// Saves its count, and then claims it.
const SAVES: u8 = 1;
/// Claims its count, and then saves it.
const CLAIMS_EARLY: u8 = 2;
/// Neither saves nor claims its count.
const FORGETS: u8 = 3;

/// Issues IDs from a counter, and claims which client got each ID. Its heartbeats carry a constant
/// term or, if `VARIES` is set, a random number.
struct Issuer<const WAY: u8, const VARIES: bool = false> {
    node: Node,
    count: Mutex<u64>,
}

impl<const WAY: u8, const VARIES: bool> Handler for Issuer<WAY, VARIES> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        let count = Mutex::new(node.disk().load().unwrap().unwrap_or(0));
        Issuer { node, count }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            while self.node.id() == "n0" {
                sleep(Duration::from_millis(30)).await;
                let term = if VARIES { self.node.random_range(1..1000) } else { 1 };
                self.node.log(format!("leading term {term}"));
                let heartbeat = json!({"type": "heartbeat", "term": term});
                let mut replies =
                    self.node.rpc_peers::<Value>(&heartbeat, Duration::from_millis(20));
                while replies.next().await.is_some() {}
            }
        });
    }

    async fn handle_from(&self, src: &str, request: Value) -> Result<Value> {
        if request["type"] == "heartbeat" {
            return Ok(json!({"type": "heartbeat_ok"}));
        }
        let mut count = self.count.lock();
        *count += 1;
        let id = format!("{}-{count}", self.node.id());
        let claim = || self.node.claim(format!("owner of {id}"), src);
        if WAY == CLAIMS_EARLY {
            claim();
        }
        if WAY != FORGETS {
            self.node.disk().save(&*count)?;
        }
        if WAY == SAVES {
            claim();
        }
        Ok(json!({"type": "generate_ok", "id": id}))
    }
}

const KILLS: &str = "-w unique-ids --node-count 3 --concurrency 4n --time-limit 2 --rate 100 \
                     --latency 5 --latency-dist exponential --nemesis kill --nemesis-interval 0.2";

/// n0 is killed while it syncs its first count, and then gets another request. n2 is cut off meanwhile.
fn killed_during_a_sync(seed: u64) -> String {
    format!(
        "workload = 'unique-ids'\nnode-count = 3\nconcurrency = '2n'\ntime-limit = 2\nseed = {seed}
        steps = [{{ at = 0.2, partition = 'n0 n1 | n2' }}, {{ at = 0.5, node = 'n0', op = 'generate' }},
        {{ at = 0.502, kill = 'n0' }}, {{ at = 0.6, start = 'n0' }}, {{ at = 1, node = 'n0', op = 'generate' }}]"
    )
}

#[test]
fn a_claim_after_a_save_is_lost_with_the_save() {
    let mut lost_saves = 0;
    for scenario in (1..=6).map(killed_during_a_sync) {
        assert_eq!(run_scenario::<Issuer<SAVES>>(&scenario).results.verdict, Verdict::Valid);
        let early = run_scenario::<Issuer<CLAIMS_EARLY>>(&scenario);
        let is_lost = early.info.outages[0].disk.is_some();
        assert_eq!(early.results.findings().contains(&Finding::CONFLICTING_CLAIMS), is_lost);
        assert_eq!(early.results.verdict == Verdict::Invalid, is_lost);
        lost_saves += usize::from(is_lost);
    }
    assert!(lost_saves > 0);
}

#[test]
fn a_claim_is_published_when_its_sync_completes() {
    let story = story_of(&run_scenario::<Issuer<SAVES>>(&killed_during_a_sync(1)));
    assert_eq!(story.matches(" claims: ").count(), 1, "{story}");
    assert!(story.contains("1.005 s  n0 claims: owner of n0-"), "{story}");
}

#[test]
fn claims_do_not_change_a_run() {
    let options = format!("{KILLS} --loss 0.1").parse().unwrap();
    let [with, without] = [Program::of::<Issuer<SAVES>>(), Program::of::<Issuer<SILENT>>()]
        .map(|program| judge_run(program, &options, 1).unwrap());
    assert!(with.journal == without.journal);
    assert_eq!(with.results, without.results);
}

#[test]
fn a_conflict_is_explained_and_ends_the_story() {
    let mut runs =
        (1..=6).map(|seed| run_scenario::<Issuer<CLAIMS_EARLY>>(&killed_during_a_sync(seed)));
    let run = runs.find(|run| run.results.verdict == Verdict::Invalid).unwrap();
    insta::assert_snapshot!(story_of(&run) + &run.printed());
}

#[test]
fn a_sweep_finds_a_conflict_and_it_shrinks() {
    let (program, options) = (Program::of::<Issuer<CLAIMS_EARLY>>(), KILLS.parse().unwrap());
    let mut outcomes = (1..=30).map(|seed| judge_seed(&program, &options, seed));
    let failed = outcomes.find(|outcome| !outcome.is_valid()).unwrap();
    assert_eq!(failed.deciding_finding(), Some("conflicting-claims"));
    let shrunk = shrink(Effort::Full, &program, &options, failed.seed, |_| true).unwrap();
    assert_eq!(shrunk.failure, FailureKind::Found(Finding::CONFLICTING_CLAIMS));
    assert_eq!(shrunk.case.size(), "1 operation, 1 node and 1 kill");
}

/// Claims to be the leader as soon as it starts.
struct Usurper;

impl Handler for Usurper {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        node.claim("leader", node.id());
        Usurper
    }
}

#[test]
fn a_conflict_in_a_run_without_operations_shrinks() {
    let flags = "-w echo --node-count 3 --time-limit 2 --rate 0 --nemesis partition";
    let shrunk =
        shrink(Effort::Full, &Program::of::<Usurper>(), &flags.parse().unwrap(), 1, |_| true);
    assert_eq!(shrunk.unwrap().case.size(), "2 nodes");
}

#[test]
fn heartbeats_that_differ_in_a_number_are_folded_if_they_are_too_many() {
    let story = story_of(&run_scenario::<Issuer<SILENT, true>>(&killed_during_a_sync(1)));
    assert!(story.contains(" more like it until ") && story.lines().count() < 40, "{story}");
    assert!(
        story.contains("0.640 s  n0 -> n1, n2 heartbeat"),
        "a fault ends the repeats:\n{story}"
    );
}

#[test]
fn a_repeated_message_that_is_dropped_says_so_each_time() {
    let scenario = "workload = 'unique-ids'\nnode-count = 3\ntime-limit = 2
        steps = [{ at = 0, partition = 'n0 | n1 n2' },
        { at = 0.5, node = 'n0', op = 'generate' }, { at = 1, node = 'n0', op = 'generate' }]";
    let story = story_of(&run_scenario::<Issuer<SILENT>>(scenario));
    assert!(story.matches("dropped by partition").count() > 1, "{story}");
    assert!(!story.contains(", as at "), "{story}");
}

#[test]
fn an_abridged_story_keeps_the_failing_operations() {
    let ask = |at: u32, node| {
        format!("{{ at = {}, node = '{node}', op = 'generate' }}", f64::from(at) / 100.0)
    };
    let mut steps: Vec<String> = (0..200).map(|at| ask(at, "n0")).collect();
    let restart = "{ at = 0.905, kill = 'n1' }, { at = 0.906, start = 'n1' }";
    steps[90] = format!("{}, {restart}", ask(90, "n1"));
    steps[110] = ask(110, "n1");
    let scenario =
        format!("workload = 'unique-ids'\nnode-count = 2\nsteps = [{}]", steps.join(","));
    let story = story_of(&run_scenario::<Issuer<FORGETS>>(&scenario));
    assert!(story.contains(" more events\n"), "{story}");
    assert_eq!(story.matches("generate at n1: \"n1-1\"").count(), 2, "{story}");
}
