//! Assembles a *story*: a run's events as lines of text. Uses the most detailed style that fits the line limit.

use std::collections::BTreeSet;
use std::io;

use world::checker::{Finding, Verdict};
use world::compact::CollectCompact;
use world::names::NodeNames;
use world::network::partition::describe_links;
use world::record::activity::Activity;
use world::record::clocks::clock_changes;
use world::record::history::History;
use world::record::holds;
use world::record::outages::{OutageKind, changes};
use world::record::partitions::PartitionRecord;
use world::text::{counted, cut};
use world::time::Time;
use world::workload::explanation::FocusMessages;
use world::workload::{Explanation, Results};

use super::abridge::{Part, abridge, restore};
use super::activity;
use super::calls::{self, CallDetail, CallFilter};
use super::final_requests::OmittedFinals;
use super::fold::{FoldRules, Folding};
use super::interruptions::Interruptions;
use super::line::{Importance, Line, Rank, Style, row};
use super::logs::{self, LogEntry, PIPE_DELAY};
use super::messages::{self, MAX_MESSAGES};
use super::period::ShownPeriod;
use super::{claims, errors, exchanges, operations, overload, reconfigurations};
use crate::options::JudgedAs;
use crate::outcome::{Proof, RunOutcome};
use crate::output::run_info::RunInfo;
use crate::report::causality::CausalPast;
use crate::report::message_window::{Message, MessageWindow};
use crate::report::violation::{FirstViolation, Symptom, crash, leading_messages};

/// The maximum number of events in a story.
const MAX_LINES: usize = 40;

/// The maximum number of events in a [`Style::Folded`] story, which merges repeated events into one line. This is
/// higher than `MAX_LINES`, because a single leader election takes several events.
const MAX_FOLDED_LINES: usize = 60;

/// How many of its node's messages an abridged story keeps before a *symptom*, which is an event that reveals the
/// violation. It also limits the number of such symptoms.
const ESSENTIAL_MESSAGES: usize = 3;

/// Descriptions of crashes and faults are truncated to this length, because a partition can list very many nodes.
const MAX_FAULT_CHARS: usize = 300;

struct Source<'a> {
    message_window: &'a MessageWindow,
    history: &'a History,
    /// The messages between servers, in the order of sending.
    messages: Vec<&'a Message>,
    /// The operations that are part of the violation, identified by the indexes of their invocation events.
    failing: Vec<usize>,
    symptoms: Vec<Symptom>,
    /// Whether a read was missing a value. If so, the cause is an undelivered message, which may be much older than the
    /// read. So the messages just before the read aren't highlighted.
    is_about_value: bool,
    /// When the run went wrong.
    violation_period: [Time; 2],
    /// The events that can have led to the symptoms. `None` if any event may matter.
    past: Option<CausalPast>,
    /// The keys of the transactions that are part of the violation.
    txn_keys: Vec<String>,
    interruptions: Interruptions<'a>,
    /// The part of the run that is shown, or `None` for the whole run.
    period: Option<ShownPeriod>,
    omitted_finals: Option<OmittedFinals>,
    /// If the story of an overload follows a single request, a remark about the other messages.
    omitted_load: Option<String>,
}

/// A story before it is abridged.
struct Draft {
    lines: Vec<Line>,
    /// Counts of the events that have no line, such as `9 other messages`.
    remarks: Vec<String>,
    max_lines: usize,
}

/// Tells the story of a run: a line for each event, in time order. A remark on the events that have no line comes
/// first, because a terminal keeps only the end in view.
pub fn story(message_window: &MessageWindow, history: &History) -> String {
    let source = Source::new(message_window, history);
    let Draft { lines, remarks, max_lines } = source.best_draft();
    let parts = abridge(&lines, max_lines, |line| line.importance >= Importance::Notable);
    let parts = restore(parts, &lines, |line| line.importance == Importance::Essential);

    let events = parts.iter().map(|part| match part {
        Part::Line(line) => line.rows(),
        Part::Gap(count) => row("", &format!("… {}", counted(*count, "more event"))),
    });
    let remark = (!remarks.is_empty()).then(|| format!("not shown: {}", remarks.join(", ")));
    let has_no_message = source.messages.is_empty() && message_window.info.nodes.count() > 1;
    let silence = has_no_message.then(|| row("", "and no message between nodes"));
    remark.map(|remark| row("", &remark)).into_iter().chain(events).chain(silence).collect()
}

/// Checks an invalid run again, to recover its results. The lenient rules for scripted runs are tried first. If they
/// find no violation, the stricter rules for runs generated from a seed are used.
fn failing_results(info: &RunInfo, history: &History) -> Results {
    let input = info.input(history);
    let results = JudgedAs::Scenario.check(&input);
    if results.verdict == Verdict::Invalid { results } else { JudgedAs::Seed.check(&input) }
}

/// What the checks have found in a run.
struct CheckFindings {
    violation: Option<FirstViolation>,
    /// The first finding of an invalid run.
    finding: Option<Finding>,
    /// The keys of the first violation's transactions.
    txn_keys: Vec<String>,
}

impl CheckFindings {
    fn of(info: &RunInfo, history: &History) -> CheckFindings {
        let mut results = None;
        let mut explanation = Explanation::default();
        if info.outcome == RunOutcome::Failed(Proof::Violation) {
            let results = results.insert(failing_results(info, history));
            // The history is enough to identify the failing operations, so pass an empty message journal.
            explanation = results.explain(&info.nodes, history, io::empty()).unwrap_or_default();
        }

        CheckFindings {
            violation: FirstViolation::of(info, history, results.as_ref(), &explanation),
            finding: results.and_then(|results| results.findings().first().copied()),
            txn_keys: explanation
                .reasons
                .first()
                .map(|first| first.reason.keys())
                .unwrap_or_default(),
        }
    }
}

/// The messages between servers, in the order of sending.
fn server_messages(message_window: &MessageWindow) -> Vec<&Message> {
    let mut messages: Vec<&Message> = message_window.messages.iter().collect();
    messages.retain(|message| message.is_between_servers());
    messages.sort_by_key(|message| (message.sent, message.id));
    messages
}

impl<'a> Source<'a> {
    fn new(message_window: &'a MessageWindow, history: &'a History) -> Source<'a> {
        let info = &message_window.info;
        let CheckFindings { violation, finding, txn_keys } = CheckFindings::of(info, history);

        let mut failing = vec![];
        let mut symptoms = vec![];
        let mut is_about_value = false;
        let mut violation_period = [info.end; 2];
        let mut period = None;
        if let Some(violation) = &violation {
            let operations = violation.operations(info, history);
            failing = operations.iter().map(|(_, invoked, _)| invoked.index).collect();
            symptoms = violation.symptoms_and_suspects(info, history);
            violation_period = violation.period(info, history);
            is_about_value = matches!(violation.focus.messages, FocusMessages::Value(_));
            period = finding
                .and_then(|finding| ShownPeriod::of(finding, violation.start, &symptoms, history));
        }

        // Three rules narrow down the messages.
        let mut messages = server_messages(message_window);
        let mut omitted_load = None;
        if finding == Some(Finding::OVERLOADED) {
            omitted_load = overload::follow_one_request(&mut messages);
        }
        if let Some(period) = &period {
            messages.retain(|message| period.contains(message.sent));
        }
        let omitted_finals = OmittedFinals::of(message_window, history);
        if let Some(omitted) = &omitted_finals {
            messages.retain(|message| omitted.keeps(message));
        }

        // Any event may explain a missing value or a measurement such as downtime, so `past` isn't used for these.
        let has_past = !symptoms.is_empty() && !is_about_value && period.is_none();
        let past = has_past.then(|| CausalPast::of(&messages, &symptoms));
        Source {
            message_window,
            history,
            messages,
            failing,
            symptoms,
            is_about_value,
            violation_period,
            past,
            txn_keys,
            interruptions: Interruptions::of(violation.as_ref(), info, history),
            period,
            omitted_finals,
            omitted_load,
        }
    }

    fn shows(&self, time: Time) -> bool {
        self.period.as_ref().is_none_or(|period| period.contains(time))
    }

    /// When the story ends. An event after the violation would look like its cause.
    fn end(&self, style: Style) -> Time {
        let info = &self.message_window.info;
        // A missing value, or a measurement such as downtime, has no single moment.
        let has_moment =
            self.past.is_some() && info.outcome == RunOutcome::Failed(Proof::Violation);
        let evidence_end = if has_moment { self.interruptions.evidence_end } else { Time::MAX };
        match style {
            Style::Plain => evidence_end,
            Style::Folded(_) => evidence_end.min(end_of_failure(info, self.history)),
        }
    }

    /// Chooses a style. A run with few messages gets a plain draft. Any other run gets the first draft that fits the
    /// line limit. If none fits, it gets the most heavily folded draft.
    fn best_draft(&self) -> Draft {
        if messages::listed_until(&self.messages, self.history).is_some() {
            return self.draft(Style::Plain, None);
        }
        let [identical, similar] = [Folding::Identical, Folding::Similar].map(Style::Folded);
        let fits = |draft: &Draft| draft.lines.len() <= draft.max_lines;
        if self.has_transactions_in_service() {
            let details = [None].into_iter().chain(CallDetail::LEVELS.map(Some));
            let fitting = details.map(|detail| self.draft(identical, detail)).find(fits);
            return fitting.unwrap_or_else(|| self.draft(similar, Some(CallDetail::AppliedWrites)));
        }
        let mut drafts =
            [identical, similar, Style::Plain].into_iter().map(|style| self.draft(style, None));
        drafts.find(fits).unwrap_or_else(|| self.draft(similar, None))
    }

    /// Whether the violation is about transactions on data that the nodes keep in a key-value service.
    fn has_transactions_in_service(&self) -> bool {
        !self.txn_keys.is_empty()
            && self.messages.iter().any(|message| calls::key(message).is_some())
    }

    /// Builds a draft in `style`. If `detail` is set, it filters the calls to services.
    fn draft(&self, style: Style, detail: Option<CallDetail>) -> Draft {
        let Source { message_window, history, failing, .. } = self;
        let info = &message_window.info;
        // A folded story has many events and may be abridged. Mark its operations as notable, so that they are kept.
        let (folding, max_lines, importance) = match style {
            Style::Plain => (Folding::Identical, MAX_LINES, Importance::Ordinary),
            Style::Folded(folding) => (folding, MAX_FOLDED_LINES, Importance::Notable),
        };
        let end = self.end(style);
        let mut lines = faults(message_window, history, style);
        self.interruptions.make_essential(&mut lines);
        // At the lowest level of detail, make room for the writes to the service, which matter more than operations.
        let is_crowded = detail == Some(CallDetail::AppliedWrites);
        let importance = if is_crowded { Importance::Ordinary } else { importance };
        lines.extend(operations::lines(message_window, history, |invoked| {
            match failing.contains(&invoked.index) {
                _ if self.omitted_finals.as_ref().is_some_and(|finals| finals.omits(invoked)) => {
                    None
                }
                true => Some(Importance::Essential),
                false => self.shows(invoked.time).then_some(importance),
            }
        }));
        lines.extend(self.period.as_ref().map(ShownPeriod::line));
        let is_too_late =
            |line: &mut Line| line.time > end && line.importance != Importance::Essential;
        let mut too_late = lines.extract_if(.., is_too_late).count();
        let boundaries: Vec<Time> = lines.iter().map(|line| line.time).collect();
        let exact = FoldRules::new(Folding::Identical, boundaries.clone());
        let rules = FoldRules::new(folding, boundaries);
        let (messages, omitted_messages) = self.message_lines(style, detail, end, &rules);
        lines.extend(messages);
        lines.extend(messages::restarts(message_window));
        too_late += lines.extract_if(.., is_too_late).count();
        let omitted_steps = (too_late > 0).then(|| counted(too_late, "later event"));

        let all = history.activity().unwrap_or_default().iter();
        let is_shown = |entry: &&Activity| self.shows(entry.time) && entry.time <= end;
        let activity: &[Activity] = &all.filter(is_shown).cloned().collect::<Vec<_>>();
        let position = activity::positions(message_window);
        let is_about_disks = self.period.as_ref().is_some_and(|period| period.is_about_disks);
        let disk_style = if is_about_disks { Style::Plain } else { style };
        let (disks, omitted_disks) =
            activity::disk_lines(activity, info, disk_style, &exact, &position);
        let mut later = disks;
        let mut entries = logs::all_entries(history.activity().unwrap_or_default());
        let unshown = entries
            .extract_if(.., |entry| !self.shows(entry.time()) || entry.time() > end + PIPE_DELAY)
            .count();
        let (errors, entries): (Vec<_>, Vec<_>) = entries.into_iter().partition(LogEntry::is_error);
        later.extend(errors::lines(&errors, &mut lines, info, &exact, &position));
        later.extend(errors::truncation_line(activity));
        later.extend(claims::lines(activity, history.conflict(), &info.nodes, &position));
        later.extend(crash_line(info));
        // Log lines must not crowd out messages, so they get only the remaining space, or a small minimum.
        let remaining = max_lines.saturating_sub(lines.len() + later.len());
        let (logs, omitted_logs) = self.choose_logs(entries, unshown, &rules, remaining);
        let max_lines = max_lines + logs.len();
        for entry in logs {
            let position = position(entry.activity);
            lines.push(logs::line(entry, &info.nodes, position));
        }
        lines.extend(later);
        // The sort is stable, so lines of equal rank keep the order above.
        lines.sort_by_key(|line| (line.time, line.rank));
        let omitted_finals = self.omitted_finals.as_ref().map(OmittedFinals::remark);
        let omitted_messages = self.omitted_load.clone().or(omitted_messages);
        let remarks =
            [omitted_steps, omitted_finals, omitted_messages, omitted_disks, omitted_logs]
                .into_iter()
                .flatten()
                .collect();
        Draft { lines, remarks, max_lines }
    }

    /// The `entries` for which there is `room`, and a remark about the others. `unshown` more are outside the story.
    fn choose_logs(
        &self,
        entries: Vec<LogEntry<'a>>,
        unshown: usize,
        rules: &FoldRules,
        room: usize,
    ) -> (Vec<LogEntry<'a>>, Option<String>) {
        let all = entries.len() + unshown;
        let shown = logs::for_story(entries, rules, room, self.violation_period);
        let omitted = all - shown.iter().map(LogEntry::count).sum::<usize>();
        let remark = counted(omitted, "log line");
        (shown, (omitted > 0).then_some(remark))
    }

    /// The lines for the messages until `end`, and a remark about the messages that have no line.
    fn message_lines(
        &self,
        style: Style,
        detail: Option<CallDetail>,
        end: Time,
        rules: &FoldRules,
    ) -> (Vec<Line>, Option<String>) {
        let (all, window) = (&self.messages, self.message_window);
        let symptoms = if self.is_about_value { &[][..] } else { &self.symptoms };
        let (mut lines, remark) = if style == Style::Plain {
            let distinct = messages::without_final_repeats(all, self.history);
            let leading = leading_messages(&distinct, symptoms, MAX_MESSAGES);
            messages::lines(all, window, self.history, &leading)
        } else {
            let causes = exchanges::with_replies(all, |message| match &self.past {
                Some(past) => past.involves(message),
                None => message.sent <= end,
            });
            let unrelated = all.len() - causes.len();
            let filter = detail.map(|detail| CallFilter::new(detail, &causes, &self.txn_keys));
            let (mut lines, omitted) = exchanges::lines(&causes, window, rules, filter.as_ref());
            if detail == Some(CallDetail::AppliedWrites) {
                lines.iter_mut().for_each(|line| line.importance = Importance::Notable);
            }
            let calls = detail.filter(|_| omitted > 0).map(|detail| {
                format!("{} to services ({})", counted(omitted, "more call"), detail.omitted())
            });
            let later = (unrelated > 0).then(|| match self.past {
                Some(_) => counted(unrelated, "message"),
                None => counted(unrelated, "later message"),
            });
            (
                lines,
                calls.into_iter().chain(later).reduce(|calls, later| format!("{calls}, {later}")),
            )
        };
        for symptom in symptoms.iter().rev().take(ESSENTIAL_MESSAGES) {
            let own = all.iter().filter(|message| symptom.is_at_an_end_of(message));
            let own: BTreeSet<Rank> = own.map(|message| Rank::Message(message.id)).collect();
            let is_own = |line: &&mut Line| line.time <= symptom.at && own.contains(&line.rank);
            for line in lines.iter_mut().rev().filter(is_own).take(ESSENTIAL_MESSAGES) {
                line.importance = Importance::Essential;
            }
        }
        (lines, remark)
    }
}

/// The end of the relevant part of an invalid run. If two claims conflict, this is the time of the second claim.
/// Otherwise, it is the end of the last operation. Returns `Time::MAX` for a run with any other outcome.
fn end_of_failure(info: &RunInfo, history: &History) -> Time {
    let ends =
        history.pairs().map(|(_, _, completed)| completed.map_or(Time::MAX, |event| event.time));
    match (&info.outcome, history.conflict()) {
        (RunOutcome::Failed(Proof::Violation), Some(conflict)) => conflict.claims[1].time,
        (RunOutcome::Failed(Proof::Violation), None) => ends.max().unwrap_or(Time::MAX),
        _ => Time::MAX,
    }
}

/// Describes a partition by its sides, as in `n0 | n1`. Some partitions have no sides, and only cut a few links. For
/// those, this lists the links in the syntax of scenario files.
fn sides_or_links(
    PartitionRecord { sides, blocked, .. }: &PartitionRecord,
    nodes: &NodeNames,
) -> String {
    const MAX_LINKS: usize = 8;
    let pairs = blocked.iter().flat_map(|(to, senders)| senders.iter().map(move |from| (from, to)));
    let pairs = pairs.filter_map(|(from, to)| nodes.place(from).zip(nodes.place(to)));
    // A link stands for at most two blocked pairs, one per direction. So `2 * MAX_LINKS + 1` pairs are enough to tell
    // whether there are more than `MAX_LINKS` links.
    let links = describe_links(&pairs.take(2 * MAX_LINKS + 1).collect_compact(), nodes);
    match sides.contains('|') || links.len() > MAX_LINKS {
        true => sides.clone(),
        false => format!("it cuts {}", links.join(", ")),
    }
}

/// The lines for partitions, outages, disk damage from kills, clock faults, held messages and membership changes.
fn faults(message_window: &MessageWindow, history: &History, style: Style) -> Vec<Line> {
    let info @ RunInfo { nodes, outages, .. } = &message_window.info;
    let line =
        |(time, text): (Time, String)| Line::notable(time, Rank::Fault, cut(text, MAX_FAULT_CHARS));
    let mut faults = vec![];
    for partition @ PartitionRecord { from, until, .. } in info.cutting_partitions() {
        let is_replaced = |until: &Time| info.cutting_partitions().any(|next| next.from == *until);
        let until = until.filter(|until| style == Style::Plain || !is_replaced(until));
        faults.push((*from, format!("a partition starts: {}", sides_or_links(partition, nodes))));
        faults.extend(until.map(|until| (until, "the network heals".to_owned())));
    }
    faults.extend(holds::changes(history));
    let mut lines: Vec<Line> = faults.drain(..).map(line).collect();
    let members = reconfigurations::lines(message_window, history);
    let (destructions, others): (Vec<_>, Vec<_>) =
        outages.iter().cloned().partition(|outage| outage.kind == OutageKind::Destroyed);
    // Without a grace period, a node is destroyed at the instant of the acknowledgement that removes it.
    let destructions: Vec<Line> = changes(&destructions)
        .into_iter()
        .map(line)
        .map(|destruction| {
            let causes = members.iter().filter(|cause| cause.time == destruction.time);
            Line {
                rank: causes.map(|cause| cause.rank).max().unwrap_or(Rank::Fault),
                ..destruction
            }
        })
        .collect();
    lines.extend(
        members.into_iter().map(|line| Line { text: cut(line.text, MAX_FAULT_CHARS), ..line }),
    );
    faults.extend(changes(&others));
    faults.extend(others.iter().filter_map(|outage| {
        Some((outage.from, format!("{}'s disk {}", outage.node, outage.disk.as_ref()?)))
    }));
    faults
        .extend(clock_changes(history).into_iter().map(|change| (change.at(), change.in_words())));
    lines.into_iter().chain(faults.into_iter().map(line)).chain(destructions).collect()
}

fn crash_line(info: &RunInfo) -> Option<Line> {
    let text = cut(info.error.as_ref()?.lines().next()?, MAX_FAULT_CHARS);
    let line = Line::new(crash(info)?.at, Rank::Message(u64::MAX), text);
    Some(Line { importance: Importance::Essential, ..line })
}
