//! Decides what a reply means: whether it is a response at all, and whether that response is a success.
//!
//! By Maelstrom's convention, `acquire_ok` is the successful response to `acquire`. If a workload follows it, that is
//! enough to tell three kinds of reply to an `acquire` apart:
//!
//! ```text
//! acquire_ok   a success
//! expired      a refusal: the checker judges it, but it doesn't show that the server works
//! release_ok   malformed, because it answers another request
//! ```

use serde_json::{Map, Value as Json};
use world::json::fields::without_place;
use world::workload::MalformedReply;

use super::Workload;
use super::bodies::variants_of;

/// Parses the reply to a request of the kind `f`.
pub fn parse<W: Workload>(f: &str, reply: &Json) -> Result<W::Response, MalformedReply> {
    if let Some(other) = acknowledged(reply).filter(|other| *other != f)
        && has_acknowledgement::<W>(f)
        && variants_of::<W::Request>().contains(&other)
    {
        let kind = format!("\"type\" should be \"{f}_ok\"");
        return Err(MalformedReply::new(kind, format!(", not \"{other}_ok\"")));
    }
    serde_json::from_value(reply.clone()).map_err(|error| {
        let why = without_place(&error);
        match reply.as_object().and_then(|fields| wrong_field::<W>(fields, &why)) {
            Some(name) => MalformedReply::new(format!("\"{name}\" is invalid"), format!(": {why}")),
            None => MalformedReply::new(why, ""),
        }
    })
}

/// Whether `response` is the successful response to a request of the kind `f`.
pub fn is_success<W: Workload>(f: &str, response: &Json) -> bool {
    acknowledged(response) == Some(f) || !has_acknowledgement::<W>(f)
}

/// The kind of request that a reply acknowledges: `acquire` for `acquire_ok`.
fn acknowledged(reply: &Json) -> Option<&str> {
    reply["type"].as_str()?.strip_suffix("_ok")
}

fn has_acknowledgement<W: Workload>(f: &str) -> bool {
    variants_of::<W::Response>().iter().any(|name| name.strip_suffix("_ok") == Some(f))
}

/// The field whose value causes `error`. Serde doesn't name it, so look for the field whose removal changes the error.
fn wrong_field<'a, W: Workload>(fields: &'a Map<String, Json>, error: &str) -> Option<&'a str> {
    let changes_error = |name: &&String| {
        let mut others = fields.clone();
        others.remove(*name);
        let result = serde_json::from_value::<W::Response>(Json::Object(others));
        result.err().is_none_or(|other| without_place(&other) != error)
    };
    let mut candidates = fields.keys().filter(|name| *name != "type").filter(changes_error);
    // If a field is missing, removing any earlier field changes the error too. That error already names its field.
    candidates.next().filter(|_| !error.starts_with("missing field")).map(String::as_str)
}
