//! Parses flags whose values are names. Suggests a fix if a name has capitals, or if a list is missing its commas.

use std::ffi::OsStr;
use std::marker::PhantomData;

use clap::builder::{EnumValueParser, PossibleValue, TypedValueParser};
use clap::{Arg, Command, Error, ValueEnum};

/// Parses a name as clap does, ignoring spaces around it.
#[derive(Clone)]
pub struct Name<T>(PhantomData<T>);

impl<T> Default for Name<T> {
    fn default() -> Name<T> {
        Name(PhantomData)
    }
}

impl<T: ValueEnum + Clone + Send + Sync + 'static> TypedValueParser for Name<T> {
    type Value = T;

    fn parse_ref(
        &self,
        command: &Command,
        argument: Option<&Arg>,
        value: &OsStr,
    ) -> Result<T, Error> {
        let trimmed = value.to_str().map_or(value, |text| OsStr::new(text.trim()));
        EnumValueParser::new().parse_ref(command, argument, trimmed).map_err(|error| {
            let is_list = argument.is_some_and(|flag| flag.get_value_delimiter().is_some());
            let Some(reason) = reason::<T>(&trimmed.to_string_lossy(), is_list) else {
                return error;
            };
            let reject = move |_: &str| Err::<T, String>(reason.clone());
            reject.parse_ref(command, argument, trimmed).err().unwrap_or(error)
        })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let values = T::value_variants().iter();
        Some(Box::new(values.filter_map(ValueEnum::to_possible_value)))
    }
}

/// Advice on an invalid name, if there is anything more helpful to say than the list of valid names.
fn reason<T: ValueEnum>(name: &str, is_list: bool) -> Option<String> {
    let lower = name.to_lowercase();
    let items: Vec<&str> = lower.split([' ', ';', '+']).filter(|item| !item.is_empty()).collect();
    if is_list && items.len() > 1 && items.iter().all(|item| T::from_str(item, false).is_ok()) {
        return Some(format!("separate the values with commas, `{}`", items.join(",")));
    }
    T::from_str(&lower, false).ok().map(|_| format!("write it in lower case, `{lower}`"))
}
