//! The hottest key: the key to which the most bytes were written, across all key-value services. If `--max-key-share`
//! sets a limit, the history records this key as an event, so that a stored run can be checked again.
//!
//! Only the values of successful writes before the final phase count.

use serde::{Deserialize, Serialize};

use crate::service::Services;
use crate::text::cut;

const MAX_KEY_CHARS: usize = 60;

/// The key to which the most bytes were written. Only successful writes before the run's final phase are counted.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct HottestKey {
    pub(crate) service: String,
    /// The key as JSON, truncated.
    pub(crate) key: String,
    /// How many times this key was written. `bytes` is the total size of the written values.
    pub(crate) writes: u64,
    pub(crate) bytes: u64,
    /// How many keys were written. `all_bytes` is the total size of the writes to all keys.
    pub(crate) all_keys: u64,
    pub(crate) all_bytes: u64,
    /// The limit: one key may receive at most this percentage of `all_bytes`.
    pub(crate) max_percent: u64,
}

impl HottestKey {
    /// The hottest key of the `services`. Returns `None` if the services haven't counted any writes.
    pub fn of(services: &Services, max_percent: u64) -> Option<HottestKey> {
        let all = &services.writes()?.0;
        let ((service, key), hottest) = all.iter().max_by_key(|(_, writes)| writes.bytes)?;
        Some(HottestKey {
            service: service.name().to_owned(),
            key: cut(key, MAX_KEY_CHARS),
            writes: hottest.count,
            bytes: hottest.bytes,
            all_keys: all.len() as u64,
            all_bytes: all.values().map(|writes| writes.bytes).sum(),
            max_percent,
        })
    }

    /// This key's percentage of all bytes written. It is rounded up, so that 50.1% exceeds a limit of 50%.
    pub(crate) fn percent(&self) -> u64 {
        self.bytes.saturating_mul(100).div_ceil(self.all_bytes.max(1))
    }
}
