//! `lin-tso`: issues the timestamps 0, 1, 2, …, from one counter for all senders.

use super::{Reply, StateMachine};
use crate::json::fields::Fields;
use crate::json::value::JsonValue;

/// The timestamp oracle. Its only state is the next timestamp.
#[derive(Debug, Default)]
pub struct LinTso(u64);

impl StateMachine for LinTso {
    fn answer(&mut self, _src: &str, request: &Fields) -> Option<Reply> {
        request.is("type", "ts").then(|| {
            let ts = self.0;
            self.0 += 1;
            Reply::TsOk { ts }
        })
    }

    fn values(&self, _key: &JsonValue) -> Vec<Option<&JsonValue>> {
        vec![]
    }

    fn keys(&self) -> usize {
        0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_count_from_0_across_senders() {
        let mut timestamps = LinTso::default();
        let request = Fields::read(r#"{"type":"ts"}"#).unwrap();
        for (ts, src) in ["n0", "n1", "n0", "c3"].into_iter().enumerate() {
            let ts = ts as u64;
            assert_eq!(timestamps.answer(src, &request), Some(Reply::TsOk { ts }));
        }
    }
}
