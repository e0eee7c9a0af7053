//! Nodes that never settle down, so that the workbench has to end the run.

use std::thread;
use std::time::Duration;

use common::{Handler, Node, Result};
use known_bad::broadcast::{Parrot, Request, Response};
use known_bad::logs::at_service::Cells;
use known_bad::protocol::talks_to_itself;
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::options::Options;
use workbench::simulation::judge_run;
use world::checker::Verdict;
use world::error::Error;
use world::plan::scenario::ScenarioFile;

/// A server whose handler never returns from the first broadcast.
struct Stuck;

impl Handler for Stuck {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Stuck
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            // Sleep, so that the loop doesn't take a core from the other tests.
            Request::Broadcast { .. } => loop {
                thread::sleep(Duration::from_millis(10));
            },
            Request::Read => Ok(Response::ReadOk { messages: vec![] }),
            Request::Topology { .. } => Ok(Response::TopologyOk),
        }
    }
}

/// Echoes while it holds a lock in lin-kv, which it polls without sleeping. If `NEW_KEYS`, each attempt is for another
/// key, which doesn't exist, so no attempt succeeds.
struct Polls<const NEW_KEYS: bool>(Node);

impl<const NEW_KEYS: bool> Polls<NEW_KEYS> {
    async fn set_lock(&self, key: u64, is_locked: bool) -> Result<Json> {
        let cas = json!({
            "type": "cas", "key": key, "from": !is_locked, "to": is_locked, "create_if_not_exists": !NEW_KEYS,
        });
        self.0.rpc("lin-kv", &cas, Duration::from_secs(1)).await
    }
}

impl<const NEW_KEYS: bool> Handler for Polls<NEW_KEYS> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Polls(node)
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let mut key = 0;
        while self.set_lock(key, true).await.is_err() {
            key += u64::from(NEW_KEYS);
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
        self.set_lock(key, false).await?;
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

/// Simulates a run that must end without a verdict, and returns its error.
fn error<H: Handler>(flags: &str) -> Error {
    let options: Options = flags.parse().expect("flags");
    judge_run(Program::of::<H>(), &options, 1).expect_err("no verdict")
}

/// `bound` is the part of the error that names the exceeded limit.
fn assert_is_storm(error: &Error, bound: &str) {
    let Error::Storm(storm) = error else { panic!("another error: {error}") };
    assert!(storm.count.to_string().contains(bound), "{error}");
    let messages = &storm.sample;
    let is_shown = |message: &String| {
        message.starts_with('#') && message.contains(" -> n") && message.contains("\"broadcast\"")
    };
    assert!(
        messages.iter().filter(|message| is_shown(message)).count() >= 3 && messages.len() <= 4,
        "{error}"
    );
}

#[test]
fn a_storm_without_latency_is_stopped_although_time_does_not_advance() {
    let error = error::<Parrot>("-w broadcast --node-count 5 --time-limit 20 --rate 10");
    assert_is_storm(&error, "more than 100500 were sent without virtual time advancing");
    assert!(!error.to_string().contains(" messages of "), "a second count: {error}");
}

/// Forty clients read the logs from the start, and the nodes fetch each message from lin-kv separately.
#[test]
fn a_large_burst_of_legitimate_messages_is_not_a_storm() {
    let flags = "-w kafka --node-count 2 --concurrency 20n --time-limit 10 --rate 1000";
    let run = judge_run(Program::of::<Cells>(), &flags.parse().expect("flags"), 1);
    let run = run.unwrap_or_else(|error| panic!("no verdict: {error}"));
    let fetched = run.recording.traffic.servers.messages;
    assert!(fetched > 300_000, "only {fetched} messages between servers");
}

#[test]
fn time_passes_for_a_loop_that_polls_a_service_without_sleeping() {
    let flags = "-w echo --node-count 2 --time-limit 2 --rate 50 --availability total";
    let run = judge_run(Program::of::<Polls<false>>(), &flags.parse().expect("flags"), 1);
    let run = run.unwrap_or_else(|error| panic!("no verdict: {error}"));
    assert_eq!(run.results.verdict, Verdict::Valid);
    let messages = run.recording.traffic.servers.messages;
    assert!((10_000..30_000).contains(&messages), "{messages} messages between servers");
}

#[test]
fn a_loop_that_never_asks_a_service_for_the_same_key_is_a_storm() {
    let error = error::<Polls<true>>("-w echo --node-count 1 --time-limit 2 --rate 10");
    assert!(error.to_string().contains("without virtual time advancing"), "{error}");
}

#[test]
fn a_slow_storm_is_stopped_by_the_total_number_of_messages() {
    // Each value bounces between the two nodes forever, a thousand times per second.
    let flags = "-w broadcast --node-count 2 --time-limit 20 --rate 10 --latency 1";
    assert_is_storm(&error::<Parrot>(flags), "more than 332000 in all");
}

#[test]
fn a_mostly_idle_run_may_send_as_much_as_a_run_with_one_operation_per_second() {
    let flags = "-w broadcast --node-count 2 --time-limit 100 --rate 0.5 --latency 1";
    assert_is_storm(&error::<Parrot>(flags), "more than 316000 in all");
}

#[test]
fn a_long_scenario_may_send_as_much_as_a_run_with_as_many_operations() {
    let flags = "-w broadcast --node-count 2 --time-limit 10 --rate 100 --latency 1";
    let sampled: Options = flags.parse().unwrap();
    let file = sampled.render_scenario(&sampled.whole_plan(1).unwrap(), 1);
    let written = Options::of_scenario(ScenarioFile::new("file", file)).unwrap();
    let operations = written.plan(1).unwrap().written_operations();
    assert!(operations > 900, "{operations}");
    let error = judge_run(Program::of::<Parrot>(), &written, 1).expect_err("no verdict");
    assert_is_storm(&error, &format!("more than {} in all", 300_000 + 160 * operations));
}

#[test]
fn a_node_that_does_not_read_its_messages_ends_the_run() {
    let options: Options = "-w echo --node-count 1".parse().expect("flags");
    let error = judge_run(talks_to_itself(), &options, 1).expect_err("no verdict").to_string();
    let words =
        "n0 is not reading its input: 100000 messages are waiting in its inbox, during set-up";
    assert!(error.contains(words), "{error}");
    assert!(!error.contains("It wrote nothing"), "a simulated node has no stdout: {error}");
}

#[test]
fn a_handler_that_blocks_the_thread_is_detected() {
    let error = error::<Stuck>("-w broadcast --node-count 5 --time-limit 20 --rate 10");
    let Error::Runaway(runaway) = &error else { panic!("another error: {error}") };
    let node = runaway.node.as_ref().expect("the blocking node");
    let last = runaway.last_messages.last().expect("the last message delivered");
    let is_recipient = last.contains(&format!(" -> {node} "));
    assert!(is_recipient && last.contains("\"type\":\"broadcast\""), "{last}");
    let text = error.to_string();
    assert!(text.starts_with("hardly anything happened for 5 s: "), "{text}");
    assert!(text.contains(&format!("{node} is blocking the thread")), "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}
