//! Membership change, one server at a time. The stage uses joint consensus instead.

use common::Node;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Replica, Role};
use crate::machine::{Command, Txn, single};
use crate::raft::Twist::*;
use crate::raft::{Client, MEMBERS};

#[derive(Clone, Serialize, Deserialize)]
pub struct Voters {
    version: u64,
    pub(super) names: Vec<String>,
    /// The length of the log up to the entry that names these voters.
    length: usize,
}

impl Voters {
    pub(super) fn initial(node: &Node) -> Voters {
        Voters { version: 0, names: node.initial_members().to_vec(), length: 0 }
    }

    fn of(txn: &Txn, length: usize) -> Option<Voters> {
        let (_, version, names) = txn.first().filter(|(kind, ..)| kind == MEMBERS)?;
        Some(Voters { version: *version, names: Vec::deserialize(names).unwrap(), length })
    }
}

impl Replica {
    /// The latest voters in the first `length` entries, or `None` if those entries have never changed the voters.
    pub(super) fn voters_at(&self, length: usize) -> Option<Voters> {
        let log = self.saved.log.iter().enumerate().take(length - self.compacted());
        let mut changes = log.filter_map(|(index, (_, command))| {
            Voters::of(&command.txn, self.compacted() + index + 1)
        });
        changes.next_back().or_else(|| self.saved.snapshot.voters.clone())
    }

    /// Call this after every change to the log.
    pub(super) fn refresh_voters(&mut self) {
        if !self.twists.has(SingleServerChanges) {
            return;
        }
        let latest = self.voters_at(self.length()).unwrap_or_else(|| Voters::initial(&self.node));
        if !self.twists.has(KeepsOverwrittenVoters) || latest.length >= self.voters.length {
            self.voters = latest;
        }
        if self.twists.has(Claims) && !self.twists.has(NoClaimsOfVoters) {
            self.node.claim(format!("voters after {:?}", self.last()), &self.voters.names);
        }
    }

    pub(super) fn is_voter(&self, name: &str) -> bool {
        self.voters.names.iter().any(|voter| voter == name)
    }

    /// How many voters agree, if this node and the `peers` do.
    pub(super) fn votes<'a>(&self, peers: impl IntoIterator<Item = &'a String>) -> usize {
        let own = self.is_voter(self.node.id()) || self.twists.has(RemovedLeaderCountsItself);
        usize::from(own) + peers.into_iter().filter(|peer| self.is_voter(peer)).count()
    }

    pub(super) fn may_campaign(&self) -> bool {
        self.is_voter(self.node.id()) || self.voters.length > self.applied
    }

    pub(super) fn is_follower(&self, peer: &String) -> bool {
        self.is_voter(peer)
            || self.change.as_ref().is_some_and(|(target, _)| target.names.contains(peer))
    }

    pub(super) fn request_change(&mut self, txn: &Txn, client: Client) {
        let target = Voters::of(txn, 0).unwrap();
        let newest = self.change.as_ref().map_or(self.voters.version, |(other, _)| other.version);
        if self.twists.has(AcknowledgesWithoutChange) {
            let _ = client.send(Ok(txn.clone()));
        } else if target.version >= newest.max(self.voters.version)
            || self.twists.has(IgnoresVersions)
        {
            self.change = Some((target, client));
        }
    }

    /// On a leader: acknowledges the requested change, or takes one step towards it.
    pub(super) fn advance_change(&mut self) {
        if !self.twists.has(SingleServerChanges) {
            return;
        }
        // The only voter of a cluster gets no replies that would make it commit.
        if !self.twists.has(CommitsOnlyAfterReplies) {
            self.commit();
        }
        let is_committed = self.voters.length <= self.applied;
        if is_committed {
            self.acknowledge_change();
        }
        let is_current = self.position(self.applied).0 == self.saved.term;
        if is_committed && !self.is_voter(self.node.id()) {
            self.step_down();
        } else if is_committed
            && (is_current || self.twists.has(ChangesBeforeOwnEntry))
            && let Some((target, _)) = &self.change
            && let Some(names) = self.next_voters(&target.names)
        {
            let txn = single(MEMBERS, target.version, json!(names));
            self.saved.log.push((self.saved.term, Command { txn, ..Command::default() }));
            self.save();
            if self.twists.has(AcknowledgesUncommittedChange) {
                self.acknowledge_change();
            }
        }
    }

    fn acknowledge_change(&mut self) {
        let is_reached = |(target, _): &mut (Voters, Client)| {
            (target.version, &target.names) == (self.voters.version, &self.voters.names)
        };
        if let Some((_, client)) = self.change.take_if(is_reached) {
            let _ = client.send(Ok(single(MEMBERS, 0, json!([]))));
        }
    }

    /// Adds the missing nodes first, each once it has caught up. Then removes the others, and this node last.
    fn next_voters(&self, target: &[String]) -> Option<Vec<String>> {
        let Role::Leader(followers) = &self.role else { return None };
        let (mut names, own) = (self.voters.names.clone(), self.node.id());
        let mut missing = target.iter().filter(|name| !self.is_voter(name)).peekable();
        if self.twists.has(SwitchesDirectly) {
            return Some(target.to_vec());
        } else if missing.peek().is_some() {
            names.push(missing.find(|name| followers[*name].matched >= self.applied)?.clone());
        } else if let Some(extra) = names
            .iter()
            .filter(|name| !target.contains(name))
            .min_by_key(|name| *name == own)
            .cloned()
        {
            names.retain(|name| *name != extra);
        }
        let is_complete =
            names.len() == target.len() && target.iter().all(|name| names.contains(name));
        Some(if is_complete { target.to_vec() } else { names })
    }
}
