//! The eight rules for the workbench's output, and the checks that several commands share.

use std::fmt;

use serde_json::Value as Json;

use crate::order;
use crate::sandbox::Output;
use crate::server::{BUG_LOG, Bug};
use crate::session::{Attempt, Ran, Session};
use crate::stored::{Outcome, Stored};
use crate::subjects::Symptom;

/// What the output guarantees, for every workload, fault, host and command.
#[derive(Debug, Clone, Copy)]
pub enum Rule {
    /// The verdict is printed as soon as it is known, and Ctrl-C ends long work with the best result so far.
    NoPanicNoSilence = 1,
    /// A command that is printed to reproduce a failure fails in the same way.
    PrintedCommandsWork,
    /// A single run, a sweep, `watch`, the report and the index agree on the result.
    CommandsAgree,
    /// Story, replay and diagram include the violation, and keep the order of events. Truncation never hides the deciding field.
    EvidenceContainsTheViolation,
    /// Quotes are exact, and each count matches its label.
    QuotesAndCountsAreExact,
    /// A cause is offered only if the record supports it, and the root finding comes first.
    CausesAreSupported,
    /// A shrunk scenario fails with the bug, and passes with a correct server.
    ShrunkScenariosAreTests,
    /// Shared folders, load and the workbench's output never count against a node, and never restart its work.
    NeverBlamesItsOwnActions,
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "rule {}, {self:?}", *self as u8)
    }
}

use Rule::*;

/// The most lines that a paragraph of an explanation may have.
const MAX_PARAGRAPH: usize = 16;

/// Checks the rules that apply to the output of any command.
pub fn check_any_output(session: &mut Session, output: &Output) {
    let subject = session.case.subject;
    let panics = output.text.split("panicked at").skip(1).map(str::trim_start);
    let is_calm = panics.into_iter().all(|place| place.starts_with("workbench/tests/"));
    session.check(NoPanicNoSilence, is_calm, output, "the workbench panicked");
    let aborts = matches!(subject.symptom, Symptom::Abort(_)) && session.is_simulated();
    session.check(NoPanicNoSilence, output.status.is_some() || aborts, output, "it was killed");
    session.check(PrintedCommandsWork, output.status != Some(254), output, "it was rejected");
    session.check(QuotesAndCountsAreExact, !output.says("u{1b}"), output, "escaped colour codes");
    let is_shared = output.says("changed this node's file");
    session.check(NeverBlamesItsOwnActions, !is_shared, output, "runs share a folder");

    let never_succeeds = matches!(subject.bug, Bug::RejectsAdditions | Bug::OmitsFields);
    for (words, is_possible) in [
        ("flush", false),
        ("topology", subject.workload == "broadcast"),
        ("succeeded, and that makes the run invalid", never_succeeds || output.says("seeds")),
    ] {
        let is_refuted = output.says(words) && !is_possible;
        session.check(CausesAreSupported, !is_refuted, output, &format!("it says \"{words}\""));
    }
}

/// Checks the rules for a single run with the subject's symptom.
pub fn check_run(session: &mut Session, ran: &Ran) {
    let (output, subject) = (&ran.output, session.case.subject);
    let (Some(stored), Some(outcome)) = (&ran.stored, &ran.outcome) else { return };
    let status = match outcome.outcome.as_str() {
        "valid" => 0,
        "invalid" => 1,
        "unknown" => 2,
        _ => 255,
    };
    session.check(CommandsAgree, output.status == Some(status), output, "the exit status differs");
    let has_scenario = !stored.text("scenario.toml").is_empty();
    session.check(CommandsAgree, has_scenario, output, "it stored no scenario.toml");
    if let Symptom::Invalid(_) = subject.symptom {
        let is_first = outcome.position_of(subject.symptom) == Some(0);
        let problem = format!("the root finding is not the first of {:?}", outcome.findings);
        session.check(CausesAreSupported, is_first, output, &problem);
    }

    for problem in order::problems(stored) {
        session.check(EvidenceContainsTheViolation, false, output, problem);
    }

    let paragraphs = explanation(&output.text);
    let is_brief = paragraphs.iter().all(|paragraph| length(paragraph) <= MAX_PARAGRAPH);
    session.check(EvidenceContainsTheViolation, is_brief, output, "a paragraph buries its point");
    let blames_clock = paragraphs.iter().any(|paragraph| paragraph.contains("wall clock"));
    let reads_clock = subject.bug == Bug::TrustsTheClock;
    session.check(CausesAreSupported, reads_clock || !blames_clock, output, "it blames a clock");
    if let Some(first) = paragraphs.first() {
        check_pictures(session, stored, &times_in(first), output);
    }
}

/// The number of lines in a paragraph. A cycle has to list all of its transactions, and a real run decides how many
/// there are. So for a cycle, only the sentences of the argument count.
fn length(paragraph: &str) -> usize {
    let is_transaction = |line: &&str| {
        let number = line.strip_prefix("  T").and_then(|rest| rest.split_once(", "));
        number.is_some_and(|(number, _)| number.parse::<usize>().is_ok())
    };
    if !paragraph.lines().any(|line| is_transaction(&line)) {
        return paragraph.lines().count();
    }
    paragraph.lines().filter(|line| !is_transaction(line) && !line.starts_with("    ")).count()
}

/// The replay must reach the explanation's last time, and the diagram must show one of its times.
fn check_pictures(session: &mut Session, stored: &Stored, moments: &[f64], output: &Output) {
    let Some(last) = moments.iter().copied().reduce(f64::max) else { return };
    let reaches = replay_includes(&stored.json("trace.json"), last);
    session.check(EvidenceContainsTheViolation, reaches, output, "the replay misses it");
    let caption = stored.select("report.html", "#messages .note").concat();
    let is_drawn = match times_in(&caption)[..] {
        [from, to, ..] => moments.iter().any(|moment| is_within(*moment, from, to)),
        _ => false,
    };
    session.check(EvidenceContainsTheViolation, is_drawn, output, "the diagram misses it");
}

/// Whether a replay's trace includes a moment, given in seconds.
pub fn replay_includes(trace: &Json, moment: f64) -> bool {
    let seconds = |end: &str| trace[end].as_f64().unwrap_or(f64::NAN) / 10_000.0;
    is_within(moment, seconds("from"), seconds("to"))
}

/// Printed times are rounded to milliseconds.
fn is_within(moment: f64, from: f64, to: f64) -> bool {
    (from - 0.001..=to + 0.001).contains(&moment)
}

/// What a command says about a smallest run, besides its story.
pub struct SmallestRun<'a> {
    /// Starts with the number of operations.
    size: &'a str,
    scenario: String,
    explanation: String,
}

impl SmallestRun<'_> {
    /// `shrink` abridges a long scenario, and refers to the `stored` one.
    pub fn of_shrink<'a>(text: &'a str, stored: &str) -> SmallestRun<'a> {
        let is_abridged = text.contains("\nThe scenario, abridged from ");
        SmallestRun {
            size: text.split_once("\n  -> ").unwrap_or_default().1,
            scenario: if is_abridged { stored.to_owned() } else { section(text, "The scenario") },
            explanation: explanation(text).concat(),
        }
    }

    /// `watch` shows the `scenario` only on its page.
    pub fn of_watch<'a>(text: &'a str, scenario: &str) -> SmallestRun<'a> {
        let size = text.rsplit_once(" run of seed ").unwrap_or_default().1;
        let size = size.split_once(": ").unwrap_or_default().1;
        let evidence = text.rsplit_once("\nWhat happens\n").unwrap_or_default().1;
        let explanation = evidence.split("\n\n").nth(1).unwrap_or_default().to_owned();
        SmallestRun { size, scenario: scenario.to_owned(), explanation }
    }
}

/// The indented lines after the last occurrence of a heading.
fn section(text: &str, heading: &str) -> String {
    let rest = text.rsplit_once(&format!("\n{heading}\n")).unwrap_or_default().1;
    let lines = rest.lines().take_while(|line| line.is_empty() || line.starts_with(' '));
    lines.collect::<Vec<_>>().join("\n")
}

/// Checks the report of a smallest run: its size, its story and its scenario.
pub fn check_story(session: &mut Session, output: &Output, smallest: SmallestRun) {
    let subject = session.case.subject;
    let SmallestRun { size, scenario, explanation } = smallest;
    let story = section(&output.text, "What happens");
    session.check(NoPanicNoSilence, !scenario.is_empty(), output, "it shows no scenario");
    let operations = size.lines().next().and_then(|size| size.split_once(" operation"));
    let operations = operations.map_or("0", |(count, _)| count);
    let is_counted = operations == scenario.matches(" op = ").count().to_string();
    session.check(QuotesAndCountsAreExact, is_counted, output, "it miscounts the operations");
    if matches!(subject.bug, Bug::Storms | Bug::PanicsInInit) {
        return;
    }
    let has_log = story.contains(BUG_LOG) || matches!(subject.bug, Bug::EarlierStage(_));
    session.check(EvidenceContainsTheViolation, has_log, output, "the story omits the node's log");
    let account = [story.clone(), explanation];
    for words in subject.evidence {
        let is_shown = account[usize::from(subject.bug == Bug::CorruptsLongLists)].contains(words);
        session.check(EvidenceContainsTheViolation, is_shown, output, &format!("it hides {words}"));
    }
    // If the search reached its deadline, the run may be too long for a story with every request.
    let is_cut_short = output.says("Partly shrunk run") || output.says("The search was cut short");
    if is_cut_short && story.contains(" more events") {
        return;
    }
    let [story, scenario] = [story, scenario].map(|text| text.replace([' ', '\n'], ""));
    for (start, _) in scenario.match_indices(r#"["append","#) {
        let append = scenario[start..].split_inclusive(']').next().unwrap_or_default();
        let problem = format!("the story omits the request {append}");
        session.check(QuotesAndCountsAreExact, story.contains(append), output, &problem);
    }
}

/// A shrunk scenario is a regression test.
pub fn check_regression_test(session: &mut Session, report: &Output, scenario: &str) -> Attempt {
    session.sandbox.write("smallest.toml", scenario);
    let right = session.run(&session.scenario_line("right", "smallest.toml"))?;
    session.check(ShrunkScenariosAreTests, right.is_valid(), &right.output, "the fix doesn't pass");
    let wrong = session.reproduce(&session.scenario_line("wrong", "smallest.toml"), report)?;
    let fails = wrong.shows(session.case.subject.symptom);
    session.expect(ShrunkScenariosAreTests, fails, &wrong.output, "the bug isn't found")
}

/// A summary counts the verdicts of its runs, and names their warnings.
pub fn check_summary(session: &mut Session, output: &Output, outcomes: &[Outcome]) {
    let row = output.text.lines().rfind(|line| line.starts_with("Runs ")).unwrap_or_default();
    for verdict in ["valid", "invalid", "failed", "unknown"] {
        let count = outcomes.iter().filter(|outcome| outcome.is(verdict)).count();
        let is_counted = count == 0 || row.contains(&format!(" {count} {verdict}"));
        let problem = format!("the summary doesn't count {count} {verdict} runs");
        session.check(QuotesAndCountsAreExact, is_counted, output, &problem);
    }
    check_symptom_is_named(session, output);
}

/// A search names a warning or a crash, as a single run does.
pub fn check_symptom_is_named(session: &mut Session, output: &Output) {
    let is_named = match session.case.subject.symptom {
        Symptom::Warning(name) => output.says(name) || output.says(&name.replace('-', " ")),
        Symptom::EndsRun(words) | Symptom::Abort(words) => output.says(words),
        Symptom::Invalid(_) => true,
    };
    session.check(CommandsAgree, is_named, output, "it omits what a single run reports");
}

/// The paragraphs between the last summary and its verdict.
pub fn explanation(output: &str) -> Vec<&str> {
    let after_summary = output.rsplit_once("\nReport  ").unwrap_or_default().1;
    let paragraphs = after_summary.split("\n\n").skip(1);
    let is_verdict = |text: &str| text.starts_with("Analysis") || text.starts_with("Everything");
    paragraphs.take_while(|paragraph| !is_verdict(paragraph)).collect()
}

/// The moments in a text, such as `at 1.250 s`, in seconds. Durations don't count.
pub fn times_in(text: &str) -> Vec<f64> {
    let text = text.replace('(', " at ");
    let words: Vec<_> = text.split([' ', '\n', '\u{a0}']).filter(|word| !word.is_empty()).collect();
    let moment = |&[before, number, unit]: &[&str; 3]| {
        let has_millis = number.split_once('.').is_some_and(|(_, millis)| millis.len() == 3);
        let has_unit = unit.trim_end_matches(|c: char| c.is_ascii_punctuation()) == "s";
        let is_moment = ["at", "from", "to"].contains(&before.trim_start_matches(['[', '"']));
        number.parse().ok().filter(|_| has_millis && has_unit && is_moment)
    };
    words.array_windows().filter_map(moment).collect()
}
