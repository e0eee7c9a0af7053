//! What there is to say of transactions that were checked.

use std::io::{self, BufRead};
use std::sync::OnceLock;
use std::time::Duration;

use super::analysis::{Analysis, Contradiction, Objects, analyse};
use super::anomaly::{Anomaly, CycleKind};
use super::endings;
use super::evidence::{Evidence, Writer};
use super::judgement::{Judgement, judge, order};
use super::levels::Levels;
use super::model::Model;
use super::replication::{self, Replication};
use super::teller::Teller;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::text::{ID, counted, cut, joined, listed};
use crate::workload::{Explanation, Input, Tile, WorkloadResults};

/// How many entries of each anomaly are in `results.edn`.
const MAX_ENTRIES: usize = 32;

/// What the check of transactions found.
#[derive(Debug)]
pub struct TransactionResults {
    objects: Objects,
    models: Vec<Model>,
    analysis: Analysis,
    judgement: Judgement,
    /// Looked for when somebody wants to know.
    levels: OnceLock<Levels>,
    /// What the final reads returned, in words, if there were any.
    final_reads: Option<String>,
    /// For how long a node could have known of a write at most, and still returned null.
    staleness: Duration,
    /// Who never showed whose writes, by name.
    never_shown: Vec<(String, String)>,
    /// `:anomalies` in `results.edn`.
    entries: Edn,
}

/// Checks the transactions of a run.
pub fn check(objects: Objects, input: &Input) -> TransactionResults {
    let models = input.options.consistency_models();
    let mut analysis = analyse(input.history, objects, order(&models));
    let max_staleness = input.options.max_staleness.map(Duration::from_millis);
    let Replication { anomalies, staleness, never_shown } =
        replication::check(input.history, &analysis.transactions, objects, max_staleness);
    let endings =
        endings::check(input.history, &analysis.transactions, objects, input.nodes.count());
    let final_reads = (endings.read + endings.unread > 0).then(|| endings.to_string());
    for (anomaly, evidence) in anomalies.into_iter().chain(endings.anomalies) {
        if !evidence.is_empty() {
            analysis.anomalies.entry(anomaly).or_default().extend(evidence);
        }
    }
    if analysis.anomalies.contains_key(&Anomaly::Cycle(CycleKind::Writes, None)) {
        analysis.anomalies.remove(&Anomaly::CycleExists(CycleKind::Writes, None));
    }
    let judgement = judge(&analysis, objects, &models, input.strict);
    let (nodes, history, transactions) = (input.nodes, input.history, &analysis.transactions);
    let writer = Writer { nodes, history, transactions, objects };
    let entries = judgement.reported.iter().map(|anomaly| {
        let evidence = &analysis.anomalies[anomaly];
        let entries =
            evidence.iter().take(MAX_ENTRIES).map(|evidence| writer.write(*anomaly, evidence));
        (
            anomaly.name(),
            if *anomaly == Anomaly::EmptyGraph { Edn::Bool(true) } else { Edn::list(entries) },
        )
    });
    let entries = Edn::map(entries);
    let name = |node: usize| nodes[node].to_owned();
    let never_shown = never_shown.into_iter().map(|(writer, reader)| (name(writer), name(reader)));
    let never_shown = never_shown.collect();
    TransactionResults {
        objects,
        models,
        analysis,
        judgement,
        levels: OnceLock::new(),
        final_reads,
        staleness,
        never_shown,
        entries,
    }
}

impl TransactionResults {
    /// How often each anomaly was found that made the verdict so: `3 aborted reads (G1a)`. First those that a model
    /// forbids, then those that only the flags do.
    fn reported(&self) -> [String; 2] {
        let reported = &self.judgement.reported;
        // That there was little to judge says nothing more where something was found.
        let says_more =
            |anomaly: &&Anomaly| **anomaly != Anomaly::EmptyGraph || reported.len() == 1;
        let reported = reported.iter().filter(says_more);
        let (by_flags, by_models): (Vec<Anomaly>, Vec<Anomaly>) =
            reported.partition(|anomaly| anomaly.is_only_of_flags());
        [by_models, by_flags].map(|anomalies| {
            listed(anomalies.into_iter().map(|anomaly| {
                let count = self.analysis.anomalies[&anomaly].len();
                format!("{} ({})", counted(count, anomaly.noun()), anomaly.name())
            }))
        })
    }

    fn levels(&self) -> &Levels {
        self.levels.get_or_init(|| Levels::of(&self.analysis, self.objects, &self.models))
    }

    /// What there is to say of the models, if nothing was found that they forbid.
    fn kept(&self) -> &'static str {
        let levels = self.levels();
        if self.models.iter().any(|model| levels.is_unexplained(*model)) {
            return "no order of the transactions explains what they read, which Maelstrom does not notice";
        }
        "nothing found that is forbidden"
    }

    /// Why there is no verdict.
    fn contradiction(&self) -> Option<String> {
        let known = &self.analysis.transactions.known;
        let value = |value: usize| cut(&known.values[value].name, ID);
        let key = |key: usize| cut(&known.keys[key].name, ID);
        Some(match self.analysis.contradiction? {
            Contradiction::WrittenTwice { value: twice, .. } => {
                let key = key(known.values[twice].key);
                format!("two transactions say that they wrote {} to key {key}", value(twice))
            }
            Contradiction::NeverAppended { element } => {
                let key = key(known.values[element].key);
                format!(
                    "the list of key {key} has {}, which no reply says was appended",
                    value(element)
                )
            }
            Contradiction::OddKey { key: odd } => {
                format!("a reply names the key {}, and all keys are whole numbers", key(odd))
            }
        })
    }

    fn models(&self) -> String {
        joined(self.models.iter().map(|model| model.name()), "and")
    }
}

/// Models in the order of their names, as Elle calls them.
fn names<'a>(models: impl IntoIterator<Item = &'a Model>) -> Edn {
    let name = |model: &Model| match model {
        Model::StrictSerializable => "strong-serializable".to_owned(),
        other => other.name(),
    };
    let mut names: Vec<String> = models.into_iter().map(name).collect();
    names.sort_unstable();
    Edn::Set(names.iter().map(|name| Edn::keyword(name)).collect())
}

impl WorkloadResults for TransactionResults {
    fn verdict(&self) -> Verdict {
        self.judgement.verdict
    }

    fn findings(&self) -> Vec<Finding> {
        let own = [Anomaly::AlteredReply, Anomaly::UnwrittenValue].into_iter();
        let own = own.filter(|anomaly| self.analysis.anomalies.contains_key(anomaly));
        let reported = &self.judgement.reported;
        let own = own.filter(|anomaly| !reported.contains(anomaly));
        let names = reported.iter().copied().chain(own).map(Anomaly::name);
        let others = [
            ("contradiction", self.analysis.contradiction.is_some()),
            ("never-shown", !self.never_shown.is_empty()),
        ];
        let others = others.into_iter().filter(|(_, found)| *found).map(|(name, _)| name);
        names.chain(others).map(Finding).collect()
    }

    fn to_edn(&self) -> Edn {
        let verdict = Edn::map([("valid?", Edn::from(self.verdict()))]);
        if let Some(contradiction) = self.contradiction() {
            return verdict.with([("error", Edn::from(&*contradiction))]);
        }
        if self.judgement.reported.is_empty() {
            return match self.objects {
                Objects::Lists => verdict,
                Objects::Registers => {
                    verdict.with([("anomaly-types", Edn::List(vec![])), ("anomalies", Edn::Nil)])
                }
            };
        }
        let mut types: Vec<&str> =
            self.judgement.reported.iter().map(|anomaly| anomaly.name()).collect();
        types.sort_unstable();
        verdict.with([
            ("anomaly-types", Edn::list(types.into_iter().map(Edn::keyword))),
            ("anomalies", self.entries.clone()),
            ("not", names(&self.judgement.ruled_out)),
            ("also-not", names(&self.judgement.also_ruled_out)),
        ])
    }

    fn more_edn(&self) -> Vec<(&'static str, Edn)> {
        let never_shown = self.never_shown.iter().map(|(writer, reader)| {
            Edn::map([("writer", Edn::from(&**writer)), ("reader", Edn::from(&**reader))])
        });
        vec![
            ("strongest-models", names(&self.levels().kept)),
            ("staleness", Edn::Float(self.staleness.as_secs_f64())),
            ("never-shown", Edn::list(never_shown)),
        ]
    }

    fn success(&self, stats: &StatsResults) -> String {
        let (transactions, models) = (counted(stats.total.ok, "transaction"), self.models());
        let is_unexplained = |model: &Model| self.levels().is_unexplained(*model);
        match self.models.iter().any(is_unexplained) {
            true => format!("{transactions}. Maelstrom passes them, though they are not {models}"),
            false => format!("{transactions}, and nothing found that {models} forbids"),
        }
    }

    fn failure(&self) -> Option<String> {
        if let Some(contradiction) = self.contradiction() {
            return Some(format!("No verdict: {contradiction}"));
        }
        let [by_models, by_flags] = self.reported();
        match (by_models.is_empty(), by_flags.is_empty()) {
            (true, true) => None,
            (true, false) => Some(by_flags),
            (false, true) => Some(format!("Not {}: {by_models}", self.models())),
            (false, false) => Some(format!("Not {}: {by_models}, {by_flags}", self.models())),
        }
    }

    fn tiles(&self) -> Vec<Tile> {
        let number =
            self.judgement.reported.iter().map(|anomaly| self.analysis.anomalies[anomaly].len());
        let words = format!("that {} forbids", self.models());
        vec![Tile { label: "Anomalies", number: number.sum::<usize>().to_string(), words }]
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let models = self.models();
        let [by_models, by_flags] = self.reported();
        let kept = match (self.contradiction(), by_models.is_empty()) {
            (Some(contradiction), _) => format!("{models}: no verdict, for {contradiction}"),
            (None, true) => format!("{models}: {}", self.kept()),
            (None, false) => format!("{models}: {by_models}"),
        };
        let mut rows = vec![("Models", kept)];
        let levels = self.levels();
        let is_said = !levels.is_least && levels.kept.iter().eq(&self.models);
        if !is_said && self.analysis.contradiction.is_none() {
            rows.push(("Strongest level", levels.to_string()));
        }
        if self.analysis.anomalies.contains_key(&Anomaly::SearchLimit) {
            let words = "the search for cycles was cut short, and may have missed some";
            rows.push(("", words.to_owned()));
        }
        if !by_flags.is_empty() {
            rows.push(("Other faults", by_flags));
        }
        rows.extend(self.final_reads.clone().map(|words| ("Final reads", words)));
        if !self.staleness.is_zero() {
            let staleness = self.staleness.as_secs_f64();
            rows.push((
                "Staleness",
                format!("a key was read as null up to {staleness:.3} s after a write"),
            ));
        }
        for (writer, reader) in &self.never_shown {
            rows.push(("", format!("{reader} never showed a write of {writer}")));
        }
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let teller = &Teller { nodes, history, analysis: &self.analysis, objects: self.objects };
        let reported = || {
            self.judgement
                .reported
                .iter()
                .map(|anomaly| (*anomaly, &self.analysis.anomalies[anomaly]))
        };
        let told = reported().flat_map(|(anomaly, evidence)| {
            evidence.iter().filter_map(move |evidence| teller.tell(anomaly, evidence))
        });
        let can_be_told = |evidence: &&Evidence| **evidence != Evidence::Certain;
        let counts = reported().map(|(anomaly, evidence)| {
            (anomaly.noun(), evidence.iter().filter(can_be_told).count())
        });
        Ok(Explanation::new(told, counts))
    }
}
