//! The outbox. All of a node's messages and log lines pass through it, in order.

use std::fmt::Display;
use std::sync::Arc;

use serde::Serialize;

use crate::protocol::message::Body;
use crate::view::check_effect;
use crate::{Error, ErrorCode, Message, MessageId, Result, excerpt};

/// What a node writes: a message or a line of its log.
#[derive(Clone, Debug)]
pub enum Output {
    /// A message for another node or a client. A process writes it to stdout.
    Message(Message),
    /// A line of the log. A process writes it to stderr.
    Log(String),
}

/// Where a node's output goes: to stdout and stderr, or into a simulated network.
#[derive(Clone)]
pub struct Outbox(Arc<dyn Fn(Output) + Send + Sync>);

impl Outbox {
    /// Passes all output to `outbox`.
    pub fn new(outbox: impl Fn(Output) + Send + Sync + 'static) -> Outbox {
        Outbox(Arc::new(outbox))
    }

    /// Sends a message. If its body does not serialise to a JSON object, sends nothing and fails. The error is also
    /// logged, because callers often ignore it.
    pub fn send(&self, src: &str, dest: &str, body: &Body<impl Serialize>) -> Result<()> {
        self.send_serialised(dest, body.to_message(src, dest))
    }

    fn send_serialised(&self, dest: &str, message: Result<Message>) -> Result<()> {
        check_effect("send a message");
        // The workbench parses this line.
        let log = |error: &Error| self.log(format!("a message to {dest} was not sent: {error}"));
        (self.0)(Output::Message(message.inspect_err(log)?));
        Ok(())
    }

    pub fn log(&self, line: impl Display) {
        check_effect("log or claim");
        (self.0)(Output::Log(line.to_string()));
    }

    /// Replies to a request. Does nothing if the request has no `msg_id`.
    ///
    /// Fails if the body does not serialise to a JSON object. The error code is then [`ErrorCode::Crash`] (outcome
    /// unknown), because the request was valid and may have taken effect.
    pub fn reply(&self, request: &ReplyTo, body: &impl Serialize) -> Result<()> {
        let Some(msg_id) = &request.msg_id else { return Ok(()) };
        let body = Body { fields: body, msg_id: None, in_reply_to: Some(msg_id) };
        let sent = self.send(&request.dest, &request.src, &body);
        sent.map_err(|error| Error::new(ErrorCode::Crash, error.text))
    }

    /// Replies to a request with an error. If the request has no `msg_id`, logs the error instead.
    pub fn reject(&self, request: &ReplyTo, error: &Error) {
        if request.msg_id.is_none() {
            let src = excerpt(&request.src);
            // The workbench parses this line.
            self.log(format!("no usable msg_id, so {src} is not sent {error}"));
        }
        // An error always serialises.
        let _ = self.reply(request, error);
    }
}

/// The parts of a request that its reply needs.
pub struct ReplyTo {
    pub src: String,
    dest: String,
    msg_id: Option<MessageId>,
}

impl ReplyTo {
    pub fn of(request: &Message, msg_id: Option<MessageId>) -> ReplyTo {
        ReplyTo { src: request.src.clone(), dest: request.dest.clone(), msg_id }
    }
}
