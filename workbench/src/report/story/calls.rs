//! Shortens the list of events that explains a transaction anomaly, by omitting some calls to key-value services.
//!
//! A transaction that locks its keys in a service makes dozens of calls, and most of them only read or wait. Successful
//! writes decide the outcome, so we keep them if they concern the anomaly. For an anomaly on key 7, we would show:
//!
//! ```text
//! cas key:7 to:{lock:3}            transaction 3 locks key 7
//! cas key:txn-3 to:aborted         transaction 3 is aborted
//! write key:txn-3 value:committed  the bug: transaction 3 commits anyway
//! ```
//!
//! This module doesn't know how a node names its keys. It relates keys only by the numbers in their names and values.

use std::collections::BTreeSet;

use world::endpoint::Endpoint;

use super::messages::has_type;
use crate::report::handling::field;
use crate::report::message_window::Message;

/// Which service calls to show. If the violation's keys are known, calls about unrelated keys are omitted too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallDetail {
    All,
    /// Writes and compare-and-sets.
    Writes,
    /// Writes and compare-and-sets, unless the service rejected them.
    AppliedWrites,
}

impl CallDetail {
    /// All levels, the most detailed first.
    pub const LEVELS: [CallDetail; 3] = [Self::All, Self::Writes, Self::AppliedWrites];

    /// Describes the calls that this level omits.
    pub fn omitted(self) -> &'static str {
        match self {
            CallDetail::All => "calls about other keys",
            CallDetail::Writes => "reads, and calls about other keys",
            CallDetail::AppliedWrites => "reads, failed writes, and calls about other keys",
        }
    }
}

pub struct CallFilter<'a> {
    detail: CallDetail,
    /// The service's keys that are relevant to the violation. Empty if they are unknown.
    keys: BTreeSet<&'a str>,
}

impl<'a> CallFilter<'a> {
    /// A filter for the calls among `messages`. `txn_keys` are the keys that the violation's transactions use, such as
    /// `7`. In the service, nodes may store their data under different keys, such as `txn-3`.
    ///
    /// The filter keeps a service key if its name or its value mentions one of `txn_keys`. It also keeps the keys that
    /// the values of those keys refer to. For example, if key `7` holds `{lock:3}`, the filter keeps `txn-3`.
    pub fn new(detail: CallDetail, messages: &[&'a Message], txn_keys: &[String]) -> Self {
        let mut keys = BTreeSet::new();
        // For each value that was written to one of those keys, the numbers in it.
        let mut references: BTreeSet<BTreeSet<&str>> = BTreeSet::new();
        for &call in messages {
            if let Some(key) = key(call)
                && txn_keys.iter().any(|txn_key| mentions(call, key, txn_key))
            {
                keys.insert(key);
                references.extend(written(call).map(numbers));
            }
        }

        for key in messages.iter().filter_map(|&call| key(call)) {
            let numbers_in_key = numbers(key);
            if references.iter().any(|reference| numbers_in_key.is_subset(reference)) {
                keys.insert(key);
            }
        }
        CallFilter { detail, keys }
    }

    /// Whether a request and its reply are shown. Messages other than calls to a key-value service are always shown.
    pub fn shows(&self, request: &Message, reply: Option<&Message>) -> bool {
        let Some(key) = key(request) else { return true };
        let is_error = |reply: &Message| has_type(reply, "error");
        (self.keys.is_empty() || self.keys.contains(key))
            && match self.detail {
                CallDetail::All => true,
                CallDetail::Writes => written(request).is_some(),
                CallDetail::AppliedWrites => {
                    written(request).is_some() && !reply.is_some_and(is_error)
                }
            }
    }
}

/// The key of a call to a key-value service, as JSON. `None` for any other message.
pub fn key(message: &Message) -> Option<&str> {
    let Endpoint::Service(_) = message.dest else { return None };
    field(message, "key")
}

/// Whether `txn_key` is a number in the call's `key`, or the name of a field in its body.
fn mentions(call: &Message, key: &str, txn_key: &str) -> bool {
    numbers(key).contains(txn_key) || call.body.get().contains(&format!("\"{txn_key}\":"))
}

/// The value that a write or a compare-and-set asks to store.
fn written(call: &Message) -> Option<&str> {
    field(call, "to").or_else(|| field(call, "value"))
}

fn numbers(text: &str) -> BTreeSet<&str> {
    let numbers = text.split(|character: char| !character.is_ascii_digit());
    numbers.filter(|number| !number.is_empty()).collect()
}
