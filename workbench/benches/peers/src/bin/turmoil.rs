//! Runs the broadcast protocol under turmoil, which advances its clock one millisecond at a time.

use std::net::SocketAddr;
use std::time::Duration;

use peers::{CLIENT, Host, Member, NODES, address};
use tokio::sync::oneshot;
use turmoil::net::UdpSocket;

struct Socket(UdpSocket);

impl Host for Socket {
    async fn send(&self, to: SocketAddr, bytes: &[u8]) {
        self.0.send_to(bytes, to).await.expect("a network");
    }

    async fn receive(&self, buffer: &mut [u8]) -> usize {
        self.0.recv_from(buffer).await.expect("a network").0
    }

    fn spawn(task: impl Future<Output = ()> + 'static) {
        tokio::task::spawn_local(task);
    }

    async fn sleep(time: Duration) {
        tokio::time::sleep(time).await;
    }

    async fn comes_within(limit: Duration, reply: oneshot::Receiver<()>) -> bool {
        tokio::time::timeout(limit, reply).await.is_ok()
    }
}

fn main() {
    peers::sweep(run);
}

fn run(seed: u64, longest_latency: Duration) {
    let mut simulation = turmoil::Builder::new()
        .rng_seed(seed)
        .simulation_duration(Duration::from_secs(60))
        .max_message_latency(longest_latency)
        .build();
    for node in 0..NODES {
        simulation.host(address(node).ip(), move || member(node));
    }
    simulation.client(address(CLIENT).ip(), member(CLIENT));
    simulation.run().expect("a whole run");
}

async fn member(id: u8) -> turmoil::Result {
    let member = Member::new(Socket(UdpSocket::bind(("0.0.0.0", address(id).port())).await?), id);
    if id == CLIENT {
        member.broadcast_all().await
    } else {
        member.serve().await
    }
    Ok(())
}
