//! Generates random transactions in the same way as Maelstrom's library Elle, and validates the replies.

mod final_reads;
mod probe;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::value::RawValue;
use serde_json::{Value as Json, json};

use self::final_reads::FinalReads;
use self::probe::{data_bytes, probe, read_probe};
use super::objects::Objects;
use crate::excerpt::excerpt;
use crate::json::fields::{Fields, raw};
use crate::json::value::{JsonValue, Text, json_written_as};
use crate::record::history::{History, Value};
use crate::time::Time;
use crate::workload::client::{Exchange, fields, read_as, unreadable};
use crate::workload::session::is_made_read_only;
use crate::workload::{
    Client, FinalOperations, MalformedReply, Request, Session, SessionOptions, WorkloadOptions,
};

/// Generates random transactions over a pool of keys. No value is written to the same key twice. When a key has had
/// `--max-writes-per-key` writes, a new key replaces it in the pool.
#[derive(Debug)]
pub struct TransactionSession {
    objects: Objects,
    nodes: usize,
    options: WorkloadOptions,
    /// The keys in use. Each key is twice as likely to be chosen as the key before it.
    pool: Vec<usize>,
    /// How many writes each key has had, indexed by key.
    writes: Vec<u32>,
}

impl TransactionSession {
    pub fn new(objects: Objects, options: &SessionOptions) -> TransactionSession {
        let nodes = options.nodes.count();
        let options = options.flags.clone();
        let keys = options.key_count() as usize;
        let (pool, writes) = ((0..keys).collect(), vec![0; keys]);
        TransactionSession { objects, nodes, options, pool, writes }
    }

    fn micro_operation(&mut self, is_read_only: bool, rng: &mut StdRng) -> Json {
        loop {
            let is_read = is_read_only || rng.random_bool(0.5);
            let index = std::iter::repeat_with(|| rng.random_bool(0.5)).position(|is_here| is_here);
            // Count from the end of the pool: 0 is the last key. If the index is out of range, choose again.
            let Some(index) = index.and_then(|index| self.pool.len().checked_sub(index + 1)) else {
                continue;
            };
            let key = self.pool[index];
            if is_read {
                return json!(["r", key, null]);
            }
            if self.writes[key] < self.options.max_writes_per_key() {
                self.writes[key] += 1;
                return json!([self.objects.write(), key, self.writes[key]]);
            }
            self.pool[index] = self.writes.len();
            self.writes.push(0);
        }
    }
}

impl Session for TransactionSession {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        let (min, max) = (self.options.min_txn_length(), self.options.max_txn_length());
        let length = rng.random_range(min.min(max)..=max);
        let is_read_only = is_made_read_only(self.options.read_fraction, rng);
        let transaction = (0..length).map(|_| self.micro_operation(is_read_only, rng)).collect();
        Request { f: "txn", value: Some(transaction) }
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let write = self.objects.write();
        let parse_step = |step: &Json| match step.as_array()?.as_slice() {
            [f, key] if f == "r" => key.is_i64().then(|| json!([f, key, null])),
            [f, key, value] if f == "r" => (key.is_i64() && value.is_null()).then(|| step.clone()),
            [f, key, value] if f == write => (key.is_i64() && value.is_i64()).then(|| step.clone()),
            _ => None,
        };
        let steps = value.and_then(Json::as_array);
        let transaction =
            steps.and_then(|steps| steps.iter().map(parse_step).collect::<Option<Json>>());
        match transaction {
            Some(transaction) => Ok(Request { f: "txn", value: Some(transaction) }),
            None => Err(format!(
                "{f} takes a value: a list of reads and writes, such as [[\"r\", 1], [\"{write}\", 2, 5]]"
            )),
        }
    }

    /// Returns candidates for shrinking: each step by itself, and the transaction with one step removed.
    fn smaller(&self, request: &Request) -> Vec<Json> {
        let steps = request.value.as_ref().and_then(Json::as_array).map_or(&[][..], Vec::as_slice);
        let alone = steps.iter().map(|step| json!([step])).filter(|_| steps.len() > 1);
        let without = (0..steps.len()).filter(|_| steps.len() > 2);
        let without = without.map(|index| [&steps[..index], &steps[index + 1..]].concat().into());
        alone.chain(without).collect()
    }

    fn probe(&self, main_phase: &History, number: usize, _turn: usize) -> Option<Request> {
        matches!(self.objects, Objects::Lists).then(|| probe(main_phase, number))
    }

    /// On registers, the probe writes a value far above those of planned writes.
    fn probe_of_each_kind(&self, history: &History, number: usize) -> Vec<Request> {
        let steps = serde_json::json!([["r", 0, null], ["w", 0, 1_000_000_000 + number]]);
        vec![match self.objects {
            Objects::Lists => probe(history, 0),
            Objects::Registers => Request { f: "txn", value: Some(steps) },
        }]
    }

    fn can_judge_probes(&self) -> bool {
        true
    }

    fn read_probe(&self, history: &History) -> Option<Request> {
        matches!(self.objects, Objects::Lists).then(|| read_probe(history))
    }

    fn data_bytes(&self, history: &History) -> u64 {
        data_bytes(history)
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(self.objects)
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        let length = self.options.max_txn_length() as usize;
        let reads = || Box::new(FinalReads::new(self.nodes, length)) as Box<dyn FinalOperations>;
        self.options.final_reads.then(reads)
    }
}

/// Sends a transaction, and validates the shape of the reply.
impl Exchange for Objects {
    fn body(&self, request: &Request) -> Json {
        json!({"type": "txn", "txn": request.value})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, MalformedReply> {
        let [transaction] = fields(reply, "txn_ok", ["txn"])?;
        let write = self.write();
        let fits =
            |f: &str, is_list| f == write || (f == "r" && (is_list || *self != Objects::Lists));
        let is_step = |step: &Json| match step.as_array().map(Vec::as_slice) {
            Some([Json::String(f), _, value]) => fits(f, value.is_null() || value.is_array()),
            _ => false,
        };
        // Fast path for well-formed replies. The rest of this function handles unusual ones and reports errors.
        if let Some(Json::Array(steps)) = json_written_as(transaction)
            && steps.iter().all(is_step)
        {
            return Ok(Value::Json(Json::Array(steps)));
        }
        let should =
            format!("\"txn\" should be an array like [[\"r\", 1, null], [\"{write}\", 2, 5]]");
        let steps: Vec<(Text, &RawValue, &RawValue)> = read_as(transaction, should.as_str())?;
        for (Text(f), _, value) in &steps {
            let is_list = value.get() == "null" || value.get().starts_with('[');
            if !fits(f, is_list) {
                let value = excerpt(value.get());
                let found = format!(", and has [\"{}\", …, {value}]", excerpt(&**f));
                return Err(MalformedReply::new(should, found));
            }
        }
        let text = JsonValue::read(raw(transaction)).map_err(|error| unreadable("txn", &error))?;
        // Store the parsed JSON, unless parsing rounded a number. In that case, store the text that the node sent.
        let json: Json = serde_json::from_str(transaction).unwrap_or_default();
        Ok(if JsonValue::of(&json) == text { Value::Json(json) } else { Value::from(text) })
    }
}
