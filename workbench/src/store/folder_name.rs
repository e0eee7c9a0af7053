//! The name of a run's or a sweep's folder, which is its start time.

use chrono::{DateTime, FixedOffset, Local, NaiveDateTime, TimeDelta, Utc};

/// The time format, without the UTC offset.
const LOCAL_TIME: &str = "%Y%m%dT%H%M%S%.3f";

const LOCAL_BYTES: usize = "20261122T183509.123".len();

/// The folder name for a run that starts at `time`, such as `20261122T183509.123-0500`. In UTC, the offset is `Z`. This
/// is Jepsen's format, which Maelstrom's start page expects for every folder.
pub fn folder_name(time: DateTime<Local>) -> String {
    let offset = time.format("%z").to_string().replace("+0000", "Z");
    format!("{}{offset}", time.format(LOCAL_TIME))
}

/// Parses a run's start time from its folder name. Returns `None` for any other name.
///
/// Earlier versions of the workbench wrote no offset, and appended a number if two runs started in the same
/// millisecond: `20261122T183509.123-2`.
pub fn began(name: &str) -> Option<DateTime<Utc>> {
    let (time, rest) = name.split_at_checked(LOCAL_BYTES)?;
    let time = NaiveDateTime::parse_from_str(time, LOCAL_TIME).ok()?;
    if rest == "Z" {
        return Some(time.and_utc());
    }
    if let (5, Ok(offset)) = (rest.len(), rest.parse::<FixedOffset>()) {
        return time.and_local_timezone(offset).earliest().map(|time| time.to_utc());
    }
    let number = match rest.strip_prefix('-') {
        Some(number) => number.parse::<u16>().ok()?,
        None if rest.is_empty() => 1,
        None => return None,
    };
    // A time that daylight saving skipped does not exist locally, so fall back to UTC.
    let local = time.and_local_timezone(Local).earliest().map(|time| time.to_utc());
    Some(local.unwrap_or(time.and_utc()) + TimeDelta::microseconds(number.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_encodes_the_start_time_in_any_zone() {
        let utc = began("20261122T183509.123Z").unwrap();
        assert_eq!(utc.to_rfc3339(), "2026-11-22T18:35:09.123+00:00");
        for same in ["20261122T133509.123-0500", "20261123T000509.123+0530"] {
            assert_eq!(began(same), Some(utc), "{same}");
        }
        let now = Local::now();
        let name = folder_name(now);
        assert_eq!(began(&name).map(|time| time.timestamp_millis()), Some(now.timestamp_millis()));
    }

    #[test]
    fn names_without_an_offset_are_in_local_time_and_may_be_numbered() {
        let [first, second, tenth] =
            ["", "-2", "-10"].map(|number| began(&format!("20261122T183509.123{number}")).unwrap());
        assert!(first < second && second < tenth);
        let local = first.with_timezone(&Local).format("%Y%m%dT%H%M%S%.3f").to_string();
        assert_eq!(local, "20261122T183509.123");
    }

    #[test]
    fn other_names_are_not_times() {
        for name in [
            "",
            "mine",
            "latest",
            "20261122T183509",
            "20261122T183509.123.bak",
            "20261122T183509.123-",
            "20261122T183509.123-old",
            "20261322T183509.123",
            "2026112\u{e9}T183509.12Z",
        ] {
            assert_eq!(began(name), None, "{name}");
        }
    }
}
