//! Membership change by joint consensus (Raft paper, §6; Raft dissertation, §4.3).
//!
//! A *configuration* lists the members, and is stored as a log entry. Each node uses the latest configuration in its
//! log, even if that entry isn't committed. To replace n0 with n3, the leader takes three steps, one at a time:
//!
//! ```text
//! step                              a quorum is a majority of
//! 1. send the log to n3             n0 n1 n2
//! 2. append a joint configuration   n0 n1 n2, and also of n1 n2 n3
//! 3. append the new configuration   n1 n2 n3
//! ```
//!
//! During a step, some nodes still use the previous step's quorums. The quorums of consecutive steps overlap.
//! So do the quorums of two competing changes, because both joint configurations need a majority of the old members.
//! Two groups of nodes can therefore never decide independently.
//!
//! A new leader may inherit an uncommitted configuration. Its no-op entry commits that configuration, so the change
//! continues even if no client writes.

use tokio::sync::oneshot;

use super::{Raft, Role};
use crate::configuration::{Configuration, Members};
use crate::messages::Entry;

/// A membership change that a client has requested and is still waiting for.
pub struct PendingChange {
    target: Configuration,
    client: oneshot::Sender<()>,
}

// Finding the configuration.
impl Raft {
    /// The configuration in use. It isn't cached, because a new leader may overwrite the log entry that holds it.
    pub(super) fn configuration(&self) -> &Configuration {
        self.configuration_at(self.last_index())
    }

    /// The latest configuration at or before `index`.
    pub(super) fn configuration_at(&self, index: usize) -> &Configuration {
        let entries = &self.persistent.log[..index - self.snapshot_index()];
        let latest = entries.iter().rev().find_map(|entry| entry.configuration.as_ref());
        latest.unwrap_or(&self.persistent.snapshot.configuration)
    }

    fn is_configuration_committed(&self) -> bool {
        let uncommitted = &self.persistent.log[self.offset(self.commit_index + 1)..];
        uncommitted.iter().all(|entry| entry.configuration.is_none())
    }

    /// Whether this node may start an election. A removed node must keep campaigning until it knows that its removal is
    /// committed. It may be the only node whose log is recent enough to win (dissertation, §4.2.2).
    pub fn may_campaign(&self) -> bool {
        self.configuration().has_voter(self.node.id()) || !self.is_configuration_committed()
    }

    /// The voters and the learners, who all get the leader's log. A *learner* is a new member that can't vote yet.
    pub fn followers(&self) -> Vec<String> {
        let is_learner = |id: &str| self.target().is_some_and(|target| target.has_voter(id));
        let is_follower = |id: &&String| self.configuration().has_voter(id) || is_learner(id);
        self.node.peers().iter().filter(is_follower).cloned().collect()
    }
}

// Changing the configuration.
impl Raft {
    /// Queues a change, if this node is the leader. The returned channel signals when the whole change is committed.
    pub fn request_change(
        &mut self,
        version: u64,
        members: Members,
    ) -> Option<oneshot::Receiver<()>> {
        if self.role != Role::Leader {
            return None;
        }
        let (client, result) = oneshot::channel();
        self.pending_changes
            .push(PendingChange { target: Configuration::new(version, members), client });
        Some(result)
    }

    /// The newest requested configuration. Ignores outdated versions, so that a delayed request can't undo a change.
    fn target(&self) -> Option<&Configuration> {
        let targets = self.pending_changes.iter().map(|change| &change.target);
        let latest = targets.max_by_key(|target| target.version)?;
        (latest.version > self.configuration().version).then_some(latest)
    }

    /// Takes the next step of a change, if this node is the leader and the previous step is committed.
    pub fn advance_configuration(&mut self) {
        self.pending_changes.retain(|change| !change.client.is_closed());
        if self.role != Role::Leader || !self.is_configuration_committed() {
            return;
        }
        let Configuration { version, members, old_members } = self.configuration().clone();
        if old_members.is_some() {
            return self.append_configuration(Configuration::new(version, members));
        }
        for change in self.pending_changes.extract_if(.., |change| change.target.version == version)
        {
            // The client's request may have timed out.
            let _ = change.client.send(());
        }
        if !members.contains(self.node.id()) {
            self.step_down();
        } else if let Some(target) = self.target().filter(|target| self.has_caught_up(target)) {
            self.append_configuration(Configuration {
                old_members: Some(members),
                ..target.clone()
            });
        }
    }

    /// Whether a majority of `target`'s members has every committed entry. The leader waits for this before it appends
    /// the joint configuration. Otherwise, commits would stall while the new members catch up.
    fn has_caught_up(&self, target: &Configuration) -> bool {
        target.is_quorum(|id| self.match_index(id) >= self.commit_index)
    }

    fn append_configuration(&mut self, configuration: Configuration) {
        let configuration = Some(configuration);
        self.persistent.log.push(Entry {
            term: self.current_term(),
            configuration,
            ..Entry::default()
        });
        self.save();
        // In a one-node cluster, this node alone is a majority.
        self.advance_commit_index();
    }
}
