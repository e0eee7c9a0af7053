//! With `--strict`, a malformed reply makes a run invalid, even if its request was allowed to fail.
//!
//! Maelstrom treats such a reply like a timeout. So a server whose followers answer `txn` with `forward_ok` would pass
//! every challenge in which only the leader has to succeed.

use std::io::{self, BufRead};

use super::{Check, Priority, failures};
use crate::checker::unreachable::failed_operations;
use crate::checker::{Exception, Finding};
use crate::names::NodeNames;
use crate::record::classification::Purpose;
use crate::record::history::{Failure, History};
use crate::workload::Explanation;

/// The most frequent kind of malformed reply in a run.
#[derive(Debug)]
pub struct MalformedReplies(pub Exception);

impl MalformedReplies {
    fn summary(&self) -> String {
        let Exception { node, f, message, .. } = &self.0;
        format!("the reply of {node} to {f} is malformed: {message}")
    }
}

impl Check for MalformedReplies {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        Some((Finding::MALFORMED_REPLIES, self.summary()))
    }

    fn row(&self) -> (&'static str, String) {
        ("Strict", "a malformed reply makes the run invalid (--strict)".to_owned())
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let mut failed: Vec<_> = failed_operations(history, nodes, Purpose::ALL).collect();
        failed.retain(|failed| matches!(failed.failure, Failure::Malformed { .. }));
        let malformed: Vec<_> = failed.iter().collect();
        Ok(Explanation::new(failures::explain(&malformed, nodes, history, journal)?, []))
    }
}
