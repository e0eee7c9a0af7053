//! What wrong echoes were asked and answered.

use serde::{Deserialize, Serialize};

use super::check::EchoError;
use crate::json_key::JsonValue;
use crate::record::history::{Event, Failure};
use crate::time::Time;

/// An echo that did not return what was sent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WrongEcho {
    /// The name of the node that was asked.
    pub node: String,
    /// What it was sent.
    pub asked: JsonValue,
    /// When.
    pub at: Time,
    /// What it sent back; none if that was an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answered: Option<JsonValue>,
    /// The error, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// When it came back.
    pub until: Time,
}

impl WrongEcho {
    /// The facts of `error`.
    pub fn new(error: &EchoError) -> WrongEcho {
        WrongEcho {
            node: error.node.clone(),
            asked: payload(&error.invocation),
            at: error.invocation.time,
            answered: error.completion.failure.is_none().then(|| payload(&error.completion)),
            error: error.completion.failure.as_ref().map(Failure::in_words),
            until: error.completion.time,
        }
    }
}

fn payload(event: &Event) -> JsonValue {
    event.value.json().unwrap_or_else(|| JsonValue::of(&()))
}
