//! Notes that tell the user how restarts work. They are shown when a node seems to have mishandled a restart.
//!
//! - If the node crashes, the error gets a note about the restart.
//! - If the node mishandles a message that came before `init`, a note is printed.
//! - If the node is slow to answer `init`, a note is printed.
//!
//! Each note about `init` appears at most once per run. Simulated nodes don't need them: `common` handles `init`.

use world::checker::RECOVERY_GRACE;
use world::record::outages::{OutageKind, outages};
use world::text::wrap;
use world::time::Time;

use super::EventLoop;

/// The latest restart of a process.
#[derive(Debug, Clone, Copy)]
pub(super) struct Restart {
    at: Time,
    /// Whether a message arrived before `init`.
    has_early_message: bool,
    /// When the node answered `init`.
    answered: Option<Time>,
}

impl Restart {
    pub fn at(at: Time) -> Restart {
        Restart { at, has_early_message: false, answered: None }
    }
}

#[derive(Debug, Default)]
pub(super) struct RestartNotes {
    early_message: bool,
    slow_init: bool,
}

impl EventLoop<'_> {
    /// Call this for each message to a node. Records whether a restarted node got a message before `init`.
    pub(super) fn note_arrival(&mut self, node: usize) {
        let state = &mut self.nodes[node];
        if let (Some(restart), Some(_)) = (&mut state.restart, state.init_due) {
            restart.has_early_message = true;
        }
    }

    /// If a node's latest restart may explain why the node failed, returns a paragraph about that restart.
    pub(super) fn note_on_failure(&self, node: usize) -> Option<String> {
        let name = &self.settings.nodes[node];
        let (restarted, kill) = outages(&self.history)
            .into_iter()
            .filter(|outage| outage.node == name && outage.kind == OutageKind::Killed)
            .filter_map(|kill| Some((kill.until?, kill)))
            .next_back()?;
        let is_restarting = self.is_restarting(node);
        let needs_topology =
            self.settings.workload.has_topology() && self.settings.nodes.count() > 1;
        let rule = if self.cluster.has_loaded_torn_write(node) {
            ""
        } else if self.reacts_to_early_message_since(node).is_some() {
            " It then received a message before init, as any restarted node can."
        } else if needs_topology && !is_restarting && !self.nodes[node].has_contacted_peer {
            " It has sent nothing to another node since. A restarted node gets no second topology."
        } else if is_restarting || self.now() < restarted + RECOVERY_GRACE {
            ""
        } else {
            return None;
        };
        Some(wrap("", "", &format!("{}.{rule}", kill.in_words())))
    }

    /// If the node has restarted and hasn't been sent `init` yet, returns the time of the restart.
    pub(super) fn awaits_init_since(&self, node: usize) -> Option<Time> {
        let state = &self.nodes[node];
        state.init_due.and(state.restart).map(|restart| restart.at)
    }

    /// If the node may still be handling a message that arrived before `init`, returns the time of the restart.
    pub(super) fn reacts_to_early_message_since(&self, node: usize) -> Option<Time> {
        let Restart { at, has_early_message, answered } = self.nodes[node].restart?;
        let is_recent = answered.is_none_or(|answered| self.now() < answered + RECOVERY_GRACE);
        (has_early_message && is_recent).then_some(at)
    }

    /// Prints the note about messages that arrive before `init`. `what` describes what went wrong after the restart.
    pub(super) fn note_early_message(&mut self, node: usize, restarted: Time, what: &str) {
        if !std::mem::replace(&mut self.restart_notes.early_message, true) {
            let rule = "A restarted node can receive other messages before init. \
                        If it needs init to handle them, it can queue them.";
            self.print_note(node, restarted, what, rule);
        }
    }

    /// Records that a node has answered `init`.
    pub(super) fn note_init_ok(&mut self, node: usize) {
        self.note_slow_init(node, "answered init only");
        let state = &mut self.nodes[node];
        (state.has_answered_init, state.unexpected_reply, state.invalid_line) = (true, None, None);
        let now = self.now();
        if let Some(restart) = &mut self.nodes[node].restart {
            restart.answered = Some(now);
        }
    }

    /// Call this when the node is killed or the run ends. Prints a note if the node's reply to `init` is overdue.
    pub(super) fn note_missing_init_ok(&mut self, node: usize) {
        self.note_slow_init(node, "had still not answered init");
    }

    fn note_slow_init(&mut self, node: usize, what: &str) {
        let state = &self.nodes[node];
        let Some(Restart { at, answered: None, .. }) = state.restart else { return };
        let is_excused = state.outage.is_some()
            || state.resumed.is_some()
            || self.watchdog.delay().is_some_and(|delay| delay.is_backlog);
        let took = self.now().since(at);
        if took > RECOVERY_GRACE
            && !is_excused
            && !std::mem::replace(&mut self.restart_notes.slow_init, true)
        {
            let what = format!("{what} {:.1} s later", took.as_secs_f64());
            let rule = format!(
                "Clients don't wait for a restarted node to be ready, and --excuse-outages covers only the \
                 first {} s after a restart.",
                RECOVERY_GRACE.as_secs()
            );
            self.print_note(node, at, &what, &rule);
        }
    }

    fn print_note(&self, node: usize, restarted: Time, what: &str, rule: &str) {
        let name = &self.settings.nodes[node];
        let fact = format!("{name} was restarted at {restarted}, and {what}.");
        self.console.line(&format!("{fact}\n{}", wrap("  ", "  ", rule).trim_end()));
    }
}
