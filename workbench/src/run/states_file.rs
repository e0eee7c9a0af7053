//! `states.json`: the disks, log lines and exposed state of simulated nodes. The file is omitted if it would be empty.

use std::io::Write;

use world::error::Error;
use world::json::file::read_value;
use world::record::states::NodeTrack;

use crate::store::Store;

const STATES: &str = "states.json";

pub(super) fn write_states(store: &Store, states: &[NodeTrack]) -> Result<(), Error> {
    if states.is_empty() {
        return Ok(());
    }
    store.write(STATES, |file| {
        serde_json::to_writer(&mut *file, states)?;
        writeln!(file)
    })
}

/// Reads `states.json`, if the run has one. Fails if the file is damaged.
pub(crate) fn read_states(store: &Store) -> Result<Vec<NodeTrack>, Error> {
    if store.has(STATES) { store.read(STATES, read_value) } else { Ok(vec![]) }
}
