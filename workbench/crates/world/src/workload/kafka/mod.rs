//! The workload `kafka`: clients append messages to logs, and poll the logs to read the messages back.

mod check;
mod client;
mod consumers;
mod explain;
mod log_history;
mod message;
mod results;

use std::collections::BTreeMap;

pub use self::check::lag::PollLag;
pub use self::check::{KafkaResults, check};
pub(crate) use self::client::send;
use self::consumers::StuckConsumer;
pub(crate) use self::consumers::following_poll;
pub use self::explain::excerpt::LogExcerpt;
pub use self::explain::overwrite::Overwrite;
pub use self::explain::{Answered, BrokenLog, LogAnswer};
use self::log_history::{LogAction, LogHistory};
pub use self::message::LogMessage;
use super::CheckedWorkload;
use super::{Input, ReadOffsets, Session, SessionOptions, Workload, WorkloadResults};
use crate::checker::Verdict;
use crate::edn::Edn;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::record::history::{Event, History, Value};
use crate::record::jepsen;

/// Append-only logs, in which each poll continues where the client's last poll ended.
pub struct Kafka;

impl Workload for Kafka {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn operations(&self) -> &'static [&'static str] {
        &["send", "poll", "assign", "crash"]
    }

    fn flags(&self) -> &'static [&'static str] {
        &["key-count", "max-writes-per-key", "committed-offsets"]
    }

    fn must_succeed(&self, f: &str) -> bool {
        f != "crash"
    }

    fn value_to_edn(&self, event: &Event) -> Edn {
        jepsen::steps(event)
    }

    fn value_in_words(&self, value: &Value) -> String {
        explain::describe::value(value)
    }

    /// Extracts the payload of a body, such as the message in a `send` or the offset in a `send_ok`.
    fn content(&self, body: &Fields) -> Option<JsonValue> {
        let content =
            ["msg", "offset", "msgs", "offsets"].into_iter().find_map(|name| body.get(name))?;
        JsonValue::read(content).ok()
    }

    fn logs(&self) -> Option<ReadOffsets> {
        Some(explain::describe::offsets::read)
    }

    fn has_spread(&self, history: &History) -> bool {
        let operations = LogHistory::read(history).operations;
        let mut origins = BTreeMap::new();
        for operation in &operations {
            if let LogAction::Send { key, offset: Some(offset), .. } = operation.action {
                origins.insert((key, offset), operation.node);
            }
        }
        operations.iter().any(|poll| {
            let is_foreign =
                |key, offset| origins.get(&(key, offset)).is_some_and(|node| *node != poll.node);
            poll.polled()
                .iter()
                .any(|(key, entries)| entries.iter().any(|(offset, _)| is_foreign(*key, *offset)))
        })
    }

    fn session(&self, options: &SessionOptions) -> Box<dyn Session> {
        Box::new(client::LogSession::new(options))
    }

    fn check(&self, input: &Input) -> CheckedWorkload {
        let results = check(input.history, input.nodes, input.strict);
        // A lost message also keeps consumers from reaching the end, and is the better explanation.
        let is_intact = results.verdict() == Verdict::Valid;
        let stuck = StuckConsumer::check(input.history, input.nodes).filter(|_| is_intact);
        CheckedWorkload::new(results).with(stuck)
    }
}
