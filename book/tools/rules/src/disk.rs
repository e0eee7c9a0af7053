//! A node's disk. A sync takes no time, and succeeds unless a test makes it fail.

use std::io;

use common::{Mutex, Storage};

/// The bytes on a disk.
#[derive(Clone, Default)]
pub struct Contents {
    pub bytes: Vec<u8>,
    /// How many of the first bytes are durable. A power failure can damage the others.
    pub synced: usize,
}

/// A change that a node makes to its disk.
pub enum Operation {
    Append(Vec<u8>),
    Sync,
    Truncate(usize),
    /// `replace` or `save`.
    Replace(Vec<u8>),
    /// `save_without_sync`.
    Overwrite(Vec<u8>),
}

impl Contents {
    pub fn unsynced(&self) -> &[u8] {
        &self.bytes[self.synced..]
    }

    pub fn apply(&mut self, operation: &Operation) {
        match operation {
            Operation::Append(bytes) => self.bytes.extend_from_slice(bytes),
            Operation::Sync => {}
            Operation::Truncate(length) => self.bytes.truncate(*length),
            Operation::Replace(bytes) | Operation::Overwrite(bytes) => {
                *self = Contents { bytes: bytes.clone(), synced: 0 };
            }
        }
        if operation.syncs() {
            self.synced = self.bytes.len();
        }
    }
}

impl Operation {
    pub fn syncs(&self) -> bool {
        match self {
            Operation::Sync | Operation::Truncate(_) | Operation::Replace(_) => true,
            Operation::Append(_) | Operation::Overwrite(_) => false,
        }
    }

    /// The bytes that this operation writes.
    pub fn bytes(&self) -> &[u8] {
        match self {
            Operation::Append(bytes) | Operation::Replace(bytes) | Operation::Overwrite(bytes) => {
                bytes
            }
            Operation::Sync | Operation::Truncate(_) => &[],
        }
    }
}

/// What has become of an operation. One that fails changes nothing.
pub enum Attempt {
    Succeeded(Operation),
    Failed(Operation),
}

/// The disk of one incarnation. The next incarnation gets a copy, so nothing that a dead node does can reach it.
pub struct Disk {
    contents: Mutex<Contents>,
    health: Mutex<Health>,
    report: Box<dyn Fn(Attempt) + Send + Sync>,
}

#[derive(Clone, Copy)]
enum Health {
    Working,
    /// This many more syncs succeed.
    FailsAfter(usize),
    Failed,
}

impl Disk {
    pub fn new(contents: Contents, report: impl Fn(Attempt) + Send + Sync + 'static) -> Disk {
        let (contents, health) = (Mutex::new(contents), Mutex::new(Health::Working));
        Disk { contents, health, report: Box::new(report) }
    }

    pub fn contents(&self) -> Contents {
        self.contents.lock().clone()
    }

    /// Lets this many more `syncs` succeed. The next sync fails, and so does every operation after it.
    pub fn fail_after(&self, syncs: usize) {
        *self.health.lock() = Health::FailsAfter(syncs);
    }

    fn execute(&self, operation: Operation) -> io::Result<()> {
        let mut health = self.health.lock();
        if let Health::FailsAfter(syncs) = *health
            && operation.syncs()
        {
            *health = syncs.checked_sub(1).map_or(Health::Failed, Health::FailsAfter);
        }
        if let Health::Failed = *health {
            (self.report)(Attempt::Failed(operation));
            return Err(io::Error::other("the test has made the disk fail"));
        }
        self.contents.lock().apply(&operation);
        (self.report)(Attempt::Succeeded(operation));
        Ok(())
    }
}

impl Storage for Disk {
    fn read(&self) -> io::Result<Option<Vec<u8>>> {
        Ok(Some(self.contents().bytes).filter(|bytes| !bytes.is_empty()))
    }

    fn save(&self, bytes: Vec<u8>) -> io::Result<()> {
        self.execute(Operation::Replace(bytes))
    }

    fn write(&self, bytes: Vec<u8>) -> io::Result<()> {
        self.execute(Operation::Overwrite(bytes))
    }

    fn append(&self, bytes: &[u8]) -> io::Result<()> {
        self.execute(Operation::Append(bytes.to_vec()))
    }

    fn sync(&self) -> io::Result<()> {
        self.execute(Operation::Sync)
    }

    fn truncate(&self, length: usize) -> io::Result<()> {
        self.execute(Operation::Truncate(length))
    }
}
