//! Reports the results of the lin-kv checker.

use std::io::{self, BufRead};

use super::check::LinKvResults;
use super::explain::explain;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::error_code::ErrorCode;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::text::{counted, listed};
use crate::workload::{Explanation, WorkloadResults};

impl LinKvResults {
    fn keys_that_are(&self, verdict: Verdict) -> Vec<i64> {
        let keys = self.keys.iter().filter(|(_, results)| results.verdict == verdict);
        keys.map(|(key, _)| *key).collect()
    }
}

impl WorkloadResults for LinKvResults {
    fn may_answer_with(&self, kind: &str, error: ErrorCode) -> bool {
        matches!(
            (kind, error),
            ("read" | "cas", ErrorCode::KeyDoesNotExist) | ("cas", ErrorCode::PreconditionFailed)
        )
    }

    fn verdict(&self) -> Verdict {
        Verdict::merge(self.keys.values().map(|key| key.verdict))
    }

    fn findings(&self) -> Vec<Finding> {
        let findings = [(Verdict::Invalid, "not-linearizable"), (Verdict::Unknown, "undecided")];
        let found =
            findings.into_iter().filter(|(verdict, _)| !self.keys_that_are(*verdict).is_empty());
        let missing_keys = self.has_only_missing_keys.then_some(Finding::MISSING_KEYS);
        found.map(|(_, name)| Finding(name)).chain(missing_keys).collect()
    }

    fn to_edn(&self) -> Edn {
        let keys = self.keys.iter().map(|(key, results)| {
            let timeline = Edn::map([("valid?", Edn::Bool(true))]);
            let parts = [
                ("linearizable", results.analysis.clone()),
                ("timeline", timeline),
                ("valid?", Edn::from(results.verdict)),
            ];
            (Edn::from(*key), Edn::map(parts))
        });
        let failures = self.keys_that_are(Verdict::Invalid).into_iter().map(Edn::from);
        Edn::map([
            ("valid?", Edn::from(self.verdict())),
            ("results", Edn::Map(keys.collect())),
            ("failures", Edn::Vector(failures.collect())),
        ])
    }

    fn success(&self, stats: &StatsResults) -> String {
        let operations = stats.total.count();
        let are = if operations == 1 { "is" } else { "are" };
        let (operations, keys) =
            (counted(operations, "operation"), counted(self.keys.len(), "key"));
        format!("The {operations} on {keys} {are} linearizable")
    }

    fn failure(&self) -> Option<String> {
        let keys = counted(self.keys.len(), "key");
        let broken = self.keys_that_are(Verdict::Invalid).len();
        let are = if broken == 1 { "is" } else { "are" };
        (broken > 0).then(|| format!("{broken} of {keys} {are} not linearizable"))
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let most = self.keys.values().map(|key| key.operations).max().unwrap_or(0);
        let mut rows = vec![(
            "Keys",
            format!("{}, with at most {} each", self.keys.len(), counted(most, "operation")),
        )];
        let broken = self.keys_that_are(Verdict::Invalid);
        if !broken.is_empty() {
            rows.push(("", format!("not linearizable: {}", listed(broken.iter()))));
        }
        let undecided = self.keys_that_are(Verdict::Unknown);
        if !undecided.is_empty() {
            let limit = self.max_steps;
            rows.push(("", format!(
                "undecided: {}. The search for a linearization stopped after {limit} steps: raise \
                 --max-search-steps",
                listed(undecided.iter())
            )));
        }
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let broken = self.keys_that_are(Verdict::Invalid);
        let count = broken.len();
        let explained = explain(&broken, self.max_steps, nodes, history);
        Ok(Explanation::new(explained, [("contradiction", count)]))
    }
}
