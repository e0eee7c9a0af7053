//! Executes a custom workload's operations. An operation is one call of [`Workload::invoke`], and may take many attempts.
//!
//! The event loop drives its clients step by step, so `invoke` runs on no executor. It is polled once at the start and
//! once after each reply or timeout. It then either leaves its next request in a mailbox, or returns:
//!
//! ```text
//! poll   mailbox           event loop
//! 1      append to n0      sends it; n0 replies with a redirect
//! 2      append to n2      sends it; the request times out
//! 3      append to n2      sends it; n2 replies append_ok
//! 4      (returns)         records one operation with the result append_ok
//! ```

use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Waker};
use std::time::Duration;

use common::ErrorCode;
use serde_json::{Map, Value as Json};
use world::json::fields::{Fields, without_place};
use world::record::classification::{ANNOTATIONS, ANSWERED_BY, SUCCEEDED_AT};
use world::record::history::{Failure, Kind, Value};
use world::text::{counted, cut};
use world::workload::client::{NextStep, Route};
use world::workload::{self as internal, ClientStep, MalformedReply, Request};

use super::bodies::{body, decode_request, encode_request};
use super::client::Mailbox;
use super::history::outcome_of;
use super::{Client, Outcome, Workload, replies};

const MAX_ATTEMPTS: usize = 1_000;

pub struct CustomClient<W: Workload> {
    nodes: Rc<[String]>,
    retries: u32,
    /// The results of this client's operations.
    responses: Vec<W::Response>,
    operation: Option<Invocation<W>>,
}

/// An operation in progress.
struct Invocation<W: Workload> {
    f: &'static str,
    future: Pin<Box<dyn Future<Output = ()>>>,
    mailbox: Rc<RefCell<Mailbox<W>>>,
    attempts: Vec<SentAttempt>,
    /// An attempt that may have taken effect.
    unknown: Option<Failure>,
}

struct SentAttempt {
    f: &'static str,
    route: Route,
    has_succeeded: bool,
}

impl<W: Workload> CustomClient<W> {
    pub fn new(nodes: Rc<[String]>, retries: u32) -> CustomClient<W> {
        CustomClient { nodes, retries, responses: vec![], operation: None }
    }

    /// Continues `invoke` until it makes another attempt or returns. `last` is how the latest attempt ended.
    fn poll(&mut self, last: NextStep) -> NextStep {
        let Some(operation) = &mut self.operation else { return last };
        if operation.future.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_ready() {
            let has_given_up = operation.mailbox.borrow().has_given_up;
            let last = match last {
                Ok(ClientStep::Done(Value::Json(response))) if has_given_up => {
                    Err((Kind::Fail, gave_up(&operation.attempts, &response)))
                }
                last => last,
            };
            return self.finish(last);
        }
        let request = operation.mailbox.borrow_mut().request.take();
        let (name, request, timeout) = request.expect("`invoke` may await only `Client::rpc`");
        let Some(node) = self.nodes.iter().position(|node| *node == name) else {
            let kind = "the client was sent to a node that doesn't exist".to_owned();
            let body = cut(format_args!("{name:?}"), 60);
            let failure = Failure::Malformed { text: format!("{kind}: {body}"), kind, body };
            return self.finish(Err((Kind::Info, failure)));
        };
        if operation.attempts.len() == MAX_ATTEMPTS {
            return self.finish(Err((Kind::Info, Failure::Timeout)));
        }
        let backoff = std::mem::take(&mut operation.mailbox.borrow_mut().backoff);
        let route = Route::new(node, backoff, timeout);
        operation.attempts.push(SentAttempt { f: request.f, route, has_succeeded: false });
        Ok(ClientStep::Send(body(request.f, request.value.as_ref())))
    }

    /// Decides the operation's outcome from its `last` attempt and the earlier ones.
    fn finish(&mut self, last: NextStep) -> NextStep {
        let Some(Invocation { f, attempts, unknown, .. }) = self.operation.take() else {
            return last;
        };
        let has_succeeded = attempts.last().is_some_and(|it| it.has_succeeded);
        match (last, unknown) {
            (Ok(ClientStep::Done(Value::Json(response))), None)
                if attempts.iter().any(|it| it.f == f && it.has_succeeded)
                    && attempts.last().is_some_and(|it| it.f == f && !it.has_succeeded) =>
            {
                Err((Kind::Info, gave_up(&attempts, &response)))
            }
            (Err((Kind::Fail, failure)), None) if attempts.iter().any(|it| it.has_succeeded) => {
                Err((Kind::Info, failure))
            }
            (Ok(ClientStep::Done(Value::Json(mut response))), unknown)
                if unknown.is_none() || has_succeeded && replies::is_success::<W>(f, &response) =>
            {
                self.responses.extend(serde::Deserialize::deserialize(&response).ok());
                self.annotate(&mut response, f, &attempts);
                Ok(ClientStep::Done(Value::Json(response)))
            }
            // Show the refusal to the checker, unless the other checks would take it for an answer.
            (Err((Kind::Fail, failure)), Some(_))
                if !W::MAY_KEEP_REFUSING && failure.is_about_data() =>
            {
                Err((Kind::Info, failure))
            }
            (last @ Err((Kind::Info, _)), _) | (last, None) => last,
            (_, Some(unknown)) => Err((Kind::Info, unknown)),
        }
    }

    /// Adds what the checks of service need to know, because a stored run has neither the attempts nor the types.
    fn annotate(&self, response: &mut Json, f: &str, attempts: &[SentAttempt]) {
        let (Some(first), Some(last)) = (attempts.first(), attempts.last()) else { return };
        let name = |attempt: &SentAttempt| self.nodes[attempt.route.node].as_str();
        if name(first) != name(last) {
            response[ANSWERED_BY] = name(last).into();
        }
        // An operation without an `_ok` response of its own may consist of other kinds of request. Then the last one decides.
        let is_compound =
            attempts.iter().all(|it| it.f != f) && replies::is_success::<W>(f, response);
        let f = if is_compound { last.f } else { f };
        let successes = attempts.iter().filter(|it| it.f == f && it.has_succeeded).map(name);
        if successes.clone().ne([name(last)]) {
            response[SUCCEEDED_AT] = successes.collect();
        }
    }
}

impl<W: Workload> internal::Client for CustomClient<W> {
    fn prepare(&mut self, planned: &mut Request) {
        let mut request = typed::<W>(planned);
        W::prepare(&mut request, &self.responses);
        *planned = encode_request(&request);
    }

    fn ask(&mut self, request: &Request) -> ClientStep {
        ClientStep::Send(body(request.f, request.value.as_ref()))
    }

    fn start(&mut self, request: &Request, node: usize) -> NextStep {
        let (f, request) = (request.f, typed::<W>(request));
        let mailbox =
            Mailbox { request: None, outcome: None, backoff: Duration::ZERO, has_given_up: false };
        let mailbox = Rc::new(RefCell::new(mailbox));
        let (nodes, retries) = (self.nodes.clone(), self.retries);
        let mut client = Client { nodes, node, retries, mailbox: mailbox.clone() };
        let future = Box::pin(async move { W::invoke(&mut client, &request).await });
        self.operation = Some(Invocation { f, future, mailbox, attempts: vec![], unknown: None });
        self.poll(Err((Kind::Fail, Failure::Timeout)))
    }

    fn route(&self) -> Option<Route> {
        Some(self.operation.as_ref()?.attempts.last()?.route)
    }

    fn reply(&mut self, _request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply> {
        let mut fields = Map::new();
        for (name, value) in reply.iter().filter(|(name, _)| {
            !matches!(*name, "msg_id" | "in_reply_to") && !ANNOTATIONS.contains(name)
        }) {
            let value = value.get().parse().map_err(|error| {
                let why = format!(": {}", without_place(&error));
                MalformedReply::new(format!("\"{name}\" is invalid"), why)
            })?;
            fields.insert(name.to_owned(), value);
        }
        let response = Json::Object(fields);
        if let Some(operation) = &mut self.operation
            && let Some(attempt) = operation.attempts.last_mut()
        {
            let parsed = replies::parse::<W>(attempt.f, &response)?;
            attempt.has_succeeded = replies::is_success::<W>(attempt.f, &response);
            operation.mailbox.borrow_mut().outcome = Some(Outcome::Ok(parsed));
        }
        Ok(ClientStep::Done(Value::Json(response)))
    }

    fn reconsider(&mut self, step: NextStep) -> NextStep {
        if let (Some(operation), Err((kind, failure))) = (&mut self.operation, &step) {
            operation.mailbox.borrow_mut().outcome = Some(outcome_of(*kind, failure));
            if *kind == Kind::Info {
                operation.unknown = Some(failure.clone());
            }
        }
        self.poll(step)
    }
}

fn gave_up(attempts: &[SentAttempt], last: &Json) -> Failure {
    let kind = last["type"].as_str().unwrap_or_default();
    let text = format!("the client still got {kind} after {}", counted(attempts.len(), "attempt"));
    Failure::Reply { code: serde_json::json!(ErrorCode::TemporarilyUnavailable), text }
}

fn typed<W: Workload>(request: &Request) -> W::Request {
    let typed = decode_request(request.f, request.value.as_ref());
    typed.expect("a workload's request must deserialise from its own JSON")
}
