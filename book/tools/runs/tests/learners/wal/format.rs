//! The records of the write-ahead logs, as lines or as binary frames.

use std::hint::black_box;

use serde::{Deserialize, Serialize};

use super::Twist::{self, *};
use crate::design::Twists;

/// The length and the checksum of a binary frame.
const HEADER: usize = 8;

#[derive(Clone, Serialize, Deserialize)]
pub struct Record {
    pub is_commit: bool,
    pub key: String,
    /// The message, or the committed offset.
    pub number: u64,
}

pub fn encode(record: &Record, twists: Twists<Twist>) -> Vec<u8> {
    if twists.has(Binary) {
        let body =
            [&[record.is_commit.into()][..], &record.number.to_le_bytes(), record.key.as_bytes()]
                .concat();
        return [
            &(body.len() as u32).to_le_bytes()[..],
            &checksum(&body, twists).to_le_bytes(),
            &body,
        ]
        .concat();
    }
    let json = serde_json::to_string(record).unwrap();
    if twists.has(NoChecksum) {
        return format!("{json}\n").into();
    }
    format!("{};{json}\n", checksum(json.as_bytes(), twists)).into()
}

/// The length of the first record, and that record unless it is damaged.
pub fn decode(bytes: &[u8], twists: Twists<Twist>) -> (usize, Option<Record>) {
    if twists.has(Binary) {
        return match decode_frame(bytes, twists) {
            Some((length, record)) => (length, Some(record)),
            None => (bytes.len(), None),
        };
    }
    let line = bytes.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default();
    (line.len(), decode_line(line, line.len() == bytes.len(), twists))
}

fn decode_line(line: &[u8], is_last: bool, twists: Twists<Twist>) -> Option<Record> {
    let line = str::from_utf8(line).ok()?;
    if !line.ends_with('\n') && !twists.has(NewlineIsOptional) {
        return None;
    }
    if twists.has(NoChecksum) {
        return serde_json::from_str(line).ok();
    }
    let (stored, json) = line.trim_end_matches('\n').split_once(';')?;
    let record: Record = serde_json::from_str(json).ok()?;
    let is_unchecked = record.is_commit && twists.has(CommitsHaveNoChecksum)
        || !is_last && twists.has(ChecksOnlyLastRecord);
    (is_unchecked || stored.parse() == Ok(checksum(json.as_bytes(), twists))).then_some(record)
}

fn decode_frame(bytes: &[u8], twists: Twists<Twist>) -> Option<(usize, Record)> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (stored, rest) = rest.split_first_chunk()?;
    let length = u32::from_le_bytes(*length) as usize;
    if twists.has(AllocatesLength) {
        black_box(vec![0_u8; length]);
    }
    let body = if twists.has(NoLengthCheck) { &rest[..length] } else { rest.get(..length)? };
    if body.is_empty() && !twists.has(AcceptsEmptyRecord) {
        return None;
    }
    if u32::from_le_bytes(*stored) != checksum(body, twists) && !twists.has(NoChecksum) {
        return None;
    }

    let is_commit = body[0] == 1;
    let (number, key) = body[1..].split_first_chunk()?;
    let key = if twists.has(KeyLengthIsOneByte) { &key[..key.len() % 256] } else { key };
    let key = String::from_utf8_lossy(key).into_owned();
    Some((HEADER + length, Record { is_commit, key, number: u64::from_le_bytes(*number) }))
}

fn checksum(body: &[u8], twists: Twists<Twist>) -> u32 {
    /// A binary record has its kind and its number before its key.
    const KEY_START: usize = 9;
    if twists.has(ChecksumIsSum) {
        body.iter().copied().map(u32::from).sum()
    } else if twists.has(KindOutsideChecksum) {
        crc32(&body[1..])
    } else if twists.has(KeyOutsideChecksum) {
        crc32(&body[..body.len().min(KEY_START)])
    } else if twists.has(ChecksumCoversOnlyStart) {
        crc32(&body[..body.len().min(100)])
    } else {
        crc32(body)
    }
}

fn crc32(bytes: &[u8]) -> u32 {
    // The crash test replays megabytes, which would take long bit by bit.
    const TABLE: &[u32; 256] = &{
        let mut table = [0; 256];
        let mut step = 0;
        while step < 256 * 8 {
            let crc = if step % 8 == 0 { step as u32 / 8 } else { table[step / 8] };
            table[step / 8] = if crc & 1 == 1 { (crc >> 1) ^ 0xedb8_8320 } else { crc >> 1 };
            step += 1;
        }
        table
    };
    !bytes.iter().fold(u32::MAX, |crc, byte| TABLE[usize::from(crc as u8 ^ byte)] ^ (crc >> 8))
}
