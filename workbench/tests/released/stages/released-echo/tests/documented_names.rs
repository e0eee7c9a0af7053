//! Uses every Rust name that the user docs show. Most of this code only has to compile.
//!
//! `book_rules` is used by `released-election/tests/rules.rs`.

#![allow(dead_code)]

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use common::{
    Disk, Error, ErrorCode, Handler, Header, Kv, Message, MessageId, Mutex, Node, Output, Replies,
    Result, View,
};
use released_echo::Server;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::mpsc::Receiver;
use workbench::custom::{
    Client, FaultKind, FaultPeriod, History, Operation, Outcome, Random, Violation, Workload,
};
use workbench::{
    Availability, CountingAllocator, Finding, JudgedRun, MessageCounts, Recording, Results,
    Simulated, Stage, Transcript, Verdict,
};

const SECOND: Duration = Duration::from_secs(1);

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Read,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    ReadOk { value: u64 },
}

struct Register {
    value: Mutex<u64>,
}

impl Handler for Register {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Register {
        Register { value: Mutex::new(0) }
    }

    fn start(self: Arc<Self>) {}

    async fn handle(&self, _request: Request) -> Result<Response> {
        Ok(Response::ReadOk { value: *self.value.lock() })
    }

    async fn handle_from(&self, _src: &str, request: Request) -> Result<Response> {
        self.handle(request).await
    }

    fn show(&self, view: &mut View) {
        let log = [(1, "entry")];
        view.field("value", 1).log(&log, 0, |entry| *entry);
        view.compacted_log(5, &log, 5, |entry| *entry);
    }

    fn describe(_body: &str) -> Option<Value> {
        None
    }
}

async fn entry_points(inbox: Receiver<Message>) -> std::io::Result<()> {
    let _: ExitCode = common::run::<Register>();
    let _: ExitCode = workbench::simulate::<Register>();
    let _: ExitCode = workbench::simulate_with::<Register, Reads>();
    common::serve::<Register>(inbox, output, 1).await;
    common::serve_streams::<Register>(&b""[..], Vec::new(), |_line: &str| {}, 1).await
}

fn output(output: Output) {
    match output {
        Output::Message(Message { src, dest, body }) => eprintln!("{src} {dest} {}", body.get()),
        Output::Log(line) => eprintln!("{line}"),
    }
}

async fn node(node: Node) -> Result<()> {
    let _: (&str, &[String], &[String]) = (node.id(), node.peers(), node.initial_members());
    let _: u64 = node.random_range(0..10);
    node.send("n1", &Request::Read);
    node.spawn(async {});
    node.log("a line");
    node.claim("leader", 1);

    let _: Response = node.rpc("n1", &Request::Read, SECOND).await?;
    let mut replies: Replies<Response> = node.rpc_peers(&Request::Read, SECOND);
    let _: Option<(String, Result<Response>)> = replies.next().await;

    let disk: &Disk = node.disk();
    let _: Option<u64> = disk.load()?;
    disk.save(&1)?;
    disk.save_or_exit(&1);
    disk.save_without_sync(&1)?;
    let _: Vec<u8> = disk.read()?;
    disk.append(b"record")?;
    disk.sync()?;
    disk.truncate(0)?;
    disk.replace(b"snapshot")?;

    let kv = Kv::new(node.clone(), "lin-kv", SECOND);
    let _: Option<u64> = kv.read("key").await?;
    kv.write("key", 1).await?;
    kv.cas("key", 1, 2).await?;
    kv.cas_or_create("key", 2, 3).await
}

fn errors() {
    let error = Error::new(ErrorCode::Timeout, "no reply");
    let _: (bool, Option<&str>, String) = (error.code.is_definite(), error.code.name(), error.text);
    let _ = [
        ErrorCode::NodeNotFound,
        ErrorCode::NotSupported,
        ErrorCode::TemporarilyUnavailable,
        ErrorCode::MalformedRequest,
        ErrorCode::Crash,
        ErrorCode::Abort,
        ErrorCode::KeyDoesNotExist,
        ErrorCode::KeyAlreadyExists,
        ErrorCode::PreconditionFailed,
        ErrorCode::TxnConflict,
        ErrorCode::Other(1000),
    ];
}

fn messages(line: &[u8]) -> Result<Message> {
    let message = Message::parse(line)?;
    let header: Header = message.header()?;
    match header.msg_id.or(header.in_reply_to) {
        Some(MessageId::Short(number)) => eprintln!("{number}"),
        Some(MessageId::Long(digits)) => eprintln!("{digits}"),
        None => {}
    }
    Message::new("n0", "n1", &json!({ "type": header.kind }))
}

fn transcript(line: &str) -> String {
    let transcript: common::Transcript = Transcript::new::<Register>(1);
    transcript.send(line).request("c1", line).reply("n1", line).advance(SECOND).finish()
}

struct Reads;

impl Workload for Reads {
    const NAME: &str = "reads";
    const MAY_KEEP_REFUSING: bool = false;
    const FINAL_REQUESTS_COME_LAST: bool = false;

    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, random: &mut Random) -> Request {
        let _: (u64, bool, String) = (random.range(0..10), random.chance(0.5), random.node());
        let _: &[String] = random.nodes();
        Request::Read
    }

    fn prepare(_request: &mut Request, _earlier: &[Response]) {}

    async fn invoke(client: &mut Client<Reads>, request: &Request) {
        let _: (&[String], u32) = (client.nodes(), client.retries());
        let node = client.node().to_owned();
        match client.rpc(&node, request, SECOND).await {
            Outcome::Ok(Response::ReadOk { .. }) => {}
            Outcome::Failed(ErrorCode::Abort) => client.give_up(),
            Outcome::Unknown => client.back_off(SECOND),
            _ => {}
        }
    }

    fn final_requests() -> Vec<Request> {
        vec![Request::Read]
    }

    fn final_request(_last: Option<&Response>) -> Option<Request> {
        None
    }

    fn check(history: &History<Reads>) -> Result<(), Violation> {
        let _: (&[String], &[FaultPeriod]) = (history.nodes(), history.faults());
        let _: &[Operation<Reads>] = history.operations();
        let _: Option<(&Operation<Reads>, &Response)> = history.responses().next();
        history.check_model(0, |_state, _request, _response| true)?;
        history.check_model_by_key(|_request| 0, 0, |_state, _request, _response| true)?;
        history.check_model_with_reasons(|_request| 0, 0, |_state, _request, _response| Ok(()))?;
        Err(Violation::untested("any read"))
    }
}

fn operation(operation: &Operation<Reads>) -> bool {
    let _: (&Request, &Outcome<Response>) = (&operation.request, &operation.outcome);
    let _: (Option<ErrorCode>, Option<&Response>) = (operation.error, operation.response());
    let _: (&String, &Option<String>) = (&operation.node, &operation.answered_by);
    let _: (u64, Duration, Option<Duration>) = (operation.client, operation.start, operation.end);
    let _: [bool; 3] = [operation.is_final, operation.has_failed(), operation.precedes(operation)];
    Violation::new("a stale read").with(operation).with_note("a note").cites(operation)
}

fn fault(fault: &FaultPeriod) -> Vec<&String> {
    let _: (Option<Duration>, bool) = (fault.end, fault.is_active_at(fault.start));
    match &fault.kind {
        FaultKind::Kill(node) | FaultKind::Pause(node) | FaultKind::Destruction(node) => vec![node],
        FaultKind::Cut { from, to } | FaultKind::Hold { from, to } => vec![from, to],
        _ => vec![],
    }
}

fn stages(scenario: &str) -> Simulated {
    Stage::with_challenge("mine", "echo").assert_meets_challenge::<Server>();
    Stage::with_flags("mine", "-w reads").with_workload::<Reads>().scenario::<Register>(scenario)
}

fn results(results: &Results) -> String {
    let _: bool = [Verdict::Valid, Verdict::Invalid, Verdict::Unknown].contains(&results.verdict);
    let _: bool = results.findings() == [Finding::LOST, Finding::INCOMPLETE, Finding("violation")];
    let _: bool = results.availability.demanded == Some(Availability::Total);
    let _: f64 = results.availability.ok_fraction;
    results.to_edn().pretty()
}

fn recording(recording: &Recording) -> Option<Duration> {
    let _: u64 = recording.traffic.servers.sent;
    let _: usize = recording.propagation.values();
    recording.propagation.converged_after(recording.partitions[0].until?)
}

#[test]
fn a_simulated_run_has_its_verdict_its_traffic_and_its_journal() {
    let stage = Stage::named(env!("CARGO_PKG_NAME"));
    assert_eq!(stage.name, "released-echo");
    let run: Simulated = stage.simulate::<Server>(&stage.flags, 1);
    let judged: &JudgedRun = &run;
    assert_eq!(judged.results.verdict, Verdict::Valid, "{run}");

    let MessageCounts { sent, .. } = judged.recording.traffic.all;
    assert!(sent >= 2 * judged.recording.history.operations().len() as u64, "{run}");
    assert!(judged.journal.contains("echo_ok"), "{run}");
}
