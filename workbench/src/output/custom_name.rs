//! Stores a custom workload's name in `run.json` and `sweep.json`. This needs extra code, because the structs that are
//! saved in those files can only represent built-in workloads.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use world::error::Error;
use world::workload::custom::PLACEHOLDER;

use super::format::WithFormat;
use crate::store::Store;

const IS_CUSTOM: &str = "is-custom-workload";

/// Writes `info` to the file `name`. `custom` is the workload's name, or `None` for a built-in workload.
pub fn write(
    store: &Store,
    name: &str,
    info: &impl Serialize,
    custom: Option<&str>,
) -> Result<(), Error> {
    let info = WithFormat::new(info);
    let Some(custom) = custom else { return store.write_pretty(name, &info) };
    let mut json = serde_json::json!(info);
    (json["workload"], json[IS_CUSTOM]) = (custom.into(), true.into());
    store.write_pretty(name, &json)
}

/// Parses a file that [`write`] wrote. Also returns the custom workload's name, if there is one.
pub fn read<T: DeserializeOwned>(mut json: Json) -> serde_json::Result<(T, Option<String>)> {
    if json[IS_CUSTOM] != true {
        return Ok((serde_json::from_value(json)?, None));
    }
    let name = std::mem::replace(&mut json["workload"], PLACEHOLDER.name().into());
    Ok((serde_json::from_value(json)?, Some(serde_json::from_value(name)?)))
}
