//! Runs an experiment, and collects everything that the lab's web page shows about the run.

use std::collections::BTreeMap;

use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use serde_json::value::RawValue;
use world::compact::IndexMap;
use world::error::Error;
use world::random;
use world::record::history::{Event, Kind};
use world::text::truncate;
use world::time::Time;
use world::workload::explanation::{Explanation, Paragraph};

use super::experiment::{Experiment, Prepared};
use super::limits::MAX_MESSAGES;
use super::promise::promise;
use crate::options::Options;
use crate::output::logged_error::LoggedError;
use crate::output::run_info::RunInfo;
use crate::report::message_window::{MessageWindow, Window};
use crate::report::page::numbers::protocol_violations;
use crate::report::page::verdict::VerdictWords;
use crate::report::replay::trace::{in_order, trace};
use crate::run::FinishedRun;
use crate::simulation::finish_run;
use crate::simulation::held::SecondRun;

const EXPLAINED: usize = 3;

const MAX_CHARS: usize = 120;

/// What the page shows of a run. Times are in seconds.
#[derive(Debug, Serialize)]
pub struct LabRun {
    /// The text of the run's scenario file.
    pub scenario: String,
    /// Whether the guarantees held.
    pub verdict: LabVerdict,
    /// The run's [`trace`], for the replay.
    pub trace: Box<RawValue>,
    /// A number for each message in `trace`. For example, the third message from n0 to n1 gets 3. Scenarios use these
    /// numbers to identify messages. A message that isn't between two servers gets 0.
    nth: Vec<usize>,
    /// The guarantee that the run broke. For a run without violations, every guarantee that was checked.
    promise: String,
    operations: &'static [&'static str],
    /// For a custom workload, the fields of one generated request of each kind. The page has forms for the others.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    examples: BTreeMap<&'static str, Option<Json>>,
    /// When the main phase is planned to end.
    end: f64,
    /// Warnings that the run may not reflect how the nodes really behave.
    caveats: Vec<String>,
    /// The first panic in each node's log. `verdict` lists them too, but the page prefers `why` to its points.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    panics: Vec<String>,
    /// What nodes sent against the protocol. It quotes the nodes, so the page doesn't rewrite it in the lab's notation.
    protocol_violations: Vec<String>,
    replies: Vec<LabReply>,
    why: Vec<LabReason>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LabVerdict {
    /// The class of the outcome's sign: `valid`, `invalid`, `unknown` or `none`.
    pub kind: String,
    /// Sentences that explain the verdict, starting with the headline.
    pub points: Vec<String>,
    /// If an error has ended the run, the error's text without its first line.
    pub details: String,
}

#[derive(Debug, Serialize)]
struct LabReply {
    at: f64,
    /// When the reply reached the client, or when the client gave up. `None` if the run ended first.
    until: Option<f64>,
    node: String,
    asked: String,
    told: String,
    has_failed: bool,
    is_final: bool,
}

/// The explanation of a violation. `value` is the broadcast value to highlight, if any.
#[derive(Debug, Serialize)]
struct LabReason {
    heading: String,
    lines: Vec<String>,
    grid: Option<String>,
    value: Option<usize>,
}

impl LabRun {
    /// Runs an experiment on a cluster of `program`. Fails if the experiment is invalid or too large, or if a node
    /// blocks the thread.
    pub fn of(program: &Program, experiment: &Experiment) -> Result<LabRun, Error> {
        let Prepared { text, options, seed, end } = experiment.prepare(&experiment.cluster()?)?;
        let run = &finish_run(program.clone(), &options, seed)?;
        let failed = Error::system("draw the run");
        let SecondRun { held, caveats } = match run.results {
            Some(_) => SecondRun::of(program, &options, run)?,
            None => SecondRun::default(),
        };
        let explanation = run.explain()?;
        let mut window = MessageWindow::of(run, Window::WHOLE_RUN, MAX_MESSAGES)?
            .with_violation(run, &explanation);
        window.held = held;
        Ok(LabRun {
            scenario: text,
            verdict: verdict(run, &explanation),
            trace: RawValue::from_string(trace(&window)).map_err(|error| failed(error.into()))?,
            nth: positions(run, &window)?,
            promise: promise(&options, run),
            operations: options.workload.operations(),
            examples: examples(&options),
            end: end.seconds(),
            caveats: caveats.iter().map(ToString::to_string).collect(),
            panics: panics_in_words(&run.info.panics),
            protocol_violations: protocol_violations_in_words(run),
            replies: replies(run),
            why: why(run, &explanation),
        })
    }
}

/// One line for each different panic. The lab stores no logs, so the lines don't refer to them.
fn panics_in_words(panics: &[LoggedError]) -> Vec<String> {
    let mut nodes_by_message: IndexMap<&str, Vec<&str>> = IndexMap::default();
    for panic in panics {
        nodes_by_message.entry(&panic.message).or_default().push(&panic.node);
    }
    nodes_by_message
        .iter()
        .map(|(message, nodes)| format!("{}: {message}", nodes.join(", ")))
        .collect()
}

fn protocol_violations_in_words(run: &FinishedRun) -> Vec<String> {
    let rows = run.results.iter().flat_map(protocol_violations).take(EXPLAINED);
    rows.map(|[node, _, problem, example]| format!("From {node}: {example} ({problem})")).collect()
}

/// Computes `LabRun::examples`.
fn examples(options: &Options) -> BTreeMap<&'static str, Option<Json>> {
    const SAMPLES: usize = 100;
    let mut examples = BTreeMap::new();
    if options.workload.is_custom() {
        let (mut session, rng) = (options.session(), &mut random::generator(1, "examples"));
        for request in (0..SAMPLES).map(|_| session.next(Time::ZERO, rng)) {
            examples.entry(request.f).or_insert(request.value);
        }
    }
    examples
}

pub(super) fn verdict(run: &FinishedRun, explanation: &Explanation) -> LabVerdict {
    let VerdictWords { sign, headline, mut points, details } =
        VerdictWords::new(&run.info, run.results.as_ref(), explanation);
    points.insert(0, headline);
    LabVerdict { kind: sign.class.to_owned(), points, details }
}

fn why(run: &FinishedRun, explanation: &Explanation) -> Vec<LabReason> {
    let paragraphs = explanation.paragraphs(&run.info.partitions).take(EXPLAINED);
    let reason = |Paragraph { heading, lines, grid, value, .. }| LabReason {
        heading,
        lines,
        grid: grid.map(|grid| grid.to_string()),
        value,
    };
    paragraphs.map(reason).collect()
}

fn replies(run: &FinishedRun) -> Vec<LabReply> {
    let RunInfo { workload, nodes, .. } = &run.info;
    let words = |event: &Event| truncate(&workload.value_in_words(&event.value), MAX_CHARS);
    let replies = run.history.pairs().map(|(operation, invoked, completed)| {
        let asked = match words(invoked) {
            value if value.starts_with(invoked.f) => value,
            value => format!("{} {value}", invoked.f).trim_end().to_owned(),
        };
        let told = match completed {
            Some(Event { failure: Some(failure), .. }) => truncate(&failure.in_words(), MAX_CHARS),
            None | Some(Event { kind: Kind::Info, .. }) => "no reply".into(),
            // Show "ok" if the reply only repeats the request. But keep a null, which shows that a read found nothing.
            Some(event) if event.value == invoked.value && !asked.contains("null") => "ok".into(),
            Some(event) => words(event),
        };
        LabReply {
            at: invoked.time.seconds(),
            until: completed.map(|event| event.time.seconds()),
            node: nodes[operation.node].to_owned(),
            asked,
            told,
            has_failed: completed.is_some_and(|event| event.failure.is_some()),
            is_final: invoked.is_final,
        }
    });
    replies.collect()
}

/// Computes `LabRun::nth`. The numbering includes the messages sent during set-up, which aren't in `window`.
fn positions(run: &FinishedRun, window: &MessageWindow) -> Result<Vec<usize>, Error> {
    let mut links = BTreeMap::<_, Vec<u64>>::new();
    run.messages(|message| {
        let link = [message.src, message.dest];
        links.entry(link).or_default().extend((!message.duplicate).then_some(message.id));
    })?;
    links.values_mut().for_each(|ids| ids.sort());
    let positions = in_order(window).into_iter().map(|message| {
        let ids = links.get(&[message.src, message.dest]);
        let ids = ids.filter(|_| message.is_between_servers());
        ids.map_or(0, |ids| ids.partition_point(|id| *id <= message.id))
    });
    Ok(positions.collect())
}
