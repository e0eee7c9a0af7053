//! The workload `echo`: every echo must return the payload that was sent.
//!
//! This file has the whole workload: its client, checker, results and explanation.
//!
//! The checker pairs each invocation in the history with its completion, and checks each pair separately. If the
//! completion is `ok`, it must have the payload that was sent. Payloads are compared as JSON values, not as text.
//! A `fail` is an error, because the node definitely did not echo, unless `--excuse-outages` excuses it. An `info` is
//! ignored, because its outcome is unknown.
//!
//! ```text
//! sent              completion              result
//! "Please echo 7"   ok "Please echo 7"      correct
//! "Please echo 8"   ok "Please echo 7"      error: the wrong payload
//! "Please echo 9"   fail (error code 11)    error: a definite failure
//! "Please echo 3"   info (timeout)          ignored
//! ```
//!
//! One error makes the history invalid. A node that never answers an echo passes this checker, but not the shared
//! `stats` checker, which requires at least one `ok`.
//!
//! The rules follow the checker in Maelstrom's `maelstrom.workload.echo`.

use std::collections::BTreeSet;
use std::io::{self, BufRead};

use rand::RngExt;
use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::checker::unreachable::failed_operations;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::Purpose;
use crate::record::history::{Event, Failure, History, Kind, Value};
use crate::record::jepsen::{error, value};
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, cut, cut_apart};
use crate::time::Time;
use crate::workload::causes::rounding::was_rounded;
use crate::workload::client::{fields, read};
use crate::workload::explanation::{Cited, Focus, FocusMessages, Paragraph, Reason};
use crate::workload::{
    CheckedWorkload, Client, Exchange, Explanation, Input, MalformedReply, Request, Session,
    SessionOptions, Workload, WorkloadResults,
};

/// The `echo` workload.
pub struct Echo;

impl Workload for Echo {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn operations(&self) -> &'static [&'static str] {
        &["echo"]
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        JsonValue::read(body.get("echo")?).ok()
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(EchoClient)
    }

    fn check(&self, input: &Input) -> CheckedWorkload {
        CheckedWorkload::new(check(input.history, input.nodes, input.targets.excuse_outages))
    }
}

/// Sends `Please echo K`, with K from 0 to 127.
struct EchoClient;

impl Session for EchoClient {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        let payload = json!(format!("Please echo {}", rng.random_range(0..128_u32)));
        Request { f: "echo", value: Some(payload) }
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let payload = value.ok_or_else(|| format!("{f} takes a value: what to echo"))?;
        Ok(Request { f: "echo", value: Some(payload.clone()) })
    }

    fn probe_of_each_kind(&self, _history: &History, number: usize) -> Vec<Request> {
        vec![Request { f: "echo", value: Some(json!(format!("Please echo {number}"))) }]
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(EchoClient)
    }
}

impl Exchange for EchoClient {
    fn body(&self, request: &Request) -> Json {
        json!({"type": "echo", "echo": request.value})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, MalformedReply> {
        let [echo] = fields(reply, "echo_ok", ["echo"])?;
        read("echo", echo)
    }
}

/// The results of the echo checker.
#[derive(Debug, Clone, PartialEq)]
pub struct EchoResults {
    /// Invalid if `errors` is not empty.
    pub verdict: Verdict,
    /// The echoes that failed or returned the wrong payload, in order of invocation.
    pub errors: Vec<EchoError>,
}

/// An echo that did not return what was sent.
#[derive(Debug, Clone, PartialEq)]
pub struct EchoError {
    /// The node that received the request.
    pub node: String,
    /// The invocation, with the payload that was sent.
    pub invocation: Event,
    /// The completion, with a different payload or a definite error.
    pub completion: Event,
}

fn check(history: &History, nodes: &NodeNames, excuses_outages: bool) -> EchoResults {
    let unexcused: BTreeSet<usize> = failed_operations(history, nodes, Purpose::WORKLOAD)
        .filter(|failed| !(excuses_outages && failed.is_unreachable))
        .map(|failed| failed.invoked.index)
        .collect();
    let errors: Vec<EchoError> = history
        .pairs()
        .filter_map(|(operation, invocation, completion)| {
            let completion = completion?;
            let wrong = match completion.kind {
                Kind::Ok => completion.value.json() != invocation.value.json(),
                Kind::Fail => unexcused.contains(&invocation.index),
                Kind::Info | Kind::Invoke => false,
            };
            wrong.then(|| EchoError {
                node: nodes[operation.node].to_owned(),
                invocation: invocation.clone(),
                completion: completion.clone(),
            })
        })
        .collect();
    EchoResults { verdict: Verdict::from_bool(errors.is_empty()), errors }
}

impl WorkloadResults for EchoResults {
    fn verdict(&self) -> Verdict {
        self.verdict
    }

    fn findings(&self) -> Vec<Finding> {
        (!self.errors.is_empty()).then_some(Finding("wrong-echoes")).into_iter().collect()
    }

    fn to_edn(&self) -> Edn {
        Edn::map([
            ("valid?", Edn::from(self.verdict)),
            ("errors", Edn::list(self.errors.iter().map(EchoError::to_edn))),
        ])
    }

    fn success(&self, stats: &StatsResults) -> String {
        match (stats.total.ok, stats.total.count()) {
            (1, 1) => "The only echo returned what was sent".to_owned(),
            (ok, count) if ok == count => {
                format!("All {count} echoes returned what was sent")
            }
            (ok, count) => format!("{ok} of {count} echoes returned what was sent"),
        }
    }

    fn failure(&self) -> Option<String> {
        let errors = self.errors.len();
        (errors > 0).then(|| format!("{} did not return what was sent", counted(errors, "echo")))
    }

    fn rows(&self, stats: &StatsResults) -> Vec<(&'static str, String)> {
        let echoes = stats.total.count();
        let mismatches = match self.errors.len() {
            0 if stats.total.ok == 0 => "none succeeded".to_owned(),
            0 if stats.total.ok < echoes => {
                let in_doubt = echoes - stats.total.ok;
                format!("{} returned what was sent, {in_doubt} indeterminate", stats.total.ok)
            }
            0 => "every reply returned what was sent".to_owned(),
            count => format!("{count} did not return what was sent"),
        };
        vec![("Echoes", format!("{echoes}: {mismatches}"))]
    }

    fn explain(
        &self,
        _nodes: &NodeNames,
        _history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let wrong = self.errors.iter().map(WrongEcho::new);
        Ok(Explanation::new(wrong, [("wrong echo", self.errors.len())]))
    }
}

impl EchoError {
    /// Formats the error as Maelstrom does. A wrong payload appears under `:echo`, and an error reply under `:error`.
    fn to_edn(&self) -> Edn {
        let received = match &self.completion.failure {
            Some(failure) => ("error", error(failure)),
            None => ("echo", value(&self.completion)),
        };
        let node = ("node", Edn::from(self.node.as_str()));
        Edn::Vector(vec![
            Edn::from("Expected a message with :echo"),
            value(&self.invocation),
            Edn::from("But received"),
            Edn::map([received, node]),
        ])
    }
}

/// An echo that did not return what was sent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WrongEcho {
    /// The node that received the request.
    pub node: String,
    /// The payload that the client sent.
    pub asked: JsonValue,
    /// The index of the invocation in the history.
    #[serde(skip)]
    pub invoked: usize,
    /// When the request was sent.
    pub at: Time,
    /// The payload that the node returned, or `None` if it replied with an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answered: Option<JsonValue>,
    /// A description of the error, if there was one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// When the reply arrived.
    pub until: Time,
}

impl WrongEcho {
    /// Collects the details of `error`.
    pub fn new(error: &EchoError) -> WrongEcho {
        WrongEcho {
            node: error.node.clone(),
            asked: payload(&error.invocation),
            invoked: error.invocation.index,
            at: error.invocation.time,
            answered: error.completion.failure.is_none().then(|| payload(&error.completion)),
            error: error.completion.failure.as_ref().map(Failure::in_words),
            until: error.completion.time,
        }
    }
}

fn payload(event: &Event) -> JsonValue {
    event.value.json().unwrap_or_else(|| JsonValue::of(&()))
}

const MAX_ERROR_CHARS: usize = 100;

impl Reason for WrongEcho {
    fn noun(&self) -> &'static str {
        "wrong echo"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let WrongEcho { node, asked, at, until, .. } = self;
        let [asked, answered] = match &self.answered {
            Some(answered) => cut_apart([asked, answered], ID),
            None => [cut(asked, ID), String::new()],
        };
        let mut paragraph = Paragraph::new(format!("{node} did not echo {asked}"), *at);
        paragraph.line(match (&self.answered, &self.error) {
            (Some(_), _) => {
                format!("it received the request at {at}, and returned {answered} at {until}")
            }
            (None, error) => {
                let error = cut(error.as_deref().unwrap_or_default(), MAX_ERROR_CHARS);
                format!("it received the request at {at}, and replied at {until} with {error}")
            }
        });
        if self.answered.as_ref().is_some_and(|answered| was_rounded(&self.asked, answered)) {
            paragraph.line("a number above 2^53 was rounded to a 64-bit float".to_owned());
        }
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = format!("how {} replied to {}", self.node, cut(&self.asked, ID));
        Focus { words, messages: FocusMessages::Requests(self.asked.clone(), vec![self.at]) }
    }

    fn cited(&self) -> Vec<Cited> {
        vec![Cited::Operation(self.invoked)]
    }
}
