//! The body of a client's request.

use serde::{Serialize, Serializer};
use serde_json::Value as Json;
use serde_json::value::{RawValue, to_raw_value};

/// A `type` and other fields, still without a `msg_id`. As a [`Json`] object, it would take longer to build than to
/// write.
#[derive(Debug, Clone, PartialEq)]
pub struct RequestBody {
    kind: &'static str,
    fields: Vec<(&'static str, Json)>,
}

impl RequestBody {
    /// A body of that type.
    pub fn new(kind: &'static str) -> RequestBody {
        RequestBody { kind, fields: vec![] }
    }

    /// The same with one more field.
    pub fn with(mut self, name: &'static str, value: impl Into<Json>) -> RequestBody {
        self.fields.push((name, value.into()));
        self
    }

    /// Its text, with the names in alphabetical order.
    pub fn written(&self, msg_id: u64) -> Box<RawValue> {
        let mut fields = Vec::with_capacity(2 + self.fields.len());
        fields.extend([("msg_id", Field::Id(msg_id)), ("type", Field::Kind(self.kind))]);
        for (name, value) in &self.fields {
            let place = fields.partition_point(|(other, _)| other < name);
            fields.insert(place, (name, Field::Other(value)));
        }
        to_raw_value(&Object(fields)).expect("JSON can be written")
    }
}

#[derive(Serialize)]
#[serde(untagged)]
enum Field<'a> {
    Id(u64),
    Kind(&'a str),
    Other(&'a Json),
}

struct Object<'a>(Vec<(&'a str, Field<'a>)>);

impl Serialize for Object<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, field)| (name, field)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_in_alphabetical_order() {
        let body = RequestBody::new("write").with("value", 5).with("txn", ()).with("key", "k");
        let written = r#"{"key":"k","msg_id":3,"txn":null,"type":"write","value":5}"#;
        assert_eq!(body.written(3).get(), written);
    }
}
