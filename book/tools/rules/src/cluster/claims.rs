//! The nodes' claims. Two different values for one key are always a bug, but the test's rule is to blame only for the
//! conflict that the test has set up. For example, two leaders in one term say nothing about the commit rule.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::outcome::{Outcome, stop};

/// What a claim is about.
#[derive(Clone, Copy, PartialEq)]
pub enum Topic {
    /// As in "leader of term 3".
    Leaders,
    /// As in "term of entry 7".
    Entries,
}

impl Topic {
    fn of(key: &str) -> Option<Topic> {
        if key.contains("leader") {
            return Some(Topic::Leaders);
        }
        // A claim about a configuration names an entry too.
        if key.contains("entry") && !key.contains("config") {
            return Some(Topic::Entries);
        }
        None
    }
}

#[derive(Default)]
pub struct Claims {
    by_key: BTreeMap<String, Claim>,
    /// The topic on which a conflict breaks the test's rule.
    tested: Option<Topic>,
}

struct Claim {
    value: Value,
    /// The nodes that have made it, in order.
    nodes: Vec<String>,
}

impl Claims {
    pub fn blame_rule_for(&mut self, topic: Topic) {
        self.tested = Some(topic);
    }

    /// Ends the test if the claim conflicts with an earlier one.
    pub fn record(&mut self, node: &str, json: &str) {
        let Ok(claim) = serde_json::from_str::<Value>(json) else { return };
        let key = claim["key"].to_string();
        let value = &claim["value"];

        let first = Claim { value: value.clone(), nodes: vec![] };
        let known = self.by_key.entry(key.clone()).or_insert(first);
        known.nodes.push(node.to_owned());
        if known.value == *value {
            return;
        }

        let conflict = format!(
            "For {key}, {} claimed {}, but {node} claims {value}.",
            known.nodes[0], known.value
        );
        if self.tested.is_some() && self.tested == Topic::of(&key) {
            stop(Outcome::Broken(conflict));
        }
        stop(Outcome::OtherBug(conflict));
    }

    pub fn names_a_leader(&self) -> bool {
        self.about(Topic::Leaders).next().is_some()
    }

    /// How many elections a node has won.
    pub fn wins(&self, node: &str) -> usize {
        self.about(Topic::Leaders).filter(|claim| claim.value == node).count()
    }

    /// How many entries any node has applied.
    pub fn applied_entries(&self) -> usize {
        self.about(Topic::Entries).count()
    }

    pub fn entries_applied_by(&self, node: &str) -> usize {
        self.about(Topic::Entries)
            .filter(|claim| claim.nodes.iter().any(|name| name == node))
            .count()
    }

    fn about(&self, topic: Topic) -> impl Iterator<Item = &Claim> {
        let claims = self.by_key.iter().filter(move |(key, _)| Topic::of(key) == Some(topic));
        claims.map(|(_, claim)| claim)
    }
}
