//! The way of messages into a simulated node.

use std::task::{Context, Poll};

use common::Message;
use tokio::sync::mpsc;
use tokio::sync::mpsc::error::TrySendError;

use super::Backlogged;
use super::unread::Reader;

/// How many messages may wait to be read by one node.
pub const MAX_INBOX_MESSAGES: usize = 100_000;

/// The messages for a node.
pub type Inbox = mpsc::Receiver<Message>;

/// Adds a message to an inbox. Fails if that is full.
pub type Deliver = Box<dyn Fn(Message) -> Result<(), Backlogged> + Send + Sync>;

/// An inbox, and the way into it.
pub fn channel() -> (Deliver, Inbox) {
    let (sender, inbox) = mpsc::channel(MAX_INBOX_MESSAGES);
    let deliver = move |message| match sender.try_send(message) {
        Err(TrySendError::Full(_)) => Err(backlogged()),
        // The end of a node is an event of its own.
        Ok(()) | Err(TrySendError::Closed(_)) => Ok(()),
    };
    (Box::new(deliver), inbox)
}

/// The same for [`common::serve_polling`], which needs no channel.
pub fn queue() -> (Deliver, impl FnMut(&mut Context) -> Poll<Option<Message>>) {
    let mut reader = Reader::new(MAX_INBOX_MESSAGES);
    let unread = reader.unread.clone();
    let deliver = move |message| {
        let mut unread = unread.lock();
        if unread.room() == 0 {
            return Err(backlogged());
        }
        unread.push(message);
        Ok(())
    };
    (Box::new(deliver), move |context: &mut Context| reader.poll_pop(context).map(Some))
}

fn backlogged() -> Backlogged {
    Backlogged(format!("{MAX_INBOX_MESSAGES} messages wait for it in its inbox"))
}
