//! `lww-kv`: nominally an eventually consistent store in which the last write wins.
//!
//! As in Maelstrom, each request goes to one of two replicas at random, and the replicas never synchronise. So even
//! long after a write, only half of all reads see that write. A `cas` ignores `create_if_not_exists`.

use rand::RngExt;
use rand::rngs::StdRng;

use super::key_value::{KeyRequest, KeyStore};
use super::{Reply, StateMachine};
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::random;

#[derive(Debug)]
pub struct LwwKv {
    replicas: [KeyStore; 2],
    rng: StdRng,
}

impl LwwKv {
    /// An empty store. `seed` determines its random choices.
    pub fn new(seed: u64) -> LwwKv {
        LwwKv { replicas: Default::default(), rng: random::generator(seed, "lww-kv") }
    }
}

impl StateMachine for LwwKv {
    fn answer(&mut self, _src: &str, request: &Fields) -> Option<Reply> {
        let request = match KeyRequest::read(request)? {
            Ok(request) => request.for_lww_kv(),
            Err(error) => return Some(error),
        };
        let [one, other] = &mut self.replicas;
        let replica = if self.rng.random_bool(0.5) { one } else { other };
        Some(replica.carry_out(request))
    }

    fn values(&self, key: &JsonValue) -> Vec<Option<&JsonValue>> {
        self.replicas.iter().map(|replica| replica.get(key)).collect()
    }

    fn keys(&self) -> usize {
        self.replicas.iter().map(KeyStore::keys).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error_code::ErrorCode;

    fn answer(store: &mut LwwKv, request: &str) -> Reply {
        store.answer("n0", &Fields::read(request).unwrap()).unwrap()
    }

    fn is_absent(reply: &Reply) -> bool {
        matches!(reply, Reply::Error { code: ErrorCode::KeyDoesNotExist, .. })
    }

    #[test]
    fn half_of_all_reads_keep_missing_a_write() {
        let mut store = LwwKv::new(1);
        answer(&mut store, r#"{"type":"write","key":"k","value":1}"#);
        let mut absent = || {
            let reads = (0..1000).map(|_| answer(&mut store, r#"{"type":"read","key":"k"}"#));
            reads.filter(is_absent).count()
        };
        for _ in 0..3 {
            let absent = absent();
            assert!((400..600).contains(&absent), "{absent} of 1000");
        }
    }

    #[test]
    fn a_cas_creates_no_key() {
        let mut store = LwwKv::new(1);
        let cas = r#"{"type":"cas","key":"k","from":0,"to":1,"create_if_not_exists":true}"#;
        assert!((0..20).all(|_| is_absent(&answer(&mut store, cas))));
    }
}
