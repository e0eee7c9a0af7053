//! Finds out what each node would have replied to a read at each moment of a run.
//!
//! The lab simulates every run twice, to check that the server is deterministic. The second simulation also *probes*
//! each node after each of its steps. A probe is a read request that goes straight to the node's handler, so it doesn't
//! appear in the journal of messages. If both simulations produce the same journal, the probes had no effect. Their
//! replies then describe the first simulation too.
//!
//! A probe does have an effect if the handler contacts a service or a leader to answer the read. The second simulation
//! then stops at the first differing message, and a third simulation, without probes, checks determinism.

use std::io::{self, Cursor};
use std::sync::Arc;

use runner::cluster::tasks::{Inspection, Program};
use serde_json::value::{RawValue, to_raw_value};
use world::error::Error;
use world::record::history::{History, Kind};
use world::record::states::{StateKind, Track, UNKNOWN};
use world::workload::AnyWorkload;
use world::workload::contents::{Contents, read_requests};

use super::caveat::{Caveat, compare, repeat};
use crate::options::Options;
use crate::run::FinishedRun;

/// Probes slow a run down, so their total size is limited. The limit is this many bytes plus half the journal's size.
const BASE_BUDGET: usize = 32 * 1024;

#[derive(Default)]
pub(crate) struct SecondRun {
    /// For each node, what a read would have returned over time.
    pub held: Vec<(usize, Track)>,
    pub caveats: Vec<Caveat>,
}

impl SecondRun {
    /// Simulates a run of `program` again. Fails if the simulation cannot start, or stalls.
    pub fn of(program: &Program, options: &Options, run: &FinishedRun) -> Result<SecondRun, Error> {
        let journal = run.journal.read(|journal| io::read_to_string(journal))?;
        let journal: Arc<[u8]> = journal.into_bytes().into();
        let (seed, requests) = (run.info.seed, probes(run));
        if !requests.is_empty() {
            let budget = BASE_BUDGET + journal.len() / 2;
            let probed =
                program.inspected(Inspection::Probe { requests: requests.clone(), budget });
            if let Ok((recording, caveats)) =
                repeat(&probed, options, seed, Cursor::new(journal.clone()))
                && caveats.is_empty()
            {
                let tracks = recording.history.states().iter();
                let held = tracks
                    .filter(|track| track.kind == StateKind::Replies)
                    .map(|track| (track.node, held(options.workload, &requests, &track.changes)));
                return Ok(SecondRun { held: held.collect(), caveats });
            }
        }
        Ok(SecondRun {
            held: vec![],
            caveats: compare(program, options, seed, Cursor::new(journal))?,
        })
    }
}

/// The requests with which to probe a run's nodes. Empty if the servers already expose their state, or if they never
/// answer a read immediately.
fn probes(run: &FinishedRun) -> Vec<Box<RawValue>> {
    let is_shown = run.history.states().iter().any(|track| track.kind == StateKind::Shown);
    if is_shown || reads_wait(&run.history) {
        return vec![];
    }
    let requests = read_requests(run.info.workload, &run.history);
    requests.iter().filter_map(|request| to_raw_value(request).ok()).collect()
}

/// Whether every successful read had to wait for its reply. If so, a probe would get no immediate reply either.
fn reads_wait(history: &History) -> bool {
    let mut waits = history.pairs().filter_map(|(_, invoked, completed)| {
        let completed = completed.filter(|event| event.f == "read" && event.kind == Kind::Ok)?;
        Some(completed.time > invoked.time)
    });
    waits.next() == Some(true) && waits.all(|has_waited| has_waited)
}

/// Derives a node's contents over time from its replies to probes. The contents are unknown while any probe fails.
fn held(workload: AnyWorkload, requests: &[Box<RawValue>], replies: &Track) -> Track {
    let (mut held, mut contents) = (Track::default(), Contents::default());
    for (time, replies) in replies.changes() {
        let replies: Vec<&RawValue> = replies.parse().unwrap_or_default();
        let learned: Option<Vec<String>> = (requests.iter().zip(replies))
            .map(|(request, reply)| contents.learn(workload, request, reply))
            .collect();
        held.set(*time, learned.unwrap_or_default().last().map_or(UNKNOWN, String::as_str));
    }
    held
}
