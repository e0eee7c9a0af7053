//! The top of the page, which says how the run ended.

use world::checker::{Finding, Verdict};
use world::text::{counted, escape_control};
use world::workload::{Explanation, Results};

use crate::outcome::{Doubt, Proof, RunOutcome};
use crate::output::run_info::RunInfo;
use crate::output::summary;
use crate::report::verdict_sign::VerdictSign;

#[derive(Debug)]
pub struct VerdictWords {
    pub sign: VerdictSign,
    /// A one-line explanation of the verdict.
    pub headline: String,
    pub points: Vec<String>,
    /// The rest of the error that ended the run, after the headline. May include the nodes' last output.
    pub details: String,
}

impl VerdictWords {
    /// Describes the run's outcome. `results` is `None` if the run wasn't checked.
    pub fn new(
        info: &RunInfo,
        results: Option<&Results>,
        explanation: &Explanation,
    ) -> VerdictWords {
        let sign = VerdictSign::of(info.outcome);
        let mut points = results.map(points).unwrap_or_default();
        let headline = match info.outcome {
            RunOutcome::Passed => {
                let success = results.map(|results| results.workload.success(&results.stats));
                success.unwrap_or_default()
            }
            RunOutcome::Failed(Proof::Violation) => match violation(info, results, explanation) {
                Some(violation) => violation,
                None if points.is_empty() => "A check failed: results.json says which".to_owned(),
                None => points.remove(0),
            },
            RunOutcome::Undecided(Doubt::Unknown) if points.is_empty() => {
                "The checks were inconclusive".to_owned()
            }
            RunOutcome::Undecided(Doubt::Unknown) => points.remove(0),
            RunOutcome::Failed(Proof::EndedRun) | RunOutcome::Undecided(Doubt::NoVerdict) => {
                let error = info.error.as_deref().unwrap_or_default();
                let (first, details) = error.split_once('\n').unwrap_or((error, ""));
                let details = escape_control(details.trim_matches('\n')).into_owned();
                let headline = escape_control(first).into_owned();
                return VerdictWords { sign, headline, points: vec![], details };
            }
        };
        let change = results.and_then(|results| info.change_of_verdict(results.verdict));
        let panics = info.panics.iter().map(ToString::to_string);
        points.splice(..0, change.iter().chain(&info.caveats).cloned().chain(panics));
        VerdictWords { sign, headline, points, details: String::new() }
    }
}

/// What the explanation says has gone wrong, if it describes the violation that made the run invalid.
fn violation(
    info: &RunInfo,
    results: Option<&Results>,
    explanation: &Explanation,
) -> Option<String> {
    // The explanation would say that a request has failed, which the challenge may allow.
    if results?.deciding_finding()? == Finding::MALFORMED_REPLIES {
        return None;
    }
    let paragraph = explanation.paragraphs(&info.partitions).next()?;
    Some(capitalised(&escape_control(paragraph.problem())))
}

/// A name such as `n0` keeps its spelling.
fn capitalised(sentence: &str) -> String {
    let word = sentence.split(' ').next().unwrap_or_default();
    let mut sentence = sentence.to_owned();
    if !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase()) {
        sentence[..1].make_ascii_uppercase();
    }
    sentence
}

/// One sentence for each problem, starting with the problem that made the run invalid.
fn points(results: &Results) -> Vec<String> {
    let stats = &results.stats;
    let mut points: Vec<String> = results.failure().into_iter().collect();
    let targets =
        |verdict: Verdict| results.targets.iter().filter(move |target| target.verdict() == verdict);
    let (missed, unmeasured) = (targets(Verdict::Invalid), targets(Verdict::Unknown));
    points.extend(missed.map(|target| format!("A target was missed: {}", target.in_words())));
    let mut never_ok: Vec<String> =
        stats.never_ok.iter().map(|f| format!("No {}", summary::never_ok(results, f))).collect();
    if stats.verdict == Verdict::Invalid {
        points.append(&mut never_ok);
    }
    let values = results.workload.values();
    let mut missing = values.and_then(|values| incomplete(&values.incomplete));
    // If nodes were down, failed operations are expected. Missing values then matter more, so list them first.
    points.extend(missing.take_if(|_| stats.unreachable.count() > 0));
    points.extend(failures(results));
    points.extend(missing);
    points.extend(never_ok);
    points.extend(
        unmeasured.map(|target| format!("A target was not checked: {}", target.in_words())),
    );
    let violations = [
        (!results.exceptions.is_empty(), "Some replies did not fit the workload"),
        (!results.invalid_output.is_empty(), "Some lines on stdout were not valid messages"),
        (
            values.is_some_and(|values| !values.odd_reads.is_empty()),
            "Some reads returned unexpected values",
        ),
        (
            !results.unexpected_replies.is_empty(),
            "Clients got replies that no request was waiting for",
        ),
    ];
    let violations = violations.into_iter().filter(|(is_there, _)| *is_there);
    points.extend(violations.map(|(_, words)| words.to_owned()));
    points
}

/// Describes how many operations failed. If the availability check failed, counts them the way that check does.
fn failures(results: &Results) -> Option<String> {
    let stats = &results.stats;
    let (operations, failed, excused, judgement) =
        if results.availability.verdict == Verdict::Invalid {
            // The availability check also counts planned client crashes, and operations still open when the run ended.
            let Results { ok, invoked, .. } = *results;
            (invoked, invoked - ok, stats.unreachable.excused(), ", which is more than allowed")
        } else {
            (
                results.net.operations,
                stats.failures.values().map(|failures| failures.count).sum(),
                0,
                "",
            )
        };
    let outages = match stats.unreachable.count() {
        0 => String::new(),
        _ if excused > 0 => format!("; outages excuse {}", counted(excused, "other failure")),
        count => format!("; {count} of them came during or just after an outage of their node"),
    };
    let (failed, all) = (failed - excused, counted(operations - excused, "operation"));
    (failed > 0).then(|| format!("{failed} of {all} did not succeed{judgement}{outages}"))
}

/// Lists the nodes whose final read was incomplete, and how many values each node is missing.
fn incomplete(incomplete: &[(String, Vec<usize>)]) -> Option<String> {
    let nodes = incomplete
        .iter()
        .map(|(node, values)| format!("{node} is missing {}", counted(values.len(), "value")));
    let nodes: Vec<String> = nodes.take(MAX_NODES).collect();
    let more = match incomplete.len().saturating_sub(MAX_NODES) {
        0 => String::new(),
        more => format!(", and values are missing from {}", counted(more, "more node")),
    };
    let nodes = nodes.join(", ");
    let words = format!("Final reads are incomplete: {nodes}{more}");
    (!incomplete.is_empty()).then_some(words)
}

const MAX_NODES: usize = 8;
