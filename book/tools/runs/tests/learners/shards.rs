//! Solutions to the challenges on shard migration. Unlike the stages, the new owner pulls the shard from the old one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use book_runs::mutations;
use book_runs::servers::named;
use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use workbench::{Finding, Stage, Verdict};
use world::plan::scenario::ScenarioFile;

use super::Table;
use super::design::{RPC_TIMEOUT, Store, Twists, deliver, is_acknowledged, twisted};
use Twist::*;

pub fn add(table: &mut Table) {
    let node = twisted::<Puller, Twist>;
    for challenge in ["shard-routing", "shard-handover", "shard-dedup"] {
        table.challenge(challenge);
        table.right("the new owner pulls the shard", node(&[]));
        table.right("the old owner rejects requests until the pull", node(&[AwaitsPull]));
        table.wrong("acknowledges a move, and keeps the shard", node(&[IgnoresMoves]));
        table.large("the owner forwards to the first owner", node(&[LeavesDataAtHome]));
        table.large("copies every append to all nodes", node(&[CopiesEverything]));
        table.wrong("keeps the lists in lin-kv", node(&[UsesLinKv]));
    }
    table.challenge("shard-routing");
    table.right("announces moves, with their numbers", node(&[Announces]));
    table.missing("announces moves without numbers", node(&[Announces, TrustsAnnouncements]));
    table.challenge("shard-handover");
    table.wrong("the previous stage", named("shard-routing"));
    table.wrong("gives up after thirty offers", node(&[GivesUp]));
    table.wrong("takes the shard back after thirty offers", node(&[TakesBack]));
    table.wrong("sends before it saves", mutations::named("shard-sends-first"));
    table.wrong("takes epochs from the wall clock", node(&[ClockEpochs]));
    table.challenge("shard-dedup");
    table.wrong("saves the ID in a second step", node(&[SavesTwice]));
    table.wrong("rejects duplicates", node(&[RejectsDuplicates]));
    table.wrong("the previous stage", named("shard-handover"));
    table.wrong("detects duplicates by their value", node(&[ComparesValues]));
}

/// The servers at the first three checkpoints of `shard-routing`.
pub fn partial_servers() -> [Program; 3] {
    let node = twisted::<Puller, Twist>;
    [
        node(&[NeverRedirects, IgnoresMoves]),
        node(&[IgnoresMoves]),
        node(&[Announces, TrustsAnnouncements]),
    ]
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    NeverRedirects,
    IgnoresMoves,
    LeavesDataAtHome,
    CopiesEverything,
    UsesLinKv,
    ComparesValues,
    GivesUp,
    TakesBack,
    ClockEpochs,
    SavesTwice,
    RejectsDuplicates,
    AwaitsPull,
    /// A new owner tells the nodes that had no part in the move.
    Announces,
    /// An announcement replaces a node's hint, even if that is newer.
    TrustsAnnouncements,
}

struct Puller {
    node: Node,
    twists: Twists<Twist>,
    shards: Arc<Mutex<Vec<Shard>>>,
    /// The index and the epoch of each shard whose offer hasn't been acknowledged yet.
    offered: Arc<Mutex<BTreeSet<(usize, u64)>>>,
}

/// The data stays after a move, until the shard returns and replaces it.
#[derive(Clone, Serialize, Deserialize)]
struct Shard {
    epoch: u64,
    owner: String,
    lists: BTreeMap<String, Vec<u64>>,
    applied: BTreeSet<u64>,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Append { key: usize, value: u64, id: u64 },
    Get { key: usize },
    Move { shard: usize, to: String },
    Offer { shard: usize, epoch: u64 },
    Pull { shard: usize },
    Announce { shard: usize, epoch: u64 },
    Execute { request: Box<Request> },
    Copy { key: usize, value: u64 },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    AppendOk,
    GetOk { values: Vec<u64> },
    MoveOk,
    Redirect { owner: String },
    PullOk { shard: Shard },
    Done,
}

impl Handler for Puller {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let owners = node.initial_members().iter().cycle().take(2).cloned();
        let (lists, applied) = (BTreeMap::new, BTreeSet::new);
        let initial =
            owners.map(|owner| Shard { epoch: 0, owner, lists: lists(), applied: applied() });
        let shards = node.disk().load().unwrap().unwrap_or_else(|| initial.collect());
        let shards = Arc::new(Mutex::new(shards));
        Puller { node, twists: Twists::of_this_node(), shards, offered: Arc::default() }
    }

    fn start(self: Arc<Self>) {
        self.shards.lock().iter().enumerate().for_each(|(index, shard)| self.offer(index, shard));
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Response> {
        let index = match request {
            Request::Append { key, .. } | Request::Get { key } => key % 2,
            Request::Move { shard, .. } => shard,
            Request::Offer { shard, epoch } => return self.pull(src, shard, epoch).await,
            Request::Pull { shard } => {
                return Ok(Response::PullOk { shard: self.shards.lock()[shard].clone() });
            }
            Request::Announce { shard, epoch } => {
                self.update_hint(src, shard, epoch);
                return Ok(Response::Done);
            }
            Request::Execute { request } => return self.execute(*request),
            Request::Copy { .. } => return Ok(Response::Done),
        };
        let epoch = self.shards.lock()[index].epoch;
        if self.twists.has(AwaitsPull) && self.offered.lock().contains(&(index, epoch)) {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "the shard is moving"));
        }
        let owner = self.shards.lock()[index].owner.clone();
        if owner != self.node.id() && !self.twists.has(NeverRedirects) {
            return Ok(Response::Redirect { owner });
        }
        if self.twists.has(UsesLinKv) {
            Store(self.node.clone(), "lin-kv").read::<Shard>(&index.to_string()).await?;
        }
        let members = self.node.initial_members();
        let home = &members[index % members.len()];
        let is_move = matches!(request, Request::Move { .. });
        if self.twists.has(LeavesDataAtHome) && !is_move && *home != owner {
            let execute = Request::Execute { request: Box::new(request) };
            return self.node.rpc(home, &execute, RPC_TIMEOUT).await;
        }
        self.execute(request)
    }
}

impl Puller {
    fn execute(&self, request: Request) -> Result<Response> {
        let mut shards = self.shards.lock();
        let response = match request {
            Request::Get { key } => {
                let values = shards[key % 2].lists.get(&key.to_string()).cloned();
                return Ok(Response::GetOk { values: values.unwrap_or_default() });
            }
            Request::Append { key, value, id } => {
                let id = if self.twists.has(ComparesValues) { value } else { id };
                if !shards[key % 2].applied.contains(&id) {
                    shards[key % 2].lists.entry(key.to_string()).or_default().push(value);
                    if self.twists.has(SavesTwice) {
                        self.node.disk().save(&*shards)?;
                    }
                    shards[key % 2].applied.insert(id);
                } else if self.twists.has(RejectsDuplicates) {
                    return Err(Error::new(ErrorCode::KeyAlreadyExists, "a duplicate"));
                }
                for peer in self.node.peers().iter().filter(|_| self.twists.has(CopiesEverything)) {
                    self.node.send(peer, &Request::Copy { key, value });
                }
                Response::AppendOk
            }
            Request::Move { .. } if self.twists.has(IgnoresMoves) => Response::MoveOk,
            Request::Move { shard: index, to } => {
                (shards[index].owner, shards[index].epoch) = (to, shards[index].epoch + 1);
                if self.twists.has(ClockEpochs) {
                    shards[index].epoch = UNIX_EPOCH.elapsed().unwrap().as_micros() as u64;
                }
                self.offer(index, &shards[index]);
                Response::MoveOk
            }
            _ => return Err(Error::new(ErrorCode::NotSupported, "not a client's request")),
        };
        self.node.disk().save(&*shards)?;
        Ok(response)
    }

    /// Asks a shard's new owner to pull it.
    fn offer(&self, index: usize, Shard { epoch, owner, .. }: &Shard) {
        const FEW_ATTEMPTS: usize = 30;
        if *epoch == 0 || owner == self.node.id() {
            return;
        }
        let offer = Request::Offer { shard: index, epoch: *epoch };
        let (node, owner, shards) = (self.node.clone(), owner.clone(), self.shards.clone());
        if !self.twists.has(TakesBack) {
            let attempts = if self.twists.has(GivesUp) { FEW_ATTEMPTS } else { usize::MAX };
            let (offered, this_offer) = (self.offered.clone(), (index, *epoch));
            offered.lock().insert(this_offer);
            return self.node.spawn(async move {
                deliver(node, owner, offer, attempts).await;
                offered.lock().remove(&this_offer);
            });
        }
        self.node.spawn(async move {
            for _ in 0..FEW_ATTEMPTS {
                if is_acknowledged(&node, &owner, &offer).await {
                    return;
                }
            }
            node.id().clone_into(&mut shards.lock()[index].owner);
        });
    }

    fn update_hint(&self, owner: &str, index: usize, epoch: u64) {
        let shard = &mut self.shards.lock()[index];
        let is_trusted = self.twists.has(TrustsAnnouncements) && shard.owner != self.node.id();
        if epoch > shard.epoch || is_trusted {
            shard.owner = owner.to_owned();
            shard.epoch = epoch.max(shard.epoch);
        }
    }

    async fn pull(&self, from: &str, index: usize, epoch: u64) -> Result<Response> {
        if self.shards.lock()[index].epoch < epoch {
            let pulled = self.node.rpc(from, &Request::Pull { shard: index }, RPC_TIMEOUT).await?;
            let mut shards = self.shards.lock();
            if let Response::PullOk { shard } = pulled
                && shards[index].epoch < epoch
            {
                match self.twists.has(LeavesDataAtHome) {
                    true => (shards[index].epoch, shards[index].owner) = (epoch, shard.owner),
                    false => shards[index] = shard,
                }
                self.node.disk().save(&*shards)?;
                if self.twists.has(Announces) {
                    for peer in self.node.peers().iter().filter(|peer| *peer != from) {
                        self.node.send(peer, &Request::Announce { shard: index, epoch });
                    }
                }
            }
        }
        Ok(Response::Done)
    }
}

fn challenge(name: &str, more: &str) -> Options {
    book_runs::workloads::define_all();
    format!("{} --draw {more}", Stage::named(name).flags).parse().unwrap()
}

/// In the short runs, moves arrive faster than a pull completes.
#[test]
fn a_pulled_handover_meets_routing_despite_bursts_of_moves() {
    let server = twisted::<Puller, Twist>(&[AwaitsPull]);
    assert_eq!(super::sweep(&server, &challenge("shard-routing", ""), super::WATCHED), Ok(()));

    let fixed = challenge("shard-routing", "--availability 0.95");
    let why = super::sweep(&server, &fixed, super::WATCHED).unwrap_err();
    assert!(why.ends_with("failures"), "{why}");
}

/// In this seed, faults make every move fail.
#[test]
fn faults_that_prevent_every_move_are_not_blamed_on_the_server() {
    for (flags, warning) in [("", Finding::RARELY_SERVED), ("--must-serve none", Finding::UNTESTED)]
    {
        let options = challenge("shard-dedup", flags);
        let run = judge_run(twisted::<Puller, Twist>(&[]), &options, 363).unwrap();
        assert_ne!(run.results.verdict, Verdict::Invalid, "{}", run.printed());
        assert!(run.results.findings().contains(&warning), "{}", run.printed());
    }
}

#[test]
fn a_table_that_stays_behind_shrinks_in_a_few_hundred_runs() {
    let (wrong, options) =
        (mutations::named("shard-dedup-stays"), challenge("shard-dedup", "--reset-races"));
    let seed = super::WATCHED
        .into_iter()
        .find(|seed| judge_seed(&wrong, &options, *seed).counts_against());
    let shrunk = shrink(Effort::Full, &wrong, &options, seed.unwrap(), |_| true).unwrap();
    assert!(
        shrunk.runs < 700 && shrunk.case.operations().len() <= 4,
        "{}",
        shrunk.describe(&shrunk.effort(0.0), None)
    );
}

#[test]
fn explanations_cite_the_move() {
    book_runs::workloads::define_all();
    let explain = |program, fault: &str| {
        let text = format!(
            "workload = 'shards'\nnode-count = 2\nsteps = [
            {{ at = 0, node = 'n0', op = 'append', value = {{ id = 1, key = 0, value = 7 }} }},
            {{ at = 0.1, node = 'n0', op = 'move', value = {{ shard = 0, to = 'n1' }} }}, {fault}]"
        );
        let options = Options::of_scenario(ScenarioFile::new("a move", text)).unwrap();
        let printed = judge_run(program, &options, 1).unwrap().printed();
        printed.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let lost_shard = explain(named("shard-routing"), "{ at = 1, kill = 'n1' }");
    assert!(lost_shard.contains("an owner of shard 0"), "{lost_shard}");
    assert!(lost_shard.contains("0.100 s, move shard:0"), "{lost_shard}");
    let lost_append = explain(named("shard-routing"), "{ at = 1, kill = 'n0' }");
    assert!(
        lost_append.contains("move of shard 0, to n1, was requested at 0.100 s"),
        "{lost_append}"
    );
}
