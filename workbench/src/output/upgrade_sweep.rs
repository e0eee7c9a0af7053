//! Reads the files of a sweep, and converts older [formats](Format) to the current JSON.

use serde_json::{Value as Json, json};
use world::error::Error;
use world::json::file::{parse_lines, read_value};

use super::format::Format;
use super::seed_outcome::SeedOutcome;
use super::tally::Tally;
use super::upgrade::{finding, incident_in_error, rename, stored_outcome};
use crate::outcome::{Proof, RunOutcome};
use crate::store::{RUNS, SWEEP, Store};

/// The contents of `sweep.json`.
pub fn sweep(store: &Store) -> Result<Json, Error> {
    match Format::of(store)? {
        Format::V0 => sweep_to_v1(store),
        Format::V1 | Format::V2 => sweep_to_v3(store),
        Format::V3 => store.read(SWEEP, read_value),
    }
}

/// The lines of `runs.jsonl`.
pub fn read_outcomes(
    store: &Store,
) -> Result<impl Iterator<Item = Result<SeedOutcome, Error>>, Error> {
    let format = Format::of(store)?;
    let parse = move |line: &str| match format {
        Format::V3 => serde_json::from_str(line),
        _ => serde_json::from_value(upgrade_line(serde_json::from_str(line)?, format)),
    };
    let outcomes = parse_lines(store.read(RUNS, Ok)?, parse);
    Ok(outcomes.map(|outcome| outcome.map_err(|error| store.unreadable(RUNS, error))))
}

/// Converts a line of an older `format`. A line that is no object stays as it is, and is rejected later.
fn upgrade_line(mut line: Json, format: Format) -> Json {
    if !line.is_object() {
        return line;
    }
    if format < Format::V1 {
        line = outcome_to_v1(line);
    }
    // A line doesn't list its nodes. The first release had no `failure`, but named its nodes n0, n1 and so on.
    let is_node = |name: &str| line["failure"] == "a node failed" || name.starts_with('n');
    if format < Format::V2
        && let Some(error) = line["error"].as_str()
        && let Some(incident) = incident_in_error(error, is_node)
    {
        line["incident"] = json!(incident);
    }
    line["outcome"] = json!(stored_outcome(&line));
    line
}

/// The count `no-verdict` included the runs that their nodes had ended. Only `runs.jsonl` tells them apart.
fn sweep_to_v3(store: &Store) -> Result<Json, Error> {
    let mut sweep: Json = store.read(SWEEP, read_value)?;
    let Some(unchecked @ 1..) = sweep["numbers"]["no-verdict"].as_u64() else { return Ok(sweep) };

    let mut failed_early = 0;
    for run in read_outcomes(store)? {
        failed_early += u64::from(run?.outcome == RunOutcome::Failed(Proof::EndedRun));
    }
    sweep["numbers"]["failed-early"] = failed_early.into();
    sweep["numbers"]["no-verdict"] = unchecked.saturating_sub(failed_early).into();
    Ok(sweep)
}

/// The first release recorded no operation counts or stable latencies.
fn outcome_to_v1(mut line: Json) -> Json {
    rename(&mut line, &[("settled_millis", "converged_millis")]);
    for partition in line["partitions"].as_array_mut().into_iter().flatten() {
        rename(partition, &[("stopped", "dropped"), ("got_round", "delivered_before_heal")]);
    }
    for name in line["findings"].as_array_mut().into_iter().flatten() {
        *name = finding(name.as_str().unwrap_or_default()).into();
    }
    line["operations"] = 0.into();
    line["ok"] = 0.into();
    line
}

/// The first release had only `runs.jsonl`, which doesn't record the sweep's flags. So the workload is guessed, and
/// the command is left empty.
fn sweep_to_v1(store: &Store) -> Result<Json, Error> {
    let mut tally = Tally::default();
    let mut first = None;
    let mut has_values = false;
    for outcome in read_outcomes(store)? {
        let outcome = outcome?;
        first.get_or_insert(outcome.seed);
        has_values |= outcome.values > 0;
        tally.add(outcome);
    }

    let numbers = tally.numbers();
    let (workload, introduction) = match has_values {
        true => ("broadcast", "broadcast"),
        false if numbers.findings.contains_key("duplicated-ids") => ("unique-ids", "unique-ids"),
        false if numbers.findings.contains_key("wrong-echoes") => ("echo", "echo"),
        false => ("echo", "echo or unique-ids"),
    };
    Ok(json!({
        "workload": workload,
        "introduction": introduction,
        "reproduce": "",
        "first-seed": first,
        "seeds": numbers.runs,
        "numbers": numbers,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn findings_of_a_sweep_have_todays_names() {
        let line = r#"{"seed":7,"verdict":"valid","findings":["not-messages","unasked-replies","failures"],"values":0,"lost":0,"incomplete":0,"msgs_per_op":2.5,"settled_millis":null,"partitions":[]}"#;
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(RUNS), line).unwrap();
        let store = Store::folder(folder.path());
        let outcome = read_outcomes(&store).unwrap().next().unwrap().unwrap();
        let findings = outcome.finding_names();
        assert_eq!(findings, ["invalid-output", "unexpected-replies", "failures"]);
        let sweep = sweep(&store).unwrap();
        assert_eq!(
            (&sweep["introduction"], &sweep["first-seed"]),
            (&json!("echo or unique-ids"), &json!(7))
        );
    }
}
