//! Explains a run that exceeds `--max-key-share`: one key receives too many of the bytes written to the services.
//!
//! The limit is a percentage, so it doesn't depend on how a server encodes its data. If the whole database is under one
//! key, that key gets 100% in any encoding. The check measures bytes rather than the number of writes. This keeps a
//! small key, such as a counter, far below the limit even if it is written often.

use crate::json::value::JsonValue;
use crate::record::hottest_key::HottestKey;
use crate::record::partitions::PartitionRecord;
use crate::text::counted;
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};

impl Reason for HottestKey {
    fn noun(&self) -> &'static str {
        "missed target"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let HottestKey { service, key, writes, bytes, all_keys, all_bytes, max_percent } = self;
        let statement = format!("the key {key} of {service} is a hot key");
        let mut paragraph = Paragraph::why(statement, Time::ZERO);
        paragraph.line(format!(
            "it took {}% of the bytes that were written to the services (the target is {max_percent}%)",
            self.percent()
        ));
        paragraph.line(format!("it received {bytes} bytes in {}", counted(*writes, "write")));
        paragraph.line(match all_keys.saturating_sub(1) {
            0 => "no other key was written".to_owned(),
            others => {
                let bytes = counted(all_bytes.saturating_sub(*bytes), "byte");
                format!("{} received {bytes}", counted(others, "other key"))
            }
        });
        paragraph
            .line("one key can't be split among shards, so spread the data over many keys".into());
        paragraph
    }

    fn focus(&self) -> Focus {
        Focus {
            words: "the messages between servers".into(),
            messages: FocusMessages::Answers(vec![]),
        }
    }
}
