//! Handles node events: a message, an invalid line of output, or an exit.

use common::excerpt;
use world::endpoint::Endpoint;
use world::error::{Error, Exit, FailureCause, Moment, NodeFailure, Withheld, WithheldReason};

use super::EventLoop;
use crate::cluster::recent_lines::Pending;
use crate::cluster::{Cluster, NodeEvent, log_line};
use crate::console::Phase;

impl EventLoop<'_> {
    pub(super) fn handle_node_event(&mut self, event: NodeEvent) {
        match event {
            NodeEvent::Message { node, message } => {
                match (self.endpoint(&message.src), self.endpoint(&message.dest)) {
                    (Some(src), Some(dest)) => {
                        self.nodes[node].has_contacted_peer |= matches!(dest, Endpoint::Node(_));
                        self.cluster.recycle([message.src, message.dest]);
                        self.send(src, dest, message.body.into());
                    }
                    (src, _) => {
                        let (role, name) = match src {
                            None => ("source", excerpt(message.src)),
                            Some(_) => ("destination", excerpt(message.dest)),
                        };
                        let reason = format!(
                            "its {role}, \"{name}\", is neither a node nor a client nor a service"
                        );
                        self.record_invalid_line(node, reason, excerpt(message.body.get()));
                    }
                }
            }
            NodeEvent::InvalidLine { node, reason, line } => {
                self.record_invalid_line(node, reason, line)
            }
            NodeEvent::Ended { node, exit } => self.exited(node, exit, false),
        }
    }

    /// Ends the run because a node has exited, and adds the node's last input to the error.
    pub(super) fn exited(&mut self, node: usize, exit: Exit, is_after_last_operation: bool) {
        let (program_note, hint, input) = match &self.cluster {
            Cluster::Processes(processes) => (
                processes.program_note(),
                processes.missing_file_hint(node),
                processes.describe_input(node),
            ),
            Cluster::Tasks(_) => (String::new(), None, self.describe_last_message(node)),
        };
        let is_missing_file = hint.is_some();
        let cause =
            FailureCause::Ended { exit, program_note, is_after_last_operation, is_missing_file };
        self.fail(node, cause, self.when(), hint.map_or(input, |hint| format!("\n\n{hint}")));
    }

    fn describe_last_message(&self, node: usize) -> String {
        let Some((src, body)) = self.watchdog.last_delivered_to(node) else { return String::new() };
        let (src, bytes) = (self.settings.nodes.of_endpoint(src), body.len());
        format!("\n\nThe last message to it, from {src}:\n  {bytes} bytes: {}", excerpt(body))
    }

    /// Explains why a reply may be missing: the node sent an unexpected reply, omitted a newline, printed an invalid
    /// line, or didn't flush its output. Returns an empty string if there is no sign of any of these.
    pub(super) fn why_no_reply(&self, node: usize) -> String {
        if let Some(reply) = &self.nodes[node].unexpected_reply {
            return format!("\n\nIt sent a client an unexpected reply {reply}");
        }
        if let Some(Pending { bytes, text }) = self.cluster.pending(node) {
            return format!(
                "\n\nIt has written {bytes} bytes without a newline: {text}\n\
                 A message ends with a newline."
            );
        }
        if let Some(line) = &self.nodes[node].invalid_line {
            return format!("\n\nIt printed a line that is not a valid message {line}");
        }
        match &self.cluster {
            Cluster::Processes(processes) if !processes.has_written(node) => {
                "\n\nIf it wrote a reply, does it flush its output?".to_owned()
            }
            _ => String::new(),
        }
    }

    /// Call this after a timeout. If the node has written text without a final newline, reports that text, because it
    /// may be the missing reply.
    pub(super) fn look_for_a_newline(&mut self, node: usize) {
        if let Some(Pending { bytes, text }) = self.cluster.pending(node)
            && self.nodes[node].outage.is_none()
            && self.unfinished.insert(node)
        {
            let reason = format!("{bytes} bytes without a newline, and no answer in time");
            self.record_invalid_line(node, reason, text);
        }
    }

    pub(super) fn when(&self) -> Moment {
        match self.status.phase {
            Phase::SetUp => Moment::SetUp,
            _ => Moment::At(self.now()),
        }
    }

    fn endpoint(&self, name: &str) -> Option<Endpoint> {
        match self.settings.nodes.endpoint(name)? {
            Endpoint::Client(number) if !self.clients.exists(number) => None,
            endpoint => Some(endpoint),
        }
    }

    /// Records a line that is not a valid message. Each node's first such line is also printed to the console.
    pub(super) fn record_invalid_line(&mut self, node: usize, reason: String, line: String) {
        self.nodes[node].invalid_line.get_or_insert_with(|| format!("({reason}):\n  {line}"));
        let name = &self.settings.nodes[node];
        let mut warning = format!("{name} printed a line that is not a valid message: {reason}");
        if !line.is_empty() {
            warning += &format!("\n  {line}");
        }
        if self.invalid_output.add(Endpoint::Node(node), self.moment, reason, line) {
            self.console.line(&warning);
        }
    }

    /// Ends the run because of a node. Each paragraph of the `details` starts with a blank line.
    pub(super) fn fail(
        &mut self,
        node: usize,
        cause: FailureCause,
        when: Moment,
        mut details: String,
    ) {
        self.failure = self.failure.take().or_else(|| self.watchdog.take_cannot_simulate());
        if self.failure.is_some() {
            return;
        }
        if let Some(note) = self.note_on_failure(node) {
            details += &format!("\n\n{}", note.trim_end());
        }
        let recent_output = self.cluster.recent_output(node);
        let mut logged = recent_output.iter().flat_map(|(_, lines)| lines);
        if self.cluster.shares_a_process()
            && let Some(panic) = logged.find(|line| log_line::is_second_logger(line))
        {
            let what = format!("{} could not install its logger", &self.settings.nodes[node]);
            let withheld =
                Withheld::new(WithheldReason::SharedProcess, &what, log_line::ONE_LOGGER);
            self.failure = Some(Withheld { details: format!("  {panic}"), ..withheld }.into());
            return;
        }
        self.failure = Some(Error::Node(Box::new(NodeFailure {
            node: self.settings.nodes[node].to_owned(),
            cause,
            when,
            has_loaded_torn_write: self.cluster.has_loaded_torn_write(node),
            details,
            recent_output,
        })));
    }
}
