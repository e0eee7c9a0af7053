//! Reconstructs the Kafka-style logs from the nodes' replies to clients, so that the replay player can show them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::value::RawValue;
use world::compact::IndexMap;
use world::endpoint::Endpoint;
use world::json::fields::Fields;
use world::record::journal::Fate;
use world::text::cut;
use world::workload::{OffsetContent, ShownOffset};

use crate::report::message_window::{Message, MessageWindow};

const MAX_CONTENT_CHARS: usize = 12;

/// The entries that clients saw, by log name. If a node returns the same entry again, the repeat is omitted.
pub(super) type TraceLogs = BTreeMap<String, Vec<Shown>>;

/// A log entry that a reply showed, as `(message, node, offset, content)`:
///
/// - `message` is the reply's index in the trace, or -1 if the reply came before the trace starts.
/// - `node` is the node that replied, or -1 if the reply only acknowledges a `send` request.
/// - `content` is `None` for a committed offset.
type Shown = (i64, i64, i64, Option<String>);

/// Collects the logs that clients saw up to the end of the trace. `messages` must be in the trace's order.
pub(super) fn logs(message_window: &MessageWindow, messages: &[&Message]) -> TraceLogs {
    let mut logs = TraceLogs::new();
    let Some(read) = message_window.info.workload.logs() else { return logs };
    let before = message_window.past.with_clients.iter().map(|message| (-1, message));
    let messages = before.chain((0..).zip(messages.iter().copied()));
    let (mut requests, mut known) = (IndexMap::default(), BTreeSet::new());
    for (index, message) in messages {
        let Fate::Delivered { .. } = message.fate else { continue };
        let Ok(fields) = Fields::of(&message.body) else { continue };
        let (node, client) = match (message.src, message.dest) {
            (Endpoint::Client(client), _) => {
                // A client waits for one reply at a time, so only its latest request matters.
                requests.insert(client, fields);
                continue;
            }
            (Endpoint::Node(node), Endpoint::Client(client)) => (node as i64, client),
            _ => continue,
        };
        let answered = fields.get("in_reply_to").map(RawValue::get);
        let is_answered = |request: &&Fields| request.get("msg_id").map(RawValue::get) == answered;
        let Some(request) = requests.get(&client).filter(is_answered) else { continue };
        for ShownOffset { log, offset, content } in read(request, &fields) {
            let (by, content) = match content {
                OffsetContent::Acknowledged(message) => (-1, Some(message)),
                OffsetContent::Returned(message) => (node, Some(message)),
                OffsetContent::Committed => (node, None),
            };
            let content = content.map(|message| cut(&message, MAX_CONTENT_CHARS));
            if known.insert((log.clone(), by, offset, content.clone())) {
                logs.entry(log).or_default().push((index, by, offset, content));
            }
        }
    }
    logs
}
