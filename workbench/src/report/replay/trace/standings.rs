//! Computes a trace's `standings` field. It tells the replay which nodes are cluster members at each moment.

use world::membership::{Membership, Standing};
use world::names::NodeNames;
use world::record::faults::MembershipEvent;
use world::time::Time;

use super::units::units;

/// The membership after each event, as one letter per node: `s` (spare), `j` (joining), `m` (member) or `r` (removed).
pub fn standings(events: &[(Time, MembershipEvent)], nodes: &NodeNames) -> Vec<(i64, String)> {
    let (mut membership, mut requested) = (Membership::new(nodes.count(), 0), vec![]);
    let after = |(time, event): &(Time, MembershipEvent)| {
        match event {
            MembershipEvent::Initial { members } => {
                membership = Membership::new(nodes.count(), members.len())
            }
            MembershipEvent::Requested { members, .. } => {
                let members: Vec<usize> =
                    members.iter().filter_map(|name| nodes.place(name)).collect();
                requested = membership.request(&members);
            }
            MembershipEvent::Acknowledged { .. } => _ = membership.acknowledge(&requested),
            _ => return None,
        }
        let letter = |node| match membership.of(node) {
            Standing::Spare => 's',
            Standing::Joining => 'j',
            Standing::Member => 'm',
            _ => 'r',
        };
        Some((units(*time), (0..nodes.count()).map(letter).collect()))
    };
    events.iter().filter_map(after).collect()
}
