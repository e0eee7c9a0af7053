//! Writes `scenario.toml` to a run's folder, so that the user can edit the run's operations and faults and rerun it.

use runner::console::print_stderr;
use world::error::Error;
use world::plan::scenario::ScenarioFile;

use crate::options::Options;
use crate::store::Store;

/// A stored scenario has at most this many operations and this many faults. A longer file would be too hard to edit.
const MAX_STEPS: f64 = 40_000.0;

/// Writes the scenario of the run with `seed`. If the file would be too large, prints a note instead.
pub(crate) fn write_scenario(options: &Options, seed: u64, store: &Store) -> Result<(), Error> {
    let has_faults = !options.nemesis.is_empty() || options.has_clock_faults();
    let excess = if options.rate * options.time_limit.as_secs_f64() > MAX_STEPS {
        format!("it would have more than {MAX_STEPS} operations")
    } else if has_faults
        && options.time_limit.div_duration_f64(options.nemesis_interval()) > MAX_STEPS
    {
        format!("it would have more than {MAX_STEPS} faults")
    } else {
        let text = options.saved_scenario(seed)?;
        if text.len() as u64 <= ScenarioFile::MAX_BYTES {
            return store.write_scenario(&text);
        }
        format!("it would be larger than {} MB", ScenarioFile::MAX_BYTES / 1_000_000)
    };
    print_stderr(&format!(
        "This run leaves no scenario.toml: {excess}.\nTo run the same plan again, use the same flags with seed {seed}."
    ));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The size of a run's stored scenario, or `None` if no scenario was stored. Panics if the file can't be read back.
    fn reopened_bytes(flags: &str) -> Option<u64> {
        let root = tempfile::tempdir().unwrap();
        let store = Store::create(root.path(), "echo").unwrap();
        write_scenario(&flags.parse().unwrap(), 1, &store).unwrap();
        let path = store.path().join("scenario.toml");
        let bytes = path.metadata().ok()?.len();
        ScenarioFile::open(&path).unwrap();
        Some(bytes)
    }

    #[test]
    fn a_run_leaves_a_scenario_that_can_be_opened_or_none() {
        let txns = "-w txn-rw-register --rate 1000 --time-limit";
        assert!(reopened_bytes(&format!("{txns} 40 --max-txn-length 6")) > Some(4_000_000));
        assert_eq!(reopened_bytes(&format!("{txns} 45")), None);
        assert_eq!(reopened_bytes("-w echo --rate 0 --time-limit 1000000 --nemesis kill"), None);
        assert_eq!(
            reopened_bytes(&format!("{txns} 1 --min-txn-length 1200 --max-txn-length 1200")),
            None
        );
    }
}
