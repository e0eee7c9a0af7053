//! Nodes that break the protocol in ways that a handler can't: their outgoing messages are altered.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Message, Output, serve};
use runner::cluster::tasks::{Outbox, Program};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

/// Servers of type `H` whose outgoing messages go to `meddle`, which decides what to send.
fn meddling<H: Handler>(
    meddle: impl Fn(Message, &Arc<Outbox>) + Copy + Send + Sync + 'static,
) -> Program {
    Program::new(move |inbox, outbox, seed| {
        let outbox = Arc::new(outbox);
        let way_out = move |output| match output {
            Output::Message(message) => meddle(message, &outbox),
            log => outbox(log),
        };
        serve::<H>(inbox, way_out, seed)
    })
}

/// A copy of `message` with a changed body.
fn changed(message: &Message, change: impl FnOnce(&mut Value)) -> Message {
    let mut body = serde_json::from_str(message.body.get()).expect("a body is JSON");
    change(&mut body);
    let body = to_raw_value(&body).expect("it still is").into();
    Message { body, ..message.clone() }
}

/// Servers of type `H` whose replies of type `kind` to clients go through `change`.
pub fn changes<H: Handler>(
    kind: &'static str,
    change: impl Fn(&mut Value) + Copy + Send + Sync + 'static,
) -> Program {
    meddling::<H>(move |message, outbox| {
        let change = |body: &mut Value| {
            if body["type"] == kind {
                change(body)
            }
        };
        let message = if is_for_a_client(&message) { changed(&message, change) } else { message };
        outbox(Output::Message(message));
    })
}

/// Servers of type `H`, of which n1 rejects every read.
pub fn rejects_reads_at_n1<H: Handler>() -> Program {
    meddling::<H>(|message, outbox| {
        let is_read = message.body.get().contains(r#""read_ok""#);
        let is_rejected = message.src == "n1" && is_for_a_client(&message) && is_read;
        let message = if is_rejected { changed(&message, an_error) } else { message };
        outbox(Output::Message(message));
    })
}

/// Go serialises a nil slice as `null`.
pub fn null_for_the_empty_list(body: &mut Value) {
    if body["messages"] == json!([]) {
        body["messages"] = Value::Null;
    }
}

pub fn null_for_every_list(body: &mut Value) {
    body["messages"] = Value::Null;
}

pub fn strings_for_numbers(body: &mut Value) {
    let messages = body["messages"].as_array_mut().expect("a list");
    messages.iter_mut().for_each(|value| *value = value.to_string().into());
}

pub fn a_value_of_its_own(body: &mut Value) {
    body["messages"].as_array_mut().expect("a list").push(json!(-7));
}

/// The bodies all differ, but have the same kind of mistake.
pub fn an_object_for_the_list(body: &mut Value) {
    body["messages"] = json!({ "list": body["messages"] });
}

/// Changes only some replies, so that other operations still succeed.
pub fn an_error_without_a_code(body: &mut Value) {
    if body["echo"].as_str().is_some_and(|echo| echo.ends_with('7')) {
        *body = json!({"type": "error", "text": "no code", "in_reply_to": body["in_reply_to"]});
    }
}

pub fn an_error_with_a_string_as_its_code(body: &mut Value) {
    if body["echo"].as_str().is_some_and(|echo| echo.ends_with('7')) {
        *body = json!({"type": "error", "code": "11", "in_reply_to": body["in_reply_to"]});
    }
}

pub fn an_error(body: &mut Value) {
    *body = json!({"type": "error", "code": 11, "in_reply_to": body["in_reply_to"]});
}

/// One request in ten is rejected.
pub fn an_error_now_and_then(body: &mut Value) {
    if body["id"].as_str().is_some_and(|id| id.ends_with('7')) {
        an_error(body);
    }
}

/// The second request of each client is rejected.
pub fn an_error_the_second_time(body: &mut Value) {
    if body["in_reply_to"] == 2 {
        an_error(body);
    }
}

/// Gives each reply a `msg_id` of more than 64 bits, which a [`Value`] can't hold.
pub fn message_ids_beyond_64_bits<H: Handler>() -> Program {
    meddling::<H>(|message, outbox| {
        let id = r#"{"msg_id":-340282366920938463463374607431768211456,"#;
        let body = RawValue::from_string(message.body.get().replacen('{', id, 1));
        outbox(Output::Message(Message {
            body: body.expect("it still is JSON").into(),
            ..message
        }));
    })
}

fn is_for_a_client(message: &Message) -> bool {
    message.dest.starts_with('c')
}

pub fn replies_twice<H: Handler>() -> Program {
    meddling::<H>(|message, outbox| {
        if is_for_a_client(&message) {
            outbox(Output::Message(message.clone()));
        }
        outbox(Output::Message(message));
    })
}

pub fn replies_to_unsent_requests<H: Handler>() -> Program {
    meddling::<H>(|message, outbox| {
        if is_for_a_client(&message) {
            let unexpected_replies =
                changed(&message, |body| body["in_reply_to"] = json!(1_000_000));
            outbox(Output::Message(unexpected_replies));
        }
        outbox(Output::Message(message));
    })
}

/// The simulated equivalent of a line on stdout without a valid destination.
pub fn sends_to_an_invalid_name<H: Handler>() -> Program {
    meddling::<H>(|message, outbox| {
        let astray = Message { dest: "nobody".into(), ..message.clone() };
        outbox(Output::Message(astray));
        outbox(Output::Message(message));
    })
}

/// Replies after `delay` milliseconds. A client times out after 5,000.
pub fn answers_late<H: Handler>(delay: u64) -> Program {
    meddling::<H>(move |message, outbox| {
        let outbox = outbox.clone();
        let delay = if is_for_a_client(&message) { delay } else { 0 };
        tokio::spawn(async move {
            sleep(Duration::from_millis(delay)).await;
            outbox(Output::Message(message));
        });
    })
}

pub fn never_answers() -> Program {
    Program::new(|inbox, outbox, _seed| async move {
        // Keep both channels open, so that the node is silent but not dead.
        let _silent = (inbox, outbox);
        pending().await
    })
}

/// Floods itself with messages, and never reads them.
pub fn talks_to_itself() -> Program {
    Program::new(|inbox, outbox, _seed| async move {
        let _unread = inbox;
        let message = Message::new("n0", "n0", &json!({"type": "hello"})).expect("an object");
        // All at once, these would be a storm.
        for _ in 0..2 {
            (0..60_000).for_each(|_| outbox(Output::Message(message.clone())));
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        pending().await
    })
}

pub fn exits_after<H: Handler>(millis: u64) -> Program {
    Program::new(move |inbox, outbox, seed| async move {
        let _ = timeout(Duration::from_millis(millis), serve::<H>(inbox, outbox, seed)).await;
    })
}
