//! Finds *false errors*: error replies that the history contradicts, such as `key-does-not-exist` for a key that
//! had already been written. As in Maelstrom, such errors don't affect the verdict, unless `--strict` is on.

use std::io::{self, BufRead};

use serde::Serialize;

use super::check::key_history::{KeyHistories, KeyOperation};
use super::check::{LinKvResults, errors};
use super::explain::ShownOperation;
use crate::checker::{Finding, Verdict};
use crate::error_code::ErrorCode;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::partitions::PartitionRecord;
use crate::text::counted;
use crate::workload::checks::{Check, Priority};
use crate::workload::explanation::{Cited, Focus, FocusMessages, Paragraph, Reason};
use crate::workload::imported::Notation;
use crate::workload::{CheckedWorkload, Explanation, Input};

pub(super) fn add(results: LinKvResults, keys: &KeyHistories, input: &Input) -> CheckedWorkload {
    // Skip keys that aren't linearizable. A false error on such a key is only a symptom of that violation.
    let keys = keys.iter().filter(|(key, _)| results.keys[*key].verdict != Verdict::Invalid);
    let mut errors = vec![];
    for (key, operations) in keys {
        let show = |operation: &KeyOperation| {
            ShownOperation::new(operation, input.nodes, &Notation::default())
        };
        errors.extend(errors::judge(operations).filter_map(|(failed, proof)| {
            let code = failed.completion?.failure.as_ref()?.code()?;
            Some(FalseError { key: *key, code, proof: show(proof?), failed: show(failed) })
        }));
    }
    let check = (!errors.is_empty()).then_some(FalseErrors { errors, is_strict: input.strict });
    CheckedWorkload::new(results).with(check)
}

#[derive(Debug)]
struct FalseErrors {
    errors: Vec<FalseError>,
    is_strict: bool,
}

impl FalseErrors {
    fn summary(&self) -> String {
        let errors = counted(self.errors.len(), "error");
        format!("{errors} that the history contradicts (not checked by Maelstrom)")
    }
}

impl Check for FalseErrors {
    fn priority(&self) -> Priority {
        if self.is_strict { Priority::AfterSafety } else { Priority::Warning }
    }

    fn problem(&self) -> Option<(Finding, String)> {
        Some((Finding("false-errors"), self.summary()))
    }

    fn row(&self) -> (&'static str, String) {
        (if self.is_strict { "False errors" } else { "Warning" }, self.summary())
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new(self.errors.iter().cloned(), [("false error", self.errors.len())]))
    }
}

/// An operation that got a false error (`failed`), and an earlier operation that disproves the error (`proof`).
#[derive(Debug, Clone, Serialize)]
struct FalseError {
    key: i64,
    #[serde(skip)]
    code: ErrorCode,
    proof: ShownOperation,
    failed: ShownOperation,
}

impl Reason for FalseError {
    fn noun(&self) -> &'static str {
        "false error"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let FalseError { key, code, proof, failed } = self;
        let error = failed.failure.as_deref().unwrap_or_default();
        let statement = format!("{error} for key {key} is false");
        let mut paragraph = Paragraph::why(statement, failed.asked);
        paragraph.heading += " (not checked by Maelstrom)";
        let (fact, meaning) = match code {
            ErrorCode::KeyDoesNotExist => ("so the key exists", "key-does-not-exist"),
            _ => ("and no other value can have been written since", "precondition-failed"),
        };
        paragraph.line(format!("{} succeeded, {fact}", proof.with_times()));
        paragraph.line(format!("yet {} got {error} ({meaning})", failed.with_times()));
        paragraph
    }

    fn focus(&self) -> Focus {
        let replies = [&self.proof, &self.failed].into_iter().filter_map(ShownOperation::reply);
        let words = format!("what nodes returned for key {}", self.key);
        Focus { words, messages: FocusMessages::Answers(replies.collect()) }
    }

    fn cited(&self) -> Vec<Cited> {
        vec![Cited::Operation(self.proof.invoked), Cited::Operation(self.failed.invoked)]
    }
}
