//! Checks that nodes return each other's writes. Maelstrom doesn't check this, so it accepts a node that never
//! replicates, and even a node that echoes every request unchanged.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::anomaly::Anomaly;
use super::evidence::Evidence;
use super::reads::unwritten;
use super::transaction::{Access, KeyId, MicroOperation, StepId, Transaction, Transactions};
use crate::record::faults::InjectedFault;
use crate::record::history::{History, Kind};
use crate::record::holds::{HeldLink, held_links};
use crate::record::nemesis::Fact;
use crate::record::outages::{Outage, outages};
use crate::record::serving_probes::first_probe;
use crate::time::Time;
use crate::workload::txn::objects::Objects;

/// How long we assume that replication takes on a healthy network, if `--max-staleness` isn't given.
/// This default is used only to compute `Replication::never_shown`. It never makes a stale read an anomaly.
const MAX_STALENESS: Duration = Duration::from_secs(1);

/// We need this many non-null reads on a healthy network to conclude that a node never sees another node's writes.
const MIN_READS: usize = 100;

/// The results of the replication check.
#[derive(Debug, Default)]
pub struct Replication {
    /// The anomalies found, grouped by kind.
    pub anomalies: Vec<(Anomaly, Vec<Evidence>)>,
    /// The longest replication lag seen. A node lags if it returns null for a key that has been written.
    /// See [`Evidence::Missing`] for when the lag starts.
    pub staleness: Duration,
    /// Pairs of nodes `(writer, reader)` in which the reader returned many values, but none from the writer.
    pub never_shown: Vec<(usize, usize)>,
}

/// Checks that replies match their requests, and that reads return only values that clients wrote.
/// If `max_staleness` is given, it limits how long a node may return null after a write. See [`Evidence::Missing`].
pub fn check(
    history: &History,
    transactions: &Transactions,
    objects: Objects,
    max_staleness: Option<Duration>,
) -> Replication {
    let shown = shown_pairs(transactions);
    let reads = Reads::find(history, transactions, max_staleness.unwrap_or(MAX_STALENESS));
    let never_shown = never_shown(&writing_nodes(history, transactions), &reads, &shown);

    let mut missing_writes = vec![];
    if let Some(max_staleness) = max_staleness {
        for &NullRead { read, writer, since, lag } in &reads.missing {
            if lag > max_staleness {
                missing_writes.push(Evidence::Missing { read, writer, since });
            }
        }
        for &(writer, reader) in &never_shown {
            missing_writes.push(Evidence::NeverShown { writer, reader });
        }
        missing_writes.extend(own_writes_missed(transactions, objects));
    }

    let altered = transactions.ok().filter(|(_, ok)| is_altered(ok));
    Replication {
        anomalies: vec![
            (Anomaly::AlteredReply, altered.map(|(index, _)| Evidence::Altered(index)).collect()),
            (Anomaly::UnwrittenValue, unwritten(transactions)),
            (Anomaly::MissingWrite, missing_writes),
        ],
        staleness: reads.missing.iter().map(|read| read.lag).max().unwrap_or_default(),
        never_shown,
    }
}

/// Pairs of nodes `(writer, reader)` in which the reader returned a value that was written at the writer.
fn shown_pairs(transactions: &Transactions) -> BTreeSet<(usize, usize)> {
    let known = &transactions.known;
    let mut pairs = BTreeSet::new();
    for (read, _, values) in transactions.reads() {
        let reader = transactions.all[read.transaction].node;
        for &value in values.iter().filter(|value| !known.is_initial(**value)) {
            if let Some(writer) = known.values[value].writer {
                pairs.insert((transactions.all[writer].node, reader));
            }
        }
    }
    pairs
}

/// The nodes that acknowledged a write which other nodes had the chance to return.
fn writing_nodes(history: &History, transactions: &Transactions) -> BTreeSet<usize> {
    // Nobody reads what the serving check writes, because its probes come last.
    let first_probe = first_probe(history).and_then(|first| history.operations().get(first));
    let mut nodes = BTreeSet::new();
    for (_, ok) in transactions.ok() {
        let has_write = ok.requested.iter().any(|step| matches!(step.access, Access::Write(_)));
        if has_write && first_probe.is_none_or(|probe| ok.invoked < probe.invoked) {
            nodes.insert(ok.node);
        }
    }
    nodes
}

/// The pairs of nodes `(writer, reader)` in which the reader returned many values, but none from the writer.
fn never_shown(
    writers: &BTreeSet<usize>,
    reads: &Reads,
    shown: &BTreeSet<(usize, usize)>,
) -> Vec<(usize, usize)> {
    let mut pairs = vec![];
    for (&reader, &settled_reads) in &reads.settled {
        if settled_reads < MIN_READS {
            continue;
        }
        for &writer in writers {
            if writer != reader && !shown.contains(&(writer, reader)) {
                pairs.push((writer, reader));
            }
        }
    }
    pairs
}

/// Finds reads that follow their own transaction's write to the key, but don't return that write. Weak models let
/// another transaction's write come between the two. A server that executes each transaction in order never does.
fn own_writes_missed(transactions: &Transactions, objects: Objects) -> Vec<Evidence> {
    let known = &transactions.known;
    let mut missed = vec![];
    for (read, key, shown) in transactions.reads() {
        let earlier_steps = &transactions.all[read.transaction].steps()[..read.step];
        let steps_on_key = earlier_steps.iter().filter(|step| step.key == key);
        let Some(written) = steps_on_key.filter_map(MicroOperation::written).next_back() else {
            continue;
        };
        if !known.is_initial(written) && known.version(key, shown) != written {
            let is_end = objects == Objects::Lists;
            missed.push(Evidence::Unexpected { read, expected: vec![written], is_end });
        }
    }
    missed
}

/// Whether the keys or writes in a reply differ from its request.
pub fn is_altered(ok: &Transaction) -> bool {
    first_mismatch(&ok.requested, ok.steps()).is_some()
}

/// The index of the first step at which the reply differs from the request, or `None` if they match.
pub fn first_mismatch(requested: &[MicroOperation], replied: &[MicroOperation]) -> Option<usize> {
    let fits = |(requested, replied): (&MicroOperation, &MicroOperation)| {
        requested.key == replied.key && requested.written() == replied.written()
    };
    let matching = requested.iter().zip(replied).take_while(|pair| fits(*pair)).count();
    (matching < requested.len().max(replied.len())).then_some(matching)
}

/// A summary of the reads in a history. A read is included only if it is its transaction's first access to the key.
#[derive(Default)]
struct Reads {
    missing: Vec<NullRead>,
    /// For each node, the number of reads that returned a non-null value. A read counts only if the network had been
    /// healthy for longer than `max_staleness`.
    settled: BTreeMap<usize, usize>,
}

/// A read that returned null after an acknowledged write. See [`Evidence::Missing`].
struct NullRead {
    read: StepId,
    /// The transaction that had written the key.
    writer: usize,
    /// When the reading node could first have known of the write.
    since: Time,
    /// The time from `since` to the start of the read.
    lag: Duration,
}

impl Reads {
    /// Goes through the history in order, and compares each read with the writes that were acknowledged before it.
    fn find(history: &History, transactions: &Transactions, max_staleness: Duration) -> Reads {
        let mut scan = ReadScan {
            transactions,
            max_staleness,
            health: ClusterHealth::new(history),
            first_writes: vec![BTreeMap::new(); transactions.known.keys.len()],
            reads: Reads::default(),
        };
        let mut facts = history.facts().iter().peekable();
        for (event, transaction) in
            history.events().iter().zip(transaction_of_each_event(history, transactions))
        {
            if let Some(fact) = facts.next_if(|fact| fact.index == event.index) {
                scan.health.update(fact.time, &fact.value);
            }
            match (transaction, event.kind) {
                (Some(transaction), Kind::Invoke) => scan.note_reads(transaction, event.time),
                (Some(transaction), Kind::Ok) => scan.note_writes(transaction, event.time),
                _ => {}
            }
        }
        scan.reads
    }
}

/// For each event, the successful transaction that it starts or completes. Final reads are checked separately.
fn transaction_of_each_event(history: &History, transactions: &Transactions) -> Vec<Option<usize>> {
    let mut by_event = vec![None; history.events().len()];
    for (index, ok) in transactions.ok().filter(|(_, ok)| !ok.is_final) {
        by_event[ok.invoked] = Some(index);
        if let Some(completed) = ok.completed {
            by_event[completed] = Some(index);
        }
    }
    by_event
}

/// The state of [`Reads::find`] at one point of the history.
struct ReadScan<'a> {
    transactions: &'a Transactions,
    max_staleness: Duration,
    health: ClusterHealth,
    /// For each key and node, the first acknowledged write: its time and its transaction.
    first_writes: Vec<BTreeMap<usize, (Time, usize)>>,
    reads: Reads,
}

impl ReadScan<'_> {
    fn note_writes(&mut self, transaction: usize, acknowledged: Time) {
        let ok = &self.transactions.all[transaction];
        for step in ok.steps() {
            if let Access::Write(_) = step.access {
                self.first_writes[step.key].entry(ok.node).or_insert((acknowledged, transaction));
            }
        }
    }

    fn note_reads(&mut self, transaction: usize, invoked: Time) {
        let known = &self.transactions.known;
        let ok = &self.transactions.all[transaction];
        let mut accessed_keys = BTreeSet::new();
        for (step, MicroOperation { key, access }) in ok.steps().iter().enumerate() {
            let is_first_access = accessed_keys.insert(*key);
            let Access::Read(shown) = access else { continue };
            if !is_first_access {
                continue;
            }

            let is_null = known.is_initial(known.version(*key, shown));
            if is_null {
                if let Some((since, writer)) = self.first_knowable_write(*key, ok.node) {
                    let read = StepId { transaction, step };
                    self.reads.missing.push(NullRead {
                        read,
                        writer,
                        since,
                        lag: invoked.since(since),
                    });
                }
            } else if self.health.is_whole && invoked.since(self.health.healed) > self.max_staleness
            {
                *self.reads.settled.entry(ok.node).or_default() += 1;
            }
        }
    }

    /// When `reader` could first have known of a write to `key`, and the transaction of that write. A node knows its
    /// own writes at once. Other nodes' writes count only while the cluster is whole, and only from when it healed.
    fn first_knowable_write(&self, key: KeyId, reader: usize) -> Option<(Time, usize)> {
        let knowable =
            self.first_writes[key].iter().filter_map(|(&node, &(acknowledged, writer))| {
                if node == reader {
                    Some((acknowledged, writer))
                } else if self.health.is_whole {
                    Some((acknowledged.max(self.health.healed), writer))
                } else {
                    None
                }
            });
        knowable.min()
    }
}

/// Follows the faults that can delay replication.
struct ClusterHealth {
    outages: Vec<Outage>,
    holds: Vec<HeldLink>,
    is_partitioned: bool,
    /// Whether there is no partition, and no node is killed or paused.
    is_whole: bool,
    /// When the latest fault started or ended. If links are held beyond that time, when the last of them is released.
    healed: Time,
}

impl ClusterHealth {
    fn new(history: &History) -> ClusterHealth {
        ClusterHealth {
            outages: outages(history),
            holds: held_links(history),
            is_partitioned: false,
            is_whole: true,
            healed: Time::ZERO,
        }
    }

    /// Takes the next fault or measurement into account.
    fn update(&mut self, time: Time, fact: &Fact) {
        match fact {
            Fact::Fault(InjectedFault::Partition { .. }) => self.is_partitioned = true,
            Fact::Fault(InjectedFault::Heal) => self.is_partitioned = false,
            // A wrong clock doesn't delay replication.
            Fact::Fault(InjectedFault::Clock { .. }) => return,
            _ => {}
        }
        self.is_whole = !self.is_partitioned && !self.is_any_node_out(time);

        let started_holds = self.holds.iter().filter(|hold| hold.at <= time);
        self.healed = started_holds.map(|hold| hold.until).fold(time, Time::max);
    }

    /// Whether the cluster is waiting for a node. The remaining members must replicate without a destroyed node.
    fn is_any_node_out(&self, time: Time) -> bool {
        self.outages.iter().any(|outage| {
            outage.from <= time
                && outage.awaited_until(&self.outages).is_none_or(|until| time < until)
        })
    }
}
