//! Reads the steps and faults of a scenario.

use toml::de::DeTable;

use super::Scenario;
use super::entries::{Entries, array, json, millis, signed, string, time, whole};
use super::text::{Item, Mistake};
use crate::clock::{ClockChange, ClockError};
use crate::endpoint::Endpoint;
use crate::membership::Reconfiguration;
use crate::names::NodeNames;
use crate::network::faults::{MessageFault, MessageFaults, MessagePlace};
use crate::network::hold::Hold;
use crate::plan::generator::Assignment;
use crate::plan::step::{Action, NodeFault, Step, StepKind};
use crate::record::clocks::CLOCK;
use crate::record::holds::HOLD;
use crate::record::membership::RECONFIGURE;
use crate::record::outages::Verb;
use crate::time::Time;
use crate::workload::{Request, Session, SessionOptions, Workload};

/// The top-level keys of a scenario that are read here, rather than converted to command-line flags.
pub const KEYS: [&str; 5] = ["steps", "messages", "time-limit", "final-read", "final-order"];

/// The context in which a scenario is read.
#[derive(Debug, Clone, Copy)]
pub struct Setting<'a> {
    /// The nodes of the run.
    pub nodes: &'a NodeNames,
    /// The options of the workload's clients.
    pub options: &'a SessionOptions,
}

pub fn read(
    file: &DeTable,
    setting: Setting,
    workload: &dyn Workload,
) -> Result<Scenario, Mistake> {
    let session = workload.session(setting.options);
    let mut reader = Reader { setting, workload, session, partitions: 0 };

    let steps = reader.steps(list(file, "steps")?)?;
    let message_faults = reader.message_faults(list(file, "messages")?)?;
    let time_limit = file.get("time-limit").map(time).transpose()?;
    let final_time = file.get("final-read").map(time).transpose()?;
    let final_order = file.get("final-order").map(|item| reader.final_order(item)).transpose()?;

    let scenario =
        Scenario { message_faults, time_limit, final_time, final_order, ..Scenario::new(steps) };
    reader.check_end(file, &scenario)?;
    Ok(scenario)
}

/// The items of the list under `key`. A missing list is empty.
fn list<'a>(file: &'a DeTable<'a>, key: &str) -> Result<&'a [Item<'a>], Mistake> {
    match file.get(key) {
        Some(item) => Ok(array(key, item)?),
        None => Ok(&[]),
    }
}

pub(super) struct Reader<'a> {
    pub setting: Setting<'a>,
    workload: &'a dyn Workload,
    session: Box<dyn Session>,
    pub partitions: usize,
}

impl Reader<'_> {
    /// Parses the list `steps`, which must be in time order.
    fn steps(&mut self, items: &[Item]) -> Result<Vec<Step>, Mistake> {
        let mut steps = vec![];
        let mut previous = Time::ZERO;
        for item in items {
            let mut entries = Entries::of(item, "a step")?;
            let at = time(entries.need("at", "a time in seconds")?)?;
            let actions = self.actions(at, &mut entries)?;
            steps.extend(actions.into_iter().map(|action| Step { at, action }));

            if at < previous {
                let what = format!(
                    "steps must be in time order: this one is at {at}, but the previous one is at {previous}"
                );
                return Err(Mistake::new(item.span(), what));
            }
            previous = at;
        }
        Ok(steps)
    }

    /// Parses one item of `steps`. A clock fault becomes an action for each node, and a hold an action for each link.
    fn actions(&mut self, at: Time, entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        use StepKind::*;
        // Each kind's parser returns no actions if the item doesn't have that kind's key.
        for kind in [Clock, Hold, Reconfiguration, Partition, Operation, Kill, Pause] {
            let actions = match kind {
                Clock => self.clock(entries)?,
                Hold => self.hold(at, entries)?,
                Reconfiguration => self.reconfiguration(entries)?,
                Partition => self.partition_or_heal(entries)?,
                Operation => self.operation(entries)?,
                Kill => self.node_fault([Verb::Kill, Verb::Start], entries)?,
                Pause => self.node_fault([Verb::Pause, Verb::Resume], entries)?,
            };
            if !actions.is_empty() {
                entries.end("at, node, op and value, or at and one of partition, heal, hold, kill, start, pause, resume, clock and reconfigure")?;
                return Ok(actions);
            }
        }
        let others = "or `partition`, `heal`, `hold`, `kill`, `start`, `pause`, `resume`, `clock` or `reconfigure`: what happens";
        Err(entries.missing("op", others))
    }

    /// Parses the list `messages`, in which a message may appear only once.
    fn message_faults(&self, items: &[Item]) -> Result<MessageFaults, Mistake> {
        let mut faults = MessageFaults::default();
        for item in items {
            let (place, fault) = self.fault(item)?;
            if faults.insert(place, fault).is_some() {
                return Err(Mistake::new(item.span(), "this message is listed twice"));
            }
        }
        Ok(faults)
    }

    /// Parses a step such as `partition = "n0 | n1 n2"` or `heal = true`.
    fn partition_or_heal(&mut self, entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        if let Some(sides) = entries.take("partition") {
            let partition = self.partition(sides)?;
            self.partitions += 1;
            return Ok(vec![Action::Partition(partition)]);
        }
        Ok(if entries.truth("heal")? { vec![Action::Heal] } else { vec![] })
    }

    /// Parses a step such as `kill = "n0 n1"`, whose key is one of `verbs`.
    fn node_fault(&self, verbs: [Verb; 2], entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        for verb in verbs {
            if let Some(nodes) = entries.take(verb.name()) {
                let nodes = self.nodes(verb.name(), nodes)?;
                return Ok(vec![Action::Nodes(NodeFault { verb, nodes })]);
            }
        }
        Ok(vec![])
    }

    /// Parses a step such as `clock = "n0 n1", offset = -0.25, drift = 0.01`.
    fn clock(&self, entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        // About thirty years, in seconds.
        const MAX_OFFSET: f64 = 1e9;
        const MAX_DRIFT: f64 = 0.5;
        let Some(nodes) = entries.take(CLOCK) else { return Ok(vec![]) };
        let (nodes, [offset, drift]) =
            (self.nodes(CLOCK, nodes)?, ["offset", "drift"].map(|key| entries.take(key)));
        let missing = entries.missing("offset", "how many seconds the clock is ahead, or `drift`");
        entries.end("at, clock, offset and drift")?;
        if offset.or(drift).is_none() {
            return Err(missing);
        }
        let offset =
            offset.map_or(Ok(0.0), |item| signed("offset", item, MAX_OFFSET, "seconds"))?;
        let drift = drift.map_or(Ok(0.0), |item| {
            signed("drift", item, MAX_DRIFT, "the seconds gained per second")
        })?;
        let error = ClockError::in_seconds(offset, drift);
        Ok(nodes.into_iter().map(|node| Action::Clock(ClockChange { node, error })).collect())
    }

    /// Parses a step such as `hold = "n1 -> n0", sent-before = 1.2, until = 2.5`.
    fn hold(&self, at: Time, entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        let Some(item) = entries.take(HOLD) else { return Ok(vec![]) };
        let links = self.links(HOLD, item)?;
        if links.is_empty() {
            let what = "this hold has no link between two nodes. Write \"n0 -> n1\" for one way, or \
                        \"n0 <-> n1\" for both";
            return Err(Mistake::new(item.span(), what));
        }
        let release = entries.need("until", "the time at which the held messages are released")?;
        let sent_before = entries.take("sent-before");
        entries.end("at, hold, sent-before and until")?;
        let until = time(release)?;
        if until <= at {
            let what = format!("`until` is a time, not a duration: it must be later than {at}");
            return Err(Mistake::new(release.span(), what));
        }
        let cutoff = sent_before.map_or(Ok(until), time)?;
        if let Some(item) = sent_before.filter(|_| cutoff <= at || cutoff > until) {
            let what = format!(
                "`sent-before` is a time during the hold: it must be later than {at}, and at most {until}"
            );
            return Err(Mistake::new(item.span(), what));
        }
        let hold = |link| Action::Hold(Hold::new(link, until).only_sent_before(cutoff));
        Ok(links.into_iter().map(hold).collect())
    }

    /// Parses a step such as `reconfigure = "n1 n2 n3", node = "n1", grace-period = 2`.
    fn reconfiguration(&self, entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        let Some(members) = entries.take(RECONFIGURE) else { return Ok(vec![]) };
        let members = self.nodes(RECONFIGURE, members)?;
        let node = entries.take("node").map_or(Ok(0), |node| self.node(node))?;
        let grace_period =
            entries.take("grace-period").map_or(Ok(Time::ZERO), time)?.since(Time::ZERO);
        entries.end("at, reconfigure, node and grace-period")?;
        Ok(vec![Action::Reconfigure(Reconfiguration { members, node, grace_period })])
    }

    /// Parses a step such as `node = "n0", op = "broadcast", value = 3`.
    fn operation(&mut self, entries: &mut Entries) -> Result<Vec<Action>, Mistake> {
        let Some(op) = entries.take("op") else { return Ok(vec![]) };
        let assignment = match (entries.take("node"), entries.take("worker")) {
            (Some(node), None) => Assignment::Node(self.node(node)?),
            (None, Some(worker)) => Assignment::Turn(self.worker(worker)?),
            (Some(_), Some(worker)) => {
                return Err(Mistake::new(worker.span(), "specify `node` or `worker`, not both"));
            }
            (None, None) => {
                return Err(entries.missing("node", "the node that receives the request"));
            }
        };
        let value = entries.take("value").map(json).transpose()?;
        let name = string("op", op)?;
        let workload = self.workload;
        let Some(f) = workload.operation(name) else {
            let there_are = workload.operations().join(", ");
            let what =
                format!("{} has no operation {name}. Choose from: {there_are}", workload.name());
            return Err(Mistake::new(op.span(), what));
        };
        match self.session.request(f, value.as_ref()) {
            Ok(Request { f, value }) => Ok(vec![Action::Operation { assignment, f, value }]),
            Err(what) => Err(Mistake::new(entries.span(), what)),
        }
    }

    fn worker(&self, item: &Item) -> Result<usize, Mistake> {
        let workers = self.setting.options.workers;
        let worker = whole("worker", item)?;
        if worker < workers as u64 {
            return Ok(worker as usize);
        }
        let what =
            format!("there is no worker {worker}: workers are numbered 0 to {}", workers - 1);
        Err(Mistake::new(item.span(), what))
    }

    fn final_order(&self, item: &Item) -> Result<Vec<usize>, Mistake> {
        let order = array("final-order", item)?.iter().map(|worker| self.worker(worker));
        let order = order.collect::<Result<Vec<usize>, _>>()?;
        let mut all = order.clone();
        all.sort();
        if all.iter().copied().eq(0..self.setting.options.workers) {
            return Ok(order);
        }
        let last = self.setting.options.workers - 1;
        let what = format!("`final-order` must list each worker from 0 to {last} exactly once");
        Err(Mistake::new(item.span(), what))
    }

    fn node(&self, item: &Item) -> Result<usize, Mistake> {
        self.node_named(string("node", item)?, item)
    }

    /// Parses an entry of `messages`.
    fn fault(&self, item: &Item) -> Result<(MessagePlace, MessageFault), Mistake> {
        let mut entries = Entries::of(item, "a message")?;
        let src = self.server(entries.need("from", "the sender")?)?;
        let dest = self.server(entries.need("to", "the receiver")?)?;
        let meaning = "1 for the first message on this link, 2 for the second";
        let nth = entries.need("nth", meaning)?;
        let place = MessagePlace { src, dest, nth: whole("nth", nth)? };
        if place.nth == 0 {
            return Err(Mistake::new(nth.span(), "messages are counted from 1"));
        }
        let [is_lost, is_duplicated] = [entries.truth("lost")?, entries.truth("duplicated")?];
        let latency = entries.take("latency").map(millis).transpose()?;
        let duplicate_latency = entries.take("duplicate-latency").map(millis).transpose()?;
        entries.end("from, to, nth, and lost, duplicated, latency or duplicate-latency")?;
        if duplicate_latency.is_some() && !is_duplicated {
            let what =
                "`duplicate-latency` delays the second copy of a message: add `duplicated = true`";
            return Err(Mistake::new(item.span(), what));
        }
        if is_lost && (is_duplicated || latency.is_some()) {
            let what = "a lost message cannot be duplicated or delayed: keep only `lost`";
            return Err(Mistake::new(item.span(), what));
        }
        if !is_lost && !is_duplicated && latency.is_none() {
            let what = "specify what happens to this message: `lost = true`, `duplicated = true`, or \
                        `latency = 250` in milliseconds";
            return Err(Mistake::new(item.span(), what));
        }
        Ok((place, MessageFault { is_lost, is_duplicated, latency, duplicate_latency }))
    }

    fn server(&self, item: &Item) -> Result<Endpoint, Mistake> {
        let name = string("from and to", item)?;
        match self.setting.nodes.endpoint(name) {
            Some(Endpoint::Client(_)) => {
                let what = "as in Maelstrom, messages to and from clients are never lost, delayed or \
                            duplicated";
                Err(Mistake::new(item.span(), what))
            }
            Some(server) => Ok(server),
            None => self.node_named(name, item).map(Endpoint::Node),
        }
    }

    fn check_end(&self, file: &DeTable, scenario: &Scenario) -> Result<(), Mistake> {
        let end = scenario.end();
        if let Some(item) = file.get("time-limit")
            && let Some(last) =
                scenario.steps.last().map(|step| step.at).filter(|last| *last >= end)
        {
            let what = format!("the last step is at {last}, so it would never happen");
            return Err(Mistake::new(item.span(), what));
        }
        let Some(item) = file.get("final-read").or(file.get("final-order")) else { return Ok(()) };
        if self.session.final_operations().is_none() {
            let what = format!("{} has no final read: remove this key", self.workload.name());
            return Err(Mistake::new(item.span(), what));
        }
        if scenario.final_time.is_some_and(|time| time < end) {
            let what =
                format!("the main phase lasts until {end}, and the final read must come after it");
            return Err(Mistake::new(item.span(), what));
        }
        Ok(())
    }
}
