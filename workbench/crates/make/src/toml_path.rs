//! Looks up a value in a TOML document by its path.

use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The value at a path such as `example.0.name`, with its position in the text.
pub(crate) fn value_at<'a, 'text>(
    manifest: &'a DeTable<'text>,
    path: &str,
) -> Option<&'a Spanned<DeValue<'text>>> {
    let mut keys = path.split('.');
    let first = manifest.get(keys.next()?)?;
    keys.try_fold(first, |value, key| match key.parse::<usize>() {
        Ok(index) => value.get_ref().get(index),
        Err(_) => value.get_ref().get(key),
    })
}
