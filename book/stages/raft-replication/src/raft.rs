//! The rules of Raft (figure 2 of the paper). No method is `async`, so each call is one atomic step of the algorithm.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::{Node, View};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::lists::Txn;
use crate::messages::{AppendEntries, RequestVote, Response, State};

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
    progress: BTreeMap<String, Progress>,
    /// The clients that are waiting for a commit, by transaction index. Each has a channel and the result to send.
    waiting: BTreeMap<usize, (oneshot::Sender<Txn>, Txn)>,
}

/// The state that survives a restart. The node always saves a change before it tells anyone about that change.
#[derive(Default, Serialize, Deserialize)]
struct Persistent {
    current_term: u64,
    voted_for: Option<String>,
    state: State,
}

/// What a leader has learned about one follower in this term.
struct Progress {
    /// The highest index that the follower has acknowledged.
    match_index: usize,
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
            // Drop the waiting clients. The next leader may overwrite the transactions that they are waiting for.
            self.waiting.clear();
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
        RequestVote {
            term: self.current_term(),
            candidate_id: self.node.id().to_owned(),
            last_log_index: self.last_index(),
            last_log_term: self.last_term(),
        }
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
        // Election restriction (§5.4.1): the candidate must not be behind. Compare last terms, then last indexes.
        if (request.last_log_term, request.last_log_index) < (self.last_term(), self.last_index()) {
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
        for peer in self.node.peers() {
            let progress = Progress { match_index: 0 };
            self.progress.insert(peer.clone(), progress);
        }
    }
}

// Replication (§5.3).
impl Raft {
    /// Executes a transaction, if this node is the leader. The returned channel gets the result after the commit.
    pub fn propose(&mut self, txn: Txn) -> Option<oneshot::Receiver<Txn>> {
        if self.role != Role::Leader {
            return None;
        }
        let txn = self.persistent.state.lists.execute(txn);
        self.persistent.state.term = self.current_term();
        self.persistent.state.index += 1;
        self.save();
        let (client, result) = oneshot::channel();
        self.waiting.insert(self.last_index(), (client, txn));
        // In a one-node cluster, this node alone is a majority.
        self.advance_commit_index();
        Some(result)
    }

    /// Returns the next request for a follower, if this node is still the leader.
    pub fn next_request(&self) -> Option<AppendEntries> {
        if self.role != Role::Leader {
            return None;
        }
        Some(AppendEntries {
            term: self.current_term(),
            leader_id: self.node.id().to_owned(),
            state: self.persistent.state.clone(),
        })
    }

    pub fn on_append_entries(&mut self, request: AppendEntries) -> Response {
        self.observe_term(request.term);
        let term = self.current_term();
        let reply = |success| Response::AppendEntriesOk { term, success };
        if request.term < self.current_term() {
            return reply(false);
        }
        self.follow(request.leader_id);
        // Adopt only a newer state, so that a delayed request can't undo what this node has acknowledged. As a result,
        // this node may keep a deposed leader's uncommitted state until the new leader executes a transaction.
        if (request.state.term, request.state.index) > (self.last_term(), self.last_index()) {
            self.persistent.state = request.state;
            self.save();
        }
        reply(true)
    }

    /// Handles a follower's reply. `last_sent` is the last index that the request covered.
    pub fn on_follower_reply(&mut self, peer: String, last_sent: usize, reply: Response) {
        let Response::AppendEntriesOk { term, success } = reply else { return };
        self.observe_term(term);
        // A reply from an earlier term says nothing about what the follower has now.
        if term < self.current_term() || self.role != Role::Leader {
            return;
        }
        let progress = self.progress_mut(&peer);
        // Replies can arrive out of order, so don't let an older reply lower `match_index`.
        if success && last_sent > progress.match_index {
            progress.match_index = last_sent;
            self.advance_commit_index();
        }
    }

    /// Commits up to the highest index that a majority has acknowledged.
    fn advance_commit_index(&mut self) {
        let mut indexes: Vec<_> = self.progress.values().map(|peer| peer.match_index).collect();
        indexes.push(self.last_index());
        indexes.sort();
        let index = indexes[indexes.len() - majority(&self.node)];
        // If `index` is from an earlier term, a follower may acknowledge it without having adopted this leader's state.
        // Counting that reply is harmless, because no client is waiting for an index from an earlier term.
        self.commit(index);
    }

    /// Answers the clients of all transactions up to `index`.
    fn commit(&mut self, index: usize) {
        while let Some(first) = self.waiting.first_entry().filter(|first| *first.key() <= index) {
            self.node.claim(format!("term of entry {}", first.key()), self.persistent.current_term);
            let (client, txn) = first.remove();
            // The client's request may have timed out.
            let _ = client.send(txn);
        }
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
            progress: BTreeMap::new(),
            waiting: BTreeMap::new(),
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

    fn progress_mut(&mut self, peer: &str) -> &mut Progress {
        self.progress.get_mut(peer).expect("a leader tracks every peer")
    }

    fn last_index(&self) -> usize {
        self.persistent.state.index
    }

    fn last_term(&self) -> u64 {
        self.persistent.state.term
    }

    pub fn show(&self, view: &mut View) {
        view.field("role", self.role).field("term", self.current_term());
        view.field("last term", self.last_term()).field("last index", self.last_index());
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
