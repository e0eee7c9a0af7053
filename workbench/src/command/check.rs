//! `workbench check`: judges a stored run again, or judges a history that another tool has recorded.

use std::io;
use std::path::{Path, PathBuf};

use clap::Args;
use runner::console::{Console, print_stderr};
use world::checker::stats;
use world::error::Error;
use world::numbers::whole;
use world::text::{counted, wrap};
use world::workload::{Input, ModelName, WorkloadKind, WorkloadOptions};

use super::exit::print;
use super::single_run::conclude::judge_again;
use crate::import::{self, ImportedHistory};
use crate::store::{FILES, Store};

const HISTORY: &str = "For a history file";

/// Judges a stored run again (like Maelstrom's analyze), or judges a history from Jepsen or another tool
#[derive(Args)]
pub struct CheckArguments {
    /// A run's folder, or a history file (EDN or JSON) of register operations or transactions
    #[arg(value_name = "PATH", default_value = "store/latest")]
    store: PathBuf,

    /// The checker: lin-kv, txn-rw-register or txn-list-append [default: inferred from the history]
    #[arg(short, long, visible_alias = "model", value_name = "NAME", value_parser = checker, help_heading = HISTORY)]
    workload: Option<WorkloadKind>,

    /// The consistency models that transactions must satisfy, separated by commas [default: strict-serializable]
    #[arg(long, value_name = "NAMES", value_delimiter = ',', help_heading = HISTORY)]
    consistency_models: Vec<ModelName>,

    /// The maximum number of steps in the search for a linearization of one register [default: 1000000]
    #[arg(long, value_name = "N", value_parser = whole(0..=u64::MAX), help_heading = HISTORY)]
    max_search_steps: Option<u64>,
}

/// Parses the name of a checker. Also accepts the names used by Jepsen's checkers (Knossos and Elle).
fn checker(name: &str) -> Result<WorkloadKind, &'static str> {
    match name.trim() {
        "lin-kv" | "register" | "cas-register" => Ok(WorkloadKind::LinKv),
        "txn-rw-register" | "rw-register" => Ok(WorkloadKind::TxnRwRegister),
        "txn-list-append" | "list-append" => Ok(WorkloadKind::TxnListAppend),
        _ => Err("a history can be checked as lin-kv, txn-rw-register or txn-list-append"),
    }
}

impl CheckArguments {
    /// Prints the summary. Returns the exit status of the verdict.
    pub fn run(&self) -> Result<u8, Error> {
        let flags = WorkloadOptions {
            max_search_steps: self.max_search_steps,
            ..WorkloadOptions::of_models(&self.consistency_models)
        };
        let has_flags = self.workload.is_some() || flags != WorkloadOptions::default();
        // A file such as `store/latest/history.json` means the whole run, unless the user passed flags.
        let run = run_that_wrote(&self.store);
        if !self.store.is_dir() && (has_flags || self.store.exists() && run.is_none()) {
            return check_history(import::read(&self.store, self.workload)?, &flags);
        }
        if has_flags {
            let history = self.store.join("history.json");
            return Err(Error::Asked(format!(
                "a run is judged with its own flags. To use others, check its history: {}",
                history.display()
            )));
        }
        let (results, text) = judge_again(run.unwrap_or(&self.store), &Console::brief())?;
        print(&text)?;
        Ok(results.verdict.exit_status())
    }
}

/// The folder of a run, if `file` is one of the files that the workbench writes there.
fn run_that_wrote(file: &Path) -> Option<&Path> {
    let folder = file.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    let is_known = FILES.iter().any(|name| file.ends_with(name));
    (is_known && Store::folder(folder).has("run.json")).then_some(folder)
}

fn check_history(imported: ImportedHistory, flags: &WorkloadOptions) -> Result<u8, Error> {
    let ImportedHistory { workload, nodes, history, notes } = imported;
    let given = [
        ("consistency-models", !flags.consistency_models.is_empty()),
        ("max-search-steps", flags.max_search_steps.is_some()),
    ];
    if let Some((flag, _)) =
        given.iter().find(|(flag, is_given)| *is_given && !workload.flags().contains(flag))
    {
        return Err(Error::Asked(format!(
            "--{flag} has no effect on {}: remove the flag",
            workload.name()
        )));
    }
    print_stderr(&format!(
        "{}: {}",
        workload.name(),
        counted(history.operations().len(), "operation")
    ));
    notes.iter().for_each(|note| print_stderr(wrap("", "", note).trim_end()));
    let input = Input {
        workload,
        nodes: &nodes,
        history: &history,
        traffic: &Default::default(),
        invalid_output: &Default::default(),
        unexpected_replies: &Default::default(),
        availability: None,
        strict: false,
        targets: Default::default(),
        options: flags,
    };
    // Unlike the usual check, `check_scenario` doesn't return an unknown verdict just because the history is short.
    let results =
        Console::brief().patiently("checking the history", || workload.check_scenario(&input));
    let explanation = results.explain(&nodes, &history, &mut io::empty());
    let explanation = explanation
        .map_err(|source| Error::System { doing: "explain the history".into(), source })?;
    let summary =
        results.failure().unwrap_or_else(|| results.success(&stats::check(&history, |_| false)));
    let (summary, verdict) = (wrap("", "", &format!("{summary}.")), results.verdict());
    print(&format!("{}\n{summary}\n{}\n", explanation.in_words(&[]), verdict.last_line()))?;
    Ok(verdict.exit_status())
}
