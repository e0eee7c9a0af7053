//! Upgrades a sweep (one test, run with many seeds) from the oldest file format, which had no `sweep.json`.

use std::io::{self, BufRead};

use serde_json::{Value as Json, json};
use world::json::file::read_lines;

use super::seed_outcome::SeedOutcome;
use super::tally::Tally;

/// Builds a `sweep.json` from `runs.jsonl`. Returns `None` if `runs.jsonl` is empty or has a newer format.
///
/// `runs.jsonl` doesn't record the sweep's flags, so the workload is guessed and the command is left empty.
pub fn sweep(runs: impl BufRead) -> io::Result<Option<Json>> {
    let mut tally = Tally::default();
    let mut first = None;
    let mut has_values = false;
    let mut is_first = true;
    read_lines(runs, |line| {
        is_first &= line.contains("\"settled_millis\"");
        if is_first {
            let outcome = SeedOutcome::read(line)?;
            first = first.or(Some(outcome.seed));
            has_values |= outcome.values > 0;
            tally.add(outcome);
        }
        Ok(())
    })?;
    let Some(first) = first.filter(|_| is_first) else { return Ok(None) };
    let numbers = tally.numbers();
    let (workload, introduction) = match has_values {
        true => ("broadcast", "broadcast"),
        false if numbers.findings.contains_key("duplicated-ids") => ("unique-ids", "unique-ids"),
        false if numbers.findings.contains_key("wrong-echoes") => ("echo", "echo"),
        false => ("echo", "echo or unique-ids"),
    };
    Ok(Some(json!({
        "workload": workload,
        "introduction": introduction,
        "reproduce": "",
        "first-seed": first,
        "seeds": numbers.runs,
        "numbers": numbers,
    })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn findings_of_a_sweep_have_todays_names() {
        let line = r#"{"seed":7,"verdict":"valid","findings":["not-messages","unasked-replies","failures"],"values":0,"lost":0,"incomplete":0,"msgs_per_op":2.5,"settled_millis":null,"partitions":[]}"#;
        let outcome = SeedOutcome::read(line).unwrap();
        assert_eq!(outcome.findings, ["invalid-output", "unexpected-replies", "failures"]);
        let sweep = sweep(line.as_bytes()).unwrap().unwrap();
        assert_eq!(
            (&sweep["introduction"], &sweep["first-seed"]),
            (&json!("echo or unique-ids"), &json!(7))
        );
        assert!(super::sweep(&b""[..]).unwrap().is_none(), "it had judged no seed");
    }
}
