//! Three relays on loopback, each with a node of `raft-dedup`.
//!
//! On a busy machine, any request may time out and any node may be deposed, so the tests retry until a deadline.

use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::process::{self, Child, Command, ExitCode, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{env, str};

use libtest_mimic::{Arguments, Trial};
use serde_json::{Value, json};
use tempfile::TempDir;

const RELAY: &str = env!("CARGO_BIN_EXE_book-relay");
/// If this variable is set, this program is a node.
const RUN_AS_NODE: &str = "RUN_AS_NODE";
const NODE_COUNT: usize = 3;
const DEADLINE: Duration = Duration::from_secs(120);

fn main() -> ExitCode {
    if env::var_os(RUN_AS_NODE).is_some() {
        return common::run::<stage_raft_dedup::Server>();
    }
    let tests: [(&str, fn()); 4] = [
        ("acknowledged_writes_survive_kills", acknowledged_writes_survive_kills),
        ("an_http_request_never_reaches_the_node", an_http_request_never_reaches_the_node),
        ("a_relay_listens_only_on_its_address", a_relay_listens_only_on_its_address),
        ("an_address_has_no_default", an_address_has_no_default),
    ];
    let trials = tests.map(|(name, test)| {
        Trial::test(name, move || {
            test();
            Ok(())
        })
    });
    // Concurrent tests would choose the same ports.
    let arguments = Arguments { test_threads: Some(1), ..Arguments::from_args() };
    libtest_mimic::run(&arguments, trials.into()).exit_code()
}

fn acknowledged_writes_survive_kills() {
    let mut cluster = Cluster::start();
    let mut acknowledged = vec![];
    for node in 0..NODE_COUNT {
        acknowledged.push(cluster.append(node));
    }

    let leader = cluster.leader();
    let survivor = (leader + 1) % NODE_COUNT;
    cluster.kill(leader);
    acknowledged.push(cluster.append(survivor));
    cluster.start_node(leader);
    cluster.assert_has(leader, &acknowledged);

    // A majority now needs the restarted node, so the remaining peer must have reconnected to it.
    cluster.kill(survivor);
    acknowledged.push(cluster.append(leader));

    // Only the disks remain.
    (0..NODE_COUNT).for_each(|node| cluster.kill(node));
    (0..NODE_COUNT).for_each(|node| cluster.start_node(node));
    cluster.assert_has(survivor, &acknowledged);
}

fn an_http_request_never_reaches_the_node() {
    let mut cluster = Cluster::start();
    cluster.append(0);

    let body = json!({"type": "txn", "txn": [["append", 1, 0]]}).to_string() + "\n";
    let request = format!("POST / HTTP/1.1\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let mut stream = cluster.connect(0).expect("a connection");
    stream.write_all(request.as_bytes()).expect("a request");
    let mut reply = String::new();
    if let Err(error) = stream.read_to_string(&mut reply) {
        assert_eq!(error.kind(), ErrorKind::ConnectionReset, "the connection is still open");
    }
    assert!(reply.lines().all(|line| line.contains("not a JSON object")), "{reply}");

    cluster.append(0);
    assert!(!cluster.read(0).contains(&0));
}

fn a_relay_listens_only_on_its_address() {
    let cluster = Cluster::start();
    let address = cluster.addresses[0];
    assert!(TcpListener::bind(address).is_err());
    // This would fail if the relay listened on every interface. Other systems have only one loopback address.
    if cfg!(target_os = "linux") {
        TcpListener::bind(("127.0.0.2", address.port())).expect("a free address");
    }
}

fn an_address_has_no_default() {
    for (member, problem) in [
        ("n0=7400", "is not of the form"),
        ("n0=:7400", "is not of the form"),
        ("n1=127.0.0.1:7401", "n0 has no address"),
    ] {
        let output = Command::new(RELAY).args(["true", "disk", "n0", member]).output();
        let output = output.expect("a relay");
        let stderr = str::from_utf8(&output.stderr).expect("UTF-8");
        assert!(!output.status.success() && stderr.contains(problem), "{member}: {stderr}");
    }
}

struct Cluster {
    disks: TempDir,
    addresses: Vec<SocketAddr>,
    relays: [Option<Relay>; NODE_COUNT],
    /// The stderr of all relays and nodes.
    log: Arc<Mutex<Vec<String>>>,
    last_value: u64,
}

struct Relay {
    process: Child,
    /// Ends when both the relay and its node have exited.
    log_reader: JoinHandle<()>,
}

impl Cluster {
    fn start() -> Cluster {
        let mut cluster = Cluster {
            disks: tempfile::tempdir().expect("a folder"),
            addresses: free_addresses(),
            relays: Default::default(),
            log: Arc::default(),
            last_value: 0,
        };
        (0..NODE_COUNT).for_each(|node| cluster.start_node(node));
        cluster
    }

    /// Starts a relay, and waits until it listens.
    fn start_node(&mut self, node: usize) {
        let name = format!("n{node}");
        let members = self.addresses.iter().enumerate();
        let first_line = self.log().len();
        let mut process = Command::new(RELAY)
            .arg(env::current_exe().expect("this program"))
            .arg(self.disks.path().join(&name))
            .arg(&name)
            .args(members.map(|(member, address)| format!("n{member}={address}")))
            .env(RUN_AS_NODE, "1")
            .stderr(Stdio::piped())
            .spawn()
            .expect("a relay");

        let stderr = BufReader::new(process.stderr.take().expect("a pipe"));
        let log = self.log.clone();
        let log_reader = thread::spawn(move || {
            for line in stderr.lines().map_while(Result::ok) {
                log.lock().expect("the log").push(line);
            }
        });
        self.relays[node] = Some(Relay { process, log_reader });

        let greeting = format!("{name} listens on");
        retry(&greeting, || {
            self.log()[first_line..].iter().any(|line| line.contains(&greeting)).then_some(())
        });
    }

    /// Kills a relay, and waits until its node has exited too.
    fn kill(&mut self, node: usize) {
        let Some(mut relay) = self.relays[node].take() else { return };
        relay.process.kill().expect("a running relay");
        relay.process.wait().expect("an exit status");
        retry("the node's exit", || relay.log_reader.is_finished().then_some(()));
    }

    fn log(&self) -> Vec<String> {
        self.log.lock().expect("the log").clone()
    }

    /// The node that has claimed the highest term.
    fn leader(&self) -> usize {
        let term_and_leader = |line: &String| {
            let claim: Value = serde_json::from_str(line.split_once("claim: ")?.1).ok()?;
            let term = claim["key"].as_str()?.strip_prefix("leader of term ")?;
            let leader = claim["value"].as_str()?.strip_prefix('n')?;
            Some((term.parse::<u64>().ok()?, leader.parse().ok()?))
        };
        retry("a leader", || self.log().iter().filter_map(term_and_leader).max()).1
    }

    fn connect(&self, node: usize) -> io::Result<TcpStream> {
        let stream = TcpStream::connect(self.addresses[node])?;
        stream.set_read_timeout(Some(DEADLINE))?;
        Ok(stream)
    }

    /// Sends a transaction of one operation. If it succeeds, returns the operation's value.
    fn execute(&self, node: usize, operation: Value) -> Option<Value> {
        let mut stream = self.connect(node).ok()?;
        writeln!(stream, "{}", json!({"type": "txn", "txn": [operation]})).ok()?;
        let line = BufReader::new(stream).lines().next()?.ok()?;
        let reply: Value = serde_json::from_str(&line).expect("JSON");
        assert_eq!(reply["in_reply_to"], 1, "{reply}");
        (reply["type"] == "txn_ok").then(|| reply["txn"][0][2].clone())
    }

    /// Appends new values until one is acknowledged, and returns that value.
    fn append(&mut self, node: usize) -> u64 {
        retry("an append", || {
            self.last_value += 1;
            self.execute(node, json!(["append", 1, self.last_value]))
        });
        self.last_value
    }

    fn read(&self, node: usize) -> Vec<u64> {
        let list = retry("a read", || self.execute(node, json!(["r", 1, null])));
        serde_json::from_value(list).expect("a list")
    }

    /// Asserts that a read has each of the values once, in order. It may also have values whose append timed out.
    fn assert_has(&self, node: usize, acknowledged: &[u64]) {
        let mut list = self.read(node);
        list.retain(|value| acknowledged.contains(value));
        assert_eq!(list, acknowledged);
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("{}", self.log().join("\n"));
        }
        (0..NODE_COUNT).for_each(|node| self.kill(node));
    }
}

/// Ports below the ephemeral range, so that no outgoing connection takes a port while its relay is down.
fn free_addresses() -> Vec<SocketAddr> {
    let first_port = 10_000 + 10 * (process::id() % 2_000) as u16;
    let addresses = (first_port..).map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    addresses.filter(|address| TcpListener::bind(address).is_ok()).take(NODE_COUNT).collect()
}

fn retry<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(result) = attempt() {
            return result;
        }
        assert!(start.elapsed() < DEADLINE, "gave up waiting for {what}");
        thread::sleep(Duration::from_millis(20));
    }
}
