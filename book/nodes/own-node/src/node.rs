//! The protocol: reads and writes messages, and matches replies to requests.

use std::collections::HashMap;
use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, Split, Stdin};
use tokio::sync::oneshot;

pub const NOT_SUPPORTED: u32 = 10;
pub const TEMPORARILY_UNAVAILABLE: u32 = 11;
pub const MALFORMED_REQUEST: u32 = 12;

#[derive(Serialize, Deserialize)]
pub struct Message {
    pub src: String,
    pub dest: String,
    pub body: Body,
}

#[derive(Serialize, Deserialize)]
pub struct Body {
    // Clients reject a reply with `"msg_id":null`, so `None` must be omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub msg_id: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_reply_to: Option<u64>,
    /// All other fields, including `type`.
    #[serde(flatten)]
    pub payload: Value,
}

impl Message {
    /// Replies to this message, unless it has no `msg_id`.
    pub fn reply(&self, response: impl Serialize) {
        let Some(msg_id) = self.body.msg_id else { return };
        let body = Body { msg_id: None, in_reply_to: Some(msg_id), payload: json!(response) };
        send(&self.dest, &self.src, body);
    }

    pub fn reject(&self, code: u32, text: &str) {
        self.reply(json!({ "type": "error", "code": code, "text": text }));
    }
}

fn send(src: &str, dest: &str, body: Body) {
    let message = Message { src: src.to_owned(), dest: dest.to_owned(), body };
    // `println!` locks stdout for the whole line, and flushes it at the newline.
    println!("{}", json!(message));
}

/// The messages that arrive on stdin.
pub struct Inbox {
    lines: Split<BufReader<Stdin>>,
}

impl Inbox {
    pub fn stdin() -> Self {
        // Unlike `lines`, `split` doesn't fail on invalid UTF-8.
        Inbox { lines: BufReader::new(tokio::io::stdin()).split(b'\n') }
    }

    /// Returns the next message, or `None` when stdin ends.
    pub async fn next(&mut self) -> io::Result<Option<Message>> {
        while let Some(line) = self.lines.next_segment().await? {
            match serde_json::from_slice(&line) {
                Ok(message) => return Ok(Some(message)),
                Err(error) => eprintln!("skipped a line that is not a message: {error}"),
            }
        }
        Ok(None)
    }
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Handshake {
    Init { node_id: String, node_ids: Vec<String> },
}

pub struct Node {
    id: String,
    peers: Vec<String>,
    next_msg_id: AtomicU64,
    /// The calls that are waiting for a reply, by the `msg_id` of their request.
    waiting: Mutex<HashMap<u64, oneshot::Sender<Value>>>,
}

impl Node {
    /// Waits for `init`, and acknowledges it. Returns `None` if stdin ends first.
    pub async fn init(inbox: &mut Inbox) -> io::Result<Option<Self>> {
        while let Some(message) = inbox.next().await? {
            match Handshake::deserialize(&message.body.payload) {
                Ok(Handshake::Init { node_id, node_ids }) => {
                    message.reply(json!({ "type": "init_ok" }));
                    return Ok(Some(Node::new(node_id, node_ids)));
                }
                Err(error) => message.reject(TEMPORARILY_UNAVAILABLE, &error.to_string()),
            }
        }
        Ok(None)
    }

    fn new(id: String, node_ids: Vec<String>) -> Self {
        let peers = node_ids.into_iter().filter(|other| *other != id).collect();
        Node { id, peers, next_msg_id: AtomicU64::new(1), waiting: Mutex::default() }
    }

    pub fn peers(&self) -> &[String] {
        &self.peers
    }

    /// Sends a request. Returns `None` after a timeout, or if the reply isn't an `R`.
    pub async fn rpc<R: DeserializeOwned>(
        &self,
        dest: &str,
        request: &impl Serialize,
        timeout: Duration,
    ) -> Option<R> {
        let msg_id = self.next_msg_id.fetch_add(1, Ordering::Relaxed);
        let (sender, receiver) = oneshot::channel();
        self.waiting.lock().unwrap().insert(msg_id, sender);

        let body = Body { msg_id: Some(msg_id), in_reply_to: None, payload: json!(request) };
        send(&self.id, dest, body);

        let outcome = tokio::time::timeout(timeout, receiver).await;
        self.waiting.lock().unwrap().remove(&msg_id);
        let Ok(Ok(reply)) = outcome else { return None };
        serde_json::from_value(reply).ok()
    }

    /// Passes a reply to the `rpc` that is waiting for it. Drops late and duplicate replies.
    pub fn complete_rpc(&self, msg_id: u64, reply: Value) {
        if let Some(sender) = self.waiting.lock().unwrap().remove(&msg_id) {
            // This fails only if the caller has stopped waiting.
            let _ = sender.send(reply);
        }
    }
}
