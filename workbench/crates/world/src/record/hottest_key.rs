//! The key of the key-value services to which the most bytes were written (`--max-key-share`). It is recorded only if
//! there is a limit, as an event of the history, so that a stored run can be checked again.

use serde::{Deserialize, Serialize};

use super::steady_state::Measurement;
use crate::service::Services;
use crate::text::cut;

/// How many characters of the key are kept.
const MAX_KEY_CHARS: usize = 60;

/// The key to which the most bytes were written. Only the values of successful writes count, and only until the
/// final phase.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct HottestKey {
    pub(crate) service: String,
    /// The key as JSON, truncated.
    pub(crate) key: String,
    /// How often it was written, and with how many bytes in total.
    pub(crate) writes: u64,
    pub(crate) bytes: u64,
    /// How many keys were written, and with how many bytes in total.
    pub(crate) all_keys: u64,
    pub(crate) all_bytes: u64,
    /// The largest share of those bytes that one key may take.
    pub(crate) max_percent: u64,
}

impl HottestKey {
    /// The hottest key of the `services`. Returns `None` if they have counted no write.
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

    /// Its share of all bytes. It is rounded up, so that rounding never hides a miss.
    pub(crate) fn percent(&self) -> u64 {
        self.bytes.saturating_mul(100).div_ceil(self.all_bytes.max(1))
    }
}

impl Measurement for HottestKey {
    const NAME: &'static str = "hottest-key";
}
