//! Raft, part 1: the nodes elect a leader, which generates unique IDs.
//!
//! A node votes once per term, and a leader needs a majority, so a term has at most one leader.
//!
//! - `raft.rs` has the rules: figure 2 of the paper. Read it first.
//! - `messages.rs` has the requests and replies.
//! - This file has the async code: client requests, timers and RPCs.
//!
//! Names and section numbers are from the Raft paper, <https://raft.github.io/raft.pdf>.

mod messages;
mod raft;

use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use tokio::time::{Instant, sleep, sleep_until};

pub use crate::messages::{AppendEntries, Request, RequestVote, Response};
use crate::raft::{Raft, Role};

/// How often a leader contacts its followers.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);
/// How long to wait for a peer's reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    raft: Mutex<Raft>,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let raft = Mutex::new(Raft::load(node.clone()));
        Server { node, raft }
    }

    fn start(self: Arc<Self>) {
        self.node.spawn(self.clone().run());
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Generate => self.generate().await,
            Request::RequestVote(request) => Ok(self.raft.lock().on_request_vote(request)),
            Request::AppendEntries(request) => Ok(self.raft.lock().on_append_entries(request)),
        }
    }

    fn show(&self, view: &mut View) {
        self.raft.lock().show(view);
    }
}

// Clients' requests.
impl Server {
    async fn generate(&self) -> Result<Response> {
        let Some(id) = self.raft.lock().next_id() else {
            return self.forward(&Request::Generate).await;
        };
        Ok(Response::GenerateOk { id })
    }

    /// Forwards a client's request to the leader.
    async fn forward(&self, request: &Request) -> Result<Response> {
        let Some(leader_id) = self.raft.lock().leader_id() else {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "no leader is known"));
        };
        self.node.rpc(&leader_id, request, RPC_TIMEOUT).await
    }
}

// Background tasks.
impl Server {
    /// The main loop: waits for the election timer to expire, campaigns, and leads if this node wins.
    async fn run(self: Arc<Self>) {
        loop {
            let deadline = self.raft.lock().election_deadline();
            if Instant::now() < deadline {
                sleep_until(deadline).await;
            } else {
                self.campaign().await;
                self.lead().await;
            }
        }
    }

    /// Starts a term, and collects votes until the election is decided or times out.
    async fn campaign(&self) {
        let request = self.raft.lock().become_candidate();
        let time_left = self.raft.lock().election_deadline() - Instant::now();
        let mut replies = self.node.rpc_peers(&Request::RequestVote(request), time_left);
        while self.raft.lock().role() == Role::Candidate {
            let Some((peer, reply)) = replies.next().await else { return };
            if let Ok(reply) = reply {
                self.raft.lock().on_request_vote_reply(peer, reply);
            }
        }
    }

    /// Contacts every follower periodically, for as long as this node is the leader.
    async fn lead(self: &Arc<Self>) {
        while self.raft.lock().role() == Role::Leader {
            // Keep resetting the election timer. Otherwise, a deposed leader would start an election immediately.
            self.raft.lock().reset_election_timer();
            for peer in self.node.peers() {
                self.node.spawn(self.clone().send_to_follower(peer.clone()));
            }
            sleep(HEARTBEAT_INTERVAL).await;
        }
    }

    /// Sends one `AppendEntries`, and handles the reply. If the RPC fails, the next heartbeat serves as the retry.
    async fn send_to_follower(self: Arc<Self>, peer: String) {
        let Some(request) = self.raft.lock().next_request() else { return };
        let reply = self.node.rpc(&peer, &Request::AppendEntries(request), RPC_TIMEOUT).await;
        if let Ok(reply) = reply {
            self.raft.lock().on_follower_reply(reply);
        }
    }
}
