//! The journal: every message of a run, when it was sent, and what became of it.

use std::borrow::Cow;
use std::io::{self, BufRead, Write};

use serde::{Deserialize, Serialize};
use serde_json::ser::{Formatter, Serializer};
use serde_json::value::RawValue;
use tokio::time::Instant;

use super::description::{self, Describe};
use crate::json::file::read_lines;
use crate::names::NodeNames;
use crate::network::{Disposition, Envelope};
use crate::time::Time;

/// What became of a message, and when.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "fate", rename_all = "kebab-case")]
pub enum Fate<T = Time> {
    /// The message arrived.
    Delivered {
        /// When it arrived.
        at: T,
    },
    /// A partition dropped it.
    Dropped {
        /// When it was due.
        at: T,
        /// The number of the partition.
        partition: usize,
    },
    /// The network lost it (`--loss`).
    Lost {
        /// When it was due.
        at: T,
    },
    /// Its receiver was down.
    Missed {
        /// When it was due.
        at: T,
    },
    /// The run ended before it arrived.
    UnderWay,
}

/// Message counts. They correspond to `send-count`, `recv-count` and `msg-count` in Maelstrom's `net` checker.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageCounts {
    /// Messages sent, including those dropped later.
    pub sent: u64,
    /// Messages delivered.
    pub received: u64,
    /// Distinct messages.
    pub messages: u64,
}

/// The message counts of a run, in total and split by clients and servers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrafficByKind {
    /// Every message.
    pub all: MessageCounts,
    /// Messages with a client at either end.
    pub clients: MessageCounts,
    /// Messages between servers.
    pub servers: MessageCounts,
}

/// Counts the messages of a run, and writes a [`JournalLine`] for each. Only the messages that set up the cluster are
/// buffered. In the main phase, each line is written as soon as its message's fate is known, so memory use stays flat.
pub struct Journal {
    /// The output and the nodes' names, or `None` if messages are only counted.
    out: Option<(Box<dyn Write + Send>, NodeNames)>,
    /// The start of the main phase. All times are relative to it, so earlier messages wait in `held` until it is set.
    origin: Option<Instant>,
    held: Vec<(Envelope, Fate<Instant>)>,
    held_bytes: usize,
    line: Vec<u8>,
    traffic: TrafficByKind,
    failure: Option<io::Error>,
    describe: Option<Describe>,
}

/// A line of the journal: a JSON object with these fields, in this order. Times are nanoseconds since the main phase
/// started. If the network duplicates a message (`--duplicate`), each copy has a separate line.
///
/// One of the fields `delivered`, `dropped`, `lost` and `missed` says what became of the message. If the line has none
/// of them, the message was still in flight when the run ended.
#[derive(Debug, Serialize, Deserialize)]
pub struct JournalLine<'a> {
    /// Messages are numbered in the order of sending.
    pub id: u64,
    /// Who sent it: `n0`, `c0`, …
    #[serde(borrow)]
    pub src: Cow<'a, str>,
    /// Who receives it.
    #[serde(borrow)]
    pub dest: Cow<'a, str>,
    /// When it was sent.
    pub sent: Time,
    /// When it arrived.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivered: Option<Time>,
    /// When a partition dropped it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dropped: Option<Time>,
    /// The number of the partition that dropped it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition: Option<usize>,
    /// If the network lost it (`--loss`), the time at which it was due.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost: Option<Time>,
    /// If its receiver was down, the time at which it was due.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed: Option<Time>,
    /// Whether this is the extra copy of a message that the network duplicated (`--duplicate`).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub duplicate: bool,
    /// The body, exactly as its sender wrote it.
    #[serde(borrow)]
    pub body: &'a RawValue,
    /// The server's readable [description] of an opaque body.
    #[serde(borrow, default, skip_serializing_if = "Option::is_none")]
    pub description: Option<&'a RawValue>,
    /// When it entered its receiver's queue, if it had to wait (`--capacity`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queued: Option<Time>,
}

/// Reads a journal, and calls `take` with each line.
///
/// Fails if `journal` cannot be read, or has an invalid line.
pub fn read_journal(
    mut journal: impl BufRead,
    mut take: impl FnMut(JournalLine),
) -> io::Result<()> {
    /// Not generic, so that it is compiled in this crate. The caller's crate may be built without optimisation.
    fn read(journal: &mut dyn BufRead, take: &mut dyn FnMut(JournalLine)) -> io::Result<()> {
        read_lines(journal, |text| serde_json::from_str(text).map(&mut *take))
    }
    read(&mut journal, &mut take)
}

/// Counts the messages of a journal, and how many copies of them were delivered.
///
/// Fails as [`read_journal`] does.
pub fn count_messages(journal: impl BufRead) -> io::Result<MessageCounts> {
    let mut counts = MessageCounts::default();
    read_journal(journal, |line| {
        counts.messages += u64::from(!line.duplicate);
        counts.received += u64::from(line.delivered.is_some());
    })?;
    Ok(MessageCounts { sent: counts.messages, ..counts })
}

impl<T> Fate<T> {
    /// When the message arrived or would have arrived. `None` if it was still in flight.
    pub fn time(self) -> Option<T> {
        match self {
            Fate::Delivered { at }
            | Fate::Dropped { at, .. }
            | Fate::Lost { at }
            | Fate::Missed { at } => Some(at),
            Fate::UnderWay => None,
        }
    }
}

impl JournalLine<'_> {
    /// What became of the message.
    pub fn fate(&self) -> Fate {
        match *self {
            JournalLine { delivered: Some(at), .. } => Fate::Delivered { at },
            JournalLine { dropped: Some(at), partition: Some(partition), .. } => {
                Fate::Dropped { at, partition }
            }
            JournalLine { lost: Some(at), .. } => Fate::Lost { at },
            JournalLine { missed: Some(at), .. } => Fate::Missed { at },
            _ => Fate::UnderWay,
        }
    }
}

impl Journal {
    /// The maximum size of the messages that are buffered before the main phase starts.
    const MAX_HELD_BYTES: usize = 64 * 1024 * 1024;

    /// Creates a journal that writes to `out`.
    pub fn new(out: impl Write + Send + 'static, nodes: &NodeNames) -> Journal {
        Journal { out: Some((Box::new(out), nodes.clone())), ..Journal::counting() }
    }

    /// A journal that only counts messages.
    pub fn counting() -> Journal {
        let traffic = TrafficByKind::default();
        Journal {
            out: None,
            origin: None,
            held: vec![],
            held_bytes: 0,
            line: vec![],
            traffic,
            failure: None,
            describe: None,
        }
    }

    /// Calls `describe` on each message between nodes, and adds the resulting [description], if any, to the journal.
    pub fn described_by(self, describe: Option<Describe>) -> Journal {
        Journal { describe, ..self }
    }

    /// Whether messages are written, and not just counted.
    pub fn is_written(&self) -> bool {
        self.out.is_some()
    }

    /// Marks the start of the main phase. Times count from `origin`.
    pub fn begin(&mut self, origin: Instant) {
        self.origin = Some(origin);
        for (envelope, fate) in std::mem::take(&mut self.held) {
            self.write(origin, &envelope, fate, None);
        }
    }

    /// Counts a message that has been sent.
    pub fn sent(&mut self, envelope: &Envelope) {
        for traffic in self.traffic_of(envelope) {
            traffic.sent += 1;
            traffic.messages += 1;
        }
    }

    /// Records what became of a message. If it had to wait in its receiver's queue, `queued` is when it entered.
    pub fn ended(&mut self, envelope: &Envelope, fate: Fate<Instant>, queued: Option<Instant>) {
        if let Fate::Delivered { .. } = fate {
            self.traffic_of(envelope).into_iter().for_each(|traffic| traffic.received += 1);
        }
        match self.origin {
            _ if self.out.is_none() => {}
            Some(origin) => self.write(origin, envelope, fate, queued),
            None => self.hold(envelope.clone(), fate),
        }
    }

    fn hold(&mut self, envelope: Envelope, fate: Fate<Instant>) {
        self.held_bytes += envelope.body.len();
        if self.held_bytes <= Journal::MAX_HELD_BYTES {
            self.held.push((envelope, fate));
        } else {
            let most = Journal::MAX_HELD_BYTES >> 20;
            let words = format!("the nodes sent more than {most} MiB while they were set up");
            self.failure.get_or_insert(io::Error::other(words));
        }
    }

    /// How many messages there have been.
    pub fn traffic(&self) -> &TrafficByKind {
        &self.traffic
    }

    /// Takes the first error from buffering or writing a message, if there was one.
    pub fn failure(&mut self) -> Option<io::Error> {
        self.failure.take()
    }

    /// Flushes the journal. If the main phase never started, times are relative to `now`.
    pub fn finish(&mut self, now: Instant) -> io::Result<()> {
        if self.origin.is_none() {
            self.begin(now);
        }
        match self.failure.take() {
            Some(failure) => Err(failure),
            None => self.out.as_mut().map_or(Ok(()), |(out, _)| out.flush()),
        }
    }

    fn traffic_of(&mut self, envelope: &Envelope) -> [&mut MessageCounts; 2] {
        let TrafficByKind { all, clients, servers } = &mut self.traffic;
        [all, if envelope.is_between_servers() { servers } else { clients }]
    }

    /// Writes a message's line, with times measured from `origin`.
    fn write(
        &mut self,
        origin: Instant,
        envelope: &Envelope,
        fate: Fate<Instant>,
        queued: Option<Instant>,
    ) {
        let Some((out, nodes)) = &mut self.out else { return };
        let described =
            self.describe.and_then(|describe| description::described(describe, envelope));
        let line = JournalLine {
            description: described.as_deref(),
            queued: queued.map(|queued| Time::between(origin, queued)),
            ..journal_line(envelope, fate, nodes, origin)
        };
        self.line.clear();
        let with_body = WithBody(Some(&envelope.body));
        let mut serializer = Serializer::with_formatter(&mut self.line, with_body);
        let encoded = line.serialize(&mut serializer).map_err(io::Error::from);
        self.line.push(b'\n');

        if let Err(failure) = encoded.and_then(|()| out.write_all(&self.line)) {
            self.failure.get_or_insert(failure);
        }
    }
}

/// Writes a message's body in place of a line's first raw value. Making a `RawValue` of the body would parse it.
struct WithBody<'a>(Option<&'a str>);

impl Formatter for WithBody<'_> {
    fn write_raw_fragment<W: Write + ?Sized>(&mut self, out: &mut W, raw: &str) -> io::Result<()> {
        out.write_all(self.0.take().unwrap_or(raw).as_bytes())
    }
}

/// The line that records a message and its fate, with times measured from `origin`. Its body is a placeholder, which
/// [`WithBody`] replaces.
fn journal_line<'a>(
    envelope: &'a Envelope,
    fate: Fate<Instant>,
    nodes: &'a NodeNames,
    origin: Instant,
) -> JournalLine<'a> {
    let mut line = JournalLine {
        id: envelope.id,
        src: nodes.of_endpoint(envelope.src),
        dest: nodes.of_endpoint(envelope.dest),
        sent: Time::between(origin, envelope.sent),
        delivered: None,
        dropped: None,
        partition: None,
        lost: None,
        missed: None,
        duplicate: envelope.disposition == Disposition::Duplicate,
        body: RawValue::NULL,
        description: None,
        queued: None,
    };

    match fate {
        Fate::Delivered { at } => line.delivered = Some(Time::between(origin, at)),
        Fate::Dropped { at, partition } => {
            line.dropped = Some(Time::between(origin, at));
            line.partition = Some(partition);
        }
        Fate::Lost { at } => line.lost = Some(Time::between(origin, at)),
        Fate::Missed { at } => line.missed = Some(Time::between(origin, at)),
        Fate::UnderWay => {}
    }
    line
}
