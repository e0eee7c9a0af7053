//! The rules of Raft, with each twist at the place where it differs.

mod leadership;
mod members;
mod snapshots;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::{Error, ErrorCode, Node};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::Instant;

use self::members::Voters;
pub use self::snapshots::Snapshot;
use super::Twist::{self, *};
use super::reads::Rounds;
use super::sessions::{Results, forget_old};
use super::{Client, GENERATE, MEMBERS, Message, Position, Request};
use crate::design::Twists;
use crate::machine::{Command, Lists, apply, is_read_only, single};

#[derive(Default, Serialize, Deserialize)]
struct Saved {
    term: u64,
    vote: Option<String>,
    snapshot: Snapshot,
    log: Vec<(u64, Command)>,
    /// Empty, except with [`AppliesTwiceAfterRestart`].
    lists: Lists,
}

enum Role {
    Follower,
    Polling(BTreeSet<String>),
    Candidate(BTreeSet<String>),
    Leader(BTreeMap<String, Progress>),
}

/// Two lengths of a follower's log: what its leader assumes, and what it knows.
struct Progress {
    assumed: usize,
    matched: usize,
}

pub struct Replica {
    node: Node,
    twists: Twists<Twist>,
    saved: Saved,
    has_unsaved_changes: bool,
    role: Role,
    pub leader: Option<String>,
    last_heartbeat: Instant,
    /// Of the next election or, on a leader, the next heartbeat.
    deadline: Instant,
    /// The followers that have replied since the last check of the quorum.
    active: BTreeSet<String>,
    last_check: Instant,
    applied: usize,
    pub lists: Lists,
    results: Results,
    /// By position in the log, with the ID of the command.
    clients: BTreeMap<usize, (u64, Client)>,
    rounds: Rounds,
    /// How many IDs this node has generated in this term.
    ids: u64,
    voters: Voters,
    /// On a leader, the requested voters.
    change: Option<(Voters, Client)>,
}

impl Replica {
    pub fn new(node: Node, twists: Twists<Twist>) -> Replica {
        let mut saved: Saved = node.disk().load().unwrap().unwrap_or_default();
        if twists.has(NoDisk) {
            saved = Saved::default();
        }
        if twists.has(LogNotSaved) {
            saved.log.clear();
        }
        if twists.has(TermAndVoteNotSaved) {
            (saved.term, saved.vote) = (0, None);
        }
        if twists.has(VoteNotSaved) {
            saved.vote = None;
        }
        let mut replica = Replica {
            voters: Voters::initial(&node),
            change: None,
            node,
            twists,
            lists: saved.lists.clone(),
            saved,
            has_unsaved_changes: false,
            role: Role::Follower,
            leader: None,
            last_heartbeat: Instant::now(),
            deadline: Instant::now(),
            active: BTreeSet::new(),
            last_check: Instant::now(),
            applied: 0,
            results: BTreeMap::new(),
            clients: BTreeMap::new(),
            rounds: Rounds::default(),
            ids: 0,
        };
        if replica.compacted() > 0 && !twists.has(RestartIgnoresSnapshot) {
            replica.restore();
        }
        replica.refresh_voters();
        replica.postpone_election();
        replica
    }

    fn save(&mut self) {
        self.refresh_voters();
        if self.twists.has(SavesLate) {
            self.has_unsaved_changes = true;
        } else {
            self.node.disk().save(&self.saved).unwrap();
        }
    }

    fn send(&self, peer: &str, message: Message) {
        self.node.send(peer, &Request::Peer { term: self.saved.term, message });
    }

    /// The heartbeat interval and the shortest election timeout.
    fn timers(&self) -> (Duration, Duration) {
        let (heartbeat, election) = match self.twists.first() {
            Timers(heartbeat, election) => (heartbeat, election),
            _ => (100, 400),
        };
        (Duration::from_millis(heartbeat), Duration::from_millis(election))
    }

    fn postpone_election(&mut self) {
        let (_, shortest) = self.timers();
        let longest = if self.twists.has(EqualTimeouts) { shortest } else { 2 * shortest };
        self.deadline = Instant::now() + self.node.random_range(shortest..=longest);
    }

    fn majority(&self) -> usize {
        let nodes = self.voters.names.len();
        match nodes {
            _ if self.twists.has(MajorityTooSmall) => (nodes / 2).max(1),
            _ if self.twists.has(HalfIsMajority) => nodes.div_ceil(2),
            _ => nodes / 2 + 1,
        }
    }

    /// The position of the end of the log, if it is cut as close to `length` entries as it can be.
    fn position(&self, length: usize) -> Position {
        let log = &self.saved.log[..length.min(self.length()).saturating_sub(self.compacted())];
        log.last()
            .map_or(self.saved.snapshot.end, |(term, _)| (*term, self.compacted() + log.len()))
    }

    fn length(&self) -> usize {
        self.compacted() + self.saved.log.len()
    }

    fn last(&self) -> Position {
        if self.twists.has(SnapshotOmitsTerm) && self.saved.log.is_empty() {
            return (0, self.length());
        }
        self.position(usize::MAX)
    }

    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Whether this node leads, but has committed no entry of its term yet.
    pub fn is_new_leader(&self) -> bool {
        self.is_leader() && self.position(self.applied).0 != self.saved.term
    }

    /// Does what is due, and returns when to call it again.
    pub fn tick(&mut self) -> Instant {
        if std::mem::take(&mut self.has_unsaved_changes) {
            self.node.disk().save(&self.saved).unwrap();
        }
        if self.is_leader() {
            self.advance_change();
        }
        if self.is_leader() {
            self.check_quorum();
        }
        if Instant::now() >= self.deadline {
            if self.is_leader() {
                self.replicate_to_all();
            } else if !self.may_campaign() {
                self.postpone_election();
            } else if self.twists.has(PreVote) {
                self.start_poll();
            } else {
                self.start_election();
            }
        }
        self.deadline.min(Instant::now() + self.timers().0)
    }

    fn start_election(&mut self) {
        self.saved.term += 1;
        self.saved.vote = Some(self.node.id().to_owned());
        self.save();
        self.canvass(Role::Candidate(BTreeSet::new()), |last| Message::Elect { last });
    }

    fn canvass(&mut self, role: Role, message: fn(Position) -> Message) {
        (self.role, self.leader) = (role, None);
        self.postpone_election();
        self.node.peers().iter().for_each(|peer| self.send(peer, message(self.last())));
        self.count_votes();
    }

    fn count_votes(&mut self) {
        match &self.role {
            Role::Polling(peers) if self.votes(peers) >= self.majority() => {
                self.start_election();
                if self.twists.has(PollElects) {
                    self.take_office();
                }
            }
            Role::Candidate(peers) if self.is_elected_by(peers) => self.take_office(),
            _ => {}
        }
    }

    fn is_elected_by(&self, peers: &BTreeSet<String>) -> bool {
        let is_half = 2 * self.votes(peers) == self.voters.names.len();
        self.votes(peers) >= self.majority() || is_half && self.twists.has(HalfElects)
    }

    fn take_office(&mut self) {
        if self.twists.has(Claims) {
            self.node.claim(format!("leader {}", self.saved.term), self.node.id());
        }
        let progress = || Progress { assumed: self.length(), matched: 0 };
        let followers = self.node.peers().iter().map(|peer| (peer.clone(), progress()));
        self.role = Role::Leader(followers.collect());
        self.leader = Some(self.node.id().to_owned());
        (self.rounds, self.ids) = (Rounds::default(), 0);
        (self.active, self.last_check) = (BTreeSet::new(), Instant::now());
        if self.twists.has(EmptyEntryPerTerm) {
            self.saved.log.push((self.saved.term, Command::default()));
            self.save();
        }
        self.replicate_to_all();
    }

    fn step_down(&mut self) {
        if self.is_leader() {
            self.postpone_election();
        }
        (self.role, self.leader, self.change) = (Role::Follower, None, None);
        if self.twists.has(DeposedLeaderReportsFailure) {
            for (_, client) in std::mem::take(&mut self.clients).into_values() {
                let _ = client.send(Err(Error::new(ErrorCode::Abort, "deposed")));
            }
        }
    }

    fn follow(&mut self, leader: &str) {
        self.step_down();
        (self.leader, self.last_heartbeat) = (Some(leader.to_owned()), Instant::now());
        if !self.twists.has(HeartbeatKeepsTimer) {
            self.postpone_election();
        }
    }

    pub fn receive(&mut self, peer: &str, term: u64, message: Message) {
        if let (Message::Support, Role::Candidate(_)) = (&message, &self.role)
            && self.twists.has(LateSupportCounts)
        {
            return self.receive(peer, self.saved.term, Message::Vote);
        }
        let is_vote_request = matches!(message, Message::Elect { .. });
        let is_sticky = self.twists.has(StickyVotes) && self.has_leader();
        if is_vote_request && (is_sticky || self.is_bound_by_lease()) {
            return;
        }
        let is_poll = matches!(message, Message::Poll { .. });
        if is_poll && self.twists.has(PollIgnoresTerms) && term != self.saved.term {
            return;
        }
        if term > self.saved.term {
            self.saved.term = term;
            if !self.twists.has(KeepsVoteInNewTerm) {
                self.saved.vote = None;
            }
            self.save();
            self.step_down();
        }
        if self.twists.has(AnyVoteRequestResetsTimer) && is_vote_request && !self.is_leader() {
            self.postpone_election();
        }
        let counts_anyway = self.twists.has(StaleVotesCount) && matches!(message, Message::Vote)
            || self.twists.has(StaleAcksCount) && matches!(message, Message::Appended { .. });
        if term < self.saved.term && !counts_anyway {
            return self.send(peer, self.rejection(message));
        }
        if matches!(message, Message::Appended { .. } | Message::Mismatch { .. }) {
            self.active.insert(peer.to_owned());
        }
        let own_length = self.length();
        match (message, &mut self.role) {
            (Message::Poll { last }, _) => self.answer_poll(peer, last),
            (Message::Elect { last }, _) => self.answer_candidate(peer, last),
            (Message::Support, Role::Polling(peers)) | (Message::Vote, Role::Candidate(peers)) => {
                peers.insert(peer.to_owned());
                self.count_votes();
            }
            (Message::Append { after, entries, committed, round }, _) => {
                self.follow(peer);
                let reply = self.append(after, entries, committed, round);
                self.send(peer, reply);
            }
            (Message::Install { snapshot, round }, _) => {
                self.follow(peer);
                let reply = self.install(snapshot, round);
                self.send(peer, reply);
            }
            (Message::Appended { length, round }, Role::Leader(followers)) => {
                let counts_unsent = self.twists.has(CountsUnsentEntries);
                let length = if counts_unsent { own_length } else { length };
                let progress = followers.get_mut(peer).unwrap();
                progress.matched = progress.matched.max(length);
                progress.assumed = progress.assumed.max(length);
                self.commit();
                self.rounds.note_answer(peer, round, self.twists.has(AnyAckConfirmsReads));
                self.answer_confirmed_reads();
            }
            (Message::Mismatch { after, length }, Role::Leader(followers)) => {
                let progress = followers.get_mut(peer).unwrap();
                if after == progress.assumed.min(own_length) && !self.twists.has(NeverStepsBack) {
                    let limit = if self.twists.has(StepsBackByOne) { after } else { length };
                    progress.assumed = limit.min(after - 1);
                    self.replicate_to(peer);
                }
            }
            _ => {}
        }
    }

    /// The reply to a message from an earlier term. A leader that misreads it is modelled by what it would understand.
    fn rejection(&self, message: Message) -> Message {
        match message {
            Message::Append { round, .. } if self.twists.has(OldRoundsConfirmReads) => {
                Message::Appended { length: 0, round }
            }
            Message::Append { after, entries, .. } if self.twists.has(RejectionsAcknowledge) => {
                Message::Appended { length: after.1 + entries.len(), round: 1 }
            }
            _ => Message::Outdated,
        }
    }

    /// Whether a leader may still rely on this node not to vote.
    fn is_bound_by_lease(&self) -> bool {
        self.twists.has(Lease) && !self.twists.has(VotersIgnoreLease) && self.remembers_heartbeat()
    }

    fn has_lease(&self) -> bool {
        let tenths = if self.twists.has(LeaseOutlastsTimeout) { 20 } else { 9 };
        let followers = self.rounds.recent_followers(self.timers().1 * tenths / 10);
        self.twists.has(Lease) && followers + 1 >= self.majority()
    }

    fn answer_confirmed_reads(&mut self) {
        let followers = if self.twists.has(OneAckConfirmsReads) { 1 } else { self.majority() - 1 };
        for read in self.rounds.take_confirmed(followers) {
            let _ = read.client.send(Ok(apply(&mut self.lists, read.txn)));
        }
    }

    fn may_lead(&self, last: Position) -> bool {
        if self.twists.has(LongerLogWins) {
            return last.1 >= self.length();
        }
        last >= self.last() || self.twists.has(StaleLogMayLead)
    }

    fn answer_candidate(&mut self, peer: &str, last: Position) {
        let is_free = self.saved.vote.as_deref().is_none_or(|vote| vote == peer);
        let may_lead = self.may_lead(last) || self.twists.has(VoteTrustsPoll);
        if (is_free || self.twists.has(VotesTwice)) && may_lead {
            self.saved.vote = Some(peer.to_owned());
            self.save();
            self.postpone_election();
            self.send(peer, Message::Vote);
        }
    }

    pub fn submit(&mut self, command: Command, client: Client) {
        // Until it has committed an entry of its term, a leader may be missing committed entries in its state.
        let is_current = self.position(self.applied).0 == self.saved.term;
        let is_read = is_read_only(&command.txn)
            || self.twists.has(AnyReadSkipsLog) && command.txn.iter().any(|(kind, ..)| kind == "r");
        let may_skip_log = is_read && (is_current || self.twists.has(ReadsBeforeOwnEntry));
        if !self.is_leader() {
            let _ = client.send(Err(Error::new(ErrorCode::TemporarilyUnavailable, "not leader")));
        } else if command.txn.iter().any(|(kind, ..)| kind == MEMBERS) {
            self.request_change(&command.txn, client);
        } else if command.txn.iter().any(|(kind, ..)| kind == GENERATE) {
            self.ids += 1;
            let _ = client.send(Ok(single(GENERATE, 0, json!([self.saved.term, self.ids]))));
        } else if self.twists.has(LeaderReadsLocally) && is_read_only(&command.txn)
            || may_skip_log && self.has_lease()
        {
            let _ = client.send(Ok(apply(&mut self.lists, command.txn)));
        } else if may_skip_log && self.twists.has(ReadIndex) {
            self.rounds.add_read(command.txn, client);
            self.answer_confirmed_reads();
            self.replicate_to_all();
        } else {
            self.clients.insert(self.length(), (command.id, client));
            self.saved.log.push((self.saved.term, command));
            self.save();
            self.commit();
            if !self.twists.has(Batches) {
                self.replicate_to_all();
            }
        }
    }

    fn replicate_to_all(&mut self) {
        self.deadline = Instant::now() + self.timers().0;
        if self.twists.has(NoHeartbeats) {
            return;
        }
        self.rounds.start_next();
        let followers = self.node.peers().iter().filter(|peer| self.is_follower(peer));
        followers.for_each(|peer| self.replicate_to(peer));
    }

    fn replicate_to(&self, peer: &str) {
        let Role::Leader(followers) = &self.role else { return };
        let after = self.position(followers[peer].assumed);
        let (committed, round) = (self.applied, self.rounds.current());
        if followers[peer].assumed < self.compacted() {
            if !self.twists.has(SnapshotNeverSent) {
                self.send(peer, Message::Install { snapshot: self.saved.snapshot.clone(), round });
            }
            return;
        }
        let limit = self.twists.find(|twist| match twist {
            MaxBatch(limit) => Some(limit),
            _ => None,
        });
        let unsent = &self.saved.log[after.1 - self.compacted()..];
        let entries = unsent.iter().take(limit.unwrap_or(usize::MAX)).cloned().collect();
        self.send(peer, Message::Append { after, entries, committed, round });
    }

    fn append(
        &mut self,
        after: Position,
        entries: Vec<(u64, Command)>,
        committed: usize,
        round: usize,
    ) -> Message {
        let own = self.position(after.1);
        if after.1 < self.compacted() {
            // The snapshot is committed, so it matches. The leader continues from its end.
            return Message::Appended { length: own.1, round };
        }
        let matches = own == after
            || self.twists.has(IgnoresPreviousTerm) && own.1 == after.1
            || self.twists.has(HeartbeatAlwaysMatches) && entries.is_empty();
        if !matches && own.1 == after.1 && self.twists.has(StepsBackByTerm) {
            let earlier = self.saved.log.iter().take_while(|(term, _)| *term < own.0).count();
            return Message::Mismatch { after: after.1, length: self.compacted() + earlier };
        }
        if !matches {
            return Message::Mismatch { after: after.1, length: self.length() };
        }
        let (length, before) = (after.1 + entries.len(), self.last());
        let start = own.1 - self.compacted();
        let log = &mut self.saved.log;
        let common = log[start..].iter().zip(&entries).take_while(|(own, new)| own.0 == new.0);
        let known = match self.twists.has(KeepsConflictingEntries) {
            true => entries.len().min(log.len() - start),
            false => common.count(),
        };
        if known < entries.len() || self.twists.has(TruncatesAtEveryAppend) {
            log.truncate(start + known);
            log.extend(entries.into_iter().skip(known));
        }
        if self.last() != before {
            self.save();
        }
        let limit = if self.twists.has(CommitsToOwnEnd) { self.length() } else { length };
        self.apply_up_to(committed.min(limit));
        Message::Appended { length, round }
    }

    fn commit(&mut self) {
        let Role::Leader(followers) = &self.role else { return };
        let is_committed = |&length: &usize| {
            let copies = self.votes(
                followers.iter().filter(|(_, peer)| peer.matched >= length).map(|(name, _)| name),
            );
            let is_current = self.position(length).0 == self.saved.term;
            (copies >= self.majority() || self.twists.has(AnswersBeforeMajority))
                && (is_current || self.twists.has(Figure8))
        };
        if let Some(length) = (self.applied + 1..=self.length()).rfind(is_committed) {
            self.apply_up_to(length - usize::from(self.twists.has(CommitsOneBehind)));
        }
    }

    fn apply_up_to(&mut self, length: usize) {
        for index in self.applied.max(self.compacted())..length.min(self.length()) {
            let (term, command) = self.saved.log[index - self.compacted()].clone();
            let is_forgotten = forget_old(&mut self.results, &command);
            let Command { id, txn, .. } = command;
            self.applied = index + 1;
            if self.twists.has(Claims) {
                self.node.claim(format!("entry {index}"), (term, id));
            }
            if self.twists.has(AppliesDuplicates) {
                self.results.remove(&id);
            }
            if is_forgotten {
                if self.twists.has(ExecutesForgottenCommands) {
                    apply(&mut self.lists, txn);
                }
                continue;
            }
            let result = self.results.entry(id).or_default();
            let result = result.get_or_insert_with(|| apply(&mut self.lists, txn));
            if let Some((awaited, client)) = self.clients.remove(&index)
                && (awaited == id || self.twists.has(AnswersWithAnotherEntry))
            {
                let _ = client.send(Ok(result.clone()));
            }
            if self.twists.has(AppliesTwiceAfterRestart) {
                self.saved.lists = self.lists.clone();
                self.save();
            }
        }
        self.compact();
    }
}
