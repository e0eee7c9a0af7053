//! Claims: invariants that nodes report. All claims about the same key must have the same value.
//!
//! A claim is a line in a node's log, so a node in any language can make claims. Maelstrom ignores these lines, so the
//! node stays compatible with Maelstrom. A claim looks like this:
//!
//! ```text
//! claim: {"key":"leader of term 3","value":"n0"}
//! ```
//!
//! During the run, a [`ClaimLog`] compares each claim with the first claim about the same key. Only
//! the first [`Conflict`] is kept, because later conflicts usually follow from the first.

use std::collections::VecDeque;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::time::Instant;

use crate::compact::IndexMap;
use crate::json::fields::without_place;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::text::{cut, cut_apart};
use crate::time::Time;

const MAX_SHOWN_CHARS: usize = 80;

/// A node's statement that a key has a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// What the claim is about: `leader of term 3`.
    pub key: String,
    /// The claimed value. It is compared as JSON, so spaces and the order of fields don't matter.
    pub value: JsonValue,
}

impl Claim {
    /// Parses a log line. Returns `None` for an ordinary line, and an error for a line that starts
    /// like a claim but is malformed. A logger's prefix, such as `INFO:root:`, may precede the claim. The claim may also be
    /// inside a quoted string, as in the JSON or logfmt line of a structured logger.
    pub fn parse(line: &[u8]) -> Result<Option<Claim>, String> {
        let plain = Claim::parse_plain(line);
        // Quoting a claim escapes its own quotes, so a line without a backslash has no quoted claim.
        if matches!(plain, Ok(Some(_))) || !line.contains(&b'\\') {
            return plain;
        }
        let mut quoted = quoted_strings(line).map(|text| Claim::parse_plain(text.as_bytes()));
        quoted.find(|parsed| *parsed != Ok(None)).unwrap_or(plain)
    }

    fn parse_plain(line: &[u8]) -> Result<Option<Claim>, String> {
        #[derive(Deserialize)]
        struct ClaimLine<'a> {
            key: String,
            #[serde(borrow)]
            value: &'a RawValue,
        }
        let json = after_marker(line);
        let parse = |json| {
            // A logger may append fields of its own, so the line doesn't have to end with the claim.
            let mut reader = serde_json::Deserializer::from_slice(json);
            let ClaimLine { key, value } = ClaimLine::deserialize(&mut reader)?;
            Ok(Claim { key, value: JsonValue::read(value)? })
        };
        json.map(parse).transpose().map_err(|error: serde_json::Error| {
            let why = without_place(&error);
            format!("a claim in its log needs a string `key` and a `value`: {why}")
        })
    }

    /// Roughly how much memory the claim takes in a [`ClaimLog`].
    fn bytes(&self) -> usize {
        const OVERHEAD: usize = 200;
        OVERHEAD + 2 * self.key.len() + self.value.to_string().len()
    }
}

/// The JSON strings in a line, without their quotes and escapes.
fn quoted_strings(mut line: &[u8]) -> impl Iterator<Item = String> {
    std::iter::from_fn(move || {
        let start = line.iter().position(|byte| *byte == b'"')?;
        let mut strings = serde_json::Deserializer::from_slice(&line[start..]).into_iter();
        let text = strings.next()?.ok()?;
        line = &line[start + strings.byte_offset()..];
        Some(text)
    })
}

/// Finds the JSON that follows `claim:` in a line. Ignores ordinary log messages, such as `received claim: {…}`.
fn after_marker(line: &[u8]) -> Option<&[u8]> {
    // A logger's prefix may have braces too, as in `node{id=n1}: claim: {…}`.
    let mut depth = 0_usize;
    for (index, byte) in line.iter().enumerate() {
        match byte {
            b'{' if depth == 0 && ends_with_marker(&line[..index]) => return Some(&line[index..]),
            b'{' => depth += 1,
            b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    None
}

fn ends_with_marker(text: &[u8]) -> bool {
    let Some(prefix) = text.trim_ascii_end().strip_suffix(b"claim:") else { return false };
    !matches!(prefix.trim_ascii_end().last(), Some(b'a'..=b'z' | b'_'))
}

/// Two claims that give the same key different values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conflict {
    /// The key of both claims.
    pub key: String,
    /// The earlier claim, then the later one.
    pub claims: [ClaimedValue; 2],
}

/// One side of a [`Conflict`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimedValue {
    /// The node that made the claim.
    pub node: String,
    /// When the node emitted the claim. `Node::claim` delays a claim until the node's earlier saves are durable.
    pub time: Time,
    /// The value that the node claimed.
    pub value: JsonValue,
}

impl Conflict {
    /// The key, short and safe to print.
    pub fn shown_key(&self) -> String {
        cut(&self.key, MAX_SHOWN_CHARS)
    }

    /// Both values, safe to print. Long values are cut to the part around their first difference.
    pub fn shown_values(&self) -> [String; 2] {
        cut_apart(self.claims.each_ref().map(|claim| &claim.value), MAX_SHOWN_CHARS)
    }
}

/// Compares the claims of all nodes during a run.
#[derive(Debug, Default)]
pub struct ClaimLog {
    first: IndexMap<String, Entry>,
    /// The keys of `first`, oldest first, each with the size of its claim.
    keys: VecDeque<(String, usize)>,
    bytes: usize,
    conflict: Option<(String, [Entry; 2])>,
    /// How far the run's clock was behind the wall clock at the last call of [`ClaimLog::convert_times`].
    lag: Duration,
}

#[derive(Debug, Clone)]
struct Entry {
    node: usize,
    time: Instant,
    /// Whether [`ClaimLog::convert_times`] has converted `time`.
    is_converted: bool,
    value: JsonValue,
}

impl ClaimLog {
    /// When the claims exceed this size, the oldest keys are evicted, so that endless claims can't exhaust memory.
    const MAX_BYTES: usize = 64 * 1024 * 1024;

    /// Records a claim that a node makes now.
    pub fn add(&mut self, node: usize, claim: Claim) {
        if self.conflict.is_some() {
            return;
        }
        let entry = |value| Entry { node, time: Instant::now(), is_converted: false, value };
        match self.first.get(&claim.key) {
            Some(first) if first.value == claim.value => {}
            Some(first) => self.conflict = Some((claim.key, [first.clone(), entry(claim.value)])),
            None => {
                self.reserve(&claim);
                self.first.insert(claim.key, entry(claim.value));
            }
        }
    }

    /// Converts the times of the claims that were added since the last call, from the wall clock to the run's clock.
    pub fn convert_times(&mut self, convert: &dyn Fn(Instant) -> Instant) {
        let now = Instant::now();
        self.lag = now - convert(now);
        let convert_new = |entry: &mut Entry| {
            let is_new = !std::mem::replace(&mut entry.is_converted, true);
            if is_new {
                entry.time = convert(entry.time);
            }
            is_new
        };
        for (key, _) in self.keys.iter().rev() {
            if !self.first.get_mut(key).is_some_and(convert_new) {
                break;
            }
        }
        for entry in self.conflict.iter_mut().flat_map(|(_, entries)| entries) {
            convert_new(entry);
        }
    }

    fn reserve(&mut self, claim: &Claim) {
        let bytes = claim.bytes();
        self.bytes += bytes;
        while self.bytes > ClaimLog::MAX_BYTES
            && let Some((oldest, freed)) = self.keys.pop_front()
        {
            self.first.swap_remove(&oldest);
            self.bytes -= freed;
        }
        self.keys.push_back((claim.key.clone(), bytes));
    }

    /// The first conflict, with times relative to `origin`, the start of the main phase.
    pub fn conflict(&self, nodes: &NodeNames, origin: Instant) -> Option<Conflict> {
        let (key, entries) = self.conflict.clone()?;
        let claims = entries.map(|Entry { node, time, is_converted, value }| ClaimedValue {
            node: nodes[node].to_owned(),
            time: Time::between(origin, if is_converted { time } else { time - self.lag }),
            value,
        });
        Some(Conflict { key, claims })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claim(key: &str, value: &str) -> Claim {
        let line = format!(r#"claim: {{"key":"{key}","value":{value}}}"#);
        Claim::parse(line.as_bytes()).unwrap().unwrap()
    }

    fn conflict(claims: impl IntoIterator<Item = Claim>) -> Option<Conflict> {
        let mut log = ClaimLog::default();
        claims.into_iter().for_each(|claim| log.add(0, claim));
        log.conflict(&NodeNames::numbered(1), Instant::now())
    }

    #[test]
    fn only_a_line_that_starts_like_a_claim_can_be_malformed() {
        for line in
            ["", "claim: the lock", r#"my claim: {"key":"a","value":1}"#, r#"{"m":"claim: {"}"#]
        {
            assert_eq!(Claim::parse(line.as_bytes()), Ok(None));
        }
        for json in ["{", r#"{"key":"a"}"#, r#"{"key":1,"value":1}"#] {
            assert!(Claim::parse(format!("claim: {json}").as_bytes()).is_err(), "{json}");
        }
    }

    #[test]
    fn a_claim_may_pass_through_a_logger() {
        for (before, after) in [
            ("claim:", ""),
            ("INFO:root:claim: ", "\r"),
            ("2026/01/02 15:04:05 claim: ", ""),
            ("[2026-01-02T15:04:05Z INFO raft] claim: ", ""),
            (" INFO raft: claim: ", " term=3"),
            (" INFO node{id=n1}: raft: claim: ", ""),
        ] {
            let line = format!(r#"{before}{{"key":"a","value":1}}{after}"#);
            assert_eq!(Claim::parse(line.as_bytes()), Ok(Some(claim("a", "1"))), "{line}");
        }
    }

    #[test]
    fn a_claim_may_be_a_string_in_a_structured_log_line() {
        let quoted = |json: &str| serde_json::Value::from(format!("claim: {json}")).to_string();
        for (before, after) in [
            (r#"{"level":"info","msg":"#, "}"),
            (r#"{"fields":{"note":"a \"b\"","message":"#, r#"},"target":"raft"}"#),
            ("level=INFO msg=", " term=3"),
        ] {
            let parse = |json| Claim::parse(format!("{before}{}{after}", quoted(json)).as_bytes());
            assert_eq!(parse(r#"{"key":"a","value":1}"#), Ok(Some(claim("a", "1"))), "{before}");
            assert!(parse(r#"{"key":"a"}"#).is_err(), "{before}");
        }
    }

    #[test]
    fn the_time_of_each_claim_is_converted_once() {
        let (mut log, origin) = (ClaimLog::default(), Instant::now());
        let times = [2, 4].map(Duration::from_secs);
        for (value, time) in ["1", "2"].into_iter().zip(times) {
            log.add(0, claim("a", value));
            log.convert_times(&|_| origin + time);
        }
        let claims = log.conflict(&NodeNames::numbered(1), origin).unwrap().claims;
        assert_eq!(claims.map(|claim| claim.time.since(Time::ZERO)), times);
    }

    #[test]
    fn values_are_compared_as_json() {
        let first = || claim("a", r#"{"x":1,"y":null}"#);
        assert_eq!(
            conflict([first(), claim("a", r#"{"y": null, "x": 1}"#), claim("b", "2")]),
            None
        );
        let found = conflict([first(), claim("a", "null"), claim("a", "3")]).unwrap();
        assert_eq!(found.shown_values(), [r#"{"x":1,"y":null}"#, "null"]);
    }

    #[test]
    fn long_values_are_shown_where_they_differ() {
        let long = |end| claim("a", &format!("\"{}{end}\"", "é".repeat(500)));
        let [one, other] = conflict([long(1), long(2)]).unwrap().shown_values();
        assert!(one.starts_with('…') && one.ends_with("é1\"") && other.ends_with("é2\""), "{one}");
    }

    #[test]
    fn a_full_log_forgets_its_oldest_keys() {
        let large = JsonValue::of(&"x".repeat(ClaimLog::MAX_BYTES / 3));
        let filler = |key: &str| Claim { key: key.into(), value: large.clone() };
        let claims = ["a", "b", "c"].map(filler).into_iter();
        let found = conflict(claims.chain([claim("a", "1"), claim("c", "1")]));
        assert_eq!(found.unwrap().key, "c");
    }
}
