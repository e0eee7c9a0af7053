//! Abridges `init` and `topology` in a large cluster. Each lists all nodes, so together they could fill a whole replay.

use std::collections::BTreeMap;

use serde_json::value::{RawValue, to_raw_value};
use world::json::fields::Fields;
use world::record::message::MessageRef;

/// How many bytes all nodes' copies of a request may take before they are abridged.
const MAX_TOTAL_BYTES: usize = 200_000;

/// The body of a large set-up request, with a note in place of each list of nodes. `None` for any other message.
pub(super) fn abridged(message: MessageRef, nodes: usize) -> Option<Box<RawValue>> {
    if message.is_between_servers() || message.body.get().len() * nodes <= MAX_TOTAL_BYTES {
        return None;
    }
    let is_set_up = |fields: &Fields| fields.is("type", "init") || fields.is("type", "topology");
    let fields = Fields::of(message.body).ok().filter(is_set_up)?;
    let note = to_raw_value("… (see journal.jsonl)").ok()?;
    let short = fields.iter().map(|(name, value)| {
        (name, if value.get().starts_with(['[', '{']) { &*note } else { value })
    });
    to_raw_value(&short.collect::<BTreeMap<_, _>>()).ok()
}
