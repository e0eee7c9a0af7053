//! The queue of messages that a simulated node has yet to read.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};

use common::Message;
use tokio::sync::mpsc;
use tokio::sync::mpsc::error::TrySendError;

use super::event_queue::Reader;
use crate::cluster::Backlogged;
use crate::system;

/// The maximum number of unread messages per node.
pub const MAX_INBOX_MESSAGES: usize = 100_000;

/// The messages for a node.
pub type Inbox = mpsc::Receiver<Message>;

/// Adds a message to an inbox. Fails if the inbox is full.
pub type Deliver = Box<dyn Fn(Message) -> Result<(), Backlogged> + Send + Sync>;

/// Creates an inbox, and the function that delivers to it.
pub fn channel() -> (Deliver, Inbox) {
    let (sender, inbox) = mpsc::channel(MAX_INBOX_MESSAGES);
    let deliver = move |message| match sender.try_send(message) {
        Err(TrySendError::Full(_)) => Err(backlogged()),
        // A closed inbox is not an error here, because a separate event reports that the node has exited.
        Ok(()) | Err(TrySendError::Closed(_)) => Ok(()),
    };
    (Box::new(deliver), inbox)
}

/// Like `channel`, but uses a cheaper queue. The inbox is returned as a poll function, which is the form that
/// [`common::serve_polling`] takes.
pub fn queue() -> (Deliver, impl FnMut(&mut Context) -> Poll<Option<Message>>) {
    let mut reader = Reader::new(MAX_INBOX_MESSAGES);
    let (unread, in_hand) = (reader.unread.clone(), Arc::new(AtomicUsize::new(0)));
    let published_count = in_hand.clone();
    let inbox = move |context: &mut Context| {
        let next = reader.poll_pop(context);
        published_count.store(reader.in_hand(), Ordering::Relaxed);
        if next.is_ready() {
            system::note_read();
        }
        next.map(Some)
    };
    let deliver = move |message| {
        let mut unread = unread.lock();
        if unread.room() <= in_hand.load(Ordering::Relaxed) {
            return Err(backlogged());
        }
        unread.push(message);
        Ok(())
    };
    (Box::new(deliver), inbox)
}

fn backlogged() -> Backlogged {
    Backlogged(format!("{MAX_INBOX_MESSAGES} messages are waiting in its inbox"))
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use super::*;

    #[tokio::test]
    async fn reading_from_a_full_queue_frees_capacity() {
        let (deliver, mut inbox) = queue();
        let message = Message::new("n0", "n1", &()).unwrap();
        let fill = || (0..).take_while(|_| deliver(message.clone()).is_ok()).count();
        assert_eq!(fill(), MAX_INBOX_MESSAGES);
        for _ in 0..3 {
            poll_fn(&mut inbox).await;
        }
        assert_eq!(fill(), 3);
    }
}
