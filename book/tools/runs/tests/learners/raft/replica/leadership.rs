//! Pre-vote, which this design calls a poll, and CheckQuorum.

use tokio::time::Instant;

use super::Replica;
use crate::raft::Twist::*;
use crate::raft::{Message, Position};

impl Replica {
    pub(super) fn start_poll(&mut self) {
        if self.twists.has(PollRaisesTerm) {
            (self.saved.term, self.saved.vote) = (self.saved.term + 1, None);
            self.save();
        }
        self.canvass(super::Role::Polling(Default::default()), |last| Message::Poll { last });
    }

    pub(super) fn has_leader(&self) -> bool {
        self.is_leader() || self.remembers_heartbeat()
    }

    /// Whether the last heartbeat is recent. A restart counts as a heartbeat.
    pub(super) fn remembers_heartbeat(&self) -> bool {
        let has_forgotten = self.twists.has(RestartForgetsLease) && self.leader.is_none();
        !has_forgotten && self.last_heartbeat.elapsed() < self.timers().1
    }

    pub(super) fn answer_poll(&mut self, peer: &str, last: Position) {
        if self.twists.has(PollResetsTimer) && !self.is_leader() {
            self.postpone_election();
        }
        let is_free = !self.has_leader() || self.twists.has(PollIgnoresLeader);
        if is_free && self.may_lead(last) || self.twists.has(GrantsEveryPoll) {
            self.send(peer, Message::Support);
        }
    }

    /// Steps down if a check is due, and too few followers have replied since the last.
    pub(super) fn check_quorum(&mut self) {
        if !self.twists.has(CheckQuorum) || self.last_check.elapsed() < self.timers().1 {
            return;
        }
        if self.votes(&self.active) - usize::from(self.twists.has(QuorumOmitsLeader))
            < self.majority()
        {
            self.step_down();
            if self.twists.has(SteppingDownClearsVote) {
                self.saved.vote = None;
            }
        }
        self.last_check = Instant::now();
        if !self.twists.has(RepliesNeverExpire) {
            self.active.clear();
        }
    }
}
