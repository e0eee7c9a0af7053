//! The data files of a finished run.

use std::fs;
use std::io::Write;

use world::edn::Edn;
use world::error::Error;
use world::history_files::{write_json, write_text};
use world::json::value::JsonValue;
use world::record::membership::membership_events;
use world::workload::Explanation;

use super::FinishedRun;
use super::states_file::write_states;
use crate::output::run_numbers::RunNumbers;
use crate::output::whole_run::CONFLICT;
use crate::store::{JUDGEMENT, MEMBERSHIP, SUMMARY, Store, UNFINISHED};

impl FinishedRun<'_> {
    /// Writes the history, the nodes' states and `run.json`. If the run has conflicting claims, a custom checker's
    /// result or membership changes, writes those too.
    pub fn write_record(&self, store: &Store) -> Result<(), Error> {
        let FinishedRun { info, history, .. } = self;
        store.write("history.txt", |file| write_text(history, info.workload, file))?;
        store.write("history.json", |file| write_json(history, &info.nodes, file))?;
        write_states(store, history.states())?;
        if let Some(conflict) = history.conflict() {
            store.write_pretty(CONFLICT, conflict)?;
        }
        if let Some(judgement) = history.judgement() {
            store.write_pretty(JUDGEMENT, judgement)?;
        }
        if let events @ [_, ..] = membership_events(history).as_slice() {
            store.write_pretty(MEMBERSHIP, &events)?;
        }
        info.write(store)?;
        // `run.json` takes precedence, so it doesn't matter if this fails.
        let _ = fs::remove_file(store.path().join(UNFINISHED));
        Ok(())
    }

    /// Writes the results and their explanation, if the run has a verdict.
    pub fn write_results(&self, explanation: &Explanation, store: &Store) -> Result<(), Error> {
        let FinishedRun { info, results: Some(results), .. } = self else { return Ok(()) };
        let edn = results.to_edn();
        store.write("results.edn", |file| writeln!(file, "{}", edn.pretty()))?;
        let findings = results.findings().into_iter().map(|finding| finding.0);
        let mut more = vec![
            ("seed", Edn::from(info.seed)),
            ("findings", Edn::list(findings)),
            ("partitions", Edn::from(&JsonValue::of(&info.partitions))),
        ];
        if !info.outages.is_empty() {
            more.push(("outages", Edn::from(&JsonValue::of(&info.outages))));
        }
        if !explanation.is_empty() {
            more.push(("explanation", Edn::from(&explanation.to_json())));
        }
        store.write_pretty("results.json", &edn.with(more))?;
        store.write_pretty(SUMMARY, &RunNumbers::of(results, &self.history))
    }
}
