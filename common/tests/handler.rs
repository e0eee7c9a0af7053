//! The optional methods of a handler.

use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Node, Result, Transcript};
use serde_json::Value;

const INIT: &str = r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#;

/// A server without `handle`, and with an inherent method that is also called `start`.
struct Starts(Node);

impl Starts {
    fn start(&self) {
        self.0.log("the inherent start");
    }
}

impl Handler for Starts {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Starts {
        let server = Starts(node);
        server.start();
        server
    }

    fn start(self: Arc<Self>) {
        self.0.log("the handler's start");
    }
}

#[test]
fn start_is_called_once_after_init() {
    let transcript = Transcript::new::<Starts>(1).send(INIT).send(INIT).finish();
    let logged: Vec<&str> = transcript.lines().filter(|line| line.starts_with("--")).collect();
    assert_eq!(logged, ["-- the inherent start", "-- the handler's start"]);
}

#[test]
fn a_server_without_a_handler_says_what_to_implement() {
    let request = r#"{"src":"c1","dest":"n1","body":{"type":"read","msg_id":2}}"#;
    let transcript = Transcript::new::<Starts>(1).send(INIT).send(request).finish();
    assert!(transcript.contains(r#""code":10"#), "{transcript}");
    assert!(transcript.contains("implement `handle` or `handle_from`"), "{transcript}");
}

/// A server that forwards each request to n2, and returns n2's reply unchanged.
struct Forwards(Node);

impl Handler for Forwards {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Forwards {
        Forwards(node)
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        self.0.rpc("n2", &request, Duration::from_secs(1)).await
    }
}

#[test]
fn a_forwarded_reply_has_only_the_id_of_the_request_that_it_answers() {
    let transcript = Transcript::new::<Forwards>(1)
        .send(INIT)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"read","msg_id":7}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"read_ok","in_reply_to":1}}"#)
        .finish();
    let reply = transcript.lines().last().unwrap();
    assert!(reply.contains(r#""in_reply_to":7"#), "{reply}");
    assert_eq!(reply.matches("in_reply_to").count(), 1, "{reply}");
}
