//! The optional methods of a handler.

use std::sync::Arc;

use common::{Handler, Node, Transcript};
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
