//! A configuration lists the nodes that vote. It determines which groups of nodes count as a quorum.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub type Members = BTreeSet<String>;

#[derive(Clone, Serialize, Deserialize)]
pub struct Configuration {
    /// The `version` from the client's `Reconfigure` request. The initial members have version 0.
    pub version: u64,
    pub members: Members,
    /// Set only during a change. In this *joint configuration*, a quorum needs a majority of each set of members.
    pub old_members: Option<Members>,
}

impl Configuration {
    pub fn new(version: u64, members: Members) -> Configuration {
        Configuration { version, members, old_members: None }
    }

    pub fn voters(&self) -> impl Iterator<Item = &String> {
        self.members.iter().chain(self.old_members.iter().flatten())
    }

    pub fn has_voter(&self, id: &str) -> bool {
        self.voters().any(|voter| voter == id)
    }

    /// Whether the nodes that agree form a quorum.
    pub fn is_quorum(&self, agrees: impl Fn(&str) -> bool) -> bool {
        self.quorum_value(agrees)
    }

    /// The highest value that a quorum has reached, such as the highest index that a quorum has acknowledged.
    pub fn quorum_value<T: Ord>(&self, value_of: impl Fn(&str) -> T) -> T {
        let value = majority_value(&self.members, &value_of);
        match &self.old_members {
            Some(old_members) => value.min(majority_value(old_members, &value_of)),
            None => value,
        }
    }
}

/// The highest value that a majority of `members` has reached. For example, if the values are 3, 5 and 8, returns 5.
fn majority_value<T: Ord>(members: &Members, value_of: impl Fn(&str) -> T) -> T {
    let mut values: Vec<T> = members.iter().map(|id| value_of(id)).collect();
    values.sort();
    let majority = members.len() / 2 + 1;
    values.swap_remove(members.len() - majority)
}
