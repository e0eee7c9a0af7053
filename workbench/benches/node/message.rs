//! The cost of one message, without pipes: parsing, creating and writing it, and all three
//! together.
//!
//!     cargo bench --package benchmark-node --bench message

use common::{Handler, Message, MessageId, Node, Result, serve_streams};
use divan::counter::ItemsCount;
use divan::{Bencher, black_box};
use serde_json::{Value, json};
use tokio::runtime::Builder;

const INIT: &str = r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
const REQUEST: &str =
    r#"{"id":7,"src":"c1","dest":"n0","body":{"type":"echo","msg_id":2,"echo":"Please echo 35"}}"#;

/// A server that immediately sends the same reply to every request.
struct Server;

impl Handler for Server {
    type Request = Value;
    type Response = Value;

    fn init(_: Node) -> Self {
        Server
    }

    async fn handle(&self, _: Value) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": "Please echo 35"}))
    }
}

fn main() {
    divan::main();
}

fn message() -> Message {
    Message::parse(REQUEST.as_bytes()).expect("a message")
}

#[divan::bench]
fn parse() -> bool {
    Message::parse(black_box(REQUEST).as_bytes()).is_ok()
}

#[divan::bench]
fn header(bencher: Bencher) {
    let message = message();
    bencher.bench(|| black_box(&message).header::<MessageId>().is_ok());
}

#[divan::bench]
fn new(bencher: Bencher) {
    let body = json!({"type": "echo_ok", "echo": "Please echo 35"});
    bencher.bench(|| Message::new("n0", "c1", black_box(&body)));
}

#[divan::bench]
fn write(bencher: Bencher) {
    let message = message();
    bencher.bench(|| serde_json::to_string(black_box(&message)));
}

/// Parsing, handling and replying together.
#[divan::bench]
fn serve(bencher: Bencher) {
    const COUNT: usize = 1000;
    let runtime = Builder::new_current_thread().enable_time().build().expect("a runtime");
    let input = format!("{INIT}\n{}", format!("{REQUEST}\n").repeat(COUNT));
    bencher.counter(ItemsCount::new(COUNT)).bench_local(|| {
        let node = serve_streams::<Server>(input.as_bytes(), std::io::sink(), |_| {}, 1);
        runtime.block_on(node).expect("a sink takes all");
    });
}
