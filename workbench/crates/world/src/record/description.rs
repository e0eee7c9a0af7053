//! Readable descriptions that a server can provide for its opaque messages, such as encoded bytes.
//!
//! The journal stores a description beside the body, which stays exactly as the node wrote it:
//!
//! ```text
//! {"id":7,…,"body":{"type":"raft","bytes":"CAgQARgC"},"description":{"term":2,"type":"heartbeat"}}
//! ```

use std::panic::catch_unwind;

use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value as Json, json};

use crate::endpoint::Endpoint;
use crate::json::fields::{Fields, raw};
use crate::network::Envelope;

/// Describes a message, given its body as JSON text. Returns `None` if the body needs no description.
pub type Describe = fn(&str) -> Option<Json>;

/// A message's description, as a body. Only messages between nodes have a description.
pub fn described(describe: Describe, envelope: &Envelope) -> Option<Box<RawValue>> {
    let (Endpoint::Node(_), Endpoint::Node(_)) = (envelope.src, envelope.dest) else { return None };
    to_raw_value(&complete_description(describe, &envelope.body)?).ok()
}

/// Calls `describe` on `body`. If the result omits `type`, `msg_id` or `in_reply_to`, copies that field from `body`.
fn complete_description(describe: Describe, body: &str) -> Option<Json> {
    let panicked = |_| Some(json!({"error": "describe panicked", "body": raw(body)}));
    let mut described = match catch_unwind(|| describe(body)).unwrap_or_else(panicked)? {
        Json::Object(fields) => fields,
        other => [("description".to_owned(), other)].into_iter().collect(),
    };
    let fields = Fields::of_valid(body).ok()?;
    for name in ["type", "msg_id", "in_reply_to"] {
        if let Some(value) = fields.text(name).and_then(|text| text.parse::<Json>().ok()) {
            described.entry(name).or_insert(value);
        }
    }
    Some(Json::Object(described))
}
