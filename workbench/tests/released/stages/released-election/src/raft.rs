//! The rules of Raft (figure 2 of the paper). No method is `async`, so each call is one atomic step of the algorithm.

use std::collections::BTreeSet;
use std::time::Duration;

use common::{Node, View};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::messages::{AppendEntries, RequestVote, Response};

/// The minimum election timeout. Each actual timeout is chosen at random, and can be up to twice as long.
pub const ELECTION_TIMEOUT: Duration = Duration::from_millis(500);

pub struct Raft {
    node: Node,
    persistent: Persistent,

    // Volatile state, which is lost on a restart.
    role: Role,
    /// The leader that this node follows in the current term, if any.
    leader_id: Option<String>,
    election_deadline: Instant,

    // Volatile state of a candidate.
    /// The nodes that have voted for this node in this term.
    votes: BTreeSet<String>,

    // Volatile state of a leader.
    /// How many IDs this node has generated in this term.
    count: u64,
}

/// The state that survives a restart. The node always saves a change before it tells anyone about that change.
#[derive(Default, Serialize, Deserialize)]
struct Persistent {
    current_term: u64,
    voted_for: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Serialize)]
pub enum Role {
    Follower,
    Candidate,
    Leader,
}

// Terms (§5.1) and leader election (§5.2).
impl Raft {
    /// Checks the term of a request or reply. A later term makes this node a follower.
    fn observe_term(&mut self, term: u64) {
        if term > self.current_term() {
            self.persistent.current_term = term;
            self.persistent.voted_for = None;
            self.save();
            self.role = Role::Follower;
            self.leader_id = None;
        }
    }

    fn follow(&mut self, leader_id: String) {
        self.role = Role::Follower;
        self.leader_id = Some(leader_id);
        self.reset_election_timer();
    }

    pub fn reset_election_timer(&mut self) {
        self.election_deadline = next_election_deadline(&self.node);
    }

    /// Starts an election, and returns the request to send to every peer.
    pub fn become_candidate(&mut self) -> RequestVote {
        self.persistent.current_term += 1;
        self.persistent.voted_for = Some(self.node.id().to_owned());
        self.save();
        self.role = Role::Candidate;
        self.leader_id = None;
        self.reset_election_timer();
        self.votes.clear();
        self.count_vote(self.node.id().to_owned());
        RequestVote { term: self.current_term(), candidate_id: self.node.id().to_owned() }
    }

    pub fn on_request_vote(&mut self, request: RequestVote) -> Response {
        self.observe_term(request.term);
        let term = self.current_term();
        let reply = |vote_granted| Response::RequestVoteOk { term, vote_granted };
        if request.term < self.current_term() {
            return reply(false);
        }
        if self.persistent.voted_for.as_ref().is_some_and(|id| *id != request.candidate_id) {
            return reply(false);
        }
        self.persistent.voted_for = Some(request.candidate_id);
        self.save();
        self.reset_election_timer();
        reply(true)
    }

    pub fn on_request_vote_reply(&mut self, peer: String, reply: Response) {
        let Response::RequestVoteOk { term, vote_granted } = reply else { return };
        self.observe_term(term);
        // A vote from an earlier term belongs to another election.
        if term < self.current_term() || self.role != Role::Candidate {
            return;
        }
        if vote_granted {
            self.count_vote(peer);
        }
    }

    fn count_vote(&mut self, voter: String) {
        self.votes.insert(voter);
        if self.votes.len() >= majority(&self.node) {
            self.become_leader();
        }
    }

    fn become_leader(&mut self) {
        self.node.claim(format!("leader of term {}", self.current_term()), self.node.id());
        self.role = Role::Leader;
        self.count = 0;
    }
}

// IDs and heartbeats.
impl Raft {
    /// Returns a new ID, if this node is the leader. The ID includes the term, because no two leaders share a term.
    pub fn next_id(&mut self) -> Option<(u64, u64)> {
        if self.role != Role::Leader {
            return None;
        }
        self.count += 1;
        Some((self.current_term(), self.count))
    }

    /// Returns the next request for a follower, if this node is still the leader.
    pub fn next_request(&self) -> Option<AppendEntries> {
        if self.role != Role::Leader {
            return None;
        }
        Some(AppendEntries { term: self.current_term(), leader_id: self.node.id().to_owned() })
    }

    pub fn on_append_entries(&mut self, request: AppendEntries) -> Response {
        self.observe_term(request.term);
        let term = self.current_term();
        let reply = |success| Response::AppendEntriesOk { term, success };
        if request.term < self.current_term() {
            return reply(false);
        }
        self.follow(request.leader_id);
        reply(true)
    }

    pub fn on_follower_reply(&mut self, reply: Response) {
        let Response::AppendEntriesOk { term, .. } = reply else { return };
        self.observe_term(term);
    }
}

// Persistence, and access to the state.
impl Raft {
    pub fn load(node: Node) -> Raft {
        let saved = node.disk().load().expect("a disk that works");
        Raft {
            persistent: saved.unwrap_or_default(),
            role: Role::Follower,
            leader_id: None,
            election_deadline: next_election_deadline(&node),
            votes: BTreeSet::new(),
            count: 0,
            node,
        }
    }

    fn save(&self) {
        self.node.disk().save_or_exit(&self.persistent);
    }

    pub fn role(&self) -> Role {
        self.role
    }

    pub fn leader_id(&self) -> Option<String> {
        self.leader_id.clone()
    }

    pub fn election_deadline(&self) -> Instant {
        self.election_deadline
    }

    fn current_term(&self) -> u64 {
        self.persistent.current_term
    }

    pub fn show(&self, view: &mut View) {
        view.field("role", self.role).field("term", self.current_term());
    }
}

/// The timeout is random, so that one node usually starts its election well before the others.
fn next_election_deadline(node: &Node) -> Instant {
    Instant::now() + node.random_range(ELECTION_TIMEOUT..2 * ELECTION_TIMEOUT)
}

fn majority(node: &Node) -> usize {
    let cluster_size = node.peers().len() + 1;
    cluster_size / 2 + 1
}
