//! Generates a custom workload's operations, sends them, and parses the replies.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use rand::rngs::StdRng;
use serde_json::{Map, Value as Json};
use world::json::fields::{Fields, without_place};
use world::random;
use world::record::history::{Event, History, Kind, Value};
use world::time::Time;
use world::workload::{Client, ClientStep, FinalOperations, MalformedReply, Request, Session};

use super::bodies::{body, decode_request, decode_response, encode_request};
use super::{Random, Workload};

/// A *probe* is a request that checks liveness. Probes are numbered from here, so that their numbers don't collide with
/// the numbers of ordinary requests.
const FIRST_PROBE: u64 = 1_000_000_000;

/// To find out which kinds of request a workload has, we generate this many sample requests.
const PROBE_CANDIDATES: u64 = 100;

const MAX_FINAL_REQUESTS: u32 = 1_000;
const MAX_FINAL_ATTEMPTS: u32 = 3;
const FINAL_BACKOFF: Duration = Duration::from_secs(1);

pub struct CustomSession<W> {
    generated: u64,
    workload: PhantomData<W>,
}

impl<W: Workload> CustomSession<W> {
    pub fn boxed() -> Box<dyn Session> {
        Box::new(CustomSession::<W> { generated: 0, workload: PhantomData })
    }
}

impl<W: Workload> Session for CustomSession<W> {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        self.generated += 1;
        encode_request(&W::generate(self.generated, &mut Random(rng)))
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let advice = "as in value = { field = 1 }";
        if value.is_some_and(|value| !value.is_object()) {
            return Err(format!("the value of {f} must be a table of its fields, {advice}"));
        }
        let request = decode_request::<W::Request>(f, value).map_err(|error| {
            format!("the value of {f} is invalid: {error}. Give its fields {advice}")
        })?;
        let request = encode_request(&request);
        let is_known =
            |name: &&String| request.value.as_ref().is_some_and(|known| known.get(name).is_some());
        let mut given = value.and_then(Json::as_object).into_iter().flat_map(Map::keys);
        match given.find(|name| !is_known(name)) {
            Some(name) => Err(format!("{f} has no field `{name}`")),
            None => Ok(request),
        }
    }

    /// Cycles through the workload's kinds of request as `turn` increases.
    fn probe(&self, _main_phase: &History, number: usize, turn: usize) -> Option<Request> {
        let (number, rng) =
            (FIRST_PROBE + number as u64, &mut random::generator(number as u64, "probes"));
        let candidates =
            (0..PROBE_CANDIDATES).map(|_| encode_request(&W::generate(number, &mut Random(rng))));
        let by_kind: BTreeMap<&str, Request> =
            candidates.map(|request| (request.f, request)).collect();
        by_kind.values().cycle().nth(turn).cloned()
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(CustomClient::<W> { responses: vec![] })
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        W::final_request(None)?;
        Some(Box::new(FinalRequests::<W> { workers: BTreeMap::new() }))
    }
}

struct CustomClient<W: Workload> {
    responses: Vec<W::Response>,
}

impl<W: Workload> Client for CustomClient<W> {
    fn prepare(&mut self, planned: &mut Request) {
        let request = decode_request(planned.f, planned.value.as_ref());
        let mut request = request.expect("a workload's request must deserialise from its own JSON");
        W::prepare(&mut request, &self.responses);
        *planned = encode_request(&request);
    }

    fn ask(&mut self, request: &Request) -> ClientStep {
        ClientStep::Send(body(request.f, request.value.as_ref()))
    }

    fn reply(&mut self, _request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply> {
        let malformed = |error: serde_json::Error| {
            let kind = format!("it is not a response of the {} workload", W::NAME);
            MalformedReply::new(kind, format!(": {}", without_place(&error)))
        };
        let mut fields = Map::new();
        for (name, value) in
            reply.iter().filter(|(name, _)| !matches!(*name, "msg_id" | "in_reply_to"))
        {
            fields.insert(name.to_owned(), value.get().parse().map_err(malformed)?);
        }
        let result = Value::Json(Json::Object(fields));
        self.responses.push(decode_response(&result).map_err(malformed)?);
        Ok(ClientStep::Done(result))
    }
}

struct FinalRequests<W: Workload> {
    workers: BTreeMap<usize, FinalProgress<W::Response>>,
}

struct FinalProgress<Response> {
    last: Option<Response>,
    responses: u32,
    /// How many attempts have failed since the last response.
    failures: u32,
}

impl<W: Workload> FinalOperations for FinalRequests<W> {
    fn next(
        &mut self,
        worker: usize,
        last: Option<&Event>,
        _rng: &mut StdRng,
    ) -> Option<(Duration, Request)> {
        let progress = self.workers.entry(worker).or_insert(FinalProgress {
            last: None,
            responses: 0,
            failures: 0,
        });
        match last {
            Some(Event { kind: Kind::Ok, value, .. }) => {
                let (last, responses) = (decode_response(value).ok(), progress.responses + 1);
                *progress = FinalProgress { last, responses, failures: 0 };
            }
            Some(_) => progress.failures += 1,
            None => {}
        }
        if progress.responses == MAX_FINAL_REQUESTS || progress.failures == MAX_FINAL_ATTEMPTS {
            return None;
        }
        let request = W::final_request(progress.last.as_ref())?;
        Some((FINAL_BACKOFF * progress.failures, encode_request(&request)))
    }
}
