//! Describes why a value is missing.

use std::cmp::Ordering;

use super::copies::SentCopy;
use super::{MissingOn, MissingValue, NodeAt, Proof};
use crate::json::value::JsonValue;
use crate::record::journal::Fate;
use crate::record::outages::Outage;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, cut, joined};
use crate::time::Time;
use crate::workload::explanation::{ENDS, Focus, FocusMessages, Paragraph, Reason};

/// A *copy* is a message that carries the value. With more copies than this, only the first and last are shown.
const MAX_COPIES: usize = 4;

/// If a partition's description is longer than this, only the blocked link is named.
const MAX_SIDES_CHARS: usize = 40;

impl Reason for MissingValue {
    fn noun(&self) -> &'static str {
        if self.lost { "lost value" } else { "incomplete value" }
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, partitions: &[PartitionRecord]) -> Paragraph {
        let value = self.value;
        let statement = if self.lost {
            format!("value {value} was lost")
        } else {
            format!("value {value} is missing from {}", self.nodes("and", |_| true))
        };
        let mut paragraph = Paragraph::why(statement, self.turning_point());
        paragraph.value = Some(value);

        let NodeAt { node, time } = &self.asked;
        let origin = match (&self.acknowledged, &self.failure) {
            (Some(NodeAt { node, time }), _) => {
                format!("{node} acknowledged it at {time}{}", self.and_was_killed())
            }
            (None, Some(failure)) => {
                format!("a client sent it to {node} at {time}, and got {failure}")
            }
            (None, None) => {
                format!("a client sent it to {node} at {time}, just before the run ended")
            }
        };
        let never = self.nodes("and", |lacking| lacking.never_got_it());
        paragraph.line(match never.as_str() {
            "" => origin,
            never => format!("{origin}; {never} never got it"),
        });

        for lacking in &self.lacking {
            if let Some(mistyped) = &lacking.mistyped {
                let (node, read, mistyped) = (&lacking.node, lacking.read, cut(mistyped, ID));
                paragraph.line(format!(
                    "{node}'s read at {read} returned it as {mistyped}, but the client sent the integer {value}"
                ));
            } else if let Some(proof) = &lacking.forgot {
                paragraph.line(lacking.forgot(proof));
            }
            if let Some(Outage { node, from, disk: Some(damage), .. }) = &lacking.kill {
                paragraph.line(format!("in the kill at {from}, {node}'s disk {damage}"));
            }
        }
        for group in self.alike(partitions) {
            let receivers = joined(group.iter().map(|lacking| lacking.node.as_str()), "and");
            paragraph.lines.extend(group[0].copies(&receivers, partitions));
        }
        let unsent = |opaque: bool| {
            self.nodes("or", |lacking| {
                !lacking.had_it() && lacking.sent == 0 && lacking.opaque == opaque
            })
        };
        let (unsent, maybe_encoded) = (unsent(false), unsent(true));
        if !unsent.is_empty() {
            paragraph.line(format!("it was never sent to {unsent}"));
        }
        if !maybe_encoded.is_empty() {
            paragraph.line(format!("it is not in the last read of {maybe_encoded}"));
        }
        if self.more_lacking > 0 {
            let more = counted(self.more_lacking, "more node");
            paragraph.line(format!("it is also missing from {more}"));
        }
        paragraph
    }

    /// If the value was never sent to a node, we suspect an outage of that node, or of the node that the client asked.
    ///
    /// If the nodes encode their values, the node may have received the value without our noticing, and lost it later.
    /// In that case, we consider all of its outages up to its last read.
    fn suspects(&self) -> Vec<(String, Time)> {
        let unsent = self
            .lacking
            .iter()
            .filter(|lacking| !self.unsent && !lacking.had_it() && lacking.sent == 0);
        let NodeAt { node: sender, time: asked } = &self.asked;
        let ends = unsent.flat_map(|MissingOn { node, opaque, read, .. }| {
            [(sender.clone(), *asked), (node.clone(), if *opaque { *read } else { *asked })]
        });
        ends.collect()
    }

    fn described_outages(&self) -> Vec<(String, Time)> {
        let kills = self.lacking.iter().filter_map(|lacking| Some(lacking.kill.as_ref()?.start()));
        kills.chain(self.killed.map(|time| (self.asked.node.clone(), time))).collect()
    }

    fn focus(&self) -> Focus {
        let words = format!("what happened to value {}", self.value);
        Focus { words, messages: FocusMessages::Value(self.value) }
    }
}

impl MissingValue {
    /// A clause such as ` and was killed at 2.000 s`, or an empty string if the acknowledging node wasn't killed.
    fn and_was_killed(&self) -> String {
        self.killed.map_or_else(String::new, |time| format!(" and was killed at {time}"))
    }

    /// The time when the first undelivered copy was sent. If there is no such copy, the time of the client's request.
    fn turning_point(&self) -> Time {
        let copies = self.lacking.iter().flat_map(|lacking| &lacking.copies);
        let stopped = copies.filter(|copy| {
            matches!(copy.fate, Fate::Dropped { .. } | Fate::Lost { .. } | Fate::Missed { .. })
        });
        stopped.map(|copy| copy.sent).min().unwrap_or(self.asked.time)
    }

    fn nodes(&self, and: &str, holds: impl Fn(&MissingOn) -> bool) -> String {
        let lacking = self.lacking.iter().filter(|lacking| holds(lacking));
        joined(lacking.map(|lacking| lacking.node.as_str()), and)
    }

    /// Groups the nodes that are missing the value. Nodes share a group if their copies had the same fate.
    fn alike(&self, partitions: &[PartitionRecord]) -> Vec<Vec<&MissingOn>> {
        let mut groups: Vec<Vec<&MissingOn>> = vec![];
        for lacking in self.lacking.iter().filter(|lacking| lacking.mistyped.is_none()) {
            let copies = lacking.copies("", partitions);
            match groups.iter_mut().find(|group| group[0].copies("", partitions) == copies) {
                Some(group) => group.push(lacking),
                None => groups.push(vec![lacking]),
            }
        }
        groups
    }
}

impl MissingOn {
    /// Whether the node had the value, although its read doesn't contain it.
    pub(super) fn had_it(&self) -> bool {
        self.forgot.is_some() || self.mistyped.is_some()
    }

    /// Whether we can be sure that the node never received the value.
    fn never_got_it(&self) -> bool {
        !self.had_it() && self.delivered + self.late == 0 && !self.opaque
    }

    fn forgot(&self, proof: &Proof) -> String {
        let MissingOn { node, read, .. } = self;
        match (proof, &self.kill) {
            (Proof::Returned(time), Some(Outage { from, .. })) => format!(
                "{node} returned it in a read at {time}, was killed at {from}, and no longer had it at {read}"
            ),
            (Proof::Returned(time), None) => {
                format!("{node} returned it in a read at {time}, but not at {read}")
            }
            // The paragraph's first line already mentions the acknowledgement and the kill.
            (Proof::Acknowledged(_), Some(_)) => {
                format!("{node} was restarted, and no longer had it at {read}")
            }
            (Proof::Acknowledged(_), None) => {
                format!("but it is missing from {node}'s read at {read}")
            }
            (Proof::Told(_), _) => format!("it is missing from {node}'s read at {read}"),
        }
    }

    /// Describes the copies sent to this node. `receivers` lists every node whose copies had the same fate.
    fn copies(&self, receivers: &str, partitions: &[PartitionRecord]) -> Vec<String> {
        let words = |index| self.copy(index, receivers, partitions);
        match self.copies.len() {
            kept if self.sent > MAX_COPIES => {
                let more = counted(self.sent - 2, "more copy");
                let between = format!("{more} to {receivers} in between");
                vec![words(0), between, words(kept - 1)]
            }
            kept => (0..kept).map(words).collect(),
        }
    }

    fn copy(&self, index: usize, receivers: &str, partitions: &[PartitionRecord]) -> String {
        let SentCopy { duplicate, from, sent, fate, hidden, .. } = &self.copies[index];
        let fate = match *fate {
            Fate::Delivered { at } => format!("delivered at {at}, {}", self.despite(at)),
            Fate::Dropped { at, partition } => {
                let partition = self.partition(from, partition, partitions);
                format!("dropped at {at} by {partition}{}", self.again(index))
            }
            Fate::Lost { at } => format!("lost by the network at {at}{}", self.again(index)),
            Fate::Missed { at } => {
                format!("undeliverable at {at}, with {receivers} down{}", self.again(index))
            }
            Fate::UnderWay => "still in flight when the run ended".to_owned(),
        };
        let doubled = if *duplicate { ", duplicated by the network" } else { "" };
        let hidden = if *hidden { ", which may have contained it" } else { "" };
        format!("{from} -> {receivers} at {sent}{hidden}{doubled}, {fate}")
    }

    /// Describes when a copy was delivered, relative to the node's kill or to the read that missed the value.
    fn despite(&self, delivered: Time) -> String {
        let MissingOn { node: receiver, read, .. } = self;
        if let Some(kill) = self.kill.as_ref().filter(|kill| delivered <= kill.from) {
            return format!("before {receiver} was killed at {}", kill.from);
        }
        match delivered.cmp(read) {
            Ordering::Less => format!("but missing from {receiver}'s read at {read}"),
            Ordering::Equal => format!("just as {receiver} was read"),
            Ordering::Greater => format!("too late for {receiver}'s read at {read}"),
        }
    }

    /// A remark if this copy is known to be the sender's last attempt. A sender that has retried may only be waiting.
    fn again(&self, index: usize) -> &'static str {
        let copy = &self.copies[index];
        let is_retry = |other: &SentCopy| other.from == copy.from && other.id != copy.id;
        let known = (self.sent == self.copies.len() || index >= ENDS) && !self.opaque;
        if !known || self.copies[index..].iter().any(is_retry) {
            ""
        } else if self.sent > self.copies.len() || self.copies.iter().any(is_retry) {
            "; its last attempt in this run"
        } else {
            "; never sent again"
        }
    }

    fn partition(&self, from: &str, number: usize, partitions: &[PartitionRecord]) -> String {
        let Some(PartitionRecord { sides, shape, .. }) = partitions.get(number) else {
            return format!("partition number {number}");
        };
        if sides.len() <= MAX_SIDES_CHARS {
            return format!("the partition {sides}");
        }
        format!("a {shape}, in which {from} could not reach {}", self.node)
    }
}
