//! Generates a custom workload's operations and probes, and creates its clients.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::rc::Rc;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Map, Value as Json};
use world::random;
use world::record::history::History;
use world::time::Time;
use world::workload::{Client, FinalOperations, Request, Session, SessionOptions};

use super::attempts::CustomClient;
use super::bodies::{decode_request, encode_request, variants_of};
use super::final_requests::FinalRequests;
use super::{Random, Workload};

/// A *probe* is a request that checks liveness. Probes are numbered from here, so that their numbers don't collide with
/// the numbers of ordinary requests.
const FIRST_PROBE: u64 = 1_000_000_000;

/// The probes of the serving check are numbered from here, so that they don't collide with the other probes either.
const FIRST_SERVING_PROBE: u64 = FIRST_PROBE + 1_000_000;

/// To find out which kinds of request a workload has, we generate this many sample requests.
const PROBE_CANDIDATES: u64 = 100;

/// The distance between the candidates' numbers. It is prime, because `generate` may choose a kind or a key by a remainder.
const CANDIDATE_STRIDE: u64 = 10_000_019;

pub struct CustomSession<W> {
    generated: u64,
    nodes: Rc<[String]>,
    retries: u32,
    workload: PhantomData<W>,
}

impl<W: Workload> CustomSession<W> {
    pub fn boxed(options: &SessionOptions) -> Box<dyn Session> {
        let nodes = options.nodes.iter().map(str::to_owned).collect();
        Box::new(CustomSession::<W> {
            generated: 0,
            nodes,
            retries: options.retries,
            workload: PhantomData,
        })
    }

    fn generate(&self, number: u64, rng: &mut StdRng) -> Request {
        encode_request(&W::generate(number, &mut Random { rng, nodes: &self.nodes }))
    }

    /// Requests from which to choose a probe. Their numbers are unique if `number` is.
    fn candidates(&self, number: u64, rng: &mut StdRng) -> impl Iterator<Item = Request> {
        let start = rng.random_range(0..PROBE_CANDIDATES);
        let indices = (start..PROBE_CANDIDATES).chain(0..start);
        indices.map(move |index| self.generate(number + index * CANDIDATE_STRIDE, rng))
    }
}

impl<W: Workload> Session for CustomSession<W> {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        self.generated += 1;
        self.generate(self.generated, rng)
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let advice = "as in value = { field = 1 }";
        if value.is_some_and(|value| !value.is_object()) {
            return Err(format!("the value of {f} must be a table of its fields, {advice}"));
        }
        let request = decode_request::<W::Request>(f, value).map_err(|error| {
            format!("the value of {f} is invalid: {error}. Give its fields {advice}")
        })?;
        let mut given = value.and_then(Json::as_object).into_iter().flat_map(Map::keys);
        match given.find(|name| !has_field::<W>(f, value, name)) {
            Some(name) => Err(format!("{f} has no field `{name}`")),
            None => Ok(encode_request(&request)),
        }
    }

    /// Cycles through the workload's kinds of request as `turn` increases.
    fn probe(&self, _main_phase: &History, number: usize, turn: usize) -> Option<Request> {
        let rng = &mut random::generator(number as u64, "probes");
        let candidates = self.candidates(FIRST_PROBE + number as u64, rng);
        let kinds: BTreeMap<_, _> = candidates.map(|request| (request.f, request)).collect();
        kinds.values().cycle().nth(turn).cloned()
    }

    /// The kinds are in the order of their declaration, in which an `acquire` usually precedes its `release`.
    fn probe_of_each_kind(&self, _history: &History, number: usize) -> Vec<Request> {
        let kinds = variants_of::<W::Request>();
        let first = FIRST_SERVING_PROBE + (number * kinds.len()) as u64;
        let rng = &mut random::generator(first, "serving probes");
        let probe = |(number, f): (u64, &&str)| self.candidates(number, rng).find(|it| it.f == *f);
        (first..).zip(kinds).filter_map(probe).collect()
    }

    fn can_judge_probes(&self) -> bool {
        !W::FINAL_REQUESTS_COME_LAST || self.final_operations().is_none()
    }

    fn may_keep_refusing(&self) -> bool {
        W::MAY_KEEP_REFUSING
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(CustomClient::<W>::new(self.nodes.clone(), self.retries))
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        let has_finals = W::final_request(None).is_some() || !W::final_requests().is_empty();
        has_finals.then(|| Box::new(FinalRequests::<W>::new()) as _)
    }
}

/// Whether the valid request `f` with this `value` has a field called `name`. Serde ignores unknown fields, and may omit
/// known ones when it serialises. So put an unusual value into the field, and see whether that makes any difference.
fn has_field<W: Workload>(f: &str, value: Option<&Json>, name: &str) -> bool {
    let encoded =
        |value| decode_request::<W::Request>(f, value).ok().map(|all| encode_request(&all));
    let mut changed = value.cloned().unwrap_or_default();
    changed[name] = serde_json::json!([{ "unusual": name }]);
    encoded(Some(&changed)) != encoded(value)
}
