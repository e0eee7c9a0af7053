//! Transcripts: a conversation with one node in virtual time, for tests.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value, json};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{Notify, mpsc};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use crate::{Handler, Message, Mutex, Output, serve};

/// A conversation with one node. The node's clock moves only when you call [`advance`](Transcript::advance).
///
/// ```
/// # use common::{Handler, Node, Result};
/// # use serde_json::{Value, json};
/// # struct Server;
/// # impl Handler for Server {
/// #     type Request = Value;
/// #     type Response = Value;
/// #     fn init(_: Node) -> Self { Server }
/// #     async fn handle(&self, _: Value) -> Result<Value> { Ok(json!({"type": "pong"})) }
/// # }
/// let transcript = common::Transcript::new::<Server>(1)
///     .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#)
///     .send(r#"{"src":"c1","dest":"n1","body":{"type":"ping","msg_id":2}}"#)
///     .finish();
/// assert_eq!(transcript, r#"
/// -> {"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}
/// <- {"src":"n1","dest":"c1","body":{"type":"init_ok","in_reply_to":1}}
/// -> {"src":"c1","dest":"n1","body":{"type":"ping","msg_id":2}}
/// <- {"src":"n1","dest":"c1","body":{"type":"pong","in_reply_to":2}}
/// "#.trim_start());
/// ```
///
/// In the transcript, `->` marks a message that the node receives, `<-` a message that it sends, and `--` a line that
/// it logs. Whenever time has passed, an extra line shows the seconds since the start.
///
/// [`send`](Transcript::send) takes whole lines. After `init`, [`request`](Transcript::request) and
/// [`reply`](Transcript::reply) take only a sender and a body, and fill in the message IDs.
pub struct Transcript {
    runtime: Runtime,
    /// Notified whenever the node becomes idle.
    quiet: Arc<Notify>,
    inbox: mpsc::Sender<Message>,
    node: JoinHandle<()>,
    page: Arc<Mutex<Written>>,
}

struct Written {
    text: String,
    start: Instant,
    /// The time of the last line, measured from `start`.
    time: Duration,
    ids: MessageIds,
}

/// What a transcript must remember to address and number the next message to the node.
#[derive(Default)]
struct MessageIds {
    /// The node's name, which is the `dest` of the first message that it received.
    node: Option<String>,
    /// For each sender, the `msg_id` of its last request to the node.
    last_request: BTreeMap<String, i64>,
    /// For each peer, the `msg_id`s of the node's requests that it hasn't answered, oldest first.
    open_requests: BTreeMap<String, Vec<i64>>,
}

impl Transcript {
    /// Starts a node whose random numbers come from `seed`. All methods are meant for tests, and panic on failure.
    pub fn new<H: Handler>(seed: u64) -> Transcript {
        let quiet = Arc::new(Notify::new());
        let idle = quiet.clone();
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            // Tokio parks the thread when all tasks are idle. It calls this hook before it advances the paused clock.
            .on_thread_park(move || idle.notify_waiters())
            .build()
            .expect("a runtime on this thread");
        let (inbox, messages) = mpsc::channel(1);
        let start = runtime.block_on(async { Instant::now() });
        let page = Written {
            text: String::new(),
            start,
            time: Duration::ZERO,
            ids: MessageIds::default(),
        };
        let page = Arc::new(Mutex::new(page));
        let written = page.clone();
        let outbox = move |output| written.lock().write_output(output);
        let node = runtime.spawn(serve::<H>(messages, outbox, seed));
        Transcript { runtime, quiet, inbox, node, page }
    }

    /// Sends the node one or more lines, and waits for it to become idle after each line.
    pub fn send(self, lines: &str) -> Transcript {
        for line in lines.trim().lines() {
            let now = self.runtime.block_on(async { Instant::now() });
            self.page.lock().write(now, "->", line.trim());
            self.runtime.block_on(async {
                match Message::parse(line.as_bytes()) {
                    Ok(message) => {
                        self.page.lock().ids.note_received(&message);
                        self.inbox.send(message).await.expect("a node that listens");
                    }
                    Err(error) => self.page.lock().write_output(Output::Log(error.text)),
                }
                self.quiet.notified().await;
            });
        }
        self
    }

    /// Sends the node a request from `src`, and waits for it to become idle. Adds a `msg_id` to the JSON `body`: 1 for
    /// the first request from `src`, and otherwise one more than in its last request.
    ///
    /// Panics if the node hasn't been sent `init`, or if `body` isn't a JSON object or already has a `msg_id`.
    #[track_caller]
    pub fn request(self, src: &str, body: &str) -> Transcript {
        let last = self.page.lock().ids.last_request.get(src).copied();
        let msg_id = last.map_or(1, |last| last.wrapping_add(1));
        self.send_body(src, &with_id(body, "msg_id", msg_id))
    }

    /// Answers the node's latest open request to `src`, and waits for the node to become idle. Adds the `in_reply_to`
    /// to the JSON `body`.
    ///
    /// A request is open until it is answered, even if the node has stopped waiting for it. To answer an earlier
    /// request, or to answer one twice, use [`send`](Transcript::send).
    ///
    /// Panics if no request to `src` is open, or if `body` isn't a JSON object or already has an `in_reply_to`.
    #[track_caller]
    pub fn reply(self, src: &str, body: &str) -> Transcript {
        let latest = self.page.lock().ids.latest_open_request(src);
        let Some(msg_id) = latest else {
            let transcript = self.page.lock().text.clone();
            panic!(
                "the node has no open request to {src}, so {src} can't reply with {body}\n\n{transcript}"
            );
        };
        self.send_body(src, &with_id(body, "in_reply_to", msg_id))
    }

    #[track_caller]
    fn send_body(self, src: &str, body: &str) -> Transcript {
        let node = self.page.lock().ids.node.clone();
        let node =
            node.expect("the node has no name yet: first give it an `init` line with `send`");
        self.send(&format!(r#"{{"src":{},"dest":{},"body":{body}}}"#, json!(src), json!(node)))
    }

    /// Advances virtual time, in whole milliseconds. The node's timers fire and its tasks run during that time.
    pub fn advance(self, time: Duration) -> Transcript {
        self.runtime.block_on(async {
            sleep(time).await;
            self.quiet.notified().await;
        });
        self
    }

    /// Closes the node's input, waits until the node has ended, and returns the transcript.
    ///
    /// Panics if that takes more than a minute of virtual time, or the node has panicked.
    pub fn finish(self) -> String {
        drop(self.inbox);
        let ended = async { timeout(Duration::from_secs(60), self.node).await };
        self.runtime
            .block_on(ended)
            .expect("a node that ends when its input does")
            .expect("a node that ends without a panic");
        std::mem::take(&mut self.page.lock().text)
    }
}

impl Written {
    fn write_output(&mut self, output: Output) {
        match output {
            Output::Message(message) => {
                self.ids.note_sent(&message);
                let line = serde_json::to_string(&message).expect("a message is JSON");
                self.write(Instant::now(), "<-", &line);
            }
            Output::Log(line) => self.write(Instant::now(), "--", &line),
        }
    }

    fn write(&mut self, now: Instant, mark: &str, line: &str) {
        let time = now - self.start;
        if time != self.time {
            self.time = time;
            let _ = writeln!(self.text, "{:.3} s", time.as_secs_f64());
        }
        let _ = writeln!(self.text, "{mark} {line}");
    }
}

impl MessageIds {
    /// Notes a message to the node. A reply closes the request that it answers.
    fn note_received(&mut self, message: &Message) {
        self.node.get_or_insert_with(|| message.dest.clone());
        let Ok(header) = message.header::<i64>() else { return };
        if let Some(answered) = header.in_reply_to {
            if let Some(open) = self.open_requests.get_mut(&message.src) {
                open.retain(|&msg_id| msg_id != answered);
            }
        } else if let Some(msg_id) = header.msg_id {
            self.last_request.insert(message.src.clone(), msg_id);
        }
    }

    /// Notes a message from the node. It opens a request if it has a `msg_id` and isn't a reply.
    fn note_sent(&mut self, message: &Message) {
        if let Ok(header) = message.header::<i64>()
            && let Some(msg_id) = header.msg_id
            && header.in_reply_to.is_none()
        {
            self.open_requests.entry(message.dest.clone()).or_default().push(msg_id);
        }
    }

    fn latest_open_request(&self, peer: &str) -> Option<i64> {
        self.open_requests.get(peer)?.last().copied()
    }
}

/// Puts `body` on one line, and adds the field `name` with the value `id`. If the body starts with its `type`, the new
/// field follows that. The text is edited, because parsing it would reorder the fields.
#[track_caller]
fn with_id(body: &str, name: &str, id: i64) -> String {
    let fields: Map<String, Value> = match serde_json::from_str(body) {
        Ok(fields) => fields,
        Err(error) => panic!("this body is not a JSON object ({error}): {body}"),
    };
    assert!(!fields.contains_key(name), "to choose the `{name}` yourself, use `send`: {body}");

    let body: String = body.lines().map(str::trim).collect();
    let opening = format!(r#"{{"type":{}"#, fields.get("type").unwrap_or(&Value::Null));
    if let Some(rest) = body.strip_prefix(&opening) {
        return format!(r#"{opening},"{name}":{id}{rest}"#);
    }
    let comma = if fields.is_empty() { "" } else { "," };
    format!(r#"{{"{name}":{id}{comma}{}"#, &body[1..])
}
