//! Judges the registers of a history that another tool has recorded.

use super::check::key_history::by_key;
use super::check::search::{NumberedKey, SearchOutcome};
use super::explain::ImpossibleAnswers;
use crate::checker::Verdict;
use crate::json::value::JsonValue;
use crate::record::history::{Event, Kind, Process};
use crate::text::{counted, listed};
use crate::workload::explanation::Reason;
use crate::workload::imported::{Conclusion, Effort, ImportedHistory, Notation};

/// Checks that each register is linearizable. Every register starts with the value numbered `initial`, or empty.
pub fn check_imported(
    imported: &ImportedHistory,
    initial: Option<i64>,
    effort: Effort,
) -> Conclusion {
    let ImportedHistory { nodes, history, notation, decided, operations } = imported;
    if decided.is_empty() && !history.events().iter().any(|event| event.kind == Kind::Ok) {
        let sentence = "No verdict: no operation succeeded, so there is nothing to check";
        return Conclusion::new(Verdict::Unknown, sentence.to_owned());
    }
    let observes = |event: &Event| event.kind == Kind::Ok && event.f != "write";
    if decided.is_empty() && !history.events().iter().any(observes) {
        let sentence = "No verdict: no read or cas succeeded, so there is nothing to check";
        return Conclusion::new(Verdict::Unknown, sentence.to_owned());
    }
    let (keys, initial) = (by_key(history), initial.map(|number| JsonValue::of(&number)));
    let (mut broken, mut undecided, mut paragraphs, mut hint) = (vec![], vec![], vec![], None);
    let max_steps = effort.step_limit(keys.values().map(Vec::len).max().unwrap_or(0));
    for (&key, operations) in &keys {
        let mut numbered = NumberedKey::new(operations, initial.as_ref());
        for (call, operation) in numbered.calls.iter_mut().zip(operations) {
            if let Process::Client(client) = operation.invocation.process {
                call.client = client.try_into().ok();
            }
        }
        match numbered.search(max_steps) {
            SearchOutcome::Linearizable(_) => {}
            SearchOutcome::GivenUp => undecided.push(key),
            SearchOutcome::Stuck(stuck) => {
                broken.push(key);
                if initial.is_none() && hint.is_none() {
                    hint = initial_value_hint(&numbered, stuck.operation, notation);
                }
                if paragraphs.len() < effort.explanations {
                    let mut reason = ImpossibleAnswers::new(key, &numbered, stuck, nodes, notation);
                    if effort.explanations == usize::MAX {
                        reason.show_in_full();
                    }
                    paragraphs.push(reason.in_words(&[]));
                }
            }
        }
    }

    broken.extend(
        decided.iter().filter(|(_, verdict)| *verdict == Verdict::Invalid).map(|(key, _)| key),
    );
    let keys: Vec<i64> = keys.into_keys().chain(decided.iter().map(|(key, _)| *key)).collect();
    let has_keys = !keys.contains(&Notation::ONLY_REGISTER);
    let subject = |some: &[i64]| match (has_keys, some.len()) {
        (false, _) => "The register is".to_owned(),
        (true, 1) => format!("1 of {} is", counted(keys.len(), "key")),
        (true, count) => format!("{count} of {} are", counted(keys.len(), "key")),
    };
    let names = |some: &[i64]| match has_keys {
        true => format!(": {}", listed(some.iter().map(|key| notation.value(key)))),
        false => String::new(),
    };
    let (mut verdict, mut sentences) = (Verdict::Valid, vec![]);
    if !broken.is_empty() {
        verdict = Verdict::Invalid;
        sentences.push(format!("{} not linearizable{}", subject(&broken), names(&broken)));
        sentences.extend(hint);
    }
    if !undecided.is_empty() {
        verdict = verdict.max(Verdict::Unknown);
        sentences.push(format!(
            "{} undecided{}. The search for a linearization stopped after {}: raise --max-search-steps",
            subject(&undecided),
            names(&undecided),
            counted(max_steps, "step")
        ));
    }
    if verdict == Verdict::Valid {
        let are = if *operations == 1 { "is" } else { "are" };
        let keys = if has_keys { counted(keys.len(), "key") } else { "the register".to_owned() };
        let operations = counted(*operations, "operation");
        sentences.push(format!("The {operations} on {keys} {are} linearizable"));
    }
    Conclusion { verdict, unexplained: broken.len() - paragraphs.len(), paragraphs, sentences }
}

/// Suggests `--initial-value` if the operation `failing` started before any write had completed, and found a value that
/// no operation had tried to write.
fn initial_value_hint(key: &NumberedKey, failing: usize, notation: &Notation) -> Option<String> {
    let failing = key.calls[failing];
    let found = failing.kind.needs()?;
    let mut earlier = key.calls.iter().take_while(|call| call.start < failing.end);
    let is_ruled_out = earlier.any(|call| {
        let has_completed = !call.is_optional && call.end < failing.start;
        call.kind.writes().is_some_and(|written| written == found || has_completed)
    });
    let value = notation.term(key.values[found].filter(|_| !is_ruled_out)?);
    let is_shown_in_full = value == notation.value(key.values[found]?);
    let word = shlex::try_quote(&value).ok().filter(|_| is_shown_in_full)?;
    Some(format!("If registers start at {value} instead of nil, pass --initial-value={word}"))
}
