//! Membership change, as the operator of a cluster sees it.
//!
//! The workbench plays the operator. It asks the cluster to change its members. Once the cluster has acknowledged the
//! change, the workbench destroys the removed nodes. A new request replaces any unacknowledged request:
//!
//! ```text
//!                        n0         n1       n2       n3         n4
//! at first               member     member   member   spare      spare
//! request 1: n0 n1 n3    member     member   member   joining    spare
//! request 2: n1 n2 n4    member     member   member   joining    joining
//! 2 is acknowledged      removed    member   member   removed    member
//! after a grace period   destroyed  member   member   destroyed  member
//! ```
//!
//! A removed node never returns. Destroying a node erases its disk, so it can't safely rejoin under its old name.

use std::time::Duration;

/// A planned request for a new set of members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reconfiguration {
    /// The new members, in ascending order.
    pub members: Vec<usize>,
    /// The node to which the request is sent first.
    pub node: usize,
    /// How long the removed nodes keep running after the acknowledgement.
    pub grace_period: Duration,
}

/// A node's relation to the cluster. A node goes through these states in order, though it may skip some.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// No request has named the node.
    Spare,
    /// Only unacknowledged requests have named the node, so it may or may not be a member.
    Joining,
    /// The node is an initial member, or the last acknowledged request named it.
    Member,
    /// The node is still running, but an acknowledged request has left it out.
    Removed,
    /// The node and its disk are gone.
    Destroyed,
}

/// The standing of every node.
#[derive(Debug, Clone)]
pub struct Membership(Vec<Standing>);

impl Membership {
    /// A cluster whose first `members` nodes are members, and whose other nodes are spares.
    pub fn new(nodes: usize, members: usize) -> Membership {
        let standing = |node| if node < members { Standing::Member } else { Standing::Spare };
        Membership((0..nodes).map(standing).collect())
    }

    /// A node's standing.
    pub fn of(&self, node: usize) -> Standing {
        self.0[node]
    }

    /// The nodes that have one of these standings, in ascending order.
    pub fn nodes(&self, standings: &[Standing]) -> Vec<usize> {
        (0..self.0.len()).filter(|node| standings.contains(&self.0[*node])).collect()
    }

    /// Returns the node that a client contacts when it wants `node`. A spare or destroyed node is replaced by a member.
    /// A removed node is not replaced, which models a client with an outdated list of servers.
    pub fn contact_for(&self, node: usize) -> usize {
        if !matches!(self.0[node], Standing::Spare | Standing::Destroyed) {
            return node;
        }
        let members = self.nodes(&[Standing::Member]);
        members[node % members.len()]
    }

    /// Starts a change to the `planned` members. Returns `planned` without any nodes that have already been removed.
    pub fn request(&mut self, planned: &[usize]) -> Vec<usize> {
        for &node in planned {
            if self.0[node] == Standing::Spare {
                self.0[node] = Standing::Joining;
            }
        }
        let is_usable =
            |node: &usize| matches!(self.0[*node], Standing::Joining | Standing::Member);
        planned.iter().copied().filter(is_usable).collect()
    }

    /// Records that the cluster has acknowledged `members` as its new members. Returns the nodes that are now removed.
    pub fn acknowledge(&mut self, members: &[usize]) -> Vec<usize> {
        let mut removed = self.nodes(&[Standing::Joining, Standing::Member]);
        removed.retain(|node| !members.contains(node));
        removed.iter().for_each(|&node| self.0[node] = Standing::Removed);
        members.iter().for_each(|&node| self.0[node] = Standing::Member);
        removed
    }

    /// Notes that a removed node is destroyed. Returns false if it already was.
    pub fn destroy(&mut self, node: usize) -> bool {
        std::mem::replace(&mut self.0[node], Standing::Destroyed) != Standing::Destroyed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_acknowledgement_also_removes_the_nodes_of_a_replaced_request() {
        let mut membership = Membership::new(6, 3);
        membership.request(&[0, 1, 3]);
        let members = membership.request(&[1, 2, 4]);
        assert_eq!(membership.acknowledge(&members), [0, 3]);
        assert_eq!(membership.nodes(&[Standing::Member]), [1, 2, 4]);
        assert_eq!(membership.of(5), Standing::Spare);
    }

    #[test]
    fn a_removed_node_is_never_requested_again() {
        let mut membership = Membership::new(3, 3);
        membership.acknowledge(&[1, 2]);
        assert_eq!(membership.request(&[0, 1]), [1]);
    }

    #[test]
    fn clients_avoid_only_spares_and_destroyed_nodes() {
        let mut membership = Membership::new(6, 4);
        membership.acknowledge(&[2, 3]);
        membership.destroy(0);
        membership.request(&[2, 3, 4]);
        let contacts: Vec<usize> = (0..6).map(|node| membership.contact_for(node)).collect();
        assert_eq!(contacts, [2, 1, 2, 3, 4, 3]);
    }
}
