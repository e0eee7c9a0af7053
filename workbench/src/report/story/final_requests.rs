//! Omits from a story the final requests that a custom workload's checker doesn't cite.
//!
//! Shrinking can't remove final requests, so they could fill most of a smallest run.

use world::record::history::{Event, History};
use world::text::counted;
use world::time::Time;

/// A story shows this many final requests that aren't cited. If there are more, it shows none of them.
const MAX_UNCITED: usize = 3;

pub struct OmittedFinals {
    /// When the final phase starts.
    start: Time,
    /// The periods in which a cited final request was in flight.
    cited: Vec<[Time; 2]>,
    count: usize,
}

impl OmittedFinals {
    /// `failing` has the invocations that are part of the violation. Returns `None` if nothing is omitted.
    pub fn of(history: &History, failing: &[usize]) -> Option<OmittedFinals> {
        let finals = || history.pairs().filter(|(_, invoked, _)| invoked.is_final);
        let end = |completed: Option<&Event>| completed.map_or(Time::MAX, |event| event.time);
        let cited = finals().filter(|(_, invoked, _)| failing.contains(&invoked.index));
        let cited: Vec<_> = cited.map(|(_, invoked, done)| [invoked.time, end(done)]).collect();
        let (start, count) = (finals().next()?.1.time, finals().count() - cited.len());
        let applies = history.judgement().is_some() && !failing.is_empty() && count > MAX_UNCITED;
        applies.then_some(OmittedFinals { start, cited, count })
    }

    /// Whether a message that was sent at `time` can belong to an operation that is shown.
    pub fn keeps_message(&self, time: Time) -> bool {
        time < self.start || self.cited.iter().any(|[from, to]| (from..=to).contains(&&time))
    }

    pub fn remark(&self) -> String {
        format!("and {}, with their messages", counted(self.count, "other final request"))
    }
}
