//! A Kafka-style log on a write-ahead log, with each twist at the place where it differs.

use std::collections::BTreeMap;
use std::process;
use std::sync::Arc;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use stage_kafka_5a::{Request, Response};
use tokio::sync::{Notify, oneshot};

use super::Twist::{self, *};
use super::format::{Record, decode, encode};
use crate::design::{Twists, pause};

/// With [`Compacts`], fewer bytes of records than this are never compacted.
const MIN_COMPACTED_BYTES: usize = 2_000;

const HEADER: &[u8] = b"log, version 1\n";
const CLOSED: &[u8] = b"closed\n";

pub struct Server {
    node: Node,
    twists: Twists<Twist>,
    state: Mutex<State>,
    /// How many more bytes, or with [`CompactsByCount`] records, may be appended before the next compaction.
    room: Mutex<usize>,
    /// The requests that wait for the next group commit.
    group: Mutex<Vec<oneshot::Sender<()>>>,
    has_group: Notify,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct State {
    logs: BTreeMap<String, Vec<u64>>,
    committed: BTreeMap<String, usize>,
}

impl State {
    fn apply(&mut self, Record { is_commit, key, number }: Record) {
        if is_commit {
            self.committed.insert(key, number as usize);
        } else {
            self.logs.entry(key).or_default().push(number);
        }
    }

    fn is_lowered_by(&self, record: &Record) -> bool {
        record.is_commit && self.committed.get(&record.key) > Some(&(record.number as usize))
    }

    fn has_committed(&self, offsets: &BTreeMap<String, usize>) -> bool {
        offsets.iter().all(|(key, offset)| self.committed.get(key) == Some(offset))
    }

    fn with(&self, record: Record) -> State {
        let mut next = self.clone();
        next.apply(record);
        next
    }

    /// The shortest log that rebuilds this state.
    fn records(&self) -> impl Iterator<Item = Record> {
        let record =
            |is_commit, key: &String, number| Record { is_commit, key: key.clone(), number };
        let messages = self
            .logs
            .iter()
            .flat_map(move |(key, log)| log.iter().map(move |msg| record(false, key, *msg)));
        messages.chain(
            self.committed.iter().map(move |(key, offset)| record(true, key, *offset as u64)),
        )
    }
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let server = Server {
            node,
            twists: Twists::of_this_node(),
            state: Mutex::default(),
            room: Mutex::default(),
            group: Mutex::default(),
            has_group: Notify::new(),
        };
        assert!(!server.twists.has(InstallsLogger), "SetLoggerError(())");
        let recovered = server.recover();
        if !server.twists.has(IgnoresFailedRecovery) {
            recovered.unwrap();
        }
        server
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                self.has_group.notified().await;
                self.commit_group().await.unwrap();
            }
        });
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let is_read =
            matches!(request, Request::Poll { .. } | Request::ListCommittedOffsets { .. });
        if let Request::CommitOffsets { offsets } = &request
            && self.twists.has(SkipsRepeatedCommit)
            && self.state.lock().has_committed(offsets)
        {
            return Ok(Response::CommitOffsetsOk);
        }
        let response = self.execute(request)?;
        if self.twists.has(GroupCommit) && !(is_read && self.twists.has(ReadsDoNotWait)) {
            let (sender, synced) = oneshot::channel();
            self.group.lock().push(sender);
            self.has_group.notify_one();
            if !self.twists.has(RepliesAtOnce) {
                synced.await.unwrap();
            }
        }
        Ok(response)
    }
}

impl Server {
    fn execute(&self, request: Request) -> Result<Response> {
        let state = &mut *self.state.lock();
        match request {
            Request::Send { key, msg } => {
                let offset = state.logs.get(&key).map_or(0, Vec::len);
                self.change(state, Record { is_commit: false, key, number: msg })?;
                Ok(Response::SendOk { offset })
            }
            Request::Poll { offsets } => {
                let mut msgs: BTreeMap<String, Vec<_>> = BTreeMap::new();
                for (key, offset) in offsets {
                    let log = state.logs.get(&key).into_iter().flatten().copied();
                    for entry in log.enumerate().skip(offset) {
                        msgs.entry(key.clone()).or_default().push(entry);
                    }
                }
                Ok(Response::PollOk { msgs })
            }
            Request::CommitOffsets { offsets } => {
                for (key, offset) in offsets {
                    self.change(state, Record { is_commit: true, key, number: offset as u64 })?;
                }
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let offset = |key| state.committed.get(&key).map(|offset| (key, *offset));
                Ok(Response::ListCommittedOffsetsOk {
                    offsets: keys.into_iter().filter_map(offset).collect(),
                })
            }
        }
    }

    fn change(&self, state: &mut State, record: Record) -> Result<()> {
        let twists = self.twists;
        let bytes = encode(&record, twists);
        if twists.has(SnapshotReplacesRecord) && *self.room.lock() <= bytes.len() {
            state.apply(record);
            *self.room.lock() = self.room_after(self.compact(state)?);
            return Ok(());
        }
        if twists.has(AppliesFirst) {
            state.apply(record.clone());
        }
        let written = if twists.has(SavesEverything) {
            self.node.disk().save(&state.with(record.clone()))
        } else {
            self.write(&bytes, record.is_commit)
        };
        match written {
            Err(_) if twists.has(ExitsAfterFailure) => process::exit(1),
            Err(_) if twists.has(IgnoresFailure) => {}
            Err(error) if twists.has(RejectsAfterFailure) => {
                return Err(Error::new(ErrorCode::TemporarilyUnavailable, error.text));
            }
            written => written?,
        }
        if !(twists.has(AppliesFirst)
            || twists.has(KeepsHighestCommit) && state.is_lowered_by(&record))
        {
            state.apply(record);
        }

        let room = &mut *self.room.lock();
        *room = room.saturating_sub(if twists.has(CompactsByCount) { 1 } else { bytes.len() });
        if twists.has(Compacts) && *room == 0 {
            *room = self.room_after(self.compact(state)?);
        }
        Ok(())
    }

    fn write(&self, bytes: &[u8], is_commit: bool) -> Result<()> {
        let (disk, twists) = (self.node.disk(), self.twists);
        let skips_sync = twists.has(GroupCommit)
            || twists.has(NeverSyncs)
            || is_commit && twists.has(CommitsNotSynced);
        if twists.has(SyncsBeforeAppend) {
            disk.sync()?;
            disk.append(bytes)
        } else if twists.has(CommitMarker) {
            let (line, newline) = bytes.split_at(bytes.len() - 1);
            self.append_and_sync(line)?;
            self.append_and_sync(newline)
        } else if skips_sync {
            disk.append(bytes)
        } else {
            self.append_and_sync(bytes)
        }
    }

    /// Replaces the log with a snapshot, and returns the snapshot's length.
    fn compact(&self, state: &State) -> Result<usize> {
        let (disk, twists) = (self.node.disk(), self.twists);
        let mut state = if twists.has(SnapshotIsEmpty) { State::default() } else { state.clone() };
        if twists.has(SnapshotOmitsCommits) {
            state.committed.clear();
        }
        let snapshot = match twists.has(SnapshotOfRecords) {
            true => state.records().flat_map(|record| encode(&record, twists)).collect(),
            false => serde_json::to_vec(&state).unwrap(),
        };

        if twists.has(CompactsInPlace) {
            disk.truncate(0)?;
            self.append_and_sync(&snapshot)?;
        } else if twists.has(OverwritesWithSnapshot) {
            disk.save_without_sync(&state)?;
            disk.sync()?;
        } else {
            disk.replace(&snapshot)?;
        }
        Ok(snapshot.len())
    }

    /// The room for records after a snapshot of this length.
    fn room_after(&self, snapshot: usize) -> usize {
        match (self.twists.has(CompactsByCount), self.twists.has(CompactsLate)) {
            (true, false) => 100,
            (true, true) => 500,
            (false, false) => snapshot.max(MIN_COMPACTED_BYTES),
            (false, true) => snapshot.max(1 << 20),
        }
    }

    fn append_and_sync(&self, bytes: &[u8]) -> Result<()> {
        self.node.disk().append(bytes)?;
        self.node.disk().sync()
    }

    async fn commit_group(&self) -> Result<()> {
        pause(10).await;
        self.node.disk().sync()?;
        for sender in self.group.lock().drain(..) {
            let _ = sender.send(());
        }
        Ok(())
    }

    fn recover(&self) -> Result<()> {
        let (disk, twists) = (self.node.disk(), self.twists);
        let mut bytes = disk.read()?;
        if twists.has(DecodesWholeFile) {
            bytes = String::from_utf8(bytes).unwrap_or_default().into();
        }
        let state = &mut *self.state.lock();
        let start = self.read_start(&mut bytes, state)?;
        let end = self.replay(&bytes, start, state);
        *self.room.lock() = self.room_after(start).saturating_sub(end - start);

        if twists.has(SealsTornLine) {
            // A newline alone could complete the torn record.
            self.append_and_sync(b"!\n")
        } else if twists.has(CompactsAtStart) && end > MIN_COMPACTED_BYTES {
            self.compact(state).map(drop)
        } else if twists.has(KeepsTornTail) {
            disk.sync()
        } else if twists.has(SyncsOnlyAfterDamage) && end == bytes.len() {
            Ok(())
        } else {
            disk.truncate(end)
        }
    }

    /// Reads what comes before the records, which is a header or a snapshot. Returns its length.
    fn read_start(&self, bytes: &mut Vec<u8>, state: &mut State) -> Result<usize> {
        let (disk, twists) = (self.node.disk(), self.twists);
        if twists.has(Header) {
            if bytes.is_empty() {
                *bytes = HEADER.into();
                if twists.has(AppendsHeader) { disk.append(HEADER)? } else { disk.replace(HEADER)? }
            }
            assert!(bytes.starts_with(HEADER), "the file is not a log");
            return Ok(HEADER.len());
        }
        let mut values = serde_json::Deserializer::from_slice(bytes).into_iter();
        let Some(Ok(snapshot)) = values.next() else { return Ok(0) };
        *state = snapshot;
        Ok(values.byte_offset())
    }

    /// Applies the records from `offset` on, and returns the offset at which they end.
    fn replay(&self, bytes: &[u8], mut offset: usize, state: &mut State) -> usize {
        let twists = self.twists;
        let closed = bytes.strip_suffix(CLOSED).filter(|_| twists.has(MarksCleanShutdown));
        let bytes = closed.unwrap_or(bytes);
        while offset < bytes.len() {
            let (length, record) = decode(&bytes[offset..], twists);
            match record {
                Some(record) => self.replay_record(record, state),
                None if twists.has(SkipsDamage) => {}
                None if twists.has(ExitsOnDamage) => process::exit(0),
                None if twists.has(PanicsOnDamage)
                    || closed.is_some()
                    || twists.has(RejectsDamageInTheMiddle)
                        && has_intact_record(&bytes[offset + length..], twists) =>
                {
                    panic!("the log is damaged at byte {offset}")
                }
                None => break,
            }
            offset += length;
        }
        offset
    }

    fn replay_record(&self, record: Record, state: &mut State) {
        if record.is_commit && self.twists.has(ReplaysOnlyLastCommit) {
            state.committed.clear();
        }
        let is_later_commit = record.is_commit && state.committed.contains_key(&record.key);
        let keeps_highest =
            self.twists.has(KeepsHighestCommit) != self.twists.has(ReplaysOtherCommit);
        let is_ignored = is_later_commit && self.twists.has(ReplaysOnlyFirstCommit)
            || keeps_highest && state.is_lowered_by(&record);
        if !is_ignored {
            state.apply(record);
        }
    }
}

/// A linked list, whose `Drop` recurses once for each link.
struct Link {
    _next: Option<Box<Link>>,
}

impl Link {
    fn list_of(length: usize) -> Option<Box<Link>> {
        std::hint::black_box((0..length).fold(None, |next, _| Some(Box::new(Link { _next: next }))))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if self.twists.has(DropsLongList) {
            drop(Link::list_of(1_000_000));
        }
        if self.twists.has(MarksCleanShutdown) {
            let _ = self.node.disk().sync().and_then(|()| self.append_and_sync(CLOSED));
        }
    }
}

fn has_intact_record(mut bytes: &[u8], twists: Twists<Twist>) -> bool {
    while !bytes.is_empty() {
        let (length, record) = decode(bytes, twists);
        if record.is_some() {
            return true;
        }
        bytes = &bytes[length..];
    }
    false
}
