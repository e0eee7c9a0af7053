//! Parses `--workload`. It accepts the values of `WorkloadKind`, and also the names of custom workloads.

use std::ffi::OsStr;

use clap::builder::{PossibleValue, TypedValueParser};
use clap::error::{ContextKind, ContextValue};
use clap::{Arg, Command, Error};
use serde::Serializer;
use world::choices::Name;
use world::workload::{AnyWorkload, Workload, WorkloadKind};

use crate::custom::registry::{KnownWorkload, known};

const TIP: &str = "for a challenge with a custom workload, use `make run CHALLENGE=NAME BIN=PROGRAM` in a clone. To \
                   define a workload, see \"Write your own test\" in the book";

/// Parses a workload's name.
#[derive(Clone)]
pub struct WorkloadName;

impl TypedValueParser for WorkloadName {
    type Value = AnyWorkload;

    fn parse_ref(
        &self,
        command: &Command,
        flag: Option<&Arg>,
        value: &OsStr,
    ) -> Result<AnyWorkload, Error> {
        if let Some(custom) = named(value) {
            return Ok(AnyWorkload::Custom(custom));
        }
        Name::default().parse_ref(command, flag, value).map(AnyWorkload::BuiltIn).map_err(
            |mut error| {
                if let Some(ContextValue::Strings(built_in)) = error.remove(ContextKind::ValidValue)
                {
                    let custom = known().into_iter().map(|custom| custom.name().to_owned());
                    let all = built_in.into_iter().chain(custom).collect();
                    error.insert(ContextKind::ValidValue, ContextValue::Strings(all));
                    if error.get(ContextKind::SuggestedValue).is_none() && known().is_empty() {
                        error.insert(
                            ContextKind::Suggested,
                            ContextValue::StyledStrs(vec![TIP.into()]),
                        );
                    }
                }
                error
            },
        )
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let built_in: Vec<_> = Name::<WorkloadKind>::default().possible_values()?.collect();
        let custom = known().into_iter().map(|custom| PossibleValue::new(custom.name()));
        Some(Box::new(built_in.into_iter().chain(custom)))
    }
}

/// Serialises a workload as the value of its flag.
pub fn serialize<S: Serializer>(workload: &AnyWorkload, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(workload.name())
}

fn named(name: &OsStr) -> Option<&'static KnownWorkload> {
    known().into_iter().find(|custom| Some(custom.name()) == name.to_str().map(str::trim))
}
