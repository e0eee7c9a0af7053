//! Reports the results of the Kafka checker.

use std::io::{self, BufRead};

use super::check::anomaly::{is_root, noun};
use super::check::{KafkaResults, MORE_SHOWN};
use super::explain::explain;
use super::message::LogMessage;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::text::{counted, joined, listed, natural_order};
use crate::workload::causes::service_requests;
use crate::workload::{Explanation, Tile, WorkloadResults};

impl KafkaResults {
    /// The number of anomalies of each type, with root causes first.
    fn ranked(&self) -> impl Iterator<Item = (&'static str, usize)> {
        let mut counts: Vec<_> = self.counts.iter().map(|(name, count)| (*name, *count)).collect();
        counts.sort_by_key(|(name, _)| !is_root(name));
        counts.into_iter()
    }

    /// Formats the counts: `1 aborted read (G1a), 12 poll-skip, 2 unseen`.
    fn describe_anomalies(&self) -> String {
        let counts = self.ranked().map(|(name, count)| match name.starts_with('G') {
            true => format!("{} ({name})", counted(count, noun(name))),
            false => format!("{count} {name}"),
        });
        listed(counts)
    }

    fn describe_messages(&self) -> String {
        format!("{} in {}", counted(self.acknowledged, "message"), counted(self.keys, "log"))
    }
}

impl WorkloadResults for KafkaResults {
    fn verdict(&self) -> Verdict {
        let complete = Verdict::from_bool(!self.strict || self.incomplete.is_empty());
        Verdict::merge([self.verdict, complete])
    }

    fn findings(&self) -> Vec<Finding> {
        let anomalies = self.ranked().map(|(name, _)| Finding(name));
        let incomplete = (!self.incomplete.is_empty()).then_some(Finding::INCOMPLETE);
        anomalies.chain(incomplete).collect()
    }

    fn to_edn(&self) -> Edn {
        let types = || Edn::list(self.counts.keys().map(|name| Edn::keyword(name)));
        let lag = self.lag.as_ref().map_or_else(
            || Edn::map([("time", Edn::from(0_u64)), ("lag", Edn::from(0_u64))]),
            Edn::from,
        );
        let fields = [
            ("valid?", Edn::from(self.verdict)),
            ("worst-realtime-lag", lag),
            ("bad-error-types", types()),
            ("error-types", types()),
            ("info-txn-causes", Edn::List(self.causes.clone())),
        ];
        Edn::map(fields.into_iter().chain(self.worst.iter().cloned()))
    }

    fn logs(&self) -> usize {
        self.keys
    }

    /// Adds the entry `:incomplete`. For each node, it lists acknowledged messages that the node never returned.
    fn more_edn(&self) -> Vec<(&'static str, Edn)> {
        let of_key = |(key, messages): (&String, &Vec<LogMessage>)| {
            (Edn::from(key.as_str()), Edn::list(messages.iter().take(MORE_SHOWN)))
        };
        let nodes = self.incomplete.iter().map(|(node, keys)| {
            (Edn::from(node.as_str()), Edn::Map(keys.iter().map(of_key).collect()))
        });
        let nodes: Vec<(Edn, Edn)> = nodes.collect();
        if nodes.is_empty() { vec![] } else { vec![("incomplete", Edn::Map(nodes))] }
    }

    fn success(&self, _stats: &StatsResults) -> String {
        format!("{}, and every message was read", self.describe_messages())
    }

    fn failure(&self) -> Option<String> {
        if self.counts.is_empty() {
            let is_invalid = self.verdict() == Verdict::Invalid;
            return is_invalid.then(|| {
                "Some nodes never returned messages that other nodes returned".to_owned()
            });
        }
        let counts = self.ranked().map(|(name, count)| counted(count, noun(name)));
        Some(format!("The logs have {}", joined(counts, "and")))
    }

    fn tiles(&self) -> Vec<Tile> {
        let words = format!("acknowledged, in {}", counted(self.keys, "log"));
        vec![Tile { label: "Logged messages", number: self.acknowledged.to_string(), words }]
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let mut rows = vec![("Logs", format!("{} acknowledged", self.describe_messages()))];
        if !self.counts.is_empty() {
            rows.push(("Anomalies", self.describe_anomalies()));
        }
        if !self.incomplete.is_empty() {
            let mut nodes: Vec<_> = self.incomplete.iter().collect();
            nodes.sort_by_key(|(node, _)| natural_order(node));
            let nodes = nodes.into_iter().map(|(node, keys)| {
                format!(
                    "{node} never returned {}",
                    counted(keys.values().map(Vec::len).sum::<usize>(), "message")
                )
            });
            let so = if self.strict { ", and that makes the run invalid (--strict)" } else { "" };
            rows.push(("Incomplete", joined(nodes, "and") + so));
        }
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        if self.counts.is_empty() && self.incomplete.is_empty() {
            return Ok(Explanation::default());
        }
        Ok(explain(nodes, history, service_requests::read(nodes, journal, &mut |_| {})?))
    }
}
