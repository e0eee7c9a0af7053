//! One event of a history that another tool has recorded.

use serde_json::Value as Json;
use world::record::history::Kind;
use world::text::{ID, cut};

/// An example event to show in error messages.
pub const EXAMPLE: &str = "{:process 0, :type :invoke, :f :read, :value nil}";

pub struct ForeignEvent {
    pub process: u64,
    pub kind: Kind,
    pub f: &'static str,
    pub value: Json,
    /// In nanoseconds.
    pub time: Option<i64>,
    pub node: Option<String>,
    pub error: String,
}

impl ForeignEvent {
    /// Parses a client's event. Returns `None` for a nemesis event.
    pub fn of_client(json: Json) -> Result<Option<ForeignEvent>, String> {
        let Json::Object(fields) = json else {
            return Err(format!("expected an event such as {EXAMPLE}"));
        };
        let field = |name| fields.get(name).unwrap_or(&Json::Null);
        let wrong = |name, expected| match field(name) {
            Json::Null => format!("the event has no `{name}`: it must be {expected}"),
            found => format!("`{name}` must be {expected}, but is {}", cut(found, ID)),
        };
        if keyword(field("process")) == "nemesis" {
            return Ok(None);
        }
        let process = field("process")
            .as_u64()
            .ok_or_else(|| wrong("process", "a whole number, or nemesis"))?;
        let kinds = [Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info];
        let kind = kinds.into_iter().find(|kind| kind.name() == keyword(field("type")));
        let kind = kind.ok_or_else(|| wrong("type", "invoke, ok, fail or info"))?;
        // The Elle transaction checker ignores `f`, so histories written for Elle may omit it.
        let f = if field("f").is_null() { "txn" } else { keyword(field("f")) };
        let f = ["read", "write", "cas", "txn"].into_iter().find(|known| *known == f);
        let f = f.ok_or_else(|| {
            wrong("f", "read, write or cas for registers, or txn for transactions")
        })?;
        let error = match field("error") {
            Json::Null => String::new(),
            Json::String(text) => text.clone(),
            other => other.to_string(),
        };
        let (time, node) = (field("time").as_i64(), field("node").as_str().map(str::to_owned));
        let value = field("value").clone();
        Ok(Some(ForeignEvent { process, kind, f, value, time, node, error }))
    }
}

/// The name of an EDN keyword: `ok` for both `":ok"` and `"ok"`. Empty if `json` is not a string.
pub fn keyword(json: &Json) -> &str {
    json.as_str().unwrap_or_default().trim_start_matches(':')
}
