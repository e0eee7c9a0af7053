//! Cluster-wide IDs that stay unique across restarts: a node saves to disk how many times it has started.

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server {
    node: Node,
    /// How many times this node has started.
    incarnation: u64,
    count: Mutex<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Generate,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    GenerateOk { id: String },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let incarnation = next_incarnation(&node).expect("a disk that works");
        Server { node, incarnation, count: Mutex::new(0) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Generate => {
                let mut count = self.count.lock();
                *count += 1;
                // Node names are unique, so two nodes never generate the same ID, even in a partition.
                let id = format!("{}-{}-{}", self.node.id(), self.incarnation, *count);
                Ok(Response::GenerateOk { id })
            }
        }
    }
}

/// Increments the incarnation number, and saves it before any ID uses it.
fn next_incarnation(node: &Node) -> Result<u64> {
    let incarnation = node.disk().load()?.unwrap_or(0) + 1;
    node.disk().save(&incarnation)?;
    Ok(incarnation)
}
