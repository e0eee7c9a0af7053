//! Clients that follow redirects and retry. All their attempts are one operation.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use known_bad::tickets::Tickets;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use workbench::custom::{Client, History, Outcome, Random, Violation, Workload};
use workbench::options::Options;
use workbench::shrink::story;
use workbench::{Simulated, Stage};

use crate::support::{assert_contains, unwrapped};

/// Each node's name says what it does. `to-x` redirects to the node x.
struct Server(Node, AtomicU64);

impl Handler for Server {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Server {
        Server(node, AtomicU64::new(1))
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        let ticket = self.1.fetch_add(1, Ordering::Relaxed);
        match self.0.id() {
            "loop" => Ok(json!({"type": "redirect", "to": "loop"})),
            name if name.starts_with("to-") => Ok(json!({"type": "redirect", "to": name[3..]})),
            "slow" | "slow-rejecting" if ticket == 1 => std::future::pending().await,
            name if name.ends_with("rejecting") => Err(Error::new(ErrorCode::Abort, "no")),
            _ => Ok(json!({"type": "take_ok", "ticket": ticket})),
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Take { attempts: u32 },
}

#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
enum Response {
    TakeOk { ticket: u64 },
    Redirect { to: String },
}

/// Reports what the checker sees of the first operation.
struct Routed;

impl Workload for Routed {
    const NAME: &str = "routed";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Take { attempts: 5 }
    }

    async fn invoke(client: &mut Client<Self>, request @ &Request::Take { attempts }: &Request) {
        let mut node = client.node().to_owned();
        for _ in 0..attempts {
            match client.rpc(&node, request, Duration::from_millis(300)).await {
                Outcome::Ok(Response::Redirect { to }) => node = to,
                Outcome::Unknown => client.back_off(Duration::from_millis(100)),
                _ => return,
            }
        }
        client.give_up();
    }

    fn check(history: &History<Self>) -> std::result::Result<(), Violation> {
        let [operation] = history.operations() else { panic!("there is one operation") };
        let (node, by, end) = (&operation.node, &operation.answered_by, operation.end);
        let outcome = match &operation.outcome {
            Outcome::Ok(Response::TakeOk { ticket }) => format!("ticket {ticket}"),
            other => format!("{other:?}"),
        };
        Err(Violation::new(format!("{node}: {outcome} by {by:?} at {end:?}")).with(operation))
    }
}

fn run(first: &str, attempts: u32) -> Simulated {
    let scenario = format!(
        "workload = 'routed'\nnodes = ['{first}', 'ok', 'slow', 'rejecting', 'slow-rejecting']\n\
         steps = [{{ at = 1, node = '{first}', op = 'take', value = {{ attempts = {attempts} }} }}]"
    );
    Stage::with_flags("", "").with_workload::<Routed>().scenario::<Server>(&scenario)
}

#[test]
fn an_operation_ends_like_its_last_attempt_unless_an_earlier_one_may_have_taken_effect() {
    for (first, attempts, seen) in [
        ("to-ok", 5, r#"ticket 1 by Some("ok") at Some(1s)"#),
        ("to-slow", 5, r#"ticket 2 by Some("slow") at Some(1.4s)"#),
        ("to-rejecting", 5, "Failed(Abort) by None at Some(1s)"),
        ("to-slow-rejecting", 5, "Unknown by None at None"),
        ("loop", 5, "Failed(TemporarilyUnavailable) by None at Some(1s)"),
        ("to-slow", 2, "Unknown by None at None"),
        ("loop", u32::MAX, "Unknown by None at None"),
        ("to-nobody", 5, "Unknown by None at None"),
    ] {
        let run = run(first, attempts);
        let objection = run.recording.history.judgement().unwrap().objection.as_ref().unwrap();
        assert_eq!(objection.message, format!("{first}: {seen}"));
    }
}

#[test]
fn a_redirect_to_an_unknown_node_is_reported_with_its_name() {
    let printed = run("to-nobody", 5).printed();
    assert!(printed.contains(r#"doesn't exist: "nobody""#), "{printed}");
}

#[test]
fn a_client_that_gives_up_on_redirects_is_not_reported_as_a_timeout() {
    let printed = run("loop", 5).printed().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(printed.contains("still got redirect after 5 attempts"), "{printed}");
    assert!(!printed.contains("no answer in time"), "{printed}");
}

#[test]
fn the_explanation_says_who_redirected_the_client_to_whom() {
    let printed = unwrapped(&run("loop", 5).printed());
    assert_contains(&printed, r#"took 5 attempts: loop replied redirect"#);
}

#[test]
fn the_story_lists_the_attempts_of_an_operation() {
    let run = run("to-slow", 5);
    insta::assert_snapshot!(story(&run.whole_window(), &run.recording.history));
}

/// Sends a second, different request as part of each operation.
struct TwoStep;

impl Workload for TwoStep {
    const NAME: &str = "two-step";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Take { attempts: 1 }
    }

    async fn invoke(client: &mut Client<Self>, request: &Request) {
        client.rpc("ok", request, Duration::from_millis(300)).await;
        client.rpc("rejecting", &Request::Take { attempts: 2 }, Duration::from_millis(300)).await;
    }

    fn check(_history: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

#[test]
fn the_story_quotes_each_different_request_of_an_operation_with_its_own_reply() {
    let scenario = "workload = 'two-step'\nnodes = ['ok', 'rejecting']\n\
                    steps = [{ at = 1, node = 'ok', op = 'take', value = { attempts = 1 } }]";
    let run = Stage::with_flags("", "").with_workload::<TwoStep>().scenario::<Server>(scenario);
    let story = unwrapped(&story(&run.whole_window(), &run.recording.history));
    assert_contains(&story, "attempt 1 of take attempts:1 at ok: take_ok ticket:1");
    assert_contains(
        &story,
        "take attempts:2 at rejecting, as part of take attempts:1: error code:14",
    );
}

#[test]
fn the_default_client_resends_a_request_only_if_the_flag_allows_it() {
    let unknown = |retries: u32| {
        let scenario = format!(
            "workload = 'tickets'\nnodes = ['slow']\nretries = {retries}\n\
             steps = [{{ at = 1, node = 'slow', op = 'take' }}]"
        );
        let stage = Stage::with_flags("", "").with_workload::<Tickets>();
        stage.scenario::<Server>(&scenario).results.stats.total.info
    };
    assert_eq!([unknown(0), unknown(1)], [1, 0]);
    let error = "-w echo --retries 1".parse::<Options>().unwrap().check().unwrap_err();
    assert!(error.to_string().contains("--retries is for a workload of your own"), "{error}");
}

/// Reads ticket after ticket at the end, and explains why its model rejects them.
struct Listed;

impl Workload for Listed {
    const NAME: &str = "listed";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Take { attempts: 0 }
    }

    fn final_requests() -> Vec<Request> {
        (1..=6).map(|attempts| Request::Take { attempts }).collect()
    }

    fn check(history: &History<Self>) -> std::result::Result<(), Violation> {
        history.check_model_with_reasons(
            |_| (),
            (),
            |(), &Request::Take { attempts }, _| {
                if attempts < 5 { Ok(()) } else { Err(format!("{attempts} is too many")) }
            },
        )
    }
}

#[test]
fn listed_final_requests_are_sent_in_order_and_a_story_shows_only_the_cited_one() {
    let stage = Stage::with_flags("", "").with_workload::<Listed>();
    let run = stage.scenario::<Server>("workload = 'listed'\nnodes = ['ok']\nsteps = []");
    let printed = run.printed();
    assert!(printed.contains("It rejects that operation because 5 is too many"), "{printed}");
    let story = story(&run.whole_window(), &run.recording.history);
    assert!(story.contains("final take attempts:5 at ok: take_ok ticket:5"), "{story}");
    assert!(
        story.contains("5 final requests with their") && !story.contains("attempts:4"),
        "{story}"
    );
}
