//! Generates the operations of the Kafka workload, in the same mix as Maelstrom.

mod catch_up;
mod final_polls;
mod log_client;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use self::final_polls::FinalPolls;
use self::log_client::{CommittedKeys, LogClient, ReadFrom, poll};
use super::consumers::following_poll;
use crate::compact::IndexSet;
use crate::record::history::History;
use crate::time::Time;
use crate::workload::session::without_value;
use crate::workload::{Client, FinalOperations, Request, Session, SessionOptions};

/// On average, one in this many operations is preceded by an `assign`, which tells a client which keys to poll.
const OPERATIONS_PER_ASSIGNMENT: u32 = 64;

/// The maximum time between client crashes in a run with one worker. With n workers, crashes are n times as frequent.
const CRASH_INTERVAL: Duration = Duration::from_secs(60);

/// A run with frequent kills needs hundreds of clients. If each of them read every log at the end, those identical
/// polls would be most of the run.
const FINAL_POLLERS_PER_NODE: usize = 10;

/// The messages of probes are numbered from here, far above those of planned sends.
const FIRST_PROBE: u64 = 1_000_000_000;

#[derive(Debug, Default)]
pub struct LogSession {
    /// The keys in use, each with the number of messages sent to it. The last key is chosen most often.
    slots: Vec<(u32, u32)>,
    next_key: u32,
    max_writes_per_key: u32,
    /// An operation that was postponed so that an `assign` could go first, as `(key, request)`.
    pending: Option<(u32, Request)>,
    /// The keys that received messages recently and may still need polling. See `assign`.
    unassigned: BTreeSet<u32>,
    crash_interval: Duration,
    next_crash: Time,
    /// Every `(key, message)` sent so far in a scenario (a scripted run). Used to reject a repeated message.
    sent: IndexSet<(String, u64)>,
    /// Whether clients resume from committed offsets.
    resumes: bool,
    strict: bool,
    /// How many workers read every log in the final phase. In Maelstrom, all do.
    final_pollers: usize,
    committed_keys: CommittedKeys,
    is_final: Rc<Cell<bool>>,
}

impl LogSession {
    pub fn new(
        SessionOptions { nodes, flags, workers, strict, .. }: &SessionOptions,
    ) -> LogSession {
        LogSession {
            slots: (0..flags.key_count()).map(|key| (key, 0)).collect(),
            next_key: flags.key_count(),
            max_writes_per_key: flags.max_writes_per_key(),
            crash_interval: CRASH_INTERVAL.div_f64((*workers).max(1) as f64),
            resumes: flags.committed_offsets,
            strict: *strict,
            final_pollers: if *strict { FINAL_POLLERS_PER_NODE * nodes.count() } else { *workers },
            ..LogSession::default()
        }
    }

    /// Chooses a random `send` or `poll`, and its key. Each key in `slots` is twice as likely as the key before it.
    fn choose(&mut self, rng: &mut StdRng) -> (u32, Request) {
        loop {
            let from_the_end = rng.random::<u64>().trailing_zeros() as usize;
            let Some(slot) = self.slots.len().checked_sub(from_the_end + 1) else { continue };
            let (key, sent) = &mut self.slots[slot];
            if rng.random::<bool>() {
                return (*key, poll());
            }
            if *sent < self.max_writes_per_key {
                *sent += 1;
                return (*key, send(&key.to_string(), (*sent).into()));
            }
            self.slots[slot] = (self.next_key, 0);
            self.next_key += 1;
        }
    }

    /// Assigns `key` to a client. Sometimes adds the keys in `unassigned`, so that their messages get polled.
    /// Maelstrom inspects replies to find the keys that still need polling. We track our own sends instead, because our
    /// choice of operations must not depend on replies.
    fn assign(&mut self, key: u32, rng: &mut StdRng) -> Request {
        let takes_all = rng.random_ratio(1, 3);
        let mut keys =
            if takes_all { std::mem::take(&mut self.unassigned) } else { BTreeSet::new() };
        keys.insert(key);
        let keys: Vec<String> = keys.iter().map(u32::to_string).collect();
        Request { f: "assign", value: Some(json!(keys)) }
    }
}

pub(crate) fn send(key: &str, message: u64) -> Request {
    Request { f: "send", value: Some(json!([["send", key, message]])) }
}

fn sent(value: &Json) -> Option<(&str, u64)> {
    let [send] = value.as_array()?.as_slice() else { return None };
    let [_, key, message] = send.as_array()?.as_slice() else { return None };
    Some((key.as_str()?, message.as_u64()?))
}

impl Session for LogSession {
    fn next(&mut self, at: Time, rng: &mut StdRng) -> Request {
        if at >= self.next_crash && rng.random::<bool>() {
            self.next_crash = at + self.crash_interval.mul_f64(rng.random());
            return Request { f: "crash", value: None };
        }
        let (key, request) = self.pending.take().unwrap_or_else(|| self.choose(rng));
        if rng.random_ratio(1, OPERATIONS_PER_ASSIGNMENT) {
            self.pending = Some((key, request));
            return self.assign(key, rng);
        }
        if request.f == "send" {
            self.unassigned.insert(key);
        }
        request
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        match f {
            "send" => {
                let (key, message) = value.and_then(sent).ok_or(
                    "send takes a key and a message: value = [[\"send\", \"1\", 7]], with an integer \
                     that has not been sent to this key before",
                )?;
                let is_new = self.sent.insert((key.to_owned(), message));
                is_new.then(|| send(key, message)).ok_or_else(|| {
                    format!("message {message} was already sent to key {key}: send each message only once")
                })
            }
            "poll" if value.is_none_or(|value| *value == json!([["poll"]])) => Ok(poll()),
            "poll" if value == following_poll().value.as_ref() => Ok(following_poll()),
            "poll" => {
                Err(r#"poll takes no value, or [["poll", "follow"]]: a client polls the keys that it was assigned"#.into())
            }
            "assign" => {
                let keys = value
                    .filter(|keys| serde_json::from_value::<Vec<String>>((*keys).clone()).is_ok());
                let keys = keys.ok_or("assign takes a list of keys: value = [\"1\", \"2\"]")?;
                Ok(Request { f: "assign", value: Some(keys.clone()) })
            }
            _ => without_value(f, value).map(|()| Request { f: "crash", value: None }),
        }
    }

    /// Simplifies an `assign` of several keys: the argument `["1", "2"]` gives `["1"]` and `["2"]`.
    fn smaller(&self, request: &Request) -> Vec<Json> {
        let keys = request.value.as_ref().and_then(Json::as_array);
        let keys = keys.filter(|keys| request.f == "assign" && keys.len() > 1);
        keys.into_iter().flatten().map(|key| json!([key])).collect()
    }

    /// Sends a message that no client has sent before to a key that is in use.
    fn probe_of_each_kind(&self, _history: &History, number: usize) -> Vec<Request> {
        let key = self.slots.last().map_or(0, |(key, _)| *key);
        vec![send(&key.to_string(), FIRST_PROBE + number as u64)]
    }

    fn probes_of_final_kinds(&self) -> Vec<Request> {
        vec![Request { f: "assign", value: Some(json!(["0"])) }, poll()]
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(LogClient::new(
            self.committed_keys.clone(),
            match self.is_final.get() {
                true => ReadFrom::StartWithoutListing,
                false if self.resumes => ReadFrom::Committed,
                false => ReadFrom::Start,
            },
        ))
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        Some(Box::new(FinalPolls::new(
            self.is_final.clone(),
            self.strict,
            self.resumes,
            self.final_pollers,
        )))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::random;

    fn generate(workers: usize) -> Vec<Request> {
        let mut session = LogSession::new(&SessionOptions { workers, ..SessionOptions::default() });
        let mut rng = random::generator(1, "test");
        let times = (0..60_000).map(Time::from_millis);
        times.map(|at| session.next(at, &mut rng)).collect()
    }

    #[test]
    fn operations_have_maelstroms_mix() {
        let requests = generate(4);
        let share = |f: &str| {
            let count = requests.iter().filter(|request| request.f == f).count();
            count as f64 / requests.len() as f64
        };
        assert!((0.47..0.485).contains(&share("send")), "{}", share("send"));
        assert!((0.495..0.515).contains(&share("poll")), "{}", share("poll"));
        assert!((0.014..0.018).contains(&share("assign")), "{}", share("assign"));
        assert!(requests[..20].iter().any(|request| request.f == "crash"), "one is due at once");
        let crashes =
            |workers| generate(workers).iter().filter(|request| request.f == "crash").count();
        assert!((5..=14).contains(&crashes(4)), "{}", crashes(4));
        assert!((35..=60).contains(&crashes(20)), "{}", crashes(20));
    }

    #[test]
    fn a_key_gets_messages_1_to_16_and_is_then_replaced() {
        let requests = generate(4);
        let mut logs: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
        for request in requests.iter().filter(|request| request.f == "send") {
            let (key, message) = sent(request.value.as_ref().unwrap()).unwrap();
            logs.entry(key.parse().unwrap()).or_default().push(message);
        }
        for (key, messages) in &logs {
            assert!(messages.iter().copied().eq(1..=messages.len() as u64), "{key}: {messages:?}");
        }
        let finished = logs.values().filter(|messages| messages.len() == 16).count() as u64;
        let keys = logs.keys().max().unwrap() + 1;
        assert!(
            keys - finished <= 10,
            "ten keys are in use at a time, and {finished} of {keys} were"
        );
    }

    #[test]
    fn a_scenario_sends_each_message_once() {
        let mut session = LogSession::new(&SessionOptions::default());
        let value = json!([["send", "1", 7]]);
        let request = session.request("send", Some(&value)).unwrap();
        assert_eq!(request, send("1", 7));
        let error = "message 7 was already sent to key 1: send each message only once";
        assert_eq!(session.request("send", Some(&value)).unwrap_err(), error);
        for (f, value) in [
            ("send", json!(["1", 7])),
            ("poll", json!(1)),
            ("assign", json!([1])),
            ("crash", json!(1)),
        ] {
            assert!(session.request(f, Some(&value)).is_err(), "{f}");
        }
        assert_eq!(session.request("poll", None), Ok(poll()));
    }
}
