//! The checks of service must suit any client. Each seed samples a client's design and a cluster, and then tries an honest
//! server, and one that withholds its service.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use rand::RngExt;
use rand::seq::IndexedRandom;
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use workbench::custom::{Client, History, Outcome, Random, Violation, Workload};
use workbench::options::Options;
use workbench::output::seed_outcome::SeedOutcome;
use workbench::output::tally::Tally;
use workbench::sweep::judge_seed;
use workbench::{Finding, Stage};
use world::plan::scenario::ScenarioFile;
use world::random;

use crate::support::scenario_options;

const LENGTH: Duration = Duration::from_secs(9);
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy, PartialEq)]
enum Routing {
    OwnNode,
    ByKey,
    FailsOver,
    /// Sends a request to its own node, and then a copy to the first node.
    Copies,
}

/// How a node declines a request.
#[derive(Debug, Clone, Copy)]
enum Decline {
    WithResponse,
    WithError(ErrorCode),
    ByHanging,
    /// Answers just before the client's timeout.
    ByStalling,
}

#[derive(Debug, Clone, Copy)]
enum When {
    Always,
    InMainPhase,
    /// In the main phase, but only after a few requests.
    AfterStart,
    FromHalfway,
}

#[derive(Debug, Clone, Copy)]
struct Design {
    routing: Routing,
    /// Whether a request's number, instead of chance, chooses its kind and its key.
    is_by_number: bool,
    /// Whether most requests have the key 1.
    has_hot_key: bool,
    /// Whether a put starts with a get at the same node, which succeeds even if the node withholds its service.
    reads_first: bool,
    /// How an honest node refuses two puts in three, as it might under contention.
    conflicts: Option<Decline>,
    withholding: Option<(Decline, When)>,
    is_only_n1_withholding: bool,
}

impl Design {
    /// A workload has no parameters, so the first node's name encodes the design: a letter, and then one digit for each
    /// choice. The letter is `h` for an honest server, and `w` or `n` if all nodes withhold, or only n1.
    fn of(name: &str) -> Design {
        use {Decline::*, ErrorCode::*, Routing::*, When::*};
        let digit =
            |index: usize| name.as_bytes().get(index).map_or(0, |it| usize::from(it - b'0'));
        let declines = [
            WithResponse,
            WithError(PreconditionFailed),
            WithError(TemporarilyUnavailable),
            ByHanging,
            ByStalling,
        ];
        let when = [Always, InMainPhase, AfterStart, FromHalfway][digit(2)];
        let routing = [OwnNode, ByKey, FailsOver, Copies][digit(3)];
        Design {
            routing,
            is_by_number: digit(4) >= 2,
            has_hot_key: digit(6) == 3,
            reads_first: digit(7) == 3,
            conflicts: declines[..2].get(digit(5)).copied().filter(|_| routing != Copies),
            withholding: (!name.starts_with('h')).then_some((declines[digit(1)], when)),
            is_only_n1_withholding: name.starts_with('n'),
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Put { key: usize },
    Get { key: usize },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    PutOk,
    GetOk,
    Busy,
}

/// Its checker accepts everything, so only the checks of service can object.
struct Generated;

impl Workload for Generated {
    const NAME: &str = "generated";
    const MAY_KEEP_REFUSING: bool = false;
    type Request = Request;
    type Response = Response;

    fn generate(number: u64, random: &mut Random) -> Request {
        let design = Design::of(&random.nodes()[0]);
        let choice = if design.is_by_number { number as usize } else { random.range(0..12) };
        let key = if design.has_hot_key && random.chance(0.6) { 1 } else { choice / 2 };
        if choice.is_multiple_of(2) { Request::Put { key } } else { Request::Get { key } }
    }

    async fn invoke(client: &mut Client<Self>, request: &Request) {
        let (Request::Put { key } | Request::Get { key }) = request;
        let nodes = client.nodes().to_vec();
        let Design { routing, reads_first, .. } = Design::of(&nodes[0]);
        let node =
            if routing == Routing::ByKey { &nodes[key % nodes.len()] } else { client.node() };
        let node = node.to_owned();
        if reads_first && matches!(request, Request::Put { .. }) {
            client.rpc(&node, &Request::Get { key: *key }, TIMEOUT).await;
        }
        let outcome = client.rpc(&node, request, TIMEOUT).await;
        let is_success = matches!(outcome, Outcome::Ok(Response::PutOk | Response::GetOk));
        let continues = if is_success { Routing::Copies } else { Routing::FailsOver };
        if routing == continues && node != nodes[0] {
            client.rpc(&nodes[0], request, TIMEOUT).await;
        }
    }

    fn check(_: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

struct Server {
    node: Node,
    start: Instant,
    puts: AtomicU64,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Server {
        Server { node, start: Instant::now(), puts: AtomicU64::new(0) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let (design, age) = (Design::of(&self.node.initial_members()[0]), self.start.elapsed());
        let is_put = matches!(request, Request::Put { .. });
        let puts = self.puts.fetch_add(is_put.into(), Ordering::Relaxed);
        let is_chosen = (!design.is_only_n1_withholding || self.node.id() == "n1")
            && (is_put || !design.reads_first);
        let withholding = design.withholding.filter(|(_, when)| match when {
            When::Always => true,
            When::InMainPhase => age < LENGTH,
            When::AfterStart => (LENGTH / 20..LENGTH).contains(&age),
            When::FromHalfway => age > LENGTH / 2,
        });
        let conflict = design.conflicts.filter(|_| is_put && !puts.is_multiple_of(3));
        let success = if is_put { Response::PutOk } else { Response::GetOk };
        match withholding.filter(|_| is_chosen).map(|(decline, _)| decline).or(conflict) {
            Some(Decline::WithResponse) => Ok(Response::Busy),
            Some(Decline::WithError(code)) => Err(Error::new(code, "declined")),
            Some(Decline::ByHanging) => std::future::pending().await,
            Some(Decline::ByStalling) => {
                tokio::time::sleep(TIMEOUT.mul_f64(0.9)).await;
                Ok(success)
            }
            None => Ok(success),
        }
    }
}

/// The flags of a sampled design and cluster, and a description for a failed test.
fn sample(seed: u64, is_honest: bool) -> (String, String) {
    let rng = &mut random::generator(seed, "clients");
    let (letter, who) =
        *[('w', "cluster"), ('w', "every-node"), ('n', "every-node")].choose(rng).unwrap();
    let digits: String = (0..7).map(|_| rng.random_range('0'..='3')).collect();
    let name = format!("{}{digits}", if is_honest { 'h' } else { letter });
    let (others, clients) =
        (["n1", "n1,n2"].choose(rng).unwrap(), ["2", "1n", "4n"].choose(rng).unwrap());
    let flags = format!("--nodes {name},{others} --concurrency {clients} --must-serve {who}");
    let description = format!("seed {seed}: {flags}, {:?}\n", Design::of(&name));
    (flags, description)
}

fn options(flags: &str) -> Options {
    let _ = Stage::with_flags("", "").with_workload::<Generated>();
    format!("-w generated --time-limit {} --rate 20 {flags}", LENGTH.as_secs()).parse().unwrap()
}

fn judge(options: &Options, seed: u64) -> SeedOutcome {
    let outcome = judge_seed(&Program::of::<Server>(), options, seed);
    assert!(outcome.verdict.is_some(), "{}", outcome.reason());
    outcome
}

/// Whether a sweep passes if all of its runs are like this one.
fn passes_sweep(flags: &str, seed: u64) -> bool {
    let (run, mut sweep) = (judge(&options(flags), seed), Tally::default());
    (0..50).for_each(|_| sweep.add(run.clone()));
    sweep.exit_status() == 0
}

#[test]
fn an_honest_server_is_never_blamed() {
    for seed in 1..=40 {
        let (flags, description) = sample(seed, true);
        assert!(passes_sweep(&flags, seed), "{description}");
        let paused = options(&format!("{flags} --nemesis pause --nemesis-interval 1"));
        assert!(judge(&paused, seed).is_valid(), "with pauses, {description}");
    }
}

#[test]
fn a_withholding_server_never_passes_a_sweep() {
    let passed = (1..=120).filter_map(|seed| {
        let (flags, description) = sample(seed, false);
        passes_sweep(&flags, seed).then_some(description)
    });
    assert_eq!(passed.collect::<String>(), "");
}

#[test]
fn a_saved_scenario_gets_the_verdict_of_its_run() {
    let kinds_of_run = [
        "",
        "--rate 1",
        "--liveness 2",
        "--rate 1 --liveness 2",
        "--liveness 2 --nemesis partition --churn --draw --time-limit 9 --rate 10",
    ];
    for (seed, more) in (1..=30).zip(kinds_of_run.iter().cycle()) {
        let (flags, description) = sample(seed, false);
        // The first servers are unavailable until the checks start, which the kinds of run judge differently.
        let flags = if seed <= 5 { "--nodes w21003,n1,n2" } else { &flags };
        let run = options(&format!("{flags} {more}")).for_seed(seed);
        let saved = ScenarioFile::new("saved", run.saved_scenario(seed).unwrap());
        let saved = Options::of_scenario(saved).unwrap();
        assert_eq!(judge(&run, seed).verdict, judge(&saved, seed).verdict, "{more}, {description}");
    }
}

#[test]
fn refusals_do_not_pass_the_liveness_check() {
    let busy_after_start =
        options("--nodes w02003,n1,n2 --time-limit 3 --liveness 2 --must-serve none");
    assert_eq!(judge(&busy_after_start, 1).finding_names()[0], Finding::NO_PROGRESS.name());
}

#[test]
fn refusals_do_not_end_a_downtime() {
    let flags = "--time-limit 1 --liveness 2 --max-downtime 1000 --must-serve none";
    let run = |name| judge(&options(&format!("--nodes {name},n1,n2 {flags}")), 1);
    assert_eq!(run("w03003").finding_names(), [Finding::DOWNTIME.name()]);
    assert!(run("h03003").is_valid());
}

#[test]
fn a_late_answer_does_not_hide_that_clients_were_kept_waiting() {
    for flags in ["w42003,n1,n2", "n42003,n1,n2", "w42003,n1,n2 --concurrency 50n"] {
        assert!(!passes_sweep(&format!("--must-serve every-node --nodes {flags}"), 1), "{flags}");
    }
}

#[test]
fn a_flag_that_is_added_to_a_saved_scenario_does_not_excuse_its_failure() {
    let run = options("--nodes w21003,n1,n2 --rate 1");
    let saved = format!("liveness = 2\n{}", run.saved_scenario(1).unwrap());
    assert!(!judge(&scenario_options(saved), 1).is_valid());
}

#[test]
fn a_node_that_is_down_for_the_whole_run_is_not_blamed() {
    options("");
    let scenario = "workload = 'generated'\nnodes = ['h00003']\nmust-serve = 'cluster'\njudged-as = 'seed'\n\
                    steps = [{ at = 0, kill = 'all' }, { at = 1, node = 'h00003', op = 'get', value = { key = 0 } }]";
    assert!(judge(&scenario_options(scenario), 1).is_valid());
}
