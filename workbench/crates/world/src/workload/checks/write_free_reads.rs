//! Checks `--write-free-reads`: a read must not make nodes write to their disks.
//!
//! The check sends one read at a time to an idle cluster. If reads go through a durable log, each read causes a write.
//! A correct node can still write at any time, for example during an election. So the check tolerates some writes: it
//! passes if at most half of the successful reads are followed by a write.
//!
//! Counting disk writes per operation would be unreliable, because elections add writes and batching merges them.

use std::io::{self, BufRead};

use serde::Serialize;

use super::{Check, EMPTY_DISKS, Priority};
use crate::checker::Finding;
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::record::partitions::PartitionRecord;
use crate::record::steady_state::DiskWrites;
use crate::text::{counted, joined};
use crate::time::Time;
use crate::workload::explanation::{Explanation, Focus, FocusMessages, Paragraph, Reason};

/// The results of the check: each read, and the disk writes that followed it.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct WriteFreeReads {
    reads: Vec<ProbedRead>,
    #[serde(skip)]
    are_disks_used: bool,
}

#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
struct ProbedRead {
    node: String,
    at: Time,
    is_ok: bool,
    /// The nodes that wrote to their disks between this read and the next.
    writers: Vec<String>,
}

impl WriteFreeReads {
    /// Evaluates the reads. Returns `None` if the run didn't record its disk writes.
    pub fn check(history: &History, nodes: &NodeNames) -> Option<WriteFreeReads> {
        let DiskWrites { reads, are_disks_used } = history.measured::<DiskWrites>()?.clone();
        let mut probed = vec![];
        for (index, writers) in reads {
            let Some((operation, invoked, completed)) = history.pairs().nth(index) else {
                continue;
            };
            probed.push(ProbedRead {
                node: nodes[operation.node].to_owned(),
                at: invoked.time,
                is_ok: completed.is_some_and(|event| event.kind == Kind::Ok),
                writers,
            });
        }
        Some(WriteFreeReads { reads: probed, are_disks_used })
    }

    fn successes(&self) -> usize {
        self.reads.iter().filter(|read| read.is_ok).count()
    }

    fn with_writes(&self) -> impl Iterator<Item = &ProbedRead> {
        self.reads.iter().filter(|read| read.is_ok && !read.writers.is_empty())
    }

    fn is_valid(&self) -> bool {
        self.successes() > 0 && 2 * self.with_writes().count() <= self.successes()
    }

    /// Summarises the results: `12 of 12 reads came with a disk write`.
    fn summary(&self) -> String {
        match self.successes() {
            0 => format!("0 of {} succeeded in an idle cluster", counted(self.reads.len(), "read")),
            all => format!(
                "{} of {} came with a disk write",
                self.with_writes().count(),
                counted(all, "read")
            ),
        }
    }
}

impl Check for WriteFreeReads {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        if self.is_valid() {
            return None;
        }
        let finding =
            if self.successes() == 0 { Finding::NO_PROGRESS } else { Finding::WRITES_ON_READ };
        Some((finding, self.summary()))
    }

    fn row(&self) -> (&'static str, String) {
        let text = match self.successes() {
            0 => self.summary(),
            _ if !self.are_disks_used => EMPTY_DISKS.to_owned(),
            all => format!("{}, at most {}", self.summary(), all / 2),
        };
        ("Idle reads", text)
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        let results = Edn::map([
            ("valid?", Edn::Bool(self.is_valid())),
            ("ok-count", self.successes().into()),
            ("with-writes-count", self.with_writes().count().into()),
        ]);
        Some(("write-free-reads", results))
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new([self.clone()], []))
    }
}

impl Reason for WriteFreeReads {
    fn noun(&self) -> &'static str {
        "failed check of reads"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let from = self.reads.first().map_or(Time::ZERO, |read| read.at);
        let mut paragraph = Paragraph::why(self.summary(), from);
        let reads = counted(self.reads.len(), "read");
        paragraph.line(format!(
            "from {from} on, the majority got {reads}, one at a time, and no other request"
        ));
        paragraph.line(match self.with_writes().next() {
            Some(ProbedRead { node, at, writers, .. }) => {
                format!(
                    "after the read at {node} at {at}, {} wrote to disk",
                    joined(writers.iter(), "and")
                )
            }
            None => {
                "none succeeded, although the majority had passed the liveness check".to_owned()
            }
        });
        if self.successes() > 0 {
            paragraph.line(
                "a read changes nothing, so at least half of them must not come with a write"
                    .to_owned(),
            );
        }
        paragraph
    }

    fn focus(&self) -> Focus {
        let read = self.with_writes().next().or(self.reads.first());
        let requests = read.map(|read| (read.node.clone(), read.at)).into_iter().collect();
        Focus {
            words: "a read in the idle cluster".to_owned(),
            messages: FocusMessages::AskedAt(requests),
        }
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }
}
