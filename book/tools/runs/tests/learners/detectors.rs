//! Solutions to the challenges on failure detection. Unlike the second stage, they send to all peers, and survive a
//! restart by saving an incarnation number.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use book_runs::servers::named;
use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::Instant;
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use world::plan::scenario::ScenarioFile;

use super::design::{Twists, is_acknowledged, number, pause, twisted};
use super::{Is, Table, WATCHED, solutions};
use Twist::*;

pub fn add(table: &mut Table) {
    let node = twisted::<Detector, Twist>;
    table.challenge("heartbeat");
    table.right("pings", node(&[Direct, Pings]));
    table.right("the longest timeout", node(&[Direct, Timing(1000, 7800)]));
    table.wrong("everyone is alive", node(&[Direct, Timing(500, 1_000_000)]));
    table.wrong("everyone is dead", node(&[Direct, Timing(1_000_000, 0)]));
    table.wrong("the timeout is too long", node(&[Direct, Timing(500, 9000)]));
    table.wrong("the timeout is two intervals", node(&[Direct, Timing(500, 1000)]));
    table.wrong("a suspicion is permanent", node(&[Direct, NeverForgives]));
    table.wrong("trusts a peer that it has never seen", node(&[Direct, TrustsUnseen]));
    table.wrong("waits for each peer in turn", node(&[Direct, WaitsInTurn]));
    table.wrong("trusts the sender's clock", node(&[Direct, UsesSendersClock]));
    table.challenge("heartbeat-gossip");
    table.right("incarnation numbers", node(&[]));
    table.right("gossips ages instead of counters", node(&[Ages]));
    table.wrong("the previous stage", named("heartbeat"));
    table.wrong("frequent direct heartbeats", node(&[Direct, Timing(100, 7900)]));
    table.wrong("direct heartbeats, with a long timeout", node(&[Direct, Timing(500, 30_000)]));
    table.wrong("a central monitor", node(&[Direct, AsksMonitor]));
    table.wrong("the counter restarts at zero", node(&[RestartsAtZero]));
    table.wrong("an equal counter is a heartbeat", node(&[AcceptsEqual]));
    table.wrong("gossips only with the next node", node(&[OnlyToNext]));
}

/// The faults of a sweep are too short to expose this server.
pub fn gives_up_on_peers(challenge: &str) -> Program {
    twisted::<Detector, Twist>(if challenge == "heartbeat" {
        &[Direct, GivesUp]
    } else {
        &[GivesUp]
    })
}

/// A run of a sweep has too few faults to expose this server.
pub fn grows_its_timeout(challenge: &str) -> Program {
    twisted::<Detector, Twist>(if challenge == "heartbeat" {
        &[Direct, TimeoutGrows]
    } else {
        &[TimeoutGrows]
    })
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    /// The interval and the timeout, in milliseconds.
    Timing(u64, u64),
    /// A heartbeat shows only that its sender is running.
    Direct,
    /// Only the acknowledgement of a heartbeat counts.
    Pings,
    /// A heartbeat says how long ago each node was seen.
    Ages,
    /// Repeats the opinion of the first node that isn't suspected.
    AsksMonitor,
    NeverForgives,
    TrustsUnseen,
    WaitsInTurn,
    UsesSendersClock,
    RestartsAtZero,
    AcceptsEqual,
    OnlyToNext,
    /// Stops sending to a peer that has been silent for a minute.
    GivesUp,
    /// Adds a quarter of a second to the timeout whenever a suspect turns out to be running.
    TimeoutGrows,
}

struct Detector {
    node: Node,
    twists: Twists<Twist>,
    started: Instant,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    last_seen: BTreeMap<String, Instant>,
    /// Each node's incarnation and counter.
    versions: BTreeMap<String, (u64, u64)>,
    /// The nodes that each peer suspects.
    opinions: BTreeMap<String, BTreeSet<String>>,
    /// What has been added to the timeout.
    growth: Duration,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Suspects,
    Heartbeat { suspects: BTreeSet<String>, wall_clock: Duration },
    Versions { versions: BTreeMap<String, (u64, u64)> },
    Ages { ages: BTreeMap<String, Duration> },
}

impl Handler for Detector {
    type Request = Request;
    type Response = Value;

    fn init(node: Node) -> Self {
        let (twists, mut state) = (Twists::of_this_node(), State::default());
        let incarnation: u64 = node.disk().load().unwrap().unwrap_or_default();
        if !twists.has(RestartsAtZero) {
            node.disk().save(&(incarnation + 1)).unwrap();
        }
        state.versions.insert(node.id().to_owned(), (incarnation, 0));
        Detector { node, twists, started: Instant::now(), state: Mutex::new(state) }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                pause(self.timing().0).await;
                self.beat().await;
            }
        });
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Value> {
        match request {
            Request::Suspects => return Ok(json!({"type": "suspects_ok", "nodes": self.answer()})),
            Request::Heartbeat { .. } if self.twists.has(Pings) => {}
            Request::Heartbeat { wall_clock, .. } if self.twists.has(UsesSendersClock) => {
                self.see(src, UNIX_EPOCH.elapsed().unwrap().saturating_sub(wall_clock));
            }
            Request::Heartbeat { suspects, .. } => {
                self.state.lock().opinions.insert(src.to_owned(), suspects);
                self.see(src, Duration::ZERO);
            }
            Request::Versions { mut versions } => {
                versions.remove(self.node.id());
                for (name, version) in versions {
                    let known = self.state.lock().versions.get(&name).copied().unwrap_or_default();
                    if version > known || (version == known && self.twists.has(AcceptsEqual)) {
                        self.see(&name, Duration::ZERO);
                        self.state.lock().versions.insert(name, version);
                    }
                }
            }
            Request::Ages { ages } => {
                self.see(src, Duration::ZERO);
                ages.into_iter().for_each(|(name, age)| self.see(&name, age));
            }
        }
        Ok(json!({"type": "heartbeat_ok"}))
    }
}

impl Detector {
    fn timing(&self) -> (u64, u64) {
        let timing = self.twists.find(|twist| match twist {
            Timing(interval, timeout) => Some((interval, timeout)),
            _ => None,
        });
        timing.unwrap_or((400, 4000))
    }

    async fn beat(self: &Arc<Self>) {
        let request = self.heartbeat();
        let next = format!("n{}", (number(&self.node) + 1) % (self.node.peers().len() + 1));
        for peer in self.node.peers() {
            let seen = self.state.lock().last_seen.get(peer).copied().unwrap_or(self.started);
            if self.twists.has(GivesUp) && seen.elapsed() > Duration::from_secs(60) {
                continue;
            }
            if self.twists.has(Pings) {
                self.node.spawn(self.clone().ping(peer.clone(), request.clone()));
            } else if self.twists.has(WaitsInTurn) {
                is_acknowledged(&self.node, peer, &request).await;
            } else if !self.twists.has(OnlyToNext) || *peer == next {
                self.node.send(peer, &request);
            }
        }
    }

    fn heartbeat(&self) -> Request {
        if self.twists.has(Direct) {
            return Request::Heartbeat {
                suspects: self.silent_peers(),
                wall_clock: UNIX_EPOCH.elapsed().unwrap(),
            };
        }
        let mut state = self.state.lock();
        if self.twists.has(Ages) {
            let ages = state.last_seen.iter().map(|(name, seen)| (name.clone(), seen.elapsed()));
            return Request::Ages { ages: ages.collect() };
        }
        state.versions.get_mut(self.node.id()).unwrap().1 += 1;
        Request::Versions { versions: state.versions.clone() }
    }

    async fn ping(self: Arc<Self>, peer: String, request: Request) {
        if is_acknowledged(&self.node, &peer, &request).await {
            self.see(&peer, Duration::ZERO);
        }
    }

    /// Records that the node `name` was running `age` ago.
    fn see(&self, name: &str, age: Duration) {
        if self.twists.has(NeverForgives) && self.silent_peers().contains(name) {
            return;
        }
        if self.twists.has(TimeoutGrows) && self.silent_peers().contains(name) {
            self.state.lock().growth += Duration::from_millis(250);
        }
        let (mut state, time) = (self.state.lock(), Instant::now() - age);
        let seen = state.last_seen.entry(name.to_owned()).or_insert(time);
        *seen = time.max(*seen);
    }

    fn silent_peers(&self) -> BTreeSet<String> {
        let state = self.state.lock();
        let timeout = Duration::from_millis(self.timing().1) + state.growth;
        let is_silent = |peer: &&String| match state.last_seen.get(*peer) {
            Some(seen) => seen.elapsed() > timeout,
            None => self.started.elapsed() > timeout && !self.twists.has(TrustsUnseen),
        };
        self.node.peers().iter().filter(is_silent).cloned().collect()
    }

    fn answer(&self) -> BTreeSet<String> {
        let silent = self.silent_peers();
        let first = self.node.initial_members().iter().find(|name| !silent.contains(*name));
        let monitor = first.filter(|_| self.twists.has(AsksMonitor));
        monitor.and_then(|name| self.state.lock().opinions.get(name).cloned()).unwrap_or(silent)
    }
}

#[test]
#[ignore = "shrinks every bug in full: for whoever changes the workload or its challenges"]
fn each_bug_shrinks_to_a_run_of_at_most_three_operations_that_correct_servers_pass() {
    let others = solutions(&[Is::Right]);
    for wrong in solutions(&[Is::Wrong]).iter().filter(|one| one.challenge.starts_with("heartbeat"))
    {
        let (name, options) = (wrong.name(), wrong.options());
        let seed = wrong.first_failing(WATCHED).expect(&name).seed;
        let shrunk = shrink(Effort::Full, &wrong.program, &options, seed, |_| true).expect(&name);
        eprintln!("{name}: seed {seed}, {}", shrunk.case.size());
        assert!(shrunk.case.operations().len() <= 3, "{name}");
        let small = shrunk.options(&options, seed).expect("a scenario");
        let others = others.iter().filter(|right| right.challenge == wrong.challenge);
        for correct in others.map(|right| right.program.clone()).chain([named(wrong.challenge)]) {
            let run = judge_seed(&correct, &small, shrunk.case.seed);
            assert!(run.is_valid(), "{name}: {}", run.reason());
        }
    }
}

#[test]
fn only_a_restart_before_the_violation_is_offered_as_its_cause() {
    book_runs::workloads::define_all();
    let never_suspects = twisted::<Detector, Twist>(&[Direct, Timing(500, 1_000_000)]);
    // A heartbeat reaches n1 between each restart and its `init`.
    let options = |earlier_steps: &str| {
        let scenario = format!(
            "workload = 'failure-detector'\nnode-count = 2\nsteps = [{earlier_steps} {{ at = 3, kill = 'n1' }}, \
             {{ at = 12, node = 'n0', op = 'suspects' }}, {{ at = 12.992, start = 'n1' }}]"
        );
        Options::of_scenario(ScenarioFile::new("restarts.toml", scenario)).unwrap()
    };
    let (late, early) =
        (options(""), options("{ at = 1, kill = 'n1' }, { at = 1.992, start = 'n1' },"));
    let shrunk = shrink(Effort::Full, &never_suspects, &late, 1, |_| true).unwrap();
    for (options, is_offered) in [(late, false), (early, true)] {
        let run = judge_run(never_suspects.clone(), &options, 1).unwrap();
        let why = shrunk.summarize(&run.finished()).why.unwrap().lines.join("\n");
        assert_eq!(why.contains("last saved"), is_offered, "{why}");
        assert_eq!(why.contains("before `init`"), is_offered, "{why}");
        assert_eq!(run.printed().contains("\nRejected "), is_offered);
    }
}
