//! Tests `make debug` without a debugger. `scripts/debugger/check.py` tests the debuggers' scripts.

use serde_json::Value as Json;

use crate::rules::Rule::{CommandsAgree, PrintedCommandsWork};
use crate::session::Session;
use crate::stored::Stored;
use crate::subjects::Symptom;

/// Types a `make debug`, and then starts the simulation as a debugger would. It must repeat the `original` run.
pub fn check_debug(session: &mut Session, command: &str, original: Option<&Stored>) {
    let prepared = session.sandbox.start(&format!("{command} DEBUGGER=none")).finish();
    let is_prepared = prepared.status == Some(0);
    session.check(PrintedCommandsWork, is_prepared, &prepared, "it prepares no session");
    if !is_prepared {
        return;
    }

    let folder = Stored(session.sandbox.path("target/debugger"));
    let settings = folder.json("session.json");
    let arguments = settings["arguments"].as_array().expect("a list");
    let words: Vec<_> = [&settings["program"]].into_iter().chain(arguments).map(quoted).collect();
    let output = session.sandbox.start(&words.join(" ")).finish();

    if let Symptom::Abort(words) = session.case.subject.symptom {
        session.check(CommandsAgree, output.says(words), &output, "it doesn't abort");
    } else if let Some(original) = original {
        let is_same = folder.text("journal.jsonl") == original.text("journal.jsonl");
        session.check(CommandsAgree, is_same, &output, "its journal differs from the run's");
    }
}

fn quoted(word: &Json) -> String {
    format!("'{}'", word.as_str().expect("a word").replace('\'', r"'\''"))
}
