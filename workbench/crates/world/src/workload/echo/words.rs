//! A wrong echo, in sentences.

use super::why::WrongEcho;
use crate::json_key::JsonValue;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, cut};
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};

/// How much of an error is shown.
const MAX_ERROR_CHARS: usize = 100;

impl Reason for WrongEcho {
    fn noun(&self) -> &'static str {
        "wrong echo"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let WrongEcho { node, asked, at, until, .. } = self;
        let asked = cut(asked, ID);
        let mut paragraph = Paragraph::new(format!("What {node} made of {asked}"), *at);
        paragraph.line(match (&self.answered, &self.error) {
            (Some(answered), _) => {
                format!("asked at {at}, it answered {} at {until}", cut(answered, ID))
            }
            (None, error) => {
                let error = cut(error.as_deref().unwrap_or_default(), MAX_ERROR_CHARS);
                format!("asked at {at}, it answered at {until} with {error}")
            }
        });
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = format!("what {} made of {}", self.node, cut(&self.asked, ID));
        Focus { words, messages: FocusMessages::Requests(self.asked.clone(), vec![self.at]) }
    }
}
