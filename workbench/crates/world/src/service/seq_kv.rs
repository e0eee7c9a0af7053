//! `seq-kv`: a sequentially consistent store. It deliberately returns stale reads, to expose nodes that can't cope.
//!
//! The store keeps its recent states. State 0 is empty. For each request, the store picks a random state, but never one
//! older than the sender has already seen. If the request wouldn't change that state, the store answers from it.
//!
//! Otherwise, the store applies the request to the newest state, and adds the result as a new state. The sender has now
//! seen the newest state. So a sender can catch up by writing a new value.

use std::collections::{BTreeMap, VecDeque};

use rand::RngExt;
use rand::rngs::StdRng;

use super::key_value::KeyRequest;
use super::{Reply, StateMachine};
use crate::compact::IndexMap;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::random;

/// How many states are kept. A sender that falls further behind skips ahead to a kept state. In Maelstrom, such a
/// sender may instead go back in time, because state numbers wrap around. No correct node relies on that behaviour.
const STATES: u64 = 32;

#[derive(Debug)]
pub struct SeqKv {
    /// Each key's history, oldest first. An entry `(3, value)` means that `value` was written in state 3.
    values: BTreeMap<JsonValue, VecDeque<(u64, JsonValue)>>,
    newest: u64,
    /// The last state that each sender has seen.
    last_seen: IndexMap<String, u64>,
    rng: StdRng,
}

impl SeqKv {
    /// An empty store. `seed` determines its random choices.
    pub fn new(seed: u64) -> SeqKv {
        SeqKv {
            values: BTreeMap::new(),
            newest: 0,
            last_seen: IndexMap::default(),
            rng: random::generator(seed, "seq-kv"),
        }
    }

    fn oldest(&self) -> u64 {
        self.newest.saturating_sub(STATES - 1)
    }

    fn pick(&mut self, src: &str) -> u64 {
        let last_seen = self.last_seen.get(src).copied().unwrap_or_default();
        self.rng.random_range(last_seen.max(self.oldest())..=self.newest)
    }

    fn mark_seen(&mut self, src: &str, state: u64) {
        match self.last_seen.get_mut(src) {
            Some(last_seen) => *last_seen = state,
            None => drop(self.last_seen.insert(src.to_owned(), state)),
        }
    }

    fn held(&self, key: &JsonValue, state: u64) -> Option<&JsonValue> {
        let values = self.values.get(key)?;
        values.iter().rev().find(|(since, _)| *since <= state).map(|(_, value)| value)
    }

    /// Sets the key's value in the newest state.
    fn hold(&mut self, key: JsonValue, value: JsonValue) {
        let oldest = self.oldest();
        let values = self.values.entry(key).or_default();
        values.push_back((self.newest, value));
        // Drop the values that no kept state contains, because requests can no longer read them.
        while values.get(1).is_some_and(|(since, _)| *since <= oldest) {
            values.pop_front();
        }
    }

    fn execute(&mut self, src: &str, request: KeyRequest) -> Reply {
        let picked = self.pick(src);
        let (reply, change) = request.apply(self.held(&request.key, picked));
        if change.is_none() {
            self.mark_seen(src, picked);
            return reply;
        }
        let (reply, change) = request.apply(self.held(&request.key, self.newest));
        // Add a state even if the request turns out not to change the newest state.
        let change = change.cloned();
        self.newest += 1;
        self.mark_seen(src, self.newest);
        if let Some(value) = change {
            self.hold(request.key, value);
        }
        reply
    }
}

impl StateMachine for SeqKv {
    fn answer(&mut self, src: &str, request: &Fields) -> Option<Reply> {
        let request = KeyRequest::read(request)?;
        Some(request.map_or_else(|error| error, |request| self.execute(src, request)))
    }

    fn values(&self, key: &JsonValue) -> Vec<Option<&JsonValue>> {
        vec![self.held(key, self.newest)]
    }

    fn keys(&self) -> usize {
        self.values.len()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::collections::BTreeSet;

    use super::*;
    use crate::error_code::ErrorCode;

    const READ: &str = r#"{"type":"read","key":"k"}"#;

    impl SeqKv {
        fn request(&mut self, src: &str, request: &str) -> Reply {
            self.answer(src, &Fields::read(request).unwrap()).unwrap()
        }

        fn write(&mut self, src: &str, value: u64) {
            let reply =
                self.request(src, &format!(r#"{{"type":"write","key":"k","value":{value}}}"#));
            assert_eq!(reply, Reply::WriteOk);
        }

        fn cas(&mut self, src: &str, from: u64, to: u64) -> Reply {
            self.request(src, &format!(r#"{{"type":"cas","key":"k","from":{from},"to":{to}}}"#))
        }

        fn read(&mut self, src: &str) -> Option<u64> {
            match self.request(src, READ) {
                Reply::ReadOk { value } => value.to_string().parse().ok(),
                Reply::Error { code: ErrorCode::KeyDoesNotExist, .. } => None,
                reply => panic!("{reply:?}"),
            }
        }
    }

    fn written(seed: u64, values: u64) -> SeqKv {
        let mut store = SeqKv::new(seed);
        (1..=values).for_each(|value| store.write("n0", value));
        store
    }

    #[test]
    fn a_first_read_picks_a_state_uniformly() {
        let mut counts = BTreeMap::<Option<u64>, u32>::new();
        for seed in 0..4000 {
            *counts.entry(written(seed, 3).read("n1")).or_default() += 1;
        }
        let expected = [None, Some(1), Some(2), Some(3)];
        assert_eq!(counts.keys().copied().collect::<Vec<_>>(), expected);
        assert!(counts.values().all(|count| (900..1100).contains(count)), "{counts:?}");
    }

    #[test]
    fn no_sender_sees_time_move_backwards() {
        for seed in 0..200 {
            let mut store = SeqKv::new(seed);
            let mut seen = BTreeMap::new();
            for value in 1..200 {
                store.write("n0", value);
                let src = ["n1", "n2", "c0"][value as usize % 3];
                let read = store.read(src);
                let before = seen.insert(src, read).flatten();
                assert!(before <= read, "seed {seed}: {src} reads {before:?}, then {read:?}");
            }
        }
    }

    /// On average, each read halves the number of states by which the reader is behind.
    #[test]
    fn reads_alone_catch_up() {
        let mut reads = 0;
        for seed in 0..1000 {
            let mut store = written(seed, 31);
            while store.read("n1") != Some(31) {
                reads += 1;
            }
        }
        // With 32 states, the expected number of stale reads per reader is 1/1 + 1/2 + … + 1/31, or about 4.
        assert!((3800..4300).contains(&reads), "{reads} stale reads of 1000 readers");
    }

    #[test]
    fn a_write_of_something_new_is_a_barrier() {
        for seed in 0..200 {
            let mut store = written(seed, 10);
            store.request("n1", r#"{"type":"write","key":"n1","value":"unique"}"#);
            assert_eq!(store.read("n1"), Some(10), "seed {seed}");
        }
    }

    /// A `cas` that doesn't change the value can succeed in an old state, so the sender doesn't catch up.
    #[test]
    fn a_cas_to_the_same_value_is_not_a_barrier() {
        let mut reads = BTreeSet::new();
        for seed in 0..200 {
            let mut store = written(seed, 3);
            if store.cas("n1", 1, 1) == Reply::CasOk {
                assert_eq!(store.newest, 3, "no new state");
                reads.insert(store.read("n1"));
            }
        }
        assert_eq!(reads, [Some(1), Some(2), Some(3)].into());
    }

    /// n0 writes 1 and then 2, and n1 writes 1. If the store picks the old state that already holds 1, then n1's write
    /// changes nothing, and the newest state still holds 2.
    #[test]
    fn a_write_of_an_old_value_may_vanish() {
        let vanished = (0..300).filter(|&seed| {
            let mut store = written(seed, 2);
            store.write("n1", 1);
            let vanished = store.newest == 2;
            assert!(!vanished || store.read("n0") == Some(2), "seed {seed}");
            vanished
        });
        // The write vanishes if the store picks the state that holds 1. There are three states, so expect a third.
        let vanished = vanished.count();
        assert!((75..125).contains(&vanished), "{vanished} of 300");
    }

    #[test]
    fn a_cas_that_succeeds_in_an_old_state_is_applied_to_the_newest() {
        let mut failed_in_the_present = 0;
        for seed in 0..200 {
            let mut store = written(seed, 2);
            match store.cas("n1", 1, 7) {
                Reply::Error { code: ErrorCode::PreconditionFailed, .. } if store.newest == 3 => {
                    failed_in_the_present += 1;
                    assert_eq!(store.read("n1"), Some(2), "the sender has met the newest state");
                }
                Reply::Error { .. } => assert_eq!(store.newest, 2, "it failed in its state"),
                reply => panic!("{reply:?}"),
            }
        }
        assert!((40..95).contains(&failed_in_the_present), "{failed_in_the_present} of 200");
    }

    #[test]
    fn a_reapplied_request_adds_a_state_even_without_a_change() {
        // n1 writes 2, which the newest state already holds. If the store picks an older state, the write looks like a
        // change. The store then reapplies the write to the newest state, where it changes nothing.
        let mut newest = BTreeSet::new();
        for seed in 0..100 {
            let mut store = written(seed, 2);
            store.write("n1", 2);
            newest.insert(store.newest);
            assert_eq!(store.held(&JsonValue::of("k"), store.newest), Some(&JsonValue::of(&2)));
        }
        assert_eq!(newest, [2, 3].into());
    }

    #[test]
    fn a_sender_gets_one_of_the_last_32_states() {
        let mut found = BTreeSet::new();
        for seed in 0..2000 {
            found.insert(written(seed, 100).read("n1"));
        }
        assert_eq!(found, (69..=100).map(Some).collect());
    }

    #[test]
    fn values_that_no_state_needs_are_forgotten() {
        let mut store = written(1, 1000);
        assert!(store.values[&JsonValue::of("k")].len() <= STATES as usize);
        // A key's current value is kept, even if it was written before the oldest kept state.
        store.request("n0", r#"{"type":"write","key":"old","value":7}"#);
        (1001..1100).for_each(|value| store.write("n0", value));
        let read = store.request("n1", r#"{"type":"read","key":"old"}"#);
        assert_matches!(read, Reply::ReadOk { .. });
    }

    #[test]
    fn senders_catch_up_independently() {
        let stale = (0..200).filter(|&seed| {
            let mut store = written(seed, 5);
            while store.read("n1") != Some(5) {}
            store.read("n2") != Some(5)
        });
        assert!(stale.count() > 100);
    }
}
