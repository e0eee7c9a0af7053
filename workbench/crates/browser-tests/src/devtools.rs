//! A connection to Chromium over the [DevTools protocol](https://chromedevtools.github.io/devtools-protocol/).
//!
//! Each message is a JSON object, followed by a zero byte. A reply has the ID of its command, and an event has no ID:
//!
//! ```text
//! > {"id": 7, "sessionId": "A1", "method": "Page.navigate", "params": {"url": "file:///index.html"}}
//! < {"id": 7, "sessionId": "A1", "result": {"frameId": "F2", "loaderId": "L3"}}
//! < {"sessionId": "A1", "method": "Page.loadEventFired", "params": {"timestamp": 4.2}}
//! ```
//!
//! The crates for this protocol generate types for all of it, and take minutes to compile. We need only a few commands.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::process::{ChildStdin, ChildStdout};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::{Value as Json, json};
use tokio::sync::oneshot;

use crate::Result;

/// How long a command may take. This is enough even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Sends commands to the browser or to one of its pages, and collects their events.
pub struct Session {
    connection: Arc<Connection>,
    /// Empty for the browser itself.
    id: String,
}

struct Connection {
    commands: Mutex<ChildStdin>,
    next_id: AtomicU64,
    /// The commands that await a reply, by ID. `None` once the browser has exited.
    waiting: Mutex<Option<BTreeMap<u64, oneshot::Sender<Json>>>>,
    /// The parameters of the events that nobody has taken yet, by session and method.
    events: Mutex<BTreeMap<(String, String), Vec<Json>>>,
    /// A message that serde rejects, such as a text with half a surrogate pair. It fails the next command.
    unreadable: Mutex<Option<String>>,
}

impl Session {
    /// Connects to a browser through its two pipes.
    pub fn connect(commands: ChildStdin, messages: ChildStdout) -> Session {
        let connection = Arc::new(Connection {
            commands: Mutex::new(commands),
            next_id: AtomicU64::new(1),
            waiting: Mutex::new(Some(BTreeMap::new())),
            events: Mutex::default(),
            unreadable: Mutex::default(),
        });
        let receiver = connection.clone();
        std::thread::spawn(move || receiver.receive(messages));
        Session { connection, id: String::new() }
    }

    /// Opens an empty tab, and returns its session.
    pub async fn new_tab(&self) -> Result<Session> {
        let tab = self.call("Target.createTarget", json!({"url": "about:blank"})).await?;
        let target = json!({"targetId": tab["targetId"], "flatten": true});
        let attached = self.call("Target.attachToTarget", target).await?;
        let id = attached["sessionId"].as_str().ok_or("the tab has no session")?.to_owned();
        Ok(Session { connection: self.connection.clone(), id })
    }

    /// Closes this session's tab. The command goes to the browser, because the tab could no longer reply.
    pub async fn close_tab(self) -> Result<()> {
        let tab = self.call("Target.getTargetInfo", json!({})).await?;
        let browser = Session { connection: self.connection.clone(), id: String::new() };
        let target = json!({"targetId": tab["targetInfo"]["targetId"]});
        browser.call("Target.closeTarget", target).await.map(drop)
    }

    /// Sends a command, and returns its result.
    pub async fn call(&self, method: &str, params: Json) -> Result<Json> {
        let exited = || format!("{method}: the browser has exited");
        let id = self.connection.next_id.fetch_add(1, Ordering::Relaxed);
        let (sender, reply) = oneshot::channel();
        lock(&self.connection.waiting).as_mut().ok_or_else(exited)?.insert(id, sender);
        let mut command = json!({"id": id, "method": method, "params": params});
        if !self.id.is_empty() {
            command["sessionId"] = self.id.as_str().into();
        }
        lock(&self.connection.commands).write_all(format!("{command}\0").as_bytes())?;

        let reply = tokio::time::timeout(TIMEOUT, reply).await;
        if let Some(message) = lock(&self.connection.unreadable).take() {
            return Err(format!("cannot read this message from the browser: {message}").into());
        }
        let mut reply = reply.map_err(|_| format!("{method}: no reply"))?.map_err(|_| exited())?;
        match reply.get("error") {
            Some(error) => Err(format!("{method}: {error}").into()),
            None => Ok(reply["result"].take()),
        }
    }

    /// The parameters of the events with this `method` since the last call.
    pub fn take_events(&self, method: &str) -> Vec<Json> {
        let key = (self.id.clone(), method.to_owned());
        lock(&self.connection.events).remove(&key).unwrap_or_default()
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        lock(&self.connection.events).retain(|(session, _), _| *session != self.id);
    }
}

impl Connection {
    /// Delivers replies and stores events, until the browser exits.
    fn receive(&self, messages: ChildStdout) {
        for bytes in BufReader::new(messages).split(0).map_while(std::result::Result::ok) {
            let Ok(mut message) = serde_json::from_slice::<Json>(&bytes) else {
                *lock(&self.unreadable) = Some(String::from_utf8_lossy(&bytes).into_owned());
                continue;
            };
            if let Some(id) = message["id"].as_u64() {
                let sender = lock(&self.waiting).as_mut().and_then(|waiting| waiting.remove(&id));
                // The command may have timed out.
                let _ = sender.map(|sender| sender.send(message));
            } else {
                let text = |field: &str| message[field].as_str().unwrap_or_default().to_owned();
                let key = (text("sessionId"), text("method"));
                lock(&self.events).entry(key).or_default().push(message["params"].take());
            }
        }
        *lock(&self.waiting) = None;
    }
}

/// Ignores poisoning, so that one test's panic doesn't fail the others.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
