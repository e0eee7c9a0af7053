//! What clients have asked for, and what replies have revealed. A reply that contradicts this record breaks the rule.

use std::collections::{BTreeMap, BTreeSet};

use world::text::counted;

use crate::outcome::{Outcome, stop};

/// What clients know about each key.
#[derive(Clone, Default)]
pub struct Seen(BTreeMap<String, Log>);

#[derive(Clone, Default)]
struct Log {
    /// The messages that a reply has acknowledged or returned, by offset.
    messages: BTreeMap<u64, u64>,
    /// The other messages that were sent. Each may take effect or not.
    undecided: BTreeSet<u64>,
    /// The messages that got a definite error, which says that they had no effect.
    rejected: BTreeSet<u64>,
    /// The lowest offset that the node may still list, after what replies have acknowledged or returned.
    committed: Option<u64>,
    /// The offset that the node has listed since the last commit. It can't change until the next one.
    settled: Option<u64>,
    /// Every offset that a client has asked to commit.
    commits: BTreeSet<u64>,
}

// Requests.
impl Seen {
    pub fn send(&mut self, key: &str, message: u64) {
        self.log(key).undecided.insert(message);
    }

    pub fn commit(&mut self, key: &str, offset: u64) {
        let log = self.log(key);
        log.commits.insert(offset);
        // A node may keep the latest offset or the highest.
        log.committed = log.committed.min(Some(offset));
        log.settled = None;
    }

    pub fn first_offset(&self, key: &str) -> Option<u64> {
        self.0.get(key)?.messages.first_key_value().map(|(offset, _)| *offset)
    }

    pub fn last_offset(&self, key: &str) -> Option<u64> {
        self.0.get(key)?.messages.last_key_value().map(|(offset, _)| *offset)
    }

    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    fn log(&mut self, key: &str) -> &mut Log {
        self.0.entry(key.to_owned()).or_default()
    }
}

// Replies.
impl Seen {
    pub fn reject(&mut self, key: &str, message: u64) {
        let log = self.log(key);
        log.undecided.remove(&message);
        log.rejected.insert(message);
    }

    /// A reply has revealed these offsets and messages. Returns those that no client had seen.
    pub fn reveal_messages(&mut self, key: &str, entries: &[(u64, u64)]) -> Vec<(u64, u64)> {
        let log = self.log(key);
        let mut new = vec![];
        for &(offset, message) in entries {
            let known = log.messages.get(&offset);
            if known == Some(&message) {
                continue;
            }
            if known.is_some() || !log.undecided.remove(&message) {
                let (key, fact) = (quote(key), log.contradiction(offset, message));
                fail(format!(
                    "n0 has the message {message} at offset {offset} of key {key}, but {fact}."
                ));
            }
            log.messages.insert(offset, message);
            new.push((offset, message));
        }
        new
    }

    /// A reply has revealed this committed offset. Returns whether it is higher than any that clients had seen.
    pub fn reveal_commit(&mut self, key: &str, offset: u64) -> bool {
        let log = self.log(key);
        if !log.commits.contains(&offset) {
            // A node may list 0 for a key without commits.
            if offset == 0 {
                return false;
            }
            let key = quote(key);
            fail(format!(
                "n0 lists the committed offset {offset} for key {key}, but no client committed it."
            ));
        }
        let is_new = log.committed < Some(offset);
        log.committed = log.committed.max(Some(offset));
        is_new
    }

    /// Requires that the whole logs, whose offsets are `returned`, have every message that clients have seen.
    pub fn require_messages(&mut self, returned: BTreeMap<&str, Vec<u64>>) {
        let mut lost = vec![];
        for (key, mut offsets) in returned {
            let messages = &self.log(key).messages;
            offsets.sort_unstable();
            offsets.dedup();
            // Each of the offsets has just been revealed, so it is usually enough to count them.
            if offsets.len() < messages.len() {
                let missing =
                    messages.iter().filter(|(offset, _)| offsets.binary_search(offset).is_err());
                lost.extend(missing.map(|(offset, message)| (*message, *offset, key)));
            }
        }
        let Some((message, offset, key)) = lost.iter().min() else { return };
        let others = match lost.len() - 1 {
            0 => String::new(),
            count => format!(" It has also lost {}.", counted(count, "later message")),
        };
        let key = quote(key);
        fail(format!(
            "n0 has lost the message {message}, which a client has seen at offset {offset} of key {key}.{others}"
        ));
    }

    /// Requires that the offset of a key, which was `listed` while no commit was in flight, fits what clients have seen.
    pub fn require_commit(&mut self, key: &str, listed: Option<u64>) {
        let log = self.log(key);
        let contradicted = match log.settled {
            Some(settled) => Some(settled).filter(|_| listed != log.settled),
            None => log.committed.filter(|seen| listed < Some(*seen)),
        };
        if let Some(seen) = contradicted {
            let listed = listed.map_or("none".to_owned(), |offset| offset.to_string());
            let key = quote(key);
            fail(format!(
                "n0 has lost the committed offset {seen} of key {key}, which a client has seen. It lists {listed}."
            ));
        }
        log.settled = listed;
    }
}

impl Log {
    /// Says why `message` can't be at `offset`.
    fn contradiction(&self, offset: u64, message: u64) -> String {
        if let Some(other) = self.messages.get(&offset) {
            format!("a client has seen the message {other} there")
        } else if let Some((other, _)) = self.messages.iter().find(|(_, seen)| **seen == message) {
            format!("a client has seen it at offset {other}")
        } else if self.rejected.contains(&message) {
            "it has rejected that message with a definite error".to_owned()
        } else {
            "no client sent it to that key".to_owned()
        }
    }
}

fn fail(why: String) -> ! {
    stop(Outcome::Broken(why))
}

/// A key in quotes. A long one is cut to its ends.
pub fn quote(key: &str) -> String {
    const START: usize = 10;
    match key.char_indices().nth(START).zip(key.chars().next_back()) {
        Some(((end, _), last)) => format!("\"{}…{last}\"", key[..end].escape_debug()),
        None => format!("{key:?}"),
    }
}
