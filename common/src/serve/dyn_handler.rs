//! Wraps a [`Handler`] in a trait object, so that the node's loop isn't generic over the handler's types.
//!
//! The code in this file is compiled again for each server type, but the loop is compiled only once.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Waker};

use crate::protocol::request;
use crate::runtime::catch_panic::{Panic, catch_panic, catch_panic_async};
use crate::runtime::host::Inspect;
use crate::runtime::outbox::{Outbox, Output, ReplyTo};
use crate::{Error, ErrorCode, Handler, Header, Message, Mutex, Node, Result, View};

pub type BoxFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A [`Handler`] with its types erased.
pub trait DynHandler: Inspect {
    /// Deserialises a request, and returns a future that handles it and sends the reply.
    ///
    /// Fails as [`request::read`] does.
    fn prepare(self: Arc<Self>, message: &Message, header: &Header) -> Result<BoxFuture>;
}

/// A function that creates a server. It is called when the `init` message has told the node its name.
pub type Init = fn(Node, Outbox) -> Arc<dyn DynHandler>;

/// The [`Init`] of a server of type `H`.
pub fn init<H: Handler>(node: Node, outbox: Outbox) -> Arc<dyn DynHandler> {
    let handler = Arc::new(H::init(node));
    H::start(handler.clone());
    Arc::new(Adapter { handler, outbox })
}

struct Adapter<H> {
    handler: Arc<H>,
    outbox: Outbox,
}

impl<H: Handler> DynHandler for Adapter<H> {
    fn prepare(self: Arc<Self>, message: &Message, header: &Header) -> Result<BoxFuture> {
        let request = request::read(message, &header.kind)?;
        let reply_to = ReplyTo::of(message, header.msg_id.clone());
        Ok(Box::pin(async move {
            let Adapter { handler, outbox } = &*self;
            let handled = catch_panic_async(async {
                let response = handler.handle_from(&reply_to.src, request).await?;
                outbox.reply(&reply_to, &response)
            });
            let result = handled.await;
            let result = result.unwrap_or_else(|panic| Err(panicked("handler", panic, outbox)));
            if let Err(error) = result {
                outbox.reject(&reply_to, &error);
            }
        }))
    }
}

impl<H: Handler> Inspect for Adapter<H> {
    fn show(&self, view: &mut View) {
        H::show(&self.handler, view);
    }

    fn probe(&self, request: &Message) -> Option<Message> {
        reply_at_once(request, &|outbox| {
            Arc::new(Adapter { handler: self.handler.clone(), outbox })
        })
    }
}

/// Returns the server's reply to `request`, or `None` if the handler doesn't reply immediately. The reply is not sent.
/// `with_outbox` must return a server that uses the given outbox, so that the reply can be captured.
fn reply_at_once(
    request: &Message,
    with_outbox: &dyn Fn(Outbox) -> Arc<dyn DynHandler>,
) -> Option<Message> {
    let reply = Arc::new(Mutex::new(None));
    let kept = reply.clone();
    let server = with_outbox(Outbox::new(move |output| {
        if let Output::Message(message) = output {
            *kept.lock() = Some(message);
        }
    }));
    let header = request.header().ok()?;
    let mut handling = catch_panic(|| server.prepare(request, &header)).ok()?.ok()?;
    let _ = handling.as_mut().poll(&mut Context::from_waker(Waker::noop()));
    reply.lock().take()
}

/// Logs a panic and turns it into an error.
pub fn panicked(what: &str, panic: Panic, outbox: &Outbox) -> Error {
    outbox.log(format!("the {what} {panic}"));
    Error::new(ErrorCode::Crash, format!("the {what} panicked: {}", panic.message))
}
