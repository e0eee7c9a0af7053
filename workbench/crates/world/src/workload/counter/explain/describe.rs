//! Describes a wrong final read of a counter, and the evidence for its cause.

use super::WrongRead;
use super::clue::Clue;
use crate::json::value::JsonValue;
use crate::record::journal::Fate;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, cut, joined};
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};

impl Reason for WrongRead {
    fn noun(&self) -> &'static str {
        "wrong sum"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let WrongRead { nodes, value, acceptable, off_by, between, clues, more_clues } = self;
        let readers = self.readers();
        let statement = format!("{readers} returned a final sum of {value}, not {acceptable}");
        let mut paragraph = Paragraph::why(statement, self.moment());
        let off = match (off_by.abs(), *off_by < 0) {
            (off, true) if *between => format!("{off} less than the nearest valid sum"),
            (off, false) if *between => format!("{off} more than the nearest valid sum"),
            (off, true) => format!("{off} too low"),
            (off, false) => format!("{off} too high"),
        };
        paragraph.line(match nodes.as_slice() {
            [(_, at)] => format!("its final read, answered at {at}, is {off}"),
            _ => format!("the final reads are {off}"),
        });
        clues.iter().for_each(|clue| paragraph.line(clue.in_words(&readers)));
        if *more_clues > 0 {
            paragraph.line(format!("and {more_clues} more like these"));
        }
        paragraph
    }

    /// The nodes that returned the wrong sum, plus any node whose adds were lost or miscounted.
    fn suspects(&self) -> Vec<(String, Time)> {
        let read = self.nodes.iter().map(|(_, at)| *at).max().unwrap_or_default();
        let adders = self.clues.iter().filter_map(|clue| match clue {
            Clue::Unstored { node, .. }
            | Clue::Miscounted { node, .. }
            | Clue::Dropped { node, .. }
            | Clue::Untold { node, .. }
            | Clue::CutOff { node, .. } => Some((node.clone(), read)),
            _ => None,
        });
        self.nodes.iter().cloned().chain(adders).collect()
    }

    fn focus(&self) -> Focus {
        let readers = self.readers();
        let words = format!("what {readers} returned as the final sum");
        Focus {
            words,
            messages: FocusMessages::Replies(JsonValue::of(&self.value), self.nodes.clone()),
        }
    }
}

impl WrongRead {
    /// Lists the nodes that returned the sum: `n0 and n2`. A node with several final reads appears only once.
    fn readers(&self) -> String {
        let nodes = self.nodes.chunk_by(|(one, _), (other, _)| one == other);
        joined(nodes.map(|reads| &reads[0].0), "and")
    }

    /// The time that the user should look at first: the time of the first clue, or else of the first final read.
    fn moment(&self) -> Time {
        let read = self.nodes.first().map_or(Time::ZERO, |(_, at)| *at);
        self.clues.first().and_then(Clue::at).unwrap_or(read)
    }
}

impl Clue {
    /// Describes the clue in a sentence. `reader` lists the nodes that returned the wrong sum, as in `n0 and n2`.
    pub fn in_words(&self, reader: &str) -> String {
        match self {
            Clue::Altered { service, read, at, returned } => {
                format!("{reader} had read {read} from {service} by {at}, but returned {returned}")
            }
            Clue::Disregarded { asked, told, returned, .. } => format!(
                "clients added {asked} at {reader}, and other nodes sent it {told}, but it returned {returned}"
            ),
            Clue::Overwritten { node, service, read, read_at, wrote, at, value, by, by_at } => {
                format!(
                    "{node} read {read} from {service} at {read_at} and wrote {wrote} at {at}, overwriting the \
                     {value} that {by} had written at {by_at}: {:+} was lost",
                    self.lacking()
                )
            }
            Clue::Unstored { node, service, delta, at, refused: Some(refused), .. } => format!(
                "{node} acknowledged an add of {delta} at {at}, though {service} had rejected its cas at \
                 {refused}"
            ),
            Clue::Unstored { node, service, delta, asked, at, refused: None } => format!(
                "{node} acknowledged an add of {delta} at {at}, but had written nothing to {service} since the \
                 request at {asked}"
            ),
            Clue::Miscounted { node, to, asked, added, .. } => {
                format!(
                    "clients added a total of {asked} at {node}, but {node} added {added} at {to}"
                )
            }
            Clue::Dropped { node, delta, sent, fate } => {
                let fate = match fate {
                    Fate::Dropped { at, .. } => format!("a partition dropped it at {at}"),
                    Fate::Lost { at } => format!("the network lost it at {at}"),
                    Fate::Missed { at } => format!("{reader} was down when it arrived at {at}"),
                    Fate::Delivered { at } => format!("it arrived only at {at}, after the read"),
                    Fate::UnderWay => "it was still in flight when the run ended".to_owned(),
                };
                format!("{node} sent {reader} an add of {delta} at {sent}, but {fate}")
            }
            Clue::Untold { node, to, delta, at } => {
                format!("{node} acknowledged an add of {delta} at {at}, which never reached {to}")
            }
            Clue::ToldTwice { node, to, delta, at, first } => format!(
                "{to} received an add of {delta} from {node} at {first}, and again at {at}: once more than \
                 clients had requested"
            ),
            Clue::Stale { service, key, value, at, wrote, newest, since } => {
                let (key, access) =
                    (cut(key, ID), if *wrote { "last write to" } else { "read of" });
                format!(
                    "{reader}'s {access} {key} in {service}, at {at}, was {value}; the key has held \
                     {newest} since {since}"
                )
            }
            Clue::WentBack { value, at } => {
                format!(
                    "{reader} had returned {value} at {at}, and the counter was never decremented"
                )
            }
            Clue::CutOff { node, last, sum, at } => {
                let sent = match last {
                    Some(last) => format!("nothing that {node} sent after {last} reached {reader}"),
                    None => format!("nothing that {node} sent ever reached {reader}"),
                };
                format!("{sent}, and {node} acknowledged adds totalling {sum} from {at} onwards")
            }
        }
    }
}
