//! A duplicated id, in sentences.

use super::why::{DuplicatedId, Issued};
use crate::json_key::JsonValue;
use crate::record::outages::Outage;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, cut};
use crate::time::Time;
use crate::workload::explanation::{ENDS, Focus, FocusMessages, Paragraph, Reason};

impl Reason for DuplicatedId {
    fn noun(&self) -> &'static str {
        "duplicated id"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let DuplicatedId { id, count, issues } = self;
        let first = issues.first().map_or(Time::ZERO, |issue| issue.at);
        let heading = format!("Who gave out id {} ({count} times)", cut(id, ID));
        let mut paragraph = Paragraph::new(heading, first);
        for (index, issue) in issues.iter().enumerate() {
            if index == ENDS && *count > issues.len() {
                paragraph.line(counted(count - issues.len(), "more time"));
            }
            let Issued { at, node, process, outage, began_again } = issue;
            paragraph.lines.extend(outage.iter().map(Outage::in_words));
            if let Some(first) = began_again {
                paragraph.line(format!("{node} then counted from {} again", cut(first, ID)));
            }
            paragraph.line(format!("{node} at {at}, to process {process}"));
        }
        paragraph
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }

    fn focus(&self) -> Focus {
        let words = format!("who gave out id {}", cut(&self.id, ID));
        let issues = self.issues.iter().map(|issue| (issue.node.clone(), issue.at));
        Focus { words, messages: FocusMessages::Replies(self.id.clone(), issues.collect()) }
    }
}
