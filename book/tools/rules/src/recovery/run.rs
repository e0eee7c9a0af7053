//! Runs one node through the steps of a workload, and follows its disk operations and replies in their true order.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use common::{ErrorCode, Message, Output};
use intercept::rehearsal::ends_process;
use runner::cluster::log_line;
use runner::cluster::watchdog::Watchdog;
use serde::Deserialize;
use serde_json::value::RawValue;
use world::record::disk::end_of_log;

use super::crash::Crash;
use super::seen::{Seen, quote};
use super::workload::{KEYS, Request, Step};
use crate::disk::{Attempt, Contents, Operation};
use crate::machine::{Effect, Incarnation, Machine, Subject};
use crate::outcome::{Outcome, require, stop};
use crate::story::Story;

/// How long a node may take to reply, for example because it waits for further changes that can share a sync.
const PATIENCE: Duration = Duration::from_secs(2);

/// What all runs of one test share.
pub struct Bench {
    pub subject: Subject,
    pub seed: u64,
    pub watchdog: Watchdog,
    pub story: Story,
}

/// Everything that outlasts a node.
#[derive(Clone, Default)]
pub struct State {
    pub disk: Contents,
    seen: Seen,
    /// How many messages clients have sent.
    messages: u64,
    next_incarnation: Incarnation,
}

/// A moment at which a test may crash the node. A crash between two points leaves nothing that a crash at the later point
/// can't leave, and by then clients have seen more.
#[derive(Clone, Copy)]
pub enum Point<'a> {
    /// The node has started an operation other than an append, which has had no effect yet.
    During(&'a Operation),
    /// A step has ended.
    Idle,
}

impl Point<'_> {
    /// Whether the node is about to remove or replace bytes of this disk, as a compaction does.
    pub fn removes_bytes(self, disk: &Contents) -> bool {
        match self {
            Point::During(Operation::Replace(_) | Operation::Overwrite(_)) => true,
            Point::During(Operation::Truncate(length)) => *length < disk.bytes.len(),
            Point::During(Operation::Append(_) | Operation::Sync) | Point::Idle => false,
        }
    }
}

type AtPoint<'a> = &'a mut dyn FnMut(&State, Point);

pub struct Run<'a> {
    bench: &'a Bench,
    state: State,
    /// `None` while the node is down.
    machine: Option<Machine>,
    /// The requests that have no reply yet, by their `msg_id`.
    pending: BTreeMap<u64, Sent>,
    last_id: u64,
    /// The messages that the node has sent to itself, and not received yet.
    own_messages: VecDeque<Message>,
    /// The latest reply that has succeeded.
    last_reply: Reply,
    written: usize,
    /// If the disk is going to fail, how many syncs still succeed. The node may then panic, exit or stop serving.
    fails_after: Option<usize>,
    has_disk_failed: bool,
}

/// A request as it was sent.
enum Sent {
    Init,
    Send { key: String, message: u64 },
    Commit(BTreeMap<&'static str, u64>),
    Poll,
    List,
}

/// The fields of all kinds of reply.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Reply {
    in_reply_to: u64,
    code: Option<ErrorCode>,
    offset: Option<u64>,
    msgs: BTreeMap<String, Vec<(u64, u64)>>,
    offsets: BTreeMap<String, i64>,
}

impl Reply {
    /// The offset that this reply lists for a key. A negative one means that there is none.
    fn committed(&self, key: &str) -> Option<u64> {
        u64::try_from(*self.offsets.get(key)?).ok()
    }
}

// What a test does.
impl<'a> Run<'a> {
    /// A run whose node is down.
    pub fn new(bench: &'a Bench, state: State) -> Run<'a> {
        let (pending, own_messages, last_reply) = Default::default();
        Run {
            bench,
            state,
            machine: None,
            pending,
            last_id: 0,
            own_messages,
            last_reply,
            written: 0,
            fails_after: None,
            has_disk_failed: false,
        }
    }

    pub fn state(&self) -> &State {
        &self.state
    }

    /// How many bytes the node has written in total.
    pub fn written(&self) -> usize {
        self.written
    }

    /// Lets this many more `syncs` succeed, and then makes the disk fail.
    pub fn fail_disk_after(&mut self, syncs: usize) {
        self.fails_after = Some(syncs);
        if let Some(machine) = &self.machine {
            machine.disk().fail_after(syncs);
        }
    }

    pub(super) fn crash(&mut self, crash: Crash) {
        let left = crash.apply(&self.state.disk);
        crash.describe(&self.state.disk, &left).into_iter().for_each(|step| self.note(step));
        self.state.disk = left;
        self.machine = None;
    }

    /// Performs a step, and calls `at_point` wherever a crash could interrupt it.
    pub fn perform(&mut self, step: &Step, at_point: AtPoint) {
        match step {
            Step::Start => self.start(at_point),
            Step::Requests(groups) => {
                for (index, group) in groups.iter().enumerate() {
                    if index > 0 {
                        self.run_clock(Duration::from_millis(1), |_| false, at_point);
                    }
                    group.iter().for_each(|request| self.request(request, at_point));
                }
                self.await_replies(at_point);
            }
            Step::Wait(duration) => self.run_clock(*duration, |_| false, at_point),
            Step::ReadEverything => self.read_everything(at_point),
        }
        at_point(&self.state, Point::Idle);
    }

    fn note(&self, step: impl Into<String>) {
        self.bench.story.note(step);
    }
}

// The clients.
impl Run<'_> {
    fn start(&mut self, at_point: AtPoint) {
        let Bench { subject, seed, watchdog, .. } = self.bench;
        let incarnation = self.state.next_incarnation;
        self.note(match (&self.machine, incarnation.restarts) {
            (Some(_), _) => "n0's process is killed, and restarts.",
            (None, 0) => "n0 starts with an empty disk.",
            (None, _) => "n0 restarts.",
        });
        let seed = seed + u64::from(incarnation.restarts);
        let machine =
            Machine::new(subject, seed, 0, watchdog.clone(), incarnation, self.state.disk.clone());
        self.machine = Some(machine);
        self.pending.clear();
        if let Some(syncs) = self.fails_after {
            self.fail_disk_after(syncs);
        }
        let fields = r#""type":"init","node_id":"n0","node_ids":["n0"]"#;
        watchdog.setting_up(|| self.send(Sent::Init, fields, at_point));
        self.await_replies(at_point);
    }

    /// Rust's `Debug` format is valid JSON for the workload's keys, and for maps and lists of them.
    fn request(&mut self, request: &Request, at_point: AtPoint) {
        if self.machine.is_none() {
            return;
        }
        let State { seen, messages, .. } = &mut self.state;
        match request {
            Request::Send(key) => {
                *messages += 1;
                // The first messages have different digits, so a swap changes them, and not into each other.
                let message = 12 * *messages;
                seen.send(key, message);
                self.note(format!("A client sends the message {message} to key {}.", quote(key)));
                let fields = format!(r#""type":"send","key":{key:?},"msg":{message}"#);
                self.send(Sent::Send { key: key.clone(), message }, &fields, at_point);
            }
            Request::Commit(keys) => {
                let offsets =
                    keys.iter().filter_map(|key| Some((*key, seen.last_offset(key)?))).collect();
                self.commit(offsets, at_point);
            }
            Request::Rewind(key) => {
                let offsets =
                    seen.first_offset(key).map(|offset| (*key, offset)).into_iter().collect();
                self.commit(offsets, at_point);
            }
            Request::Poll => {
                let unseen =
                    KEYS.map(|key| (key, seen.last_offset(key).map_or(0, |last| last + 1)));
                self.poll(&unseen.into(), at_point);
            }
            Request::List => {
                let fields = format!(r#""type":"list_committed_offsets","keys":{KEYS:?}"#);
                self.send(Sent::List, &fields, at_point);
            }
        }
    }

    fn commit(&mut self, offsets: BTreeMap<&'static str, u64>, at_point: AtPoint) {
        let mut shown = vec![];
        for (key, offset) in &offsets {
            self.state.seen.commit(key, *offset);
            shown.push(format!("offset {offset} of key {}", quote(key)));
        }
        let shown = if shown.is_empty() { "no offsets".to_owned() } else { shown.join(", ") };
        self.note(format!("A client commits {shown}."));
        let fields = format!(r#""type":"commit_offsets","offsets":{offsets:?}"#);
        self.send(Sent::Commit(offsets), &fields, at_point);
    }

    fn poll(&mut self, offsets: &BTreeMap<&str, u64>, at_point: AtPoint) {
        self.send(Sent::Poll, &format!(r#""type":"poll","offsets":{offsets:?}"#), at_point);
    }

    fn read_everything(&mut self, at_point: AtPoint) {
        self.note("A client polls every key from its start, and lists the committed offsets.");
        let keys: Vec<String> = self.state.seen.keys().chain(KEYS).map(str::to_owned).collect();
        let mut next: BTreeMap<&str, u64> = keys.iter().map(|key| (key.as_str(), 0)).collect();
        let mut returned: BTreeMap<&str, Vec<u64>> =
            next.keys().map(|key| (*key, vec![])).collect();
        // One poll may return only a part of a log.
        let mut has_progress = true;
        while has_progress {
            self.poll(&next, at_point);
            self.await_replies(at_point);
            has_progress = false;
            for ((key, next), returned) in next.iter_mut().zip(returned.values_mut()) {
                for (offset, _) in self.last_reply.msgs.get(*key).map_or(&[][..], Vec::as_slice) {
                    returned.push(*offset);
                    has_progress |= *offset >= *next;
                    *next = offset.saturating_add(1).max(*next);
                }
            }
        }
        self.state.seen.require_messages(returned);

        self.request(&Request::List, at_point);
        self.await_replies(at_point);
        for key in KEYS {
            self.state.seen.require_commit(key, self.last_reply.committed(key));
        }
    }

    fn send(&mut self, sent: Sent, fields: &str, at_point: AtPoint) {
        self.last_id += 1;
        self.pending.insert(self.last_id, sent);
        let body = format!(r#"{{{fields},"msg_id":{}}}"#, self.last_id);
        let body = RawValue::from_string(body).expect("a request is JSON").into();
        self.deliver(&Message { src: "c1".into(), dest: "n0".into(), body }, at_point);
    }

    fn await_replies(&mut self, at_point: AtPoint) {
        self.run_clock(PATIENCE, |run| run.pending.is_empty(), at_point);
        if let Some(sent) = self.pending.values().next() {
            self.require_service(format!(
                "n0 doesn't reply to `{}` within {PATIENCE:?}.",
                sent.name()
            ));
        }
        self.pending.clear();
    }

    /// The node has failed to serve a client. That breaks the rule, unless its disk is failing.
    fn require_service(&self, why: String) {
        require(self.fails_after.is_some(), &why);
        self.note(why);
    }
}

// The node.
impl Run<'_> {
    fn deliver(&mut self, message: &Message, at_point: AtPoint) {
        self.run_node(|machine| machine.receive(message.clone()), at_point);
    }

    fn run_clock(&mut self, limit: Duration, is_done: fn(&Run) -> bool, at_point: AtPoint) {
        let mut remaining = limit;
        while !is_done(self) && !remaining.is_zero() {
            let Some(before) = self.machine.as_ref().map(Machine::now) else { return };
            self.run_node(|machine| machine.advance(remaining), at_point);
            let now = self.machine.as_ref().map_or(before, Machine::now);
            remaining = remaining.saturating_sub(now - before);
        }
    }

    /// Lets the node run, and then delivers the messages that it sends to itself.
    fn run_node(&mut self, turn: impl Fn(&Machine) -> Vec<Effect>, at_point: AtPoint) {
        const MAX_OWN_MESSAGES: usize = 5_000;
        self.take_turn(turn, at_point);
        for _ in 0..MAX_OWN_MESSAGES {
            let Some(message) = self.own_messages.pop_front() else { return };
            self.take_turn(|machine| machine.receive(message.clone()), at_point);
        }
        stop(Outcome::Broken("n0 never stops sending messages to itself.".to_owned()));
    }

    /// Lets the node run, if it is up, and then follows what it has done.
    fn take_turn(&mut self, turn: impl Fn(&Machine) -> Vec<Effect>, at_point: AtPoint) {
        let Some(machine) = &self.machine else { return };
        self.state.next_incarnation = machine.next_incarnation();
        // An exit would end this test too. So it is treated as a kill just before the turn.
        // While this thread waits for the rehearsal, it must not be mistaken for a node that sleeps.
        let rehearse = || ends_process(|| drop(turn(machine)));
        if self.fails_after.is_some() && self.bench.watchdog.without_rounds(rehearse) {
            self.note("n0 exits, because its disk fails.");
            self.machine = None;
            self.pending.clear();
            return;
        }
        for effect in turn(machine) {
            match effect {
                Effect::Disk(Attempt::Succeeded(operation)) => self.follow(&operation, at_point),
                Effect::Disk(Attempt::Failed(operation)) => {
                    if !self.has_disk_failed {
                        self.bench.story.shorten();
                    }
                    self.has_disk_failed = true;
                    self.note(format!("The disk fails when n0 {}.", self.describe(&operation)));
                }
                Effect::Output(Output::Log(line)) if log_line::panicked(&line).is_some() => {
                    self.require_service(format!("n0 logs: {line}"));
                }
                Effect::Output(Output::Log(_)) => {}
                Effect::Output(Output::Message(message)) if message.dest == "n0" => {
                    self.own_messages.push_back(message)
                }
                Effect::Output(Output::Message(message)) => self.receive(message.body.get()),
            }
        }
    }

    fn follow(&mut self, operation: &Operation, at_point: AtPoint) {
        self.note(format!("n0 {}.", self.describe(operation)));
        if !matches!(operation, Operation::Append(_)) {
            at_point(&self.state, Point::During(operation));
        }
        self.written += operation.bytes().len();
        self.state.disk.apply(operation);
    }

    fn describe(&self, operation: &Operation) -> String {
        let length = self.state.disk.bytes.len();
        match operation {
            Operation::Append(bytes) => format!("appends `{}`", end_of_log(bytes)),
            Operation::Sync => "starts a sync".to_owned(),
            Operation::Truncate(kept) if *kept < length => {
                format!("truncates its file from {length} to {kept} bytes")
            }
            Operation::Truncate(_) => "truncates nothing, and starts a sync".to_owned(),
            Operation::Replace(bytes) => {
                format!("replaces its file atomically with {} bytes", bytes.len())
            }
            Operation::Overwrite(bytes) => {
                format!("overwrites its file with {} bytes, without a sync", bytes.len())
            }
        }
    }

    fn receive(&mut self, body: &str) {
        let reply: Reply = serde_json::from_str(body).unwrap_or_else(|_| {
            stop(Outcome::Broken(format!("n0 sends a malformed reply: {body}")))
        });
        let Some(sent) = self.pending.remove(&reply.in_reply_to) else { return };
        if let Some(code) = reply.code {
            self.require_service(format!("n0 replies to `{}` with an error: {body}", sent.name()));
            if let Sent::Send { key, message } = sent
                && code.is_definite()
            {
                self.state.seen.reject(&key, message);
            }
            return;
        }
        self.reveal(sent, &reply);
        self.last_reply = reply;
    }

    /// Adds a successful reply to what clients have seen. The story lists only the news.
    fn reveal(&mut self, sent: Sent, reply: &Reply) {
        let (seen, story) = (&mut self.state.seen, &self.bench.story);
        match sent {
            Sent::Init => {}
            Sent::Send { key, message } => {
                let Some(offset) = reply.offset else {
                    stop(Outcome::Broken("n0's reply to `send` has no offset.".to_owned()));
                };
                story.note(format!("n0 acknowledges the message {message}, with offset {offset}."));
                seen.reveal_messages(&key, &[(offset, message)]);
            }
            Sent::Commit(offsets) => {
                story.note("n0 acknowledges the commit.");
                offsets.into_iter().for_each(|(key, offset)| _ = seen.reveal_commit(key, offset));
            }
            Sent::Poll => {
                for (key, entries) in &reply.msgs {
                    for (offset, message) in seen.reveal_messages(key, entries) {
                        story.note(format!(
                            "A poll returns the message {message}, with offset {offset}."
                        ));
                    }
                }
            }
            Sent::List => {
                for key in reply.offsets.keys() {
                    if let Some(offset) = reply.committed(key)
                        && seen.reveal_commit(key, offset)
                    {
                        story.note(format!(
                            "n0 lists the committed offset {offset} for key {}.",
                            quote(key)
                        ));
                    }
                }
            }
        }
    }
}

impl Sent {
    fn name(&self) -> &'static str {
        match self {
            Sent::Init => "init",
            Sent::Send { .. } => "send",
            Sent::Commit(_) => "commit_offsets",
            Sent::Poll => "poll",
            Sent::List => "list_committed_offsets",
        }
    }
}
