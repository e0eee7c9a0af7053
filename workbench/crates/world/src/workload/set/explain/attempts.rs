//! Describes how a sender spaced its attempts. The journal can't show whether a silent sender has given up or is still
//! waiting, but a reader can often tell from the gaps.

use std::collections::{BTreeMap, BTreeSet};

use super::content::FieldId;
use crate::names::NodeNames;
use crate::text::joined;
use crate::time::Time;

/// How many gaps are shown.
const GAPS: usize = 4;

/// The attempts to send one value to one node before its read, by sender and by the field that held the value.
#[derive(Default)]
pub(super) struct SendAttempts(BTreeMap<(usize, FieldId), Latest>);

/// The times of the last few attempts, in order.
#[derive(Default)]
struct Latest(Vec<Time>);

impl Latest {
    fn add(&mut self, sent: Time) {
        if let Err(index) = self.0.binary_search(&sent) {
            self.0.insert(index, sent);
            self.0.drain(..self.0.len().saturating_sub(GAPS + 1));
        }
    }
}

impl SendAttempts {
    pub fn add(&mut self, sender: usize, fields: impl Iterator<Item = FieldId>, sent: Time) {
        fields.for_each(|field| self.0.entry((sender, field)).or_default().add(sent));
    }

    /// A sentence about the sender of the last attempt, if that was a retry. The `ignored` fields don't hold values.
    pub fn describe(
        &self,
        nodes: &NodeNames,
        receiver: &str,
        read: Time,
        ignored: &BTreeSet<FieldId>,
    ) -> Option<String> {
        let all = self.0.iter().filter(|((_, field), _)| !ignored.contains(field));
        let ((sender, _), _) = all.clone().max_by_key(|(_, times)| times.0.last())?;
        let mut latest = Latest::default();
        for (_, times) in all.filter(|((other, _), _)| other == sender) {
            times.0.iter().for_each(|sent| latest.add(*sent));
        }
        let times @ [_, .., last] = &latest.0[..] else { return None };
        let gap = |from: Time, to: Time| Time::ZERO + to.since(from);
        Some(format!(
            "{}'s last {} attempts to reach {receiver} were {} apart, and the read came {} later",
            &nodes[*sender],
            times.len(),
            joined(times.array_windows().map(|&[earlier, later]| gap(earlier, later)), "and"),
            gap(*last, read),
        ))
    }
}
