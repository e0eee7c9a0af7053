//! Detects unreliable simulations: a seed that doesn't reproduce its run, or a node that blocks or outlives the run.

use std::fmt;
use std::io::{self, BufRead, Cursor, Write};
use std::sync::Arc;
use std::time::Duration;

use common::Mutex;
use runner::cluster::tasks::{Inspection, Program};
use runner::system::{IS_TOKIO_SEEDED, is_intercepted};
use runner::virtual_time::tells_sleep_from_waiting;
use world::error::Error;
use world::record::journal::{Journal, JournalLine};
use world::record::recording::Recording;
use world::text::truncate;

use super::{InMemory, simulate, simulate_run};
use crate::options::Options;

/// A reason not to trust the verdict of a simulated run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Caveat {
    /// The same seed produced two different runs. Holds one message from each run, at the point where the runs first
    /// differ. An entry is `None` if that run had no more messages.
    OtherRun([Option<String>; 2]),
    /// Something outside the simulation, probably a thread, still has a reference to a node after the run has ended.
    Thread,
    /// A node blocked the simulation's thread in real time.
    Blocked,
}

/// Blocking for less than this in total is not reported.
const MIN_BLOCKED_TIME: Duration = Duration::from_millis(200);

impl Caveat {
    /// Returns [`Caveat::Blocked`] if a node blocked its thread in most runs. `slept` holds each run's blocked time.
    ///
    /// One blocked run among many is not enough, because the whole process may have been suspended for a while.
    pub fn blocked(slept: &[Duration]) -> Option<Caveat> {
        let blocked = slept.iter().filter(|slept| !slept.is_zero()).count();
        let is_blocked =
            2 * blocked > slept.len() && slept.iter().sum::<Duration>() > MIN_BLOCKED_TIME;
        is_blocked.then_some(Caveat::Blocked)
    }
}

/// Formats the caveat as a warning for the user, on one line.
impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Caveat::OtherRun(messages) => {
                let [once, then] = messages.each_ref().map(|message| match message {
                    Some(message) => message,
                    None => "no message",
                });
                let tokio = match IS_TOKIO_SEEDED {
                    true => "",
                    false => {
                        " Tokio also chooses at random, in a select! without `biased;` and among the tasks that wait on \
                         one watch channel. To seed those choices, set RUSTFLAGS=--cfg=tokio_unstable."
                    }
                };
                let cause = match is_intercepted() {
                    true => {
                        "Clocks, std's hash maps and rand follow the seed. A static in a dependency, a memory address \
                         and a thread's ID don't. Nor do the crates that take their seeds from those, such as fastrand, \
                         and foldhash in hashbrown's maps: pass the library a number from node.random_range."
                    }
                    false => {
                        "The usual causes are the order of a HashMap or HashSet, a clock other than tokio's, a thread, \
                         a static, and random numbers that don't come from node.random_range."
                    }
                };
                write!(
                    f,
                    "This seed gives a different run when it is repeated. The first difference: {once}, and then \
                     {then}. {cause}{tokio}"
                )
            }
            Caveat::Thread => f.write_str(
                "Something still holds a node after the end of the run, probably a thread. A simulation does not wait \
                 for threads, so their messages come too late. Use node.spawn and tokio::time::sleep.",
            ),
            Caveat::Blocked => {
                let unless = if tells_sleep_from_waiting() { "" } else { ", or this machine is very busy" };
                write!(
                    f,
                    "The simulation was mostly idle: a node seems to block its thread, as \
                     std::thread::sleep and std's channels do{unless}. That stops all nodes, while virtual \
                     time stands still. Use tokio::time::sleep and tokio's channels instead."
                )
            }
        }
    }
}

/// Simulates a seed twice, and compares the two runs' journals (their records of all messages).
///
/// Fails if a run cannot be started, or stalls.
pub fn caveats(program: &Program, options: &Options, seed: u64) -> Result<Vec<Caveat>, Error> {
    let written = InMemory::default();
    let journal = Journal::new(written.clone(), &options.for_seed(seed).nodes);
    if let (_, Err(Error::Storm(_) | Error::Runaway(_))) =
        simulate_run(program.clone(), options, seed, journal)?
    {
        // Skip the second run, because reaching a limit takes seconds to simulate.
        return Ok(vec![]);
    }
    compare(program, options, seed, Cursor::new(written.take()))
}

/// Simulates a seed again, and compares the run with the `journal` of the first run. The second run never calls the
/// server's `show` method, so a side effect in `show` can make the runs differ.
///
/// Fails if the run cannot be started, or stalls.
pub fn compare(
    program: &Program,
    options: &Options,
    seed: u64,
    journal: impl BufRead + Send + 'static,
) -> Result<Vec<Caveat>, Error> {
    Ok(repeat(&program.inspected(Inspection::Off), options, seed, journal)?.1)
}

/// Like [`compare`], but keeps the program's [`Inspection`] setting. Also returns the recording of the second run.
pub(crate) fn repeat(
    program: &Program,
    options: &Options,
    seed: u64,
    journal: impl BufRead + Send + 'static,
) -> Result<(Recording, Vec<Caveat>), Error> {
    let in_use = Arc::new(());
    let marked = program.marked(in_use.clone());
    let found = Arc::new(Mutex::new(None));
    let again = ComparedJournal { before: Box::new(journal), line: vec![], found: found.clone() };
    let journal = Journal::new(again, &options.for_seed(seed).nodes);
    // At the first difference, writing to the journal fails, which ends the run early.
    let again = simulate(marked, options, seed, journal, None)?;
    let blocked = Caveat::blocked(&[again.slept]);
    let other_run = found.lock().take().map(Caveat::OtherRun);
    let thread = (Arc::strong_count(&in_use) > 1).then_some(Caveat::Thread);
    Ok((again.recording, blocked.into_iter().chain(thread).chain(other_run).collect()))
}

/// A writer that compares each line of a journal with an earlier journal, and fails at the first difference.
struct ComparedJournal {
    before: Box<dyn BufRead + Send>,
    line: Vec<u8>,
    found: Arc<Mutex<Option<[Option<String>; 2]>>>,
}

impl ComparedJournal {
    /// The next line of the earlier journal, or an empty line after its end.
    fn next_before(&mut self) -> io::Result<Vec<u8>> {
        let mut before = vec![];
        self.before.read_until(b'\n', &mut before)?;
        Ok(before)
    }
}

impl Write for ComparedJournal {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.line.extend_from_slice(bytes);
        if bytes.ends_with(b"\n") {
            let before = self.next_before()?;
            if before != self.line {
                self.found.lock().get_or_insert([describe(&before), describe(&self.line)]);
                return Err(io::Error::other("this run differs"));
            }
            self.line.clear();
        }
        Ok(bytes.len())
    }

    /// Called when the journal is complete. Any remaining line in the earlier journal is a difference.
    fn flush(&mut self) -> io::Result<()> {
        let before = self.next_before()?;
        if !before.is_empty() {
            self.found.lock().get_or_insert([describe(&before), None]);
        }
        Ok(())
    }
}

/// Describes a journal line, if it isn't empty: `n0 -> n1 {"type":"broadcast","message":0}, sent at 0.103 s`.
fn describe(line: &[u8]) -> Option<String> {
    const MAX_BODY: usize = 60;
    let JournalLine { src, dest, sent, body, .. } = serde_json::from_slice(line).ok()?;
    let body = truncate(body.get(), MAX_BODY);
    Some(format!("{src} -> {dest} {body}, sent at {sent}"))
}
