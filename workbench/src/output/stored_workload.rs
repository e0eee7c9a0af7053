//! The two keys that name the workload in `run.json` and `sweep.json`.

use serde::de::{Error, IntoDeserializer};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use world::workload::{AnyWorkload, WorkloadKind};

use crate::custom::registry;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct WorkloadKeys {
    workload: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_custom_workload: bool,
}

pub fn serialize<S: Serializer>(workload: &AnyWorkload, serializer: S) -> Result<S::Ok, S::Error> {
    WorkloadKeys { workload: workload.name().to_owned(), is_custom_workload: workload.is_custom() }
        .serialize(serializer)
}

pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<AnyWorkload, D::Error> {
    let WorkloadKeys { workload: name, is_custom_workload } =
        WorkloadKeys::deserialize(deserializer)?;
    if !is_custom_workload {
        return WorkloadKind::deserialize(name.into_deserializer()).map(AnyWorkload::BuiltIn);
    }
    match registry::find(&name) {
        Some(custom) => Ok(AnyWorkload::Custom(custom)),
        None => Err(D::Error::custom(format!("a custom workload cannot be called `{name}`"))),
    }
}
