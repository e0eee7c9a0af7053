//! Message ids, kept exactly as they were written.

use serde::de::Error as _;
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;

/// A `msg_id`, which may be an integer of any size and sign. See "Message bodies" in the Maelstrom protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MessageId {
    /// An ID that fits into an `i64`, as nearly all do.
    Short(i64),
    /// The sign and digits of any other ID, exactly as they were written.
    Long(Box<str>),
}

impl MessageId {
    fn read(text: &str) -> Option<MessageId> {
        // Keep `-0` as text, because as an `i64` it would be written back as `0`.
        if let Ok(number) = text.parse()
            && text != "-0"
        {
            return Some(MessageId::Short(number));
        }
        // The text is known to be valid JSON, so it is an integer if it has only digits after the optional sign.
        let digits = text.strip_prefix('-').unwrap_or(text);
        let is_whole = digits.bytes().all(|byte| byte.is_ascii_digit());
        is_whole.then(|| MessageId::Long(text.into()))
    }
}

/// Works only with JSON text, because no other input format preserves the digits as they were written.
impl<'de> Deserialize<'de> for MessageId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<MessageId, D::Error> {
        let text = <&RawValue>::deserialize(deserializer)?.get();
        MessageId::read(text).ok_or_else(|| {
            D::Error::custom(format!(
                "an id should be a whole number and is {}",
                crate::excerpt(text)
            ))
        })
    }
}

impl Serialize for MessageId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            MessageId::Short(number) => number.serialize(serializer),
            MessageId::Long(digits) => {
                let number = RawValue::from_string(digits.to_string()).map_err(S::Error::custom)?;
                number.serialize(serializer)
            }
        }
    }
}
