//! The messages of a finished run, read from the journal (the message log) to explain failures and draw diagrams.

use std::io::{self, BufRead};

use serde_json::value::RawValue;

use super::journal::{Fate, JournalLine};
use crate::endpoint::Endpoint;
use crate::json::fields::Fields;
use crate::json::file::read_lines;
use crate::names::NodeNames;
use crate::time::Time;

/// A message, and what became of it.
#[derive(Debug, Clone, Copy)]
pub struct Message<Body = Box<RawValue>> {
    /// Messages are numbered in the order of sending.
    pub id: u64,
    /// Who sent it.
    pub src: Endpoint,
    /// Its receiver.
    pub dest: Endpoint,
    /// When it was sent.
    pub sent: Time,
    /// What became of it.
    pub fate: Fate,
    /// Whether this is the extra copy of a message that the network duplicated (`--duplicate`).
    pub duplicate: bool,
    /// When it entered its receiver's queue, if it had to wait (`--capacity`).
    pub queued: Option<Time>,
    /// A readable description of the body, if the server provides one. Otherwise, the original body.
    pub body: Body,
}

/// A message that borrows its body from a line of the journal.
pub type MessageRef<'a> = Message<&'a RawValue>;

/// Calls `take` with each message of a journal, in the order in which the messages were delivered or dropped. Skips
/// messages with an unknown sender or receiver. A server may provide a readable [description](super::description) of
/// an opaque message, such as encoded bytes. The description then replaces the body.
///
/// Fails if `journal` cannot be read, or is not a journal.
pub fn read_messages(
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
    take: &mut dyn FnMut(MessageRef),
) -> io::Result<()> {
    read_with_lines(nodes, journal, &mut |message, _| take(message))
}

/// Calls `take` with each message and its line.
pub(crate) fn read_with_lines(
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
    take: &mut dyn FnMut(MessageRef, &JournalLine),
) -> io::Result<()> {
    read_lines(journal, |text| {
        let line: JournalLine = serde_json::from_str(text)?;
        if let (Some(src), Some(dest)) = (nodes.endpoint(&line.src), nodes.endpoint(&line.dest)) {
            let JournalLine { id, sent, duplicate, queued, .. } = line;
            let body = line.description.unwrap_or(line.body);
            let message =
                Message { id, src, dest, sent, fate: line.fate(), duplicate, queued, body };
            take(message, &line);
        }
        Ok(())
    })
}

impl<Body> Message<Body> {
    /// Whether neither end is a client.
    pub fn is_between_servers(&self) -> bool {
        !self.src.is_client() && !self.dest.is_client()
    }

    /// When it arrived, if it did.
    pub fn delivered(&self) -> Option<Time> {
        if let Fate::Delivered { at } = self.fate { Some(at) } else { None }
    }
}

impl MessageRef<'_> {
    /// The `type` in its body; empty if there is none.
    pub(crate) fn type_name(&self) -> String {
        let fields = Fields::of(self.body).ok();
        let name = fields.as_ref().and_then(|fields| fields.get("type")).map(RawValue::get);
        name.unwrap_or_default().trim_matches('"').to_owned()
    }

    /// Copies the body, so that the message can outlive the line.
    pub fn kept(self) -> Message {
        let Message { id, src, dest, sent, fate, duplicate, queued, body } = self;
        Message { id, src, dest, sent, fate, duplicate, queued, body: body.to_owned() }
    }
}
