//! Reports conflicting claims, in every workload. A node can claim that a key, such as "leader of term 3", has a
//! certain value. If two claims give the same key different values, the run is invalid.

use std::io::{self, BufRead};

use super::conflict_words::ConflictWords;
use super::{Check, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::claims::Conflict;
use crate::record::history::History;
use crate::record::partitions::PartitionRecord;
use crate::time::Time;
use crate::workload::explanation::{Explanation, Focus, FocusMessages, Paragraph, Reason};

impl Check for Conflict {
    /// A conflict points to the bug more directly than any anomaly that clients see.
    fn priority(&self) -> Priority {
        Priority::RootCause
    }

    fn problem(&self) -> Option<(Finding, String)> {
        Some((
            Finding::CONFLICTING_CLAIMS,
            format!("Two claims of \"{}\" differ", self.shown_key()),
        ))
    }

    fn row(&self) -> (&'static str, String) {
        ("Claims", format!("two claims of \"{}\" differ", self.shown_key()))
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        let conflict = Edn::from(&JsonValue::of(self));
        Some(("claims", Edn::map([("valid?", Edn::Bool(false)), ("conflict", conflict)])))
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new([self.clone()], []))
    }
}

impl Reason for Conflict {
    fn noun(&self) -> &'static str {
        "conflicting claim"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _: &[PartitionRecord]) -> Paragraph {
        let heading = format!("Two claims of \"{}\" differ", self.shown_key());
        let ConflictWords { headline, lines, .. } = ConflictWords::of(self);
        Paragraph {
            statement: Some(headline),
            lines,
            ..Paragraph::new(heading, self.claims[1].time)
        }
    }

    /// Claims are not messages, so there is nothing to highlight in a message diagram.
    fn focus(&self) -> Focus {
        let words = format!("the claims of \"{}\"", self.shown_key());
        Focus { words, messages: FocusMessages::AskedAt(vec![]) }
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        self.claims.iter().map(|claim| (claim.node.clone(), claim.time)).collect()
    }
}
