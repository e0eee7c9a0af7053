//! A replica group: the nodes whose names differ only in their last letter, such as `n0a`, `n0b` and `n0c`.

use std::sync::Arc;
use std::time::Duration;

use common::{Node, Result};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use crate::messages::{Request, Response};

/// The name of a node's group, such as `n0` for `n0b`.
pub fn group_of(name: &str) -> &str {
    name.trim_end_matches(char::is_alphabetic)
}

/// All nodes in the group of `member`, including that node.
pub fn members(node: &Node, member: &str) -> Vec<String> {
    let all = node.initial_members().iter();
    all.filter(|other| group_of(other) == group_of(member)).cloned().collect()
}

/// The other nodes in this node's group.
pub fn peers(node: &Node) -> Vec<String> {
    members(node, node.id()).into_iter().filter(|member| member != node.id()).collect()
}

/// Like `Node::rpc_peers`, but only within this node's group. The channel closes after the last result.
pub fn rpc_peers(
    node: &Node,
    request: Request,
    timeout: Duration,
) -> UnboundedReceiver<(String, Result<Response>)> {
    let request = Arc::new(request);
    let (sender, replies) = unbounded_channel();
    for peer in peers(node) {
        let (caller, request, sender) = (node.clone(), request.clone(), sender.clone());
        node.spawn(async move {
            let reply = caller.rpc(&peer, &*request, timeout).await;
            // The receiver may have enough replies already.
            let _ = sender.send((peer, reply));
        });
    }
    replies
}
