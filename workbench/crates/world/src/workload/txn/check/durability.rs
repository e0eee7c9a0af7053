//! Finds acknowledged writes that have disappeared, which a model without real-time order allows.
//!
//! Suppose that a client appends 1, 2 and 3 in turn, and then reads `[1, 3]`. This history is serializable, because the
//! append of 2 can be ordered after the read. But whoever crashes a database in a test wants to know about the 2.

use super::transaction::{StepId, Transactions};
use crate::record::history::Kind;
use crate::workload::txn::objects::Objects;

/// An acknowledged write that a later read missed, and that no read has returned since.
pub struct VanishedWrite {
    pub write: StepId,
    pub read: StepId,
    /// Whether a list has continued without the write. Otherwise, the read may only have been stale.
    pub is_lost: bool,
}

/// A read, and how recent its result is.
#[derive(Clone, Copy)]
struct DatedRead {
    read: StepId,
    /// The event by which the result had been written. It is `None` for the initial value.
    written_by: Option<usize>,
}

/// The vanished writes, in order of invocation.
pub fn vanished_writes(transactions: &Transactions, objects: Objects) -> Vec<VanishedWrite> {
    let mut last_seen = vec![None; transactions.known.values.len()];
    let mut reads = vec![vec![]; transactions.known.keys.len()];
    for (read, key, shown) in transactions.reads() {
        let invoked = Some(transactions.all[read.transaction].invoked);
        shown.iter().for_each(|value| last_seen[*value] = invoked);
        let written_by = transactions.writer(read).map(|index| {
            let writer = &transactions.all[index];
            writer.completed.filter(|_| writer.kind == Kind::Ok).unwrap_or(usize::MAX)
        });
        reads[key].push((invoked, DatedRead { read, written_by }));
    }
    // Pair each start with the best evidence from then on: a list's last read, or a register's oldest result.
    for reads in &mut reads {
        for index in (1..reads.len()).rev() {
            let later = reads[index].1;
            if objects == Objects::Lists || later.written_by <= reads[index - 1].1.written_by {
                reads[index - 1].1 = later;
            }
        }
    }
    let vanished = |write: StepId| {
        let (writer, step) =
            (&transactions.all[write.transaction], transactions.micro_operation(write));
        let since = writer.completed.max(last_seen[step.written()?]);
        let reads = &reads[step.key];
        let (_, DatedRead { read, written_by }) =
            *reads.get(reads.partition_point(|(invoked, _)| *invoked <= since))?;
        if objects == Objects::Lists {
            // A reader sees its own appends even on top of a stale snapshot, so they prove nothing.
            let shown = transactions.micro_operation(read).shown()?.iter();
            let mut writers = shown.filter_map(|value| transactions.known.values[*value].writer);
            let last = writers.rfind(|other| *other != read.transaction);
            let is_lost = last.is_some_and(|last| writer.is_before(&transactions.all[last]));
            return Some(VanishedWrite { write, read, is_lost });
        }
        let mut later_steps = writer.steps()[write.step + 1..].iter();
        let is_missed = written_by < Some(writer.invoked)
            && !later_steps.any(|later| later.key == step.key && later.written().is_some());
        is_missed.then_some(VanishedWrite { write, read, is_lost: false })
    };
    let steps = transactions.ok().flat_map(|(transaction, ok)| {
        (0..ok.steps().len()).map(move |step| StepId { transaction, step })
    });
    steps.filter_map(vanished).collect()
}
