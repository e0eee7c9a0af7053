//! What a crash can do to a disk. It never harms a synced byte.

use world::record::disk::end_of_log;
use world::text::counted;

use crate::disk::Contents;

#[derive(Clone, Copy)]
pub enum Crash {
    /// Only the process ends. The next one reads the unsynced bytes, but they are still not durable.
    Kill,
    /// The power fails, and damages the unsynced bytes at this index among them.
    PowerFailure(Damage, usize),
}

#[derive(Clone, Copy)]
pub enum Damage {
    Cut,
    /// The file has grown, but its new contents haven't reached the disk.
    ZerosAfter,
    /// Later bytes have reached the disk before earlier ones.
    ZerosBefore,
    FlippedBit,
    /// A byte that never occurs in UTF-8, and makes a length huge.
    Garbage,
    /// Garbage that a mere sum of the bytes doesn't notice.
    Swap,
}

impl Damage {
    pub const ALL: [Damage; 6] = {
        use Damage::*;
        [Cut, ZerosAfter, ZerosBefore, FlippedBit, Garbage, Swap]
    };
}

impl Crash {
    /// The power fails, and all unsynced bytes are lost.
    pub const LOSS: Crash = Crash::PowerFailure(Damage::Cut, 0);

    /// The disk that this crash leaves.
    pub fn apply(self, disk: &Contents) -> Contents {
        let Crash::PowerFailure(damage, index) = self else { return disk.clone() };
        let mut bytes = disk.bytes.clone();
        let (at, last) = (disk.synced + index, bytes.len().saturating_sub(1));
        match damage {
            Damage::Cut => bytes.truncate(at),
            Damage::ZerosAfter => bytes[at..].fill(0),
            Damage::ZerosBefore => bytes[disk.synced..=at].fill(0),
            Damage::FlippedBit => bytes[at] ^= 1,
            Damage::Garbage => bytes[at] = 0xff,
            Damage::Swap => bytes.swap(at, last.min(at + 1)),
        }
        Contents { synced: bytes.len(), bytes }
    }

    /// Whether this damage changes nothing, such as zeros in place of zeros. A kill then shows more.
    pub fn is_harmless(self, disk: &Contents) -> bool {
        let is_damage = matches!(self, Crash::PowerFailure(..)) && !disk.unsynced().is_empty();
        is_damage && self.apply(disk).bytes == disk.bytes
    }

    /// One or two steps of a story, for a crash that has turned the disk `before` into the disk `after`.
    pub fn describe(self, before: &Contents, after: &Contents) -> Vec<String> {
        let unsynced = counted(before.unsynced().len(), "unsynced byte");
        let Crash::PowerFailure(damage, index) = self else {
            return vec![format!(
                "Only n0's process is killed. The file keeps its {unsynced}, without a sync."
            )];
        };
        if before.unsynced().is_empty() {
            return vec!["The power fails. All bytes on the disk are synced.".to_owned()];
        }
        let number = index + 1;
        let effect = match damage {
            Damage::Cut if index == 0 => {
                return vec![format!("The power fails, and n0 loses its {unsynced}.")];
            }
            Damage::Cut => format!("cuts off everything after byte {index}"),
            Damage::ZerosAfter => format!("leaves zeros from byte {number} on"),
            Damage::ZerosBefore => format!("leaves zeros up to byte {number}"),
            Damage::FlippedBit => format!("flips a bit of byte {number}"),
            Damage::Garbage => format!("leaves 0xff in byte {number}"),
            Damage::Swap => format!("swaps byte {number} with the next"),
        };
        vec![
            format!("The power fails. In the {unsynced}, it {effect}."),
            format!("They are now `{}`", around(&after.bytes[before.synced..], index)),
        ]
    }
}

/// The bytes around an index, as text. `…` marks omitted bytes.
fn around(bytes: &[u8], index: usize) -> String {
    const CONTEXT: usize = 40;
    let (start, end) = (index.saturating_sub(CONTEXT), bytes.len().min(index + CONTEXT));
    let mark = |is_cut| if is_cut { "…" } else { "" };
    format!("{}{}{}", mark(start > 0), end_of_log(&bytes[start..end]), mark(end < bytes.len()))
}
