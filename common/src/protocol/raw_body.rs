//! A message's body as JSON text.

use std::fmt;

use serde::ser::Error as _;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::value::RawValue;

/// The unparsed JSON text of a message's body.
///
/// It resembles serde_json's [`RawValue`], and `into` converts a `Box<RawValue>` to it. But making a `RawValue` parses
/// the text to validate it, even if serde has just written that text. A node would pay for that with every message.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Box<RawValue>")]
pub struct RawBody(Box<str>);

impl RawBody {
    /// Serialises `body`. The result is valid JSON, unless a hand-written `Serialize` misreports a collection's length.
    pub fn of(body: &impl Serialize) -> serde_json::Result<RawBody> {
        Ok(RawBody(serde_json::to_string(body)?.into()))
    }

    /// For the workbench, which delivers text that it already knows to be JSON.
    #[doc(hidden)]
    pub fn of_valid_json(text: Box<str>) -> RawBody {
        RawBody(text)
    }

    /// The JSON text.
    pub fn get(&self) -> &str {
        &self.0
    }
}

impl From<Box<RawValue>> for RawBody {
    fn from(value: Box<RawValue>) -> RawBody {
        RawBody(value.into())
    }
}

impl From<RawBody> for Box<str> {
    fn from(body: RawBody) -> Box<str> {
        body.0
    }
}

impl fmt::Display for RawBody {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl Serialize for RawBody {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let value: &RawValue = serde_json::from_str(&self.0).map_err(S::Error::custom)?;
        value.serialize(serializer)
    }
}
