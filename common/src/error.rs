//! The protocol's errors, each with a numeric code and a human-readable text.

use std::fmt;

use serde::{Deserialize, Serialize, Serializer, ser::SerializeStruct};

use crate::ErrorCode;

/// The result of a fallible operation, by default with this crate's [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// An error, as defined in the "Errors" section of the Maelstrom protocol.
///
/// In JSON, it is the body of an error reply: `{"type":"error","code":…,"text":…}`. A missing `text` is read as empty.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Error {
    /// The kind of error.
    pub code: ErrorCode,
    /// A human-readable description.
    #[serde(default)]
    pub text: String,
}

impl Error {
    /// Creates an error from its code and description.
    pub fn new(code: ErrorCode, text: impl Into<String>) -> Error {
        Error { code, text: text.into() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{}: {}", self.code, self.text)
    }
}

impl std::error::Error for Error {}

impl Serialize for Error {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut body = serializer.serialize_struct("Error", 3)?;
        body.serialize_field("type", "error")?;
        body.serialize_field("code", &self.code)?;
        body.serialize_field("text", &self.text)?;
        body.end()
    }
}
