//! Runs the broadcast protocol under madsim. It needs `--cfg madsim`.

use std::net::SocketAddr;
use std::time::Duration;

use madsim::net::Endpoint;
use madsim::runtime::Runtime;
use peers::{CLIENT, Host, Member, NODES, address};
use tokio::sync::oneshot;

struct Socket(Endpoint);

impl Host for Socket {
    async fn send(&self, to: SocketAddr, bytes: &[u8]) {
        self.0.send_to(to, 0, bytes).await.expect("a network");
    }

    async fn receive(&self, buffer: &mut [u8]) -> usize {
        self.0.recv_from(0, buffer).await.expect("a network").0
    }

    fn spawn(task: impl Future<Output = ()> + 'static) {
        madsim::task::spawn_local(task);
    }

    async fn sleep(time: Duration) {
        madsim::time::sleep(time).await;
    }

    async fn comes_within(limit: Duration, reply: oneshot::Receiver<()>) -> bool {
        madsim::time::timeout(limit, reply).await.is_ok()
    }
}

fn main() {
    peers::sweep(run);
}

fn run(seed: u64, longest_latency: Duration) {
    let mut config = madsim::Config::default();
    config.net.send_latency = Duration::ZERO..longest_latency + Duration::from_nanos(1);
    let runtime = Runtime::with_seed_and_config(seed, config);
    let start = |id| {
        let member = move || async move {
            let member =
                Member::new(Socket(Endpoint::bind(address(id)).await.expect("a port")), id);
            if id == CLIENT { member.broadcast_all().await } else { member.serve().await }
        };
        let host = runtime.create_node().ip(address(id).ip()).build();
        host.spawn(async move {
            let task = madsim::task::spawn_local(member());
            task.await.expect("no panic");
        })
    };
    (0..NODES).for_each(|node| drop(start(node)));
    runtime.block_on(start(CLIENT)).expect("no panic");
}
