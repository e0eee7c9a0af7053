//! What the designs share: transactions, and calls to the services that retry until they are answered.

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use common::Node;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use stage_two_phase_commit::Operation;
use tokio::sync::mpsc;

use crate::design::{RPC_TIMEOUT, Store};

pub type Txn = Vec<Operation>;
pub type Lists = BTreeMap<u64, Vec<u64>>;

pub fn key_of(operation: &Operation) -> u64 {
    let (Operation::Read(_, key, _) | Operation::Append(_, key, _)) = operation;
    *key
}

/// Executes a transaction, and fills in the lists that it reads.
pub fn execute(mut txn: Txn, lists: &mut Lists) -> Txn {
    for operation in &mut txn {
        let list = lists.entry(key_of(operation)).or_default();
        match operation {
            Operation::Read(_, _, read) => *read = Some(list.clone()),
            Operation::Append(_, _, element) => list.push(*element),
        }
    }
    txn
}

/// Every key of a transaction, with the elements that it appends.
pub fn appends_by_key(txn: &Txn) -> Lists {
    let mut appends = Lists::new();
    execute(txn.clone(), &mut appends);
    appends
}

pub fn wall_clock_millis() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("a time after 1970").as_millis() as u64
}

/// Runs the tasks concurrently, and returns their results in the order in which they finish.
pub async fn concurrently<T: Send + 'static>(
    node: &Node,
    tasks: Vec<impl Future<Output = T> + Send + 'static>,
) -> Vec<T> {
    let (sender, mut receiver) = mpsc::unbounded_channel();
    for task in tasks {
        let sender = sender.clone();
        node.spawn(async move { _ = sender.send(task.await) });
    }
    drop(sender);
    let mut results = vec![];
    while let Some(result) = receiver.recv().await {
        results.push(result);
    }
    results
}

#[derive(Clone)]
pub struct Services(pub Store);

impl Services {
    pub fn new(node: &Node) -> Self {
        Services(Store(node.clone(), "lin-kv"))
    }

    pub async fn timestamp(&self) -> u64 {
        loop {
            let request = json!({"type": "ts"});
            if let Ok(reply) = self.0.0.rpc::<Value>("lin-tso", &request, RPC_TIMEOUT).await {
                return reply["ts"].as_u64().expect("a timestamp");
            }
        }
    }

    pub async fn read<T: DeserializeOwned + Default>(&self, key: impl ToString) -> T {
        let key = key.to_string();
        loop {
            if let Ok(value) = self.0.read(&key).await {
                return value.unwrap_or_default();
            }
        }
    }

    /// Reads the keys concurrently.
    pub async fn read_all<T>(&self, keys: impl Iterator<Item = u64>) -> Vec<(u64, T)>
    where
        T: DeserializeOwned + Default + Send + 'static,
    {
        let read = |key| {
            let services = self.clone();
            async move { (key, services.read(key).await) }
        };
        concurrently(&self.0.0, keys.map(read).collect()).await
    }

    /// Changes a key by compare-and-set, and returns its new value. `change` may be applied twice.
    pub async fn update<T>(&self, key: impl ToString, change: impl Fn(&mut T)) -> T
    where
        T: Serialize + DeserializeOwned + Default + Clone + PartialEq,
    {
        let key = key.to_string();
        loop {
            let from: T = self.read(&key).await;
            let mut to = from.clone();
            change(&mut to);
            if to == from || self.cas(&key, &from, &to).await {
                return to;
            }
        }
    }

    pub async fn write(&self, key: impl ToString, value: impl Serialize) {
        let key = key.to_string();
        while self.0.write(&key, &value).await.is_err() {}
    }

    /// False if it failed or timed out.
    pub async fn cas<T: Serialize>(&self, key: impl ToString, from: T, to: T) -> bool {
        self.0.cas(&key.to_string(), from, to).await == Ok(true)
    }

    /// Writes a key that has no value yet, and returns the value that it has then.
    pub async fn write_once<T: Serialize + DeserializeOwned>(&self, key: &str, value: T) -> T {
        loop {
            if self.cas(key, None, Some(&value)).await {
                return value;
            }
            if let Some(earlier) = self.read(key).await {
                return earlier;
            }
        }
    }
}
