//! The journal and the history of a run, as plain lists of what happened.

use serde_json::Value as Json;
use workbench::simulation::JudgedRun;
use world::record::history::{Kind, Process, Value};
use world::time::Time;
use world::workload::WorkloadKind;

pub struct Facts {
    pub workload: WorkloadKind,
    pub messages: Vec<Message>,
    pub operations: Vec<Operation>,
    pub sides: Vec<String>,
    pub hits: Vec<Hit>,
}

/// A fault that the nemesis injected into a node: `kill`, `start`, `pause` or `resume`.
pub struct Hit {
    pub node: String,
    pub f: &'static str,
    pub at: Time,
    /// The damage to the node's disk, if any.
    pub disk: Option<String>,
}

#[derive(Debug)]
pub struct Message {
    pub id: u64,
    pub src: String,
    pub dest: String,
    pub sent: Time,
    pub delivered: Option<Time>,
    pub dropped: Option<Time>,
    pub lost: Option<Time>,
    pub missed: Option<Time>,
    pub partition: Option<usize>,
    pub duplicate: bool,
    pub body: Json,
}

pub struct Operation {
    pub node: String,
    pub f: &'static str,
    pub started: Time,
    pub argument: Option<Json>,
    /// The completion time and the result, if it succeeded.
    pub answer: Option<(Time, Answer)>,
    /// The completion time and the error, if it didn't succeed.
    pub failure: Option<(Time, String)>,
    pub is_final: bool,
    /// The indices of its events in the history.
    pub invocation_index: usize,
    pub over: Option<usize>,
}

pub enum Answer {
    One(Option<Json>),
    Set(Vec<String>),
}

/// An operation with its request and reply messages.
pub struct Call<'a> {
    pub operation: &'a Operation,
    pub request: &'a Message,
    pub reply: Option<&'a Message>,
}

impl<'a> Call<'a> {
    /// The body of the reply, if the operation succeeded.
    pub fn result(&self) -> Option<&'a Json> {
        self.operation.answer.as_ref().and(self.reply).map(|reply| &reply.body)
    }

    /// Whether the node rejected the request with a definite error.
    pub fn is_rejected(&self) -> bool {
        self.reply.is_some_and(|reply| matches!(reply.body["code"].as_u64(), Some(11 | 14)))
    }

    /// The completion time, formatted as in an explanation.
    pub fn ended(&self) -> String {
        let Operation { answer, failure, .. } = self.operation;
        let ended = answer.as_ref().map(|(at, _)| at).or(failure.as_ref().map(|(at, _)| at));
        ended.map(Time::to_string).unwrap_or_default()
    }
}

impl Facts {
    pub fn read(run: &JudgedRun) -> Facts {
        let time = |line: &Json, name: &str| line[name].as_i64().map(Time::from_nanos);
        let text = |line: &Json, name: &str| line[name].as_str().unwrap().to_owned();
        let messages = run.journal.lines().map(|line| {
            let line: Json = serde_json::from_str(line).unwrap();
            Message {
                id: line["id"].as_u64().unwrap(),
                src: text(&line, "src"),
                dest: text(&line, "dest"),
                sent: time(&line, "sent").unwrap(),
                delivered: time(&line, "delivered"),
                dropped: time(&line, "dropped"),
                lost: time(&line, "lost"),
                missed: time(&line, "missed"),
                partition: line["partition"].as_u64().map(|number| number as usize),
                duplicate: line["duplicate"] == true,
                body: line["body"].clone(),
            }
        });
        let json = |value: &Value| match value {
            Value::Json(json) => Some(json.clone()),
            _ => None,
        };
        let operations = run.recording.history.pairs().map(|(operation, invocation, ended)| {
            let ok = ended.filter(|event| event.kind == Kind::Ok);
            let answer = |value: &Value| match value {
                Value::Set(set) => Answer::Set(set.iter().map(|value| value.to_string()).collect()),
                other => Answer::One(json(other)),
            };
            let failure =
                ended.and_then(|event| Some((event.time, event.failure.as_ref()?.in_words())));
            Operation {
                failure,
                is_final: invocation.is_final,
                invocation_index: invocation.index,
                over: ended.map(|event| event.index),
                node: run.info.nodes[operation.node].to_owned(),
                f: invocation.f,
                started: invocation.time,
                argument: json(&invocation.value),
                answer: ok.map(|event| (event.time, answer(&event.value))),
            }
        });
        let sides = run.info.partitions.iter().map(|partition| partition.sides.clone());
        let mut hits = vec![];
        for event in run.recording.history.stored_events() {
            if let (
                Process::Nemesis,
                "kill" | "start" | "pause" | "resume",
                Value::Json(Json::Object(nodes)),
            ) = (event.process, event.f, &event.value)
            {
                hits.extend(nodes.iter().map(|(node, result)| Hit {
                    node: node.clone(),
                    f: event.f,
                    at: event.time,
                    disk: result[1].as_str().map(str::to_owned),
                }));
            }
        }
        Facts {
            workload: run.info.workload.built_in().unwrap(),
            hits,
            messages: messages.collect(),
            operations: operations.collect(),
            sides: sides.collect(),
        }
    }

    /// The operations named `f`, each paired with its request of the same type.
    pub fn calls(&self, f: &'static str) -> Vec<Call<'_>> {
        let requests = self.messages.iter();
        let requests =
            requests.filter(|message| message.src.starts_with('c') && message.body["type"] == f);
        let call =
            |(operation, request)| Call { operation, request, reply: self.reply_to(request) };
        self.of(f).zip(requests).map(call).collect()
    }

    /// The kill of `node` at `time`, which is formatted as in an explanation.
    pub fn kill(&self, node: &str, time: &str) -> Option<&Hit> {
        self.hits
            .iter()
            .find(|hit| hit.f == "kill" && hit.node == node && hit.at.to_string() == time)
    }

    pub fn reply_to(&self, request: &Message) -> Option<&Message> {
        let mut later = self.messages.iter().filter(|message| message.id > request.id);
        later.find(|reply| {
            reply.dest == request.src && reply.body["in_reply_to"] == request.body["msg_id"]
        })
    }

    /// The name of the operation that adds values.
    pub fn adds(&self) -> &'static str {
        if self.of("broadcast").next().is_some() { "broadcast" } else { "add" }
    }

    pub fn of(&self, f: &'static str) -> impl Iterator<Item = &Operation> {
        self.operations.iter().filter(move |operation| operation.f == f)
    }
}
