//! Where and when a run went wrong. The story (a text account of the run), the replay and the message diagram all show
//! this part of the run.

use std::collections::BTreeSet;
use std::time::Duration;

use world::checker::Finding;
use world::endpoint::Endpoint;
use world::error::{Incident, IncidentKind};
use world::record::claims::Conflict;
use world::record::history::{Event, History, Operation, Value};
use world::record::liveness::probes;
use world::record::message::Message;
use world::time::Time;
use world::workload::Results;
use world::workload::explanation::{Cited, ENDS, Explanation, Focus, FocusMessages};

use crate::outcome::{Proof, RunOutcome};
use crate::output::run_info::RunInfo;

/// An operation with its invocation and its completion, as [`History::pairs`] returns it.
type Pair<'a> = (&'a Operation, &'a Event, Option<&'a Event>);

/// The first thing that is wrong with a run.
#[derive(Debug)]
pub struct FirstViolation {
    /// The operations or messages that the violation is about.
    pub focus: Focus,
    /// The operations that the explanation cites. If there are none, `focus` selects operations by their times.
    pub(crate) cited: BTreeSet<Cited>,
    /// The time at which the violation starts.
    pub start: Time,
    /// The events at nodes that are part of the violation: two conflicting claims, a crash, or both.
    pub(crate) events: Vec<NodeEvent>,
    /// The operations that the violation's explanation relies on, as `(node, start time)`. Some may be outside `focus`.
    suspects: Vec<(String, Time)>,
    /// See [`Evidence::keys`].
    keys: Vec<String>,
}

/// A crash or a claim that is part of a violation. A *claim* is a node's statement that a key has a certain value.
#[derive(Debug)]
pub(crate) struct NodeEvent {
    pub node: usize,
    pub at: Time,
    /// What the node does, such as `claims 3`.
    pub action: String,
}

/// A point at which a violation becomes visible: the end of an operation, a claim or a crash.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Symptom {
    pub node: usize,
    /// The operation's invocation time. `None` for a claim or a crash.
    pub invoked: Option<Time>,
    pub at: Time,
    /// The index of the operation's invocation in the history, if it is known.
    pub operation: Option<usize>,
}

impl Symptom {
    fn of((operation, invoked, completed): Pair) -> Symptom {
        Symptom {
            node: operation.node,
            invoked: Some(invoked.time),
            at: completed.unwrap_or(invoked).time,
            operation: Some(operation.invoked),
        }
    }

    fn without_operation(node: usize, at: Time) -> Symptom {
        Symptom { node, invoked: None, at, operation: None }
    }

    /// Whether the symptom's node is the sender or the receiver of `message`.
    pub fn is_at_an_end_of(&self, message: &Message) -> bool {
        [message.src, message.dest].contains(&Endpoint::Node(self.node))
    }
}

/// The parts of a violation that a replay highlights.
#[derive(Debug, Clone, Default)]
pub(crate) struct Evidence {
    /// The symptoms, in time order.
    pub symptoms: Vec<Symptom>,
    /// The lost value, if the violation is that reads are missing a value.
    pub missing: Option<usize>,
    /// The final reads that reveal the violation, if `symptoms` has only the writes that caused it.
    pub final_reads: Vec<Symptom>,
    /// The keys on which a violation among transactions happens.
    pub keys: Vec<String>,
}

impl FirstViolation {
    /// The first violation of `explanation`, or else the crash that ended the run.
    pub fn explained(info: &RunInfo, explanation: &Explanation) -> Option<FirstViolation> {
        let Some(first) = explanation.reasons.first() else {
            let crash = crash(info)?;
            let words = format!("the failure of {}", &info.nodes[crash.node]);
            let focus = Focus { words, messages: FocusMessages::AskedAt(vec![]) };
            return Some(FirstViolation {
                focus,
                cited: BTreeSet::new(),
                start: crash.at,
                events: vec![crash],
                suspects: vec![],
                keys: vec![],
            });
        };
        let events = node_events(info, explanation.of::<Conflict>().first().copied());
        let start = first.in_words(&info.partitions).at;
        Some(FirstViolation {
            focus: first.reason.focus(),
            cited: first.reason.cited().into_iter().collect(),
            start,
            events,
            suspects: first.reason.suspects(),
            keys: first.reason.deciding_keys(),
        })
    }

    /// Like [`FirstViolation::explained`], but also uses the history, in two cases:
    ///
    /// - If some nodes made no progress after the faults, the last request sent to one of them is added to the focus.
    /// - If an invalid run has no explanation, the violation consists of the first operations that failed.
    pub fn of(
        info: &RunInfo,
        history: &History,
        results: Option<&Results>,
        explanation: &Explanation,
    ) -> Option<FirstViolation> {
        let explained = FirstViolation::explained(info, explanation);
        let Some(results) =
            results.filter(|_| info.outcome == RunOutcome::Failed(Proof::Violation))
        else {
            return explained;
        };
        let request =
            |(operation, invoked, _): Pair| (info.nodes[operation.node].to_owned(), invoked.time);
        if let Some(mut violation) = explained {
            if results.guarantee_findings().first() == Some(&Finding::NO_PROGRESS)
                && let FocusMessages::AskedAt(requests) = &mut violation.focus.messages
            {
                let is_at_fault =
                    |(node, _): &(String, Time)| requests.iter().any(|(first, _)| first == node);
                let last = probes(history).map(request).filter(is_at_fault).last();
                requests.extend(last);
                violation.focus.words = "the first and last requests after the faults".to_owned();
            }
            return Some(violation);
        }
        let never_ok = &results.stats.never_ok;
        let failed = history.pairs().filter(|(_, invoked, completed)| {
            completed.is_none_or(|event| event.failure.is_some())
                && (never_ok.is_empty() || never_ok.contains(&invoked.f))
        });
        let failed: Vec<Pair> = failed.take(ENDS).collect();
        let cited =
            failed.iter().map(|(operation, ..)| Cited::Operation(operation.invoked)).collect();
        let requests: Vec<(String, Time)> = failed.into_iter().map(request).collect();
        let (words, start) = ("the first operations that failed".to_owned(), requests.first()?.1);
        let focus = Focus { words, messages: FocusMessages::AskedAt(requests) };
        Some(FirstViolation { focus, cited, start, events: vec![], suspects: vec![], keys: vec![] })
    }

    /// Whether the operation with this invocation is cited as a part of the violation.
    pub(crate) fn cites(&self, invoked: usize) -> bool {
        self.cited.contains(&Cited::Operation(invoked))
            || self.cited.contains(&Cited::Commit(invoked))
    }

    /// The operations involved. If there are many, only the first and last few.
    pub fn operations<'a>(&self, info: &RunInfo, history: &'a History) -> Vec<Pair<'a>> {
        let is_involved = |&(operation, invoked, completed): &Pair| {
            if self.cited.is_empty() {
                is_in_focus(&self.focus.messages, &info.nodes[operation.node], invoked, completed)
            } else {
                self.cites(operation.invoked)
            }
        };
        let mut operations: Vec<Pair> = history.pairs().filter(is_involved).collect();
        if operations.len() > 2 * ENDS {
            operations.drain(ENDS..operations.len() - ENDS);
        }
        operations
    }

    pub(crate) fn symptoms(&self, info: &RunInfo, history: &History) -> Vec<Symptom> {
        let operations = self.operations(info, history).into_iter();
        self.symptoms_with(operations.map(Symptom::of).collect())
    }

    /// Chooses what a replay highlights. If a value was lost, highlights the nodes whose last read is missing it.
    pub(crate) fn evidence(&self, info: &RunInfo, history: &History) -> Evidence {
        let FocusMessages::Value(value) = self.focus.messages else {
            let reveals = |(operation, ..): &Pair| {
                self.cited.contains(&Cited::FinalRead(operation.invoked))
                    && !self.cites(operation.invoked)
            };
            let mut final_reads: Vec<_> =
                history.pairs().filter(reveals).map(Symptom::of).collect();
            final_reads.sort_by_key(|read| read.at);
            let symptoms = self.symptoms(info, history);
            return Evidence { symptoms, missing: None, final_reads, keys: self.keys.clone() };
        };
        let mut last_reads = vec![None; info.nodes.count()];
        for read @ (operation, _, completed) in history.pairs() {
            if let Some(Event { value: Value::Set(values), .. }) = completed {
                last_reads[operation.node] = (!values.contains(value)).then_some(read);
            }
        }
        let last_reads = last_reads.into_iter().flatten().map(Symptom::of);
        let symptoms = self.symptoms_with(last_reads.collect());
        Evidence { symptoms, missing: Some(value), ..Evidence::default() }
    }

    /// The time at which the violation starts, and the time of its last symptom.
    pub fn span(&self, info: &RunInfo, history: &History) -> [Time; 2] {
        let ends = self.symptoms(info, history).into_iter().map(|symptom| symptom.at);
        [self.start, ends.fold(self.start, Time::max)]
    }

    /// Like [`Self::span`], but until the last read that reveals the violation, such as one that is missing a value.
    pub fn period(&self, info: &RunInfo, history: &History) -> [Time; 2] {
        let [start, end] = self.span(info, history);
        let Evidence { symptoms, final_reads, .. } = self.evidence(info, history);
        [start, symptoms.iter().chain(&final_reads).map(|read| read.at).fold(end, Time::max)]
    }

    /// The symptoms, and then the later moments that the explanation relies on, such as the polls that miss a message.
    pub(crate) fn symptoms_and_suspects(&self, info: &RunInfo, history: &History) -> Vec<Symptom> {
        let mut symptoms = self.symptoms(info, history);
        let last = symptoms.last().map_or(Time::MAX, |symptom| symptom.at);
        for (name, time) in self.suspects.iter().filter(|(_, time)| *time > last).take(ENDS) {
            let at = info.end.min(*time);
            symptoms
                .extend(info.nodes.place(name).map(|node| Symptom::without_operation(node, at)));
        }
        symptoms
    }

    /// Returns the given symptoms together with the violation's claims and crash, in time order.
    pub(crate) fn symptoms_with(&self, mut operations: Vec<Symptom>) -> Vec<Symptom> {
        operations.extend(
            self.events.iter().map(|event| Symptom::without_operation(event.node, event.at)),
        );
        operations.sort_by_key(|symptom| symptom.at);
        operations
    }
}

/// The two claims of a conflict, and the crash that ended the run.
pub(crate) fn node_events(info: &RunInfo, conflict: Option<&Conflict>) -> Vec<NodeEvent> {
    let claims = conflict.into_iter().flat_map(|both| both.claims.iter().zip(both.shown_values()));
    let claims = claims.filter_map(|(claim, value)| {
        let node = info.nodes.place(&claim.node)?;
        Some(NodeEvent { node, at: claim.time, action: format!("claims {value}") })
    });
    claims.chain(crash(info)).collect()
}

/// The node failure that ended the run, unless that happened during set-up.
pub(crate) fn crash(info: &RunInfo) -> Option<NodeEvent> {
    let Incident { kind, node, at } = info.incident.as_ref()?;
    let name = node.as_ref()?;
    let at = match kind {
        IncidentKind::Exit | IncidentKind::NotReading | IncidentKind::ServiceCall => (*at)?,
        // What matters is the restart, and not the timeout that follows it.
        IncidentKind::FailedSetUp => {
            info.outages.iter().rfind(|outage| outage.node == *name)?.until?
        }
        IncidentKind::Storm | IncidentKind::Runaway => return None,
    };
    let node = info.nodes.place(name)?;
    Some(NodeEvent { node, at: end_of_millisecond(at), action: "fails".to_owned() })
}

/// The last moment that is printed as the same time as `at`. A crash appears there, after the other events of that time.
fn end_of_millisecond(at: Time) -> Time {
    let millis = (at.seconds() * 1000.0).round();
    Time::from_millis(millis as i64) + Duration::from_micros(499)
}

/// The IDs of at most `max` messages that led to the symptoms. `messages` must be in sending order.
///
/// The search goes backwards in time from each symptom. It collects the messages to and from a set of *involved* nodes.
/// At first, the set has only the symptom's node. A sender joins the set if its message reached an involved node in
/// time to cause the symptom.
pub(crate) fn leading_messages(
    messages: &[&Message],
    symptoms: &[Symptom],
    max: usize,
) -> BTreeSet<u64> {
    let mut chosen = BTreeSet::new();
    for (index, symptom) in symptoms.iter().enumerate() {
        let (remaining, before) = (symptoms.len() - index, chosen.len());
        let limit = before + (max - before) / remaining;
        // Search back to the operation's invocation. For the last symptom, go further, in case the cause is older.
        let since = symptom.invoked.filter(|_| remaining > 1);
        let mut involved = BTreeSet::new();
        involved.insert(Endpoint::Node(symptom.node));
        let earlier = &messages[..messages.partition_point(|message| message.sent <= symptom.at)];
        let instants = earlier.chunk_by(|one, next| one.sent == next.sent).rev();
        for instant in
            instants.take_while(|instant| since.is_none_or(|since| instant[0].sent >= since))
        {
            for message in instant.iter().rev().filter(|message| message.is_between_servers()) {
                let has_arrived = message.delivered().is_some_and(|at| at <= symptom.at);
                if has_arrived && involved.contains(&message.dest) {
                    involved.insert(message.src);
                }
            }
            let is_relevant = |message: &&&Message| {
                (involved.contains(&message.src) || involved.contains(&message.dest))
                    && !chosen.contains(&message.id)
            };
            let mut relevant: Vec<_> = instant.iter().filter(is_relevant).collect();
            relevant.sort_by_key(|message| symptom.is_at_an_end_of(message));
            // Take all of this instant's messages or none, because showing only some would mislead. But if that would
            // leave the symptom without any messages, take as many as fit, starting with its own node's.
            let capacity = limit - chosen.len();
            if relevant.len() > capacity && chosen.len() > before {
                break;
            }
            chosen.extend(relevant.iter().rev().take(capacity).map(|message| message.id));
        }
    }
    chosen
}

/// Whether an operation is part of `focus`. The operation is given by its node, invocation and completion.
pub(crate) fn is_in_focus(
    focus: &FocusMessages,
    node: &str,
    invoked: &Event,
    completed: Option<&Event>,
) -> bool {
    match focus {
        FocusMessages::Value(value) => invoked.value == Value::Json((*value).into()),
        FocusMessages::Requests(_, times) => times.contains(&invoked.time),
        FocusMessages::AskedAt(moments) => has(moments, node, invoked),
        FocusMessages::Answers(moments) => completed.is_some_and(|event| has(moments, node, event)),
        FocusMessages::Replies(content, moments) => completed.is_some_and(|event| {
            has(moments, node, event) && event.value.json().as_ref() == Some(content)
        }),
    }
}

fn has(moments: &[(String, Time)], node: &str, event: &Event) -> bool {
    moments.iter().any(|(name, time)| name == node && *time == event.time)
}
