//! Notes that tell the user how restarts work. They are shown when a node seems to have mishandled a restart.
//!
//! - If the node crashes, the error gets a note about the restart.
//! - If a process is slow to answer `init`, a note is printed, at most once per run.

use world::checker::RECOVERY_GRACE;
use world::record::outages::{OutageKind, outages};
use world::text::wrap;

use super::EventLoop;

impl EventLoop<'_> {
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
        } else if needs_topology && !is_restarting && !self.nodes[node].has_contacted_peer {
            " It has sent nothing to another node since. A restarted node gets no second topology."
        } else if is_restarting || self.now() < restarted + RECOVERY_GRACE {
            ""
        } else {
            return None;
        };
        Some(wrap("", "", &format!("{}.{rule}", kill.in_words())))
    }

    /// Records that a node has answered `init`.
    pub(super) fn note_init_ok(&mut self, node: usize) {
        self.note_slow_init(node, "answered init only");
        let state = &mut self.nodes[node];
        (state.has_answered_init, state.unexpected_reply, state.invalid_line) = (true, None, None);
    }

    /// Call this when the node is killed or the run ends. Prints a note if the node's reply to `init` is overdue.
    pub(super) fn note_missing_init_ok(&mut self, node: usize) {
        self.note_slow_init(node, "had still not answered init");
    }

    fn note_slow_init(&mut self, node: usize, what: &str) {
        let state = &self.nodes[node];
        let Some(at) = state.restarted.filter(|_| !state.has_answered_init) else { return };
        let is_excused = state.outage.is_some()
            || state.resumed.is_some()
            || self.watchdog.delay().is_some_and(|delay| delay.is_backlog);
        let took = self.now().since(at);
        if took > RECOVERY_GRACE
            && !is_excused
            && !std::mem::replace(&mut self.has_noted_slow_init, true)
        {
            let what = format!("{what} {:.1} s later", took.as_secs_f64());
            let rule = format!(
                "Clients don't wait for a restarted node to be ready, and --excuse-outages covers only the \
                 first {} s after a restart.",
                RECOVERY_GRACE.as_secs()
            );
            let name = &self.settings.nodes[node];
            let fact = format!("{name} was restarted at {at}, and {what}.");
            self.console.line(&format!("{fact}\n{}", wrap("  ", "  ", &rule).trim_end()));
        }
    }
}
