//! The workloads `g-counter` and `pn-counter`: a counter that clients add to and read.

mod check;
mod client;
mod explain;
mod results;

use std::collections::BTreeMap;

pub use self::check::{CounterResults, Range, WrongSum};
pub use self::client::Counter;
pub use self::explain::WrongRead;
use super::CheckedWorkload;
use super::{Input, Session, SessionOptions, Workload};
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::record::history::{Event, History};

impl Workload for Counter {
    fn name(&self) -> &'static str {
        self.name
    }

    fn operations(&self) -> &'static [&'static str] {
        &["add", "read"]
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        JsonValue::read(body.get("delta").or_else(|| body.get("value"))?).ok()
    }

    fn has_spread(&self, history: &History) -> bool {
        let number = |event: &Event| event.value.json()?.parse::<i64>().map(i128::from);
        // The range of the sums that each node could know by itself.
        let mut ranges: BTreeMap<usize, (i128, i128)> = BTreeMap::new();
        for (add, invocation, _) in
            history.pairs().filter(|(_, invocation, _)| invocation.f == "add")
        {
            let delta = number(invocation).unwrap_or(0);
            let (min, max) = ranges.entry(add.node).or_default();
            *min += delta.min(0);
            *max += delta.max(0);
        }
        history.pairs().filter(|(_, invocation, _)| invocation.is_final).any(
            |(read, _, completion)| {
                let (min, max) = ranges.get(&read.node).copied().unwrap_or_default();
                completion.and_then(number).is_some_and(|sum| sum < min || sum > max)
            },
        )
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(self.clone())
    }

    fn check(&self, input: &Input) -> CheckedWorkload {
        CheckedWorkload::new(check::check(input.history, input.nodes))
    }
}
