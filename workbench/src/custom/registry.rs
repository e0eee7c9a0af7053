//! The custom workloads that this process knows, by name.
//!
//! A workload is *defined* if its code is in this program. Some commands don't need the code. For example, `report`
//! just reads stored runs. Such a command gets a *stand-in* instead, which has only a name.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::ValueEnum;
use common::{Mutex, catch_panic};
use rand::rngs::StdRng;
use serde_json::Value as Json;
use world::json::fields::Fields;
use world::json::value::JsonValue;
use world::names::NodeNames;
use world::record::classification::is_refusal;
use world::record::history::{self as record, Value};
use world::record::judgement::{Judgement, Objection, ObjectionKind};
use world::record::serving_probes::{has_judged_probes, without_probes};
use world::time::Time;
use world::workload::custom::in_words;
use world::workload::{
    self as internal, CheckedWorkload, Client, CustomWorkload, FinalOperations, Input, Request,
    Session, SessionOptions, WorkloadKind, WorkloadOptions,
};

use super::bodies::variants_of;
use super::session::CustomSession;
use super::{History, Violation, Workload};

static KNOWN: Mutex<BTreeMap<&str, &KnownWorkload>> = Mutex::new(BTreeMap::new());

/// A custom workload that has been defined or declared.
#[derive(Debug)]
pub struct KnownWorkload {
    name: &'static str,
    code: Option<Code>,
}

#[derive(Debug)]
struct Code {
    of_type: TypeId,
    operations: &'static [&'static str],
    min_failure_time: Duration,
    session: fn(&SessionOptions) -> Box<dyn Session>,
    judge: fn(&record::History, &NodeNames, Option<u64>) -> Option<Objection>,
}

/// Makes `W` available as a value of `--workload`. Panics if its name or its request type is unusable.
pub fn define<W: Workload>() {
    let (name, operations) = (W::NAME, variants_of::<W::Request>());
    assert!(
        is_usable(name),
        "a workload cannot be called `{name}`: use lower-case letters, digits and hyphens, and no built-in name"
    );
    assert!(
        !operations.is_empty(),
        "the Request of `{name}` must be an enum with #[serde(tag = \"type\")]"
    );
    let of_type = TypeId::of::<W>();
    let mut known = KNOWN.lock();
    match known.get(name).and_then(|known| known.code.as_ref()) {
        Some(code) => {
            assert!(code.of_type == of_type, "two workloads are called `{name}`: rename one")
        }
        None => {
            let code = Code {
                of_type,
                operations,
                min_failure_time: W::MIN_FAILURE_TIME,
                session: CustomSession::<W>::boxed,
                judge: judge::<W>,
            };
            known.insert(name, Box::leak(Box::new(KnownWorkload { name, code: Some(code) })));
        }
    }
}

/// Makes `name` available as a value of `--workload`, even if it is not defined. Returns `None` if the name isn't allowed.
pub fn declare(name: &str) -> Option<&'static KnownWorkload> {
    let workload = find(name)?;
    Some(KNOWN.lock().entry(workload.name).or_insert(workload))
}

/// The custom workload called `name`, or else a stand-in for it. Returns `None` if the name isn't allowed.
pub fn find(name: &str) -> Option<&'static KnownWorkload> {
    static STAND_INS: Mutex<BTreeMap<&str, &KnownWorkload>> = Mutex::new(BTreeMap::new());
    if let Some(known) = KNOWN.lock().get(name) {
        return Some(known);
    }
    let name = is_usable(name).then(|| intern(name))?;
    let stand_in = || &*Box::leak(Box::new(KnownWorkload { name, code: None }));
    Some(STAND_INS.lock().entry(name).or_insert_with(stand_in))
}

/// Every workload that has been defined or declared.
pub fn known() -> Vec<&'static KnownWorkload> {
    KNOWN.lock().values().copied().collect()
}

/// The [`Workload::MIN_FAILURE_TIME`] of the workload called `name`. It is zero unless that workload is defined.
pub fn min_failure_time(name: &str) -> Duration {
    let code = KNOWN.lock().get(name).and_then(|known| known.code.as_ref());
    code.map_or(Duration::ZERO, |code| code.min_failure_time)
}

/// Whether a workload may have this name. Runs are saved in `store/NAME`, so names such as `latest` are reserved.
fn is_usable(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.bytes().all(is_plain)
        && !["sweep", "latest", "current"].contains(&name)
        && WorkloadKind::from_str(name, false).is_err()
}

/// Returns a `'static` copy of `name`, because a history stores `&'static str`. Allocates each distinct name only once.
pub fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock();
    let name = names.get(name).copied().unwrap_or_else(|| String::from(name).leak());
    names.insert(name);
    name
}

fn judge<W: Workload>(
    history: &record::History,
    nodes: &NodeNames,
    max_steps: Option<u64>,
) -> Option<Objection> {
    let check = |history: &record::History| {
        let history = History::new(history, nodes, max_steps);
        W::check(&history.expect("the history must have the workload's current types"))
    };
    let check_both = || {
        let result = check(&without_probes(history));
        if is_rejection(&result) || !has_judged_probes(history) {
            return result;
        }
        // The probes can reveal a violation, but don't decide whether the run has tested anything.
        Some(check(history)).filter(is_rejection).unwrap_or(result)
    };
    match catch_panic(check_both) {
        Ok(result) => result.err().map(|violation| violation.0),
        Err(panic) => Some(Objection::new(ObjectionKind::CheckerPanic, format!("it {panic}"))),
    }
}

fn is_rejection(result: &Result<(), Violation>) -> bool {
    result.as_ref().is_err_and(|violation| violation.0.kind != ObjectionKind::Untested)
}

impl KnownWorkload {
    pub fn is_defined(&self) -> bool {
        self.code.is_some()
    }
}

impl internal::Workload for KnownWorkload {
    fn name(&self) -> &'static str {
        self.name
    }

    fn operations(&self) -> &'static [&'static str] {
        self.code.as_ref().map_or(&[], |code| code.operations)
    }

    fn operation(&self, name: &str) -> Option<&'static str> {
        (!self.is_defined() || self.operations().contains(&name)).then(|| intern(name))
    }

    fn flags(&self) -> &'static [&'static str] {
        &["max-search-steps"]
    }

    /// Counts every refusal, because only the user's checker can tell whether a refusal is correct.
    fn correct_errors(&self, history: &record::History) -> BTreeSet<usize> {
        let refusals = history.events().iter().filter(|event| is_refusal(event));
        refusals.map(|event| event.index).collect()
    }

    fn may_elect_leader(&self) -> bool {
        true
    }

    fn value_in_words(&self, value: &Value) -> String {
        in_words(value)
    }

    /// The body without its header fields. If only one field remains, returns just that field's value.
    fn content(&self, body: &Fields) -> Option<JsonValue> {
        let is_header = |name| matches!(name, "type" | "msg_id" | "in_reply_to");
        let fields: BTreeMap<_, _> = body.iter().filter(|(name, _)| !is_header(*name)).collect();
        match fields.len() {
            _ if body.is("type", "error") => None,
            0 | 1 => JsonValue::read(fields.into_values().next()?).ok(),
            _ => JsonValue::read(&serde_json::value::to_raw_value(&fields).ok()?).ok(),
        }
    }

    fn session(&self, options: &SessionOptions) -> Box<dyn Session> {
        self.code
            .as_ref()
            .map_or_else(|| Box::new(StandInSession) as _, |code| (code.session)(options))
    }

    fn check(&self, input: &Input) -> CheckedWorkload {
        CheckedWorkload::new(Judgement::new(
            self.name,
            self.judge(input.history, input.nodes, input.options),
        ))
    }
}

impl CustomWorkload for KnownWorkload {
    fn judge(
        &self,
        history: &record::History,
        nodes: &NodeNames,
        flags: &WorkloadOptions,
    ) -> Option<Objection> {
        (self.code.as_ref()?.judge)(history, nodes, flags.max_search_steps)
    }
}

/// The session of a stand-in workload. It never runs, and it accepts any flag or scenario. The stage's program
/// validates the flags and the scenario later.
struct StandInSession;

impl Session for StandInSession {
    fn next(&mut self, _at: Time, _rng: &mut StdRng) -> Request {
        Request { f: "", value: None }
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        Ok(Request { f: intern(f), value: value.cloned() })
    }

    fn probe(&self, _: &record::History, _number: usize, _turn: usize) -> Option<Request> {
        Some(Request { f: "", value: None })
    }

    fn client(&self) -> Box<dyn Client> {
        WorkloadKind::GSet.session(&SessionOptions::default()).client()
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        WorkloadKind::GSet.session(&SessionOptions::default()).final_operations()
    }
}
