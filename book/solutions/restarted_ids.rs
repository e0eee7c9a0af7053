//! Cluster-wide unique IDs, without coordination, even if nodes restart.

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server {
    node: Node,
    /// Chosen at random when the node starts, so that IDs differ after a restart.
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
        let incarnation = node.random_range(0..=u64::MAX);
        Server { node, incarnation, count: Mutex::new(0) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Generate => {
                let mut count = self.count.lock();
                *count += 1;
                // Node names are unique, so two nodes never generate the same ID, even in a partition.
                let id = format!("{}-{:016x}-{}", self.node.id(), self.incarnation, *count);
                Ok(Response::GenerateOk { id })
            }
        }
    }
}
