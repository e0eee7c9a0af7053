//! What a simulated node does with its disk, as a part of its [activity](super::activity).

/// What a kill did to a disk, if it cut a write or an append short.
pub const TORN_WRITE: &str = "tore a write that was not synced";

/// The workbench adds this line to a node's log when the node loads a partly written value (a torn write).
pub const TORN_LOAD: &str =
    "--- load() found a torn write: a kill tore a write that was not synced ---";

/// Like [`TORN_LOAD`], for a node that reads a partly written append.
pub const TORN_READ: &str =
    "--- read() found a torn write: a kill tore an append that was not synced ---";

/// How many bytes of a log are shown. That is enough for a torn record and the record after it.
const SHOWN_BYTES: usize = 100;

/// One use of a disk. Texts are excerpts, with invisible characters escaped.
///
/// Match on this enum without a wildcard arm, so that the compiler lists every place that must decide about a new variant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DiskActivity {
    /// The node tried to read its disk, but the disk was empty.
    LoadedNothing,
    /// The node loaded this value.
    Loaded(String),
    /// The node loaded this fragment of a value. A kill had interrupted the write (a torn write).
    LoadedTorn(String),
    /// The node saved this value, with a sync.
    Saved(String),
    /// The node wrote this value without a sync.
    Wrote(String),
    /// The node read a disk that it had appended to.
    ReadLog {
        /// The log's length, in bytes.
        length: usize,
        /// The log's last bytes.
        end: String,
        /// The offset of the first append that a kill has torn, if the log still contains one.
        torn_at: Option<usize>,
    },
    /// The node appended these bytes without a sync.
    Appended(String),
    /// The node started a sync.
    Synced,
    /// The node shortened its log, and started a sync.
    Truncated {
        /// The length that remains, in bytes.
        length: usize,
        /// How many bytes were removed.
        removed: usize,
    },
}

impl DiskActivity {
    /// The value that was loaded or stored, if the disk is used as one value.
    pub fn value(&self) -> Option<&str> {
        use DiskActivity::*;
        match self {
            Loaded(value) | LoadedTorn(value) | Saved(value) | Wrote(value) => Some(value),
            LoadedNothing | ReadLog { .. } | Appended(_) | Synced | Truncated { .. } => None,
        }
    }

    /// Whether the node has stored new bytes.
    pub fn is_write(&self) -> bool {
        use DiskActivity::*;
        match self {
            Saved(_) | Wrote(_) | Appended(_) => true,
            LoadedNothing
            | Loaded(_)
            | LoadedTorn(_)
            | ReadLog { .. }
            | Synced
            | Truncated { .. } => false,
        }
    }

    /// Whether the node has started a sync, which holds back its messages.
    pub fn starts_sync(&self) -> bool {
        use DiskActivity::*;
        match self {
            Saved(_) | Synced | Truncated { .. } => true,
            LoadedNothing | Loaded(_) | LoadedTorn(_) | ReadLog { .. } | Wrote(_) | Appended(_) => {
                false
            }
        }
    }

    /// The line that the workbench adds to the node's log, if the node has read a torn write.
    pub fn torn_write_note(&self) -> Option<&'static str> {
        use DiskActivity::*;
        match self {
            LoadedTorn(_) => Some(TORN_LOAD),
            ReadLog { torn_at, .. } => torn_at.map(|_| TORN_READ),
            LoadedNothing
            | Loaded(_)
            | Saved(_)
            | Wrote(_)
            | Appended(_)
            | Synced
            | Truncated { .. } => None,
        }
    }
}

/// The last bytes of a log, where a crash does its damage. `…` marks any omitted bytes.
pub fn end_of_log(bytes: &[u8]) -> String {
    if bytes.len() <= SHOWN_BYTES {
        return escaped(bytes);
    }
    format!("…{}", escaped(&bytes[bytes.len() - SHOWN_BYTES..]))
}

/// Both ends of an append. A record usually starts with its type, key or length, and may end with a checksum. `…` marks
/// any omitted bytes.
pub fn ends_of_append(bytes: &[u8]) -> String {
    if bytes.len() <= 2 * SHOWN_BYTES {
        return escaped(bytes);
    }
    escaped(&bytes[..SHOWN_BYTES]) + &end_of_log(bytes)
}

/// A log may be binary, so every byte that isn't printable ASCII is escaped, as in `\n` and `\x00`. So is a backslash.
fn escaped(bytes: &[u8]) -> String {
    let mut text = String::new();
    for &byte in bytes {
        match byte {
            b'"' | b'\'' => text.push(byte.into()),
            _ => text.extend(byte.escape_ascii().map(char::from)),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_keeps_its_end_and_binary_bytes_are_escaped() {
        let log = [&[b'a'; 10_000][..], b"{\"b\":1}\n\0\xff"].concat();
        let text = end_of_log(&log);
        assert!(text.starts_with("…aaa") && text.ends_with(r#"a{"b":1}\n\x00\xff"#), "{text}");
    }

    #[test]
    fn a_long_append_keeps_both_ends() {
        let text = ends_of_append(format!("{:500}crc", "key 12").as_bytes());
        assert_eq!(text, format!("{:100}…{:>100}", "key 12", "crc"));
    }

    #[test]
    fn a_backslash_does_not_look_like_an_escaped_byte() {
        assert_eq!(ends_of_append(b"\n\\n"), r"\n\\n");
    }
}
