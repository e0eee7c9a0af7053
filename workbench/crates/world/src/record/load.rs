//! Finds retries and queueing delays in a journal, without knowing the nodes' protocol.
//!
//! Two messages are *attempts* of one request if they use the same link, and differ at most in their `msg_id`. An
//! attempt is *late* if the next one was sent while it, or its reply, was still on its way:
//!
//! ```text
//! 4.0 s  n0 sends {"msg_id":7,"message":3} to n2    attempt 1 waits in n2's queue
//! 5.0 s  n0 sends {"msg_id":9,"message":3} to n2    attempt 2
//! 5.6 s  n0 handles {"in_reply_to":7}               attempt 1 was late, and not lost
//! ```

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, BufRead};

use serde::Serialize;

use super::journal::Fate;
use super::message::{Message, MessageRef, read_with_lines};
use crate::compact::IndexMap;
use crate::endpoint::Endpoint;
use crate::json::fields::Fields;
use crate::names::NodeNames;
use crate::time::Time;

/// The times of one message.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Transit {
    /// The message's ID in the journal.
    pub id: u64,
    /// When it was sent.
    pub sent: Time,
    /// When it entered its receiver's queue, if it had to wait.
    pub queued: Option<Time>,
    /// What became of it. A message is delivered when it leaves the queue.
    #[serde(flatten)]
    pub fate: Fate,
}

impl Transit {
    /// When its receiver handled it, if it did.
    pub fn handled(&self) -> Option<Time> {
        if let Fate::Delivered { at } = self.fate { Some(at) } else { None }
    }
}

/// One attempt of a request.
#[derive(Debug, Clone, Serialize)]
pub struct Attempt {
    /// The request.
    pub request: Transit,
    /// Its reply, if one was sent.
    pub reply: Option<Transit>,
    #[serde(skip)]
    msg_id: Option<String>,
}

impl Attempt {
    /// Whether the attempt had to wait in a queue, and was still on its way when the `next` attempt was sent.
    pub fn is_late(&self, next: &Attempt) -> bool {
        let last = self.reply.unwrap_or(self.request);
        (self.request.queued.is_some() || last.queued.is_some())
            && (last.fate == Fate::UnderWay || last.handled() > Some(next.request.sent))
    }
}

/// All attempts of one request between servers.
#[derive(Debug)]
pub struct AttemptSeries {
    /// The sender and the receiver.
    pub link: (Endpoint, Endpoint),
    /// The request's body, without its `msg_id`.
    pub body: String,
    /// The attempts, in the order of sending.
    pub attempts: Vec<Attempt>,
}

/// A sender and a receiver, with a body or a message ID.
type LinkKey = ((Endpoint, Endpoint), String);

/// The messages of a run, as work for the nodes.
#[derive(Debug, Default)]
pub struct Load {
    /// Every message to a node, with that node's index.
    pub arrivals: Vec<(usize, Transit)>,
    requests: BTreeMap<LinkKey, Vec<Attempt>>,
    /// The replies, by the link and the `msg_id` of their request.
    replies: IndexMap<LinkKey, VecDeque<Transit>>,
}

impl Load {
    /// Fails if `journal` cannot be read, or is not a journal.
    pub fn read(nodes: &NodeNames, journal: &mut dyn BufRead) -> io::Result<Load> {
        let mut load = Load::default();
        read_with_lines(nodes, journal, &mut |message, line| {
            // Attempts are compared by the body that was sent, not by its description.
            load.add(Message { body: line.body, ..message });
        })?;
        Ok(load)
    }

    /// Adds a message of the run.
    pub fn add(&mut self, message: MessageRef) {
        let Message { id, src, dest, sent, fate, queued, .. } = message;
        let transit = Transit { id, sent, queued, fate };
        if let Endpoint::Node(node) = dest {
            self.arrivals.push((node, transit));
        }
        if message.duplicate || !message.is_between_servers() {
            return;
        }
        let mut fields = Fields::of(message.body).unwrap_or_default();
        let mut take_id = |name| fields.take_text(name).filter(|id| !matches!(*id, "null" | "0"));
        let [msg_id, in_reply_to] = ["msg_id", "in_reply_to"].map(|id| take_id(id).map(Into::into));
        if let Some(id) = in_reply_to {
            return self.replies.entry(((dest, src), id)).or_default().push_back(transit);
        }
        let body: Vec<_> = fields.iter().map(|(name, value)| format!("{name:?}:{value}")).collect();
        let attempts = self.requests.entry(((src, dest), format!("{{{}}}", body.join(","))));
        attempts.or_default().push(Attempt { request: transit, reply: None, msg_id });
    }

    /// Takes the requests between servers, each with its attempts and their replies.
    pub fn take_series(&mut self) -> Vec<AttemptSeries> {
        let series = |((link, body), mut attempts): (LinkKey, Vec<Attempt>)| {
            attempts.sort_by_key(|attempt| attempt.request.id);
            for attempt in attempts.iter_mut().filter(|it| it.request.handled().is_some()) {
                let replies =
                    attempt.msg_id.take().and_then(|id| self.replies.get_mut(&(link, id)));
                attempt.reply = replies.and_then(VecDeque::pop_front);
            }
            AttemptSeries { link, body, attempts }
        };
        std::mem::take(&mut self.requests).into_iter().map(series).collect()
    }
}

impl AttemptSeries {
    /// Finds the earliest late attempt of any request. Returns its series, and its index in that series.
    pub fn first_late(all: &[AttemptSeries]) -> Option<(&AttemptSeries, usize)> {
        let requests = all.iter().filter(|series| series.is_request());
        let late = requests.filter_map(|series| Some((series, series.late_attempts().next()?)));
        late.min_by_key(|(series, index)| series.attempts[*index].request.id)
    }

    /// Some nodes acknowledge a message by its content, without `in_reply_to`. That isn't a request.
    pub(crate) fn is_request(&self) -> bool {
        let fields = Fields::read(&self.body).unwrap_or_default();
        !fields.text("type").is_some_and(|kind| kind.ends_with("_ok\""))
    }

    /// The indexes of the late attempts.
    pub(crate) fn late_attempts(&self) -> impl Iterator<Item = usize> {
        let pairs = self.attempts.array_windows().enumerate();
        pairs.filter(|(_, [attempt, next])| attempt.is_late(next)).map(|(index, _)| index)
    }

    /// When nodes handled a request that they had handled before, or a reply to such a request.
    pub fn repeated_work(&self) -> impl Iterator<Item = Time> {
        let is_node = |end| matches!(end, Endpoint::Node(_));
        let repeats = self.attempts.iter().filter(|it| it.request.handled().is_some()).skip(1);
        let messages = repeats.flat_map(move |attempt| {
            let request = is_node(self.link.1).then_some(attempt.request);
            request.into_iter().chain(attempt.reply)
        });
        messages.filter_map(|message| message.handled())
    }
}
