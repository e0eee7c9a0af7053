//! Carries the node's messages to peers and clients. Each receiver has a queue and a thread.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

/// How many messages may wait for one receiver.
pub const QUEUE_LENGTH: usize = 256;
pub const BACKOFF: Duration = Duration::from_millis(100);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

type Queues = BTreeMap<String, SyncSender<String>>;

/// The queue of each peer and each connected client, by name.
#[derive(Clone, Default)]
pub struct Routes(Arc<Mutex<Queues>>);

impl Routes {
    pub fn to_peers(addresses: &BTreeMap<String, SocketAddr>) -> Routes {
        let routes = Routes::default();
        for (peer, &address) in addresses {
            let queue = routes.add(peer);
            thread::spawn(move || send_to_peer(address, &queue));
        }
        routes
    }

    pub fn add_client(&self, client: &str, stream: TcpStream) {
        let queue = self.add(client);
        let _ = stream.set_nodelay(true);
        thread::spawn(move || write_lines(&queue, stream));
    }

    /// The client's thread still writes what is queued, and then closes its stream.
    pub fn remove_client(&self, client: &str) {
        self.queues().remove(client);
    }

    /// Queues a line, or drops it if the queue is full. Waiting for one slow receiver would delay all the others.
    pub fn send(&self, receiver: &str, line: String) {
        match self.queues().get(receiver) {
            Some(queue) => _ = queue.try_send(line),
            None => eprintln!("relay: no route to {receiver}"),
        }
    }

    fn add(&self, receiver: &str) -> Receiver<String> {
        let (sender, queue) = sync_channel(QUEUE_LENGTH);
        self.queues().insert(receiver.to_owned(), sender);
        queue
    }

    fn queues(&self) -> MutexGuard<'_, Queues> {
        self.0.lock().expect("no thread panics while it holds the lock")
    }
}

/// Keeps a connection to a peer. A message that was written to a broken connection is lost.
fn send_to_peer(address: SocketAddr, queue: &Receiver<String>) {
    loop {
        if let Ok(stream) = TcpStream::connect_timeout(&address, CONNECT_TIMEOUT) {
            let _ = stream.set_nodelay(true);
            let _ = write_lines(queue, stream);
        }
        // The node retries whatever still matters, so old messages would only delay new ones.
        while queue.try_recv().is_ok() {}
        thread::sleep(BACKOFF);
    }
}

/// Writes each queued line, until a write fails or the queue is closed.
pub fn write_lines(queue: &Receiver<String>, mut output: impl Write) -> io::Result<()> {
    for line in queue {
        output.write_all((line + "\n").as_bytes())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_queue_drops_messages_and_delays_no_other_receiver() {
        let routes = Routes::default();
        let slow = routes.add("n1");
        let fast = routes.add("n2");
        for number in 0..2 * QUEUE_LENGTH {
            routes.send("n1", number.to_string());
        }
        routes.send("n2", "heartbeat".into());
        assert_eq!(slow.try_iter().count(), QUEUE_LENGTH);
        assert_eq!(fast.try_recv().unwrap(), "heartbeat");
    }
}
