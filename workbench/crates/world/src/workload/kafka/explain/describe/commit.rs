//! Describes a wrong committed offset in sentences and as a picture.

use crate::json::value::JsonValue;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, cut};
use crate::workload::explanation::{Cited, Focus, FocusMessages, Paragraph, Reason};
use crate::workload::grid::{Grid, GridCell};
use crate::workload::kafka::check::anomaly::noun;
use crate::workload::kafka::explain::commit::BrokenCommit;

impl BrokenCommit {
    fn grid(&self) -> Grid {
        let committed = self.committed.as_ref().map(|(offset, ..)| *offset);
        let row = |label: String, position: Option<i64>, odd: Option<i64>| {
            let cell = |offset: &i64| GridCell {
                text: if position == Some(*offset) { "×" } else { "" }.to_owned(),
                is_odd: odd == Some(*offset),
            };
            (label, self.offsets.iter().map(cell).collect())
        };
        Grid {
            corner: "offset".to_owned(),
            columns: self.offsets.iter().map(i64::to_string).collect(),
            rows: vec![
                row("committed".to_owned(), committed, None),
                row(format!("listed by {}", self.node), self.listed, self.listed.or(committed)),
            ],
        }
    }
}

impl Reason for BrokenCommit {
    fn noun(&self) -> &'static str {
        noun(self.anomaly)
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let BrokenCommit { node, at, .. } = self;
        let key = cut(&self.key, ID);
        let is_forgotten = self.anomaly == "forgotten-commit";
        // Another node may simply not have received the commit yet.
        let has_acknowledged = self.committed.as_ref().is_some_and(|(_, by, _)| by == node);
        let heading = match is_forgotten {
            true if !has_acknowledged => format!("{node} missed the latest commit of key {key}"),
            true => format!("{node} forgot the committed offset of key {key}"),
            false => format!("{node} listed an offset of key {key} that was never committed"),
        };
        let first = self.committed.as_ref().map_or(*at, |(_, _, committed)| *committed);
        let mut paragraph = Paragraph::new(heading, first);
        paragraph.line(match &self.committed {
            Some((offset, by, committed)) if is_forgotten => {
                format!("{by} acknowledged the commit of offset {offset} at {committed}")
            }
            Some((offset, ..)) => {
                format!("no client had committed an offset above {offset} by then")
            }
            None => "no client had committed an offset by then".to_owned(),
        });
        paragraph.line(match self.listed {
            Some(listed) => format!("{node} listed offset {listed} as committed at {at}"),
            None => format!("{node} omitted the key from its list of committed offsets at {at}"),
        });
        let missed =
            if is_forgotten { "processes messages a second time" } else { "skips messages" };
        paragraph.line(format!("a client that resumes from there {missed}"));
        paragraph.grid = Some(self.grid());
        paragraph
    }

    fn focus(&self) -> Focus {
        let committed = self.committed.iter().map(|(_, node, at)| (node.clone(), *at));
        let answers = committed.chain([(self.node.clone(), self.at)]).collect();
        let words = format!("what happened to the committed offset of key {}", cut(&self.key, ID));
        Focus { words, messages: FocusMessages::Answers(answers) }
    }

    fn cited(&self) -> Vec<Cited> {
        self.cited.clone()
    }
}
