//! Reports the results of the set checks.

use std::collections::BTreeSet;
use std::io::{self, BufRead};

use super::check::ValuesResults;
use super::check::odd_reads::OddReads;
use super::check::set_full::{Outcome, SetFullResults, StaleElement};
use super::client::ValueOperation;
use super::explain;
use crate::checker::{Finding, Quantiles, StatsResults, Verdict};
use crate::compact::CollectCompact;
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{Event, History};
use crate::record::jepsen::{operation, value};
use crate::text::{ID, counted, cut, listed};
use crate::workload::explanation::abridged;
use crate::workload::{Explanation, Tile, WorkloadResults};

/// The keys of a quantile map: [`crate::checker::QUANTILE_POINTS`] as Maelstrom writes them.
const QUANTILE_KEYS: [Edn; 5] =
    [Edn::Int(0), Edn::Float(0.5), Edn::Float(0.95), Edn::Float(0.99), Edn::Int(1)];

/// A large cluster would otherwise fill the screen with a row for each node.
const MAX_ROWS: usize = 10;

/// Printed below a finding that would be tolerated without `--strict`.
const IS_INVALID: &str = "and that makes the run invalid (--strict)";

/// Printed below a finding that is normally tolerated, but not in a run where a node was killed or paused.
const HAS_NOT_RECOVERED: &str = "and after a kill or a pause, that makes the run invalid";

/// The results of the set checks, and the operation that added the values.
#[derive(Debug, Clone)]
pub struct CheckedValues {
    pub operation: ValueOperation,
    pub values: ValuesResults,
}

impl WorkloadResults for CheckedValues {
    fn verdict(&self) -> Verdict {
        self.values.verdict()
    }

    fn findings(&self) -> Vec<Finding> {
        let ValuesResults { set_full, incomplete, unread, odd_reads, .. } = &self.values;
        let all = [
            (Finding::ODD_READS, self.has_mistyped_values()),
            (Finding::LOST, set_full.lost_latencies.is_some()),
            (Finding::INCOMPLETE, !incomplete.is_empty()),
            (Finding("failed-final-reads"), !unread.is_empty()),
            (Finding::ODD_READS, !odd_reads.is_empty() && !self.has_mistyped_values()),
        ];
        all.into_iter().filter(|(_, found)| *found).map(|(finding, _)| finding).collect()
    }

    fn values(&self) -> Option<&ValuesResults> {
        Some(&self.values)
    }

    fn operation(&self) -> Option<ValueOperation> {
        Some(self.operation)
    }

    fn to_edn(&self) -> Edn {
        set_full(&self.values.set_full)
    }

    /// Adds two entries. `:incomplete` maps each node to the acknowledged values that are missing from its final read.
    /// `:odd-reads` maps each node to the duplicate, mistyped and made-up values that it returned.
    fn more_edn(&self) -> Vec<(&'static str, Edn)> {
        let ValuesResults { incomplete, odd_reads, .. } = &self.values;
        let incomplete = incomplete
            .iter()
            .map(|(node, missing)| (Edn::from(node.as_str()), Edn::list(missing.iter().copied())));
        let odd_reads =
            odd_reads.iter().map(|(node, odd)| (Edn::from(node.as_str()), odd_edn(odd)));
        let all: [(_, Vec<_>); 2] =
            [("incomplete", incomplete.collect()), ("odd-reads", odd_reads.collect())];
        let some = all.into_iter().filter(|(_, nodes)| !nodes.is_empty());
        some.map(|(key, nodes)| (key, Edn::Map(nodes))).collect()
    }

    fn success(&self, _stats: &StatsResults) -> String {
        let set_full = &self.values.set_full;
        match (set_full.with(Outcome::Stable).len(), set_full.elements.len()) {
            (1, 1) => "The only value was eventually read".to_owned(),
            (stable, all) if stable == all => format!("All {all} values were eventually read"),
            (stable, all) => {
                format!("{stable} of {} eventually read, and none lost", counted(all, "value"))
            }
        }
    }

    fn failure(&self) -> Option<String> {
        let lost = self.values.set_full.with(Outcome::Lost).len();
        let values = counted(self.values.set_full.elements.len(), "value");
        let were = if lost == 1 { "was" } else { "were" };
        match &self.values.unread[..] {
            _ if lost > 0 => Some(format!("{lost} of {values} {were} lost")),
            [] => None,
            unread => Some(format!("The final read failed on {}", listed(unread.iter()))),
        }
    }

    fn tiles(&self) -> Vec<Tile> {
        let set_full = &self.values.set_full;
        let [stable, lost] = [Outcome::Stable, Outcome::Lost].map(|o| set_full.with(o).len());
        let stale = set_full.stale().len();
        let words = format!("{stable} stable ({stale} of them stale), {lost} lost");
        let number = set_full.elements.len().to_string();
        let values = Tile { label: "Values", number, words };
        let latency = set_full.stable_latencies.map(|[_, median, .., worst]| Tile {
            label: "Stable latency, p50",
            number: format!("{median} ms"),
            words: format!("max {worst}\u{a0}ms"),
        });
        [values].into_iter().chain(latency).collect()
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let mut rows = set_full_rows(&self.values.set_full);
        rows.extend(self.incomplete_rows());
        let index = if self.has_mistyped_values() { 1 } else { rows.len() };
        rows.splice(index..index, self.odd_reads_rows());
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        explain::explain(nodes, history, self.operation.f, &self.values, journal)
    }
}

fn set_full_rows(results: &SetFullResults) -> Vec<(&'static str, String)> {
    let values = results.elements.len();
    let stable = results.with(Outcome::Stable).len();
    let stale = results.stale().len();
    let lost = results.with(Outcome::Lost);
    let never_read = results.with(Outcome::NeverRead).len();
    let counts = format!(
        "{values}: {stable} stable ({stale} of them stale), {} lost, {never_read} never read",
        lost.len()
    );
    let mut rows = vec![("Values", counts)];
    if !lost.is_empty() {
        rows.push(("Lost", listed(lost.into_iter())));
    }
    if let Some([_, median, p95, _, max]) = results.stable_latencies {
        rows.push(("Stable latency", format!("p50 {median} ms, p95 {p95} ms, max {max} ms")));
    }
    rows
}

impl CheckedValues {
    /// Whether a read returned a value with the wrong type, such as `"7"` for 7. The report shows this problem first,
    /// because it explains why 7 counts as missing.
    fn has_mistyped_values(&self) -> bool {
        self.values.odd_reads.iter().any(|(_, odd)| !odd.mistyped.is_empty())
    }

    fn incomplete_rows(&self) -> Vec<(&'static str, String)> {
        let ValuesResults { set_full, incomplete, strict, had_outages, unread, .. } = &self.values;
        let missing = incomplete.iter().map(|(node, values)| {
            let (count, values) = (counted(values.len(), "value"), listed(values.iter()));
            format!("{node}'s final read is missing {count}: {values}")
        });
        let is_lost = set_full.verdict == Verdict::Invalid;
        let unread = unread.iter().map(|node| format!("{node}'s final read failed"));
        let mut rows = abridged(missing, MAX_ROWS, "more node");
        rows.extend(self.why_fewer_are_lost());
        rows.extend(abridged(unread, MAX_ROWS, "more node"));
        if !is_lost && !rows.is_empty() {
            let so =
                if *had_outages { Some(HAS_NOT_RECOVERED) } else { strict.then_some(IS_INVALID) };
            rows.extend(so.map(str::to_owned));
        }
        labelled("Incomplete", rows)
    }

    fn why_fewer_are_lost(&self) -> Option<String> {
        let lost = self.values.set_full.with(Outcome::Lost);
        let missing = self.values.incomplete.iter().flat_map(|(_, values)| values);
        let missing: BTreeSet<&usize> = missing.chain(&lost).collect_compact();
        let (missing, lost) = (missing.len(), lost.len());
        (0 < lost && lost < missing).then(|| {
            format!(
                "{missing} values are missing from some node; Maelstrom counts as lost only the {lost} missing \
                 from the run's last read"
            )
        })
    }

    fn odd_reads_rows(&self) -> Vec<(&'static str, String)> {
        let done = self.operation.done;
        let remarks = self.values.odd_reads.iter().flat_map(|(node, odd)| {
            let (premature, unknown) =
                odd.premature_and_unknown(self.values.set_full.elements.len());
            let repeated = odd.repeated.iter().map(JsonValue::of).collect();
            let remarks = [
                ("values that are not integers".to_owned(), odd.mistyped.clone()),
                (format!("values before they were {done}"), premature),
                (format!("values that were never {done}"), unknown),
                ("duplicates in one read".to_owned(), repeated),
            ];
            let remarks = remarks.into_iter().filter(|(_, values)| !values.is_empty());
            remarks.map(move |(what, values)| {
                format!(
                    "{node} returned {what}: {}",
                    listed(values.iter().map(|value| cut(value, ID)))
                )
            })
        });
        let mut rows = abridged(remarks, MAX_ROWS, "more line");
        if self.values.strict && self.values.has_made_up_values() {
            rows.push(IS_INVALID.to_owned());
        }
        labelled("Odd reads", rows)
    }
}

fn labelled(label: &'static str, rows: Vec<String>) -> Vec<(&'static str, String)> {
    let rows = rows.into_iter().enumerate();
    rows.map(|(index, words)| (if index == 0 { label } else { "" }, words)).collect()
}

/// Formats the results of `set-full`, Jepsen's set checker. The keys are in the same order as in Maelstrom's output.
fn set_full(results: &SetFullResults) -> Edn {
    let stable = results.with(Outcome::Stable);
    let lost = results.with(Outcome::Lost);
    let never_read = results.with(Outcome::NeverRead);
    let stale = results.stale();
    let worst_stale = results.worst_stale.iter().map(stale_element);
    let latencies = |key, latencies: &Option<Quantiles>| {
        latencies.as_ref().map(|latencies| (key, quantiles(latencies)))
    };
    let entries = [
        ("worst-stale", Edn::list(worst_stale)),
        ("duplicated-count", Edn::Int(0)),
        ("valid?", Edn::from(results.verdict)),
        ("lost-count", Edn::from(lost.len())),
        ("lost", Edn::list(lost)),
        ("stable-count", Edn::from(stable.len())),
        ("stale-count", Edn::from(stale.len())),
        ("stale", Edn::list(stale)),
        ("never-read-count", Edn::from(never_read.len())),
    ];
    Edn::map(entries)
        .with(latencies("stable-latencies", &results.stable_latencies))
        .with([("attempt-count", Edn::from(results.elements.len()))])
        .with(latencies("lost-latencies", &results.lost_latencies))
        .with([("never-read", Edn::list(never_read)), ("duplicated", Edn::Map(vec![]))])
}

fn quantiles(latencies: &Quantiles) -> Edn {
    let latencies = latencies.iter().map(|&latency| Edn::from(latency));
    Edn::Map(QUANTILE_KEYS.into_iter().zip(latencies).collect())
}

/// Formats an event for the set-full results. In those results, every write is called `:add`, even a `broadcast`.
fn set_full_operation(event: &Event) -> Edn {
    let f = if event.f == "read" { "read" } else { "add" };
    operation(&Event { f, ..event.clone() }, value(event))
}

fn stale_element(stale: &StaleElement) -> Edn {
    Edn::map([
        ("element", Edn::from(stale.value)),
        ("outcome", Edn::keyword("stable")),
        ("stable-latency", Edn::from(stale.latency)),
        ("lost-latency", Edn::Nil),
        ("known", set_full_operation(&stale.known)),
        ("last-absent", set_full_operation(&stale.last_absent)),
    ])
}

fn odd_edn(odd: &OddReads) -> Edn {
    let repeated: Vec<Edn> = odd.repeated.iter().map(|value| Edn::from(*value)).collect();
    let entries = [
        ("repeated", repeated),
        ("mistyped", odd.mistyped.iter().map(Edn::from).collect()),
        ("never-broadcast", odd.never_issued.iter().map(Edn::from).collect()),
    ];
    let some = entries.into_iter().filter(|(_, values)| !values.is_empty());
    Edn::map(some.map(|(key, values)| (key, Edn::List(values))))
}
