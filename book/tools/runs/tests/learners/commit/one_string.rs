//! A database in one key that is as cheap as it can be: the lists are one short string, and each node commits its
//! transactions in batches. No budget of bytes or messages could reject it.

use std::sync::Arc;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use stage_two_phase_commit::{Request, Response};
use tokio::sync::oneshot;

use super::lists::{Lists, Services, Txn, execute};
use crate::design::pause;

const ROOT: &str = "root";
const BATCH_MILLIS: u64 = 200;

pub struct Server {
    node: Node,
    services: Services,
    batch: Mutex<Vec<(Txn, oneshot::Sender<Txn>)>>,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { services: Services::new(&node), batch: Mutex::default(), node }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                pause(self.node.random_range(1..=BATCH_MILLIS)).await;
                let batch = std::mem::take(&mut *self.batch.lock());
                self.commit(batch).await;
            }
        });
    }

    async fn handle(&self, Request::Txn { txn }: Request) -> Result<Response> {
        let (sender, result) = oneshot::channel();
        self.batch.lock().push((txn, sender));
        let txn =
            result.await.map_err(|_| Error::new(ErrorCode::Timeout, "lin-kv didn't reply"))?;
        Ok(Response::TxnOk { txn })
    }
}

impl Server {
    /// Commits a batch, and sends each transaction its result. Sends nothing if the outcome is unknown.
    async fn commit(&self, batch: Vec<(Txn, oneshot::Sender<Txn>)>) {
        while !batch.is_empty() {
            let from: String = self.services.read(ROOT).await;
            let mut lists = decode(&from);
            let results: Vec<Txn> =
                batch.iter().map(|(txn, _)| execute(txn.clone(), &mut lists)).collect();
            match self.services.0.cas(ROOT, from, encode(&lists)).await {
                Ok(true) => {
                    for ((_, sender), result) in batch.into_iter().zip(results) {
                        _ = sender.send(result);
                    }
                    return;
                }
                Ok(false) => {}
                Err(_) => return,
            }
        }
    }
}

/// The lists in the order of their keys, with a letter for each element: `ab,,a` is `{0: [1, 2], 2: [1]}`.
fn encode(lists: &Lists) -> String {
    let letters = |list: &Vec<u64>| list.iter().map(|n| char::from(b'a' + *n as u8 - 1)).collect();
    let keys = 0..=lists.keys().last().copied().unwrap_or(0);
    keys.map(|key| lists.get(&key).map_or(String::new(), letters)).collect::<Vec<_>>().join(",")
}

fn decode(text: &str) -> Lists {
    let list = |letters: &str| letters.bytes().map(|letter| u64::from(letter - b'a' + 1)).collect();
    (0..).zip(text.split(',').map(list)).collect()
}
