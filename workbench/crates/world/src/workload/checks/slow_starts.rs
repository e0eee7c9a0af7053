//! Explains a run without a verdict whose nodes start more slowly than the faults kill them.

use std::io::{self, BufRead};

use serde::Serialize;

use crate::compact::IndexMap;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::record::history::History;
use crate::record::journal::{JournalLine, read_journal};
use crate::record::outages::{OutageKind, outages};
use crate::record::partitions::PartitionRecord;
use crate::text::counted;
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};

/// Restarted nodes were killed again before they had answered `init`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct SlowStarts {
    restarts: usize,
    killed_before_init_ok: usize,
    first: InitRequest,
}

#[derive(Debug, Serialize)]
struct InitRequest {
    node: String,
    /// The sender, which sends nothing else.
    client: String,
    sent: Time,
}

impl SlowStarts {
    /// Returns `None` unless at least a quarter of the restarts ended like that. A few are normal if kills are frequent.
    pub fn find(history: &History, journal: impl BufRead) -> io::Result<Option<SlowStarts>> {
        let mut kills = outages(history);
        kills.retain(|outage| outage.kind == OutageKind::Killed);
        let restarts = kills.iter().filter(|kill| kill.until.is_some()).count();
        if restarts == 0 {
            return Ok(None);
        }

        let mut unanswered: IndexMap<String, InitRequest> = IndexMap::default();
        let mut interrupted = vec![];
        read_journal(journal, |line| {
            if is_init(&line) {
                let (node, client) = (line.dest.into_owned(), line.src.into_owned());
                let request = InitRequest { node: node.clone(), client, sent: line.sent };
                interrupted.extend(unanswered.insert(node, request));
            } else if unanswered.get(&*line.src).is_some_and(|init| init.client == line.dest) {
                unanswered.swap_remove(&*line.src);
            }
        })?;
        let stays_down =
            |node: &str| kills.iter().any(|kill| kill.node == node && kill.until.is_none());
        interrupted.extend(unanswered.into_values().filter(|init| stays_down(&init.node)));

        let killed_before_init_ok = interrupted.len();
        if 4 * killed_before_init_ok < restarts {
            return Ok(None);
        }
        let first = interrupted.into_iter().min_by_key(|init| init.sent);
        Ok(first.map(|first| SlowStarts { restarts, killed_before_init_ok, first }))
    }
}

fn is_init(line: &JournalLine) -> bool {
    const INIT: &str = "\"init\"";
    // Searching the text is much faster than parsing it.
    line.body.get().contains(INIT)
        && Fields::of(line.body)
            .is_ok_and(|body| body.text("type") == Some(INIT) && body.text("node_ids").is_some())
}

impl Reason for SlowStarts {
    fn noun(&self) -> &'static str {
        "slow start"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let SlowStarts { restarts, killed_before_init_ok, first } = self;
        let InitRequest { node, sent, .. } = first;
        let mut paragraph = Paragraph::how("kills interrupted the nodes' start-up".into(), *sent);
        paragraph.line(format!(
            "after {killed_before_init_ok} of {}, the node was killed again before it had answered init",
            counted(*restarts, "restart")
        ));
        paragraph.line(format!("the first was {node}, which got init at {sent}"));
        paragraph.line(
            "faults don't wait for a node to start: raise --nemesis-interval, or make it start faster"
                .into(),
        );
        paragraph
    }

    fn focus(&self) -> Focus {
        let messages = FocusMessages::AskedAt(vec![(self.first.node.clone(), self.first.sent)]);
        Focus { words: "the first init that got no reply".into(), messages }
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }
}
