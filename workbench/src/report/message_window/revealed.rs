//! Uses a run's journal of messages to reconstruct what the services store, and what nodes have returned to clients.
//!
//! A service is a deterministic state machine, so replaying the journal's requests reconstructs its exact contents.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use world::compact::IndexMap;
use world::endpoint::Endpoint;
use world::json::abridge::KeyTable;
use world::json::fields::{Fields, string};
use world::json::value::JsonValue;
use world::record::message::MessageRef;
use world::record::states::{Track, UNKNOWN};
use world::service::{Service, Services};
use world::time::Time;
use world::workload::contents::Contents;

use crate::output::run_info::RunInfo;

/// Reconstructs the state of services and nodes. It needs every message since the start of the run, in order.
#[derive(Debug)]
pub(crate) struct Revealed {
    /// The start of the time window that is shown. State that was overwritten before this time is discarded.
    from: Time,
    services: Services,
    stored: BTreeMap<Service, (KeyTable, Track)>,
    /// The body of each client's latest request, by client number.
    requests: IndexMap<u64, Box<RawValue>>,
    nodes: Vec<Seen>,
}

/// What one node has returned to clients since it last started.
#[derive(Debug, Default)]
struct Seen {
    contents: Contents,
    track: Track,
    /// The times of the node's remaining kills, in reverse order so that `pop` returns the next one.
    kills: Vec<Time>,
}

impl Revealed {
    pub(super) fn new(info: &RunInfo, from: Time) -> Revealed {
        let kill_times = |node| info.kills(node).rev().map(|kill| kill.from).collect();
        let seen = |node| Seen { kills: kill_times(node), ..Seen::default() };
        let (stored, requests) = Default::default();
        let nodes = (0..info.nodes.count()).map(seen).collect();
        Revealed { from, services: Services::new(info.seed), stored, requests, nodes }
    }

    pub(super) fn add(&mut self, info: &RunInfo, message: MessageRef) {
        let Some(at) = message.delivered() else { return };
        match (message.src, message.dest) {
            (src, Endpoint::Service(service)) => {
                self.serve(service, &info.nodes.of_endpoint(src), message, at);
            }
            (Endpoint::Client(client), _) => {
                self.requests.insert(client, message.body.to_owned());
            }
            (Endpoint::Node(node), Endpoint::Client(client)) => {
                let reply = message.body;
                let request = self.requests.get(&client).filter(|request| answers(reply, request));
                let (Some(request), Some(seen)) = (request, self.nodes.get_mut(node)) else {
                    return;
                };
                while let Some(kill) = seen.kills.pop_if(|kill| *kill < at) {
                    seen.contents = Contents::default();
                    seen.track.set(kill, UNKNOWN);
                }
                if let Some(json) = seen.contents.learn(info.workload, request, reply) {
                    seen.track.set(at, &json);
                    seen.track.forget_before(self.from);
                }
            }
            _ => {}
        }
    }

    fn serve(&mut self, service: Service, src: &str, request: MessageRef, at: Time) {
        let Some(reply) = self.services.answer(service, src, request.body.get()) else { return };
        let Ok(reply) = Fields::of_valid(&reply) else {
            return;
        };
        let (table, track) =
            self.stored.entry(service).or_insert_with(|| (KeyTable::default(), initial(service)));
        if let Some(timestamp) = reply.text("ts") {
            track.set(at, timestamp);
        } else if reply.is("type", "write_ok") || reply.is("type", "cas_ok") {
            let request = Fields::of(request.body).ok();
            let key = request.and_then(|request| JsonValue::read(request.get("key")?).ok());
            let key = key.unwrap_or_else(|| JsonValue::of(&()));
            let name = string(key.text()).unwrap_or(key.text().into());
            match &self.services.values(service, &key)[..] {
                [value] => table.set(&name, value.map(JsonValue::text)),
                replicas => {
                    for (number, value) in (1..).zip(replicas) {
                        table
                            .set(&format!("{name} (replica {number})"), value.map(JsonValue::text));
                    }
                }
            }
            track.set(at, &table.to_json());
        }
        track.forget_before(self.from);
    }

    /// A service's contents over time. For `lin-tso`, the value is the last timestamp that it has issued.
    pub fn service(&self, service: Service) -> Track {
        self.stored.get(&service).map_or_else(|| initial(service), |(_, track)| track.clone())
    }

    /// A node's state over time, as far as its replies to clients reveal it.
    pub fn seen(&self, node: usize) -> Track {
        let Seen { track, kills, .. } = &self.nodes[node];
        let mut track = track.clone();
        if let Some(&kill) = kills.last() {
            track.set(kill, UNKNOWN);
        }
        track
    }
}

fn initial(service: Service) -> Track {
    let mut track = Track::default();
    if service != Service::LinTso {
        track.set(Time::ZERO, "{}");
    }
    track
}

fn answers(reply: &RawValue, request: &RawValue) -> bool {
    let (Ok(reply), Ok(request)) = (Fields::of(reply), Fields::of(request)) else {
        return false;
    };
    reply.text("in_reply_to") == request.text("msg_id")
}
