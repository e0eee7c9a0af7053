//! Checks `--max-disk-overhead`: disk usage may grow with the clients' data, but not with the number of operations.
//!
//! Disks are measured after the faults, while the cluster is idle. Measuring earlier would be unfair: during a
//! partition, even a correct leader collects log entries that it can't compact. The clients' data is measured as
//! compact JSON. A node may use a larger encoding, so only bytes beyond twice that size count as overhead:
//!
//! ```text
//! data {"0":[1,2,3],"1":[1]}   21 bytes
//! disk                        500 bytes, so the overhead is 500 - 2 * 21 = 458 bytes
//! ```

use std::io::{self, BufRead};

use serde::Serialize;

use super::{Check, EMPTY_DISKS, Priority, limit_edn};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{History, Kind, Recorded};
use crate::record::partitions::PartitionRecord;
use crate::record::steady_state::DiskSizes;
use crate::text::{ID, counted, cut, listed};
use crate::time::Time;
use crate::workload::explanation::{Explanation, Focus, FocusMessages, Paragraph, Reason};

/// The result of the check. It describes the largest disk that was measured. All sizes are in bytes.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct DiskOverhead {
    at: Time,
    node: String,
    size: u64,
    data: u64,
    limit: u64,
    #[serde(skip)]
    overhead: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    largest_parts: Vec<(String, u64)>,
    /// How many operations had succeeded before the measurement.
    operations: usize,
    /// The node and the time of the last request before the measurement.
    #[serde(skip)]
    last_request: Option<(String, Time)>,
}

impl DiskOverhead {
    /// Runs the check. Returns `None` if the run didn't measure its disks.
    pub fn check(history: &History, nodes: &NodeNames) -> Option<DiskOverhead> {
        let Recorded { time: at, value: sizes, .. } = history.recorded::<DiskSizes>()?;
        let (node, size) = sizes.largest().map(|(node, size)| (node.clone(), *size))?;
        let overhead = sizes.overhead();
        let DiskSizes { data, max_overhead: limit, largest_parts, .. } = sizes.clone();
        let earlier = || history.pairs().filter(|(_, invoked, _)| invoked.time < at);
        let operations =
            earlier().filter(|(.., end)| end.is_some_and(|end| end.kind == Kind::Ok)).count();
        let last_request = earlier()
            .last()
            .map(|(operation, invoked, _)| (nodes[operation.node].to_owned(), invoked.time));
        Some(DiskOverhead {
            at,
            node,
            size,
            data,
            limit,
            overhead,
            largest_parts,
            operations,
            last_request,
        })
    }
}

impl Check for DiskOverhead {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        let DiskOverhead { node, size, data, .. } = self;
        if self.overhead <= self.limit {
            return None;
        }
        let line = format!("The disk of {node} holds {size} bytes for {data} bytes of data");
        Some((Finding::DISK_OVERHEAD, line))
    }

    fn row(&self) -> (&'static str, String) {
        let DiskOverhead { node, size, limit, .. } = self;
        let text = match size {
            0 => EMPTY_DISKS.to_owned(),
            _ => format!("{} of the {size} bytes at {node}, at most {limit}", self.overhead),
        };
        ("Disk overhead", text)
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        Some(("disk-overhead", limit_edn(self.limit, self.overhead)))
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new([self.clone()], []))
    }
}

impl Reason for DiskOverhead {
    fn noun(&self) -> &'static str {
        "oversized disk"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let DiskOverhead { at, node, size, data, limit, operations, .. } = self;
        let mut paragraph = Paragraph::why(format!("the disk of {node} is too large"), *at);
        let operations = counted(*operations, "successful operation");
        paragraph.line(format!(
            "at {at}, after {operations} and a second without requests, it held {size} bytes"
        ));
        paragraph.line(format!("the clients' data takes at most {data} bytes as JSON"));
        paragraph.line(format!(
            "a disk may hold twice the data and {limit} bytes of overhead, such as a log, but this one has {}",
            self.overhead
        ));
        if !self.largest_parts.is_empty() {
            let part = |(name, bytes): &(String, u64)| {
                format!("{} ({})", cut(name, ID), counted(*bytes, "byte"))
            };
            paragraph.line(format!(
                "its largest parts: {}",
                listed(self.largest_parts.iter().map(part))
            ));
        }
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = "the last request before the disks were measured".to_owned();
        Focus {
            words,
            messages: FocusMessages::AskedAt(self.last_request.iter().cloned().collect()),
        }
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }
}
