//! CheckQuorum and pre-vote. Both are about liveness: Raft is safe without them.
//!
//! Suppose that n0 can send but not receive. If it is the leader, it commits nothing, yet its heartbeats
//! prevent an election. CheckQuorum makes it step down. As a follower it then times out again and again,
//! and each of its new terms would depose the next leader. With pre-vote, it never starts those terms.

use std::time::Duration;

use super::{ELECTION_TIMEOUT, Progress, Raft, Role, majority};
use crate::messages::{RequestVote, Response};

/// How long a leader waits for replies before it steps down. Generous, because an election is expensive.
const QUORUM_TIMEOUT: Duration = ELECTION_TIMEOUT.saturating_mul(2);

// CheckQuorum (dissertation, §6.2).
impl Raft {
    /// Makes a leader step down unless a majority has replied recently.
    pub fn check_quorum(&mut self) {
        let is_active = |peer: &&Progress| peer.last_reply.elapsed() < QUORUM_TIMEOUT;
        let active = self.progress.values().filter(is_active).count();
        if self.role == Role::Leader && active + 1 < majority(&self.node) {
            // The term continues, so this node keeps its vote.
            self.step_down();
        }
    }
}

// Pre-vote (dissertation, §9.6).
impl Raft {
    /// Starts a pre-vote, and returns the request for every peer. The term doesn't change yet.
    pub fn become_pre_candidate(&mut self) -> RequestVote {
        self.role = Role::PreCandidate;
        self.leader_id = None;
        self.reset_election_timer();
        self.votes.clear();
        self.votes.insert(self.node.id().to_owned());
        RequestVote {
            term: self.current_term() + 1,
            candidate_id: self.node.id().to_owned(),
            last_log_index: self.last_index(),
            last_log_term: self.last_term(),
        }
    }

    /// Says whether this node would vote for the sender, without changing its term, vote or timer.
    pub fn on_pre_vote(&self, request: RequestVote) -> Response {
        let vote_granted = request.term > self.current_term()
            && self.is_up_to_date(&request)
            && !self.has_live_leader();
        Response::PreVoteOk { term: self.current_term(), vote_granted }
    }

    /// Leader stickiness: a node doesn't help to replace a leader that still reaches it.
    fn has_live_leader(&self) -> bool {
        self.role == Role::Leader
            || (self.leader_id.is_some() && self.last_heartbeat.elapsed() < ELECTION_TIMEOUT)
    }

    pub fn on_pre_vote_reply(&mut self, peer: String, reply: Response) {
        let Response::PreVoteOk { term, vote_granted } = reply else { return };
        // Adopt a later term. Otherwise, peers would reject this node forever, even if no other node can win.
        self.observe_term(term);
        // A pre-vote is not binding, so a late reply must not count as a vote in the real election.
        if vote_granted && self.role == Role::PreCandidate {
            self.votes.insert(peer);
        }
    }

    /// Whether a majority would vote for this node. False once a heartbeat or later term makes it a follower.
    pub fn has_won_pre_vote(&self) -> bool {
        self.role == Role::PreCandidate && self.votes.len() >= majority(&self.node)
    }
}
