//! What the clients of a crash test do.

use std::iter::repeat_n;
use std::time::Duration;

/// A key that needs escaping, and outgrows a small buffer or a length of one byte once it is part of a record.
macro_rules! long_key {
    ($last:literal) => {
        concat!(
            "a long key with spaces,\na newline and an é ",
            "................................................................",
            "................................................................",
            "................................................................",
            $last
        )
    };
}

const SHORT: &str = "7";
const LONG: &str = long_key!("7");
/// A flipped bit turns a key into its twin, so clients notice a message that has moved to another key.
const SHORT_TWIN: &str = "6";
const LONG_TWIN: &str = long_key!("6");
const EMPTY: &str = "";

/// The keys that clients always ask for, even before their first message.
pub const KEYS: [&str; 5] = [SHORT, SHORT_TWIN, LONG, LONG_TWIN, EMPTY];

#[derive(Clone)]
pub enum Request {
    /// Sends a new message to this key.
    Send(String),
    /// Commits the highest offsets that clients have seen for these keys.
    Commit(&'static [&'static str]),
    /// Commits the first offset of this key again, as a slow consumer would.
    Rewind(&'static str),
    /// Asks for the messages that no client has seen yet.
    Poll,
    /// Asks for all committed offsets.
    List,
}

pub enum Step {
    /// The node starts. If it is running, its process is killed first.
    Start,
    /// Groups of requests, which arrive 1 ms apart. The step ends when all have their replies.
    Requests(Vec<Vec<Request>>),
    Wait(Duration),
    /// A client reads the whole state, which must have everything that clients have seen.
    ReadEverything,
}

impl Step {
    pub fn at_once(requests: impl IntoIterator<Item = Request>) -> Step {
        Step::Requests(vec![requests.into_iter().collect()])
    }
}

/// The later a phase, the more expensive is a restart, and the fewer crashes are tried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Each kind of record, from the very first start on.
    Opening,
    /// Requests that overlap, as group commit needs them.
    Busy,
    /// More than a megabyte of records, so that a node compacts its log if it ever does.
    Long,
}

pub fn steps() -> Vec<(Phase, Step)> {
    let phases = [(Phase::Opening, opening()), (Phase::Busy, busy()), (Phase::Long, long())];
    let label =
        |(phase, steps): (Phase, Vec<Step>)| steps.into_iter().map(move |step| (phase, step));
    phases.into_iter().flat_map(label).collect()
}

fn send(key: &str) -> Request {
    Request::Send(key.to_owned())
}

fn opening() -> Vec<Step> {
    vec![
        Step::Start,
        Step::at_once([send(SHORT)]),
        Step::at_once([Request::Commit(&[SHORT])]),
        Step::at_once([send(SHORT), send(SHORT), send(SHORT_TWIN), Request::Poll]),
        Step::Start,
        Step::at_once([Request::Commit(&[SHORT, SHORT_TWIN]), Request::List]),
        Step::at_once([send(LONG)]),
    ]
}

fn busy() -> Vec<Step> {
    let reads = [Request::Poll, Request::List];
    let and_reads = |changes: &[Request]| [&reads[..], changes, &reads].concat();
    // Each send arrives at another moment of a group commit, while other clients keep reading.
    let sends = repeat_n(and_reads(&[send(SHORT)]), 25);
    // The second commit changes nothing, but its reply must wait for the first one's sync.
    let commit = [and_reads(&[Request::Commit(&[SHORT]), Request::Commit(&[SHORT])])]
        .into_iter()
        .chain(repeat_n(reads.to_vec(), 25));
    vec![
        // A record with nothing in it must not look like the end of the log.
        Step::at_once([Request::Commit(&[]), send(EMPTY)]),
        Step::at_once([send(LONG_TWIN), send(SHORT_TWIN)]),
        Step::at_once([Request::Commit(&KEYS)]),
        // Replay must choose the same commit as the running node. This key never changes again.
        Step::at_once([Request::Rewind(SHORT_TWIN)]),
        Step::ReadEverything,
        Step::Requests(sends.collect()),
        Step::Requests(commit.collect()),
        // More than fit into a batch of 64 records, or even of 128.
        Step::at_once(repeat_n(send(SHORT), 130)),
        Step::Start,
    ]
}

fn long() -> Vec<Step> {
    let mostly_commits =
        |_| Step::at_once([send(SHORT), Request::Commit(&[SHORT, LONG, LONG_TWIN])]);
    // Time passes between these sends, so they can overlap with a compaction in the background.
    let sends = |_| Step::Requests(vec![vec![send(LONG)]; 10]);
    let mut steps: Vec<Step> = (0..1_100).map(mostly_commits).collect();
    steps.extend((0..400).map(sends));
    // A node may compact on a timer, or when it starts. Its next compaction then builds on what it has recovered.
    steps.extend([Step::Wait(Duration::from_secs(61)), Step::Start, Step::ReadEverything]);
    // One byte can hold neither the number of these keys nor their length. A snapshot of them outgrows two bytes.
    steps.push(Step::at_once((0..260).map(|key| Request::Send(format!("{key:0270}")))));
    steps.extend((0..60).map(sends));
    steps.extend([Step::Start, Step::ReadEverything]);
    steps
}
