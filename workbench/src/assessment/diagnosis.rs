//! What the record of one failing run says about the server's mistake, without the run's statistics.

use serde::{Deserialize, Serialize};
use world::checker::{Finding, Verdict};
use world::text::{escape_control, wrap};
use world::workload::{Explanation, Results};

use crate::outcome::RunOutcome;
use crate::output::panics::not_yet_shown;
use crate::output::repetition::ShownText;
use crate::output::rows::Rows;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::summary::mistake_entries;
use crate::report::page::verdict::VerdictWords;
use crate::report::story::{is_small, story_of};
use crate::report::violation::crash;
use crate::run::FinishedRun;
use crate::run::rejections::Rejections;
use crate::simulation::warnings::unnoticed_mistakes;

/// A run with more messages than this gets no story.
const MAX_MESSAGES: u64 = 100_000;

/// Each text but `problem` consists of whole lines, and may be empty.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Diagnosis {
    pub outcome: RunOutcome,
    /// The reason for the outcome, such as `value 0 was lost`.
    pub problem: String,
    /// The run's events.
    pub story: String,
    /// Why the events break a guarantee, or the error that ended the run.
    pub why: String,
    /// What else went wrong, such as missed targets, bad replies, and panics that the story omits.
    pub clues: String,
    /// A heading, and some of the lines that the nodes have printed. Empty if the story has them.
    pub logs: String,
}

impl Diagnosis {
    /// Diagnoses a run that has just ended. A stored run won't do, because the story needs the nodes' activity.
    pub fn of(run: &FinishedRun, explanation: &Explanation) -> Diagnosis {
        let info = &run.info;
        let results = run.results.as_ref();

        let paragraph = explanation.paragraphs(&info.partitions).next();
        let why = match (&info.error, &paragraph) {
            (Some(error), _) => format!("{}\n", escape_control(error)),
            (_, Some(paragraph)) => paragraph.wrapped().trim_start().to_owned(),
            (_, None) => results.map(failed_check).unwrap_or_default(),
        };
        let story = useful_story(run).unwrap_or_default();

        let shown = ShownText::new(&format!("{story}{why}"));
        let panics = not_yet_shown(&info.panics, &shown);
        let rejections = Rejections::of(run).not_yet_shown(&shown);
        let mut clues: String = info.caveats.iter().map(|caveat| wrap("", "", caveat)).collect();
        clues.extend(results.map(mistake_entries));
        clues.extend(unnoticed_mistakes(info, &panics, &rejections));

        let problem = VerdictWords::new(info, results, explanation).headline;
        Diagnosis {
            outcome: info.outcome,
            problem: escape_control(&problem).into_owned(),
            story,
            why,
            clues,
            logs: String::new(),
        }
    }

    /// What a sweep knows about a run that isn't executed again.
    pub fn of_seed(run: &SeedOutcome) -> Diagnosis {
        let error = run.error.as_ref().map(|error| format!("{}\n", escape_control(error)));
        Diagnosis {
            outcome: run.outcome,
            problem: run.reason(),
            why: error.unwrap_or_default(),
            ..Diagnosis::default()
        }
    }
}

fn is_decided_by(run: &FinishedRun, finding: Finding) -> bool {
    run.results.as_ref().and_then(Results::deciding_finding) == Some(finding)
}

/// The run's story, unless single events can't explain the failure.
fn useful_story(run: &FinishedRun) -> Option<String> {
    let is_about_events = match &run.results {
        Some(_) => is_small(run) || !is_decided_by(run, Finding::MISSED_TARGETS),
        None => crash(&run.info).is_some(),
    };
    if !is_about_events || run.info.traffic.all.messages > MAX_MESSAGES {
        return None;
    }
    story_of(run).ok()
}

/// The workload's rows of the summary, for a check that has failed without an explanation.
fn failed_check(results: &Results) -> String {
    let mut rows = Rows::default();
    if results.guarantee_verdict() != Verdict::Valid {
        for (label, words) in results.rows() {
            rows.add(label, words);
        }
    }
    rows.to_string()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use common::{Handler, Node};
    use runner::cluster::tasks::Program;
    use serde_json::{Value as Json, json};
    use world::plan::scenario::ScenarioFile;
    use world::record::judgement::{Judgement, Objection, ObjectionKind};

    use super::*;
    use crate::options::Options;
    use crate::simulation::{JudgedRun, judge_run};

    /// Always returns the same ID, except that n2's handler panics. Each other node panics in the background,
    /// and n0 sends a message without a type. n1 also panics when n2 greets it.
    struct Clumsy(Node);

    #[derive(Deserialize)]
    #[serde(tag = "type", rename_all = "snake_case")]
    enum Request {
        Generate,
        Greet,
    }

    impl Handler for Clumsy {
        type Request = Request;
        type Response = Json;

        fn init(node: Node) -> Self {
            let sender = node.clone();
            node.spawn(async move {
                if sender.id() == "n2" {
                    tokio::time::sleep(Duration::from_millis(300)).await;
                    let (greeting, timeout) = (json!({"type": "greet"}), Duration::from_secs(1));
                    let _ = sender.rpc::<Json>("n1", &greeting, timeout).await;
                    return;
                }
                if sender.id() == "n1" {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                    panic!("the earlier panic\n  with a second line");
                }
                tokio::time::sleep(Duration::from_millis(200)).await;
                sender.send("n1", &json!({"value": 1}));
                panic!("the later panic");
            });
            Clumsy(node)
        }

        async fn handle(&self, request: Request) -> common::Result<Json> {
            assert!(matches!(request, Request::Generate), "a peer's request");
            assert!(self.0.id() != "n2", "the handler's panic\nhas two lines");
            Ok(json!({"type": "generate_ok", "id": 1}))
        }
    }

    fn failing_run() -> JudgedRun {
        let scenario = "workload = 'unique-ids'\nnode-count = 3
            steps = [{ at = 0, node = 'n0', op = 'generate' }, { at = 0.5, node = 'n2', op = 'generate' },
                     { at = 1, node = 'n1', op = 'generate' }]";
        let options = Options::of_scenario(ScenarioFile::new("scenario", scenario)).unwrap();
        judge_run(Program::of::<Clumsy>(), &options, 1).unwrap()
    }

    #[test]
    fn each_panic_and_rejection_appears_once_with_its_text() {
        let run = failing_run();
        let Diagnosis { story, why, clues, .. } =
            Diagnosis::of(&run.finished(), &run.explanation());
        let summary = run.finished().extra_rows(&story);
        let screen = [story, why, clues, summary].concat();
        let screen = screen.split_whitespace().collect::<Vec<_>>().join(" ");
        let panics =
            ["the earlier panic", "with a second line", "the later panic", "has two lines"];
        for text in panics.into_iter().chain(["a peer's request", "missing field"]) {
            assert_eq!(screen.matches(text).count(), 1, "{text}: {screen}");
        }
    }

    #[test]
    fn without_a_story_the_rows_quote_each_kind_of_panic() {
        let run = failing_run();
        let [_, rows, _] = unnoticed_mistakes(&run.info, &run.info.panics, &Rejections::default());
        assert!(rows.contains("earlier") && rows.contains("later"), "{rows}");
    }

    #[test]
    fn a_custom_checker_cannot_control_the_terminal() {
        let mut run = failing_run();
        let objection = Objection::new(ObjectionKind::Violation, "\x1b[2J was lost".to_owned());
        let judgement = Judgement::new("custom", Some(objection));
        run.recording.history = run.recording.history.with_judgement(Some(judgement));
        run.results = run.info.check(&run.recording.history);
        let explanation = run.explanation();
        assert_eq!(Diagnosis::of(&run.finished(), &explanation).problem, r"\u{1b}[2J was lost");
    }
}
