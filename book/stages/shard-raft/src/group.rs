//! A replica group: the nodes whose names differ only in their last letter, such as `n0a`, `n0b` and `n0c`.

use common::Node;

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
