//! Shortens long values without hiding the differences between them.
//!
//! Small objects and lists keep all their elements. Large ones, and long texts, keep only their start and end. When two
//! values are similar, the quotes also show the first difference:
//!
//! ```text
//! [0, 1, … 15 more, 17, … 30 more, 48, 49]
//! [0, 1, … 15 more, 18, … 29 more, 48, 49]
//! ```

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};

use serde_json::value::RawValue;
use world::json::fields::Fields;
use world::text::cut;

/// A value up to this length is quoted in full.
const MAX_VALUE_CHARS: usize = 60;

/// The length limit for text that isn't JSON, such as a log line.
const MAX_TEXT_CHARS: usize = 300;

/// The maximum length of a value after shortening. Anything beyond it is cut off, whatever the value's structure.
const MAX_QUOTE_CHARS: usize = 1_000;

/// A list with up to this many elements, such as a transaction, is shown with all of them.
const MAX_ELEMENTS: usize = 10;
/// An object with up to this many fields, such as a node's state, is shown with all of them.
const MAX_FIELDS: usize = 16;

/// How many elements or fields a larger list or object keeps at each end.
const ENDS: usize = 2;

/// How many characters are kept on each side of a difference.
const CONTEXT_CHARS: usize = 12;

/// Values that are nested more deeply than this are treated as text.
const MAX_DEPTH: usize = 4;

/// Quotes values that a reader will compare with each other.
pub struct Quoter {
    /// The long values, including nested ones. The set is sorted, so similar values are neighbours.
    long: BTreeSet<String>,
}

impl Quoter {
    pub fn new(values: impl IntoIterator<Item = impl AsRef<str>>) -> Quoter {
        let mut quoter = Quoter { long: BTreeSet::new() };
        values.into_iter().for_each(|value| quoter.add(value.as_ref(), 0));
        quoter
    }

    fn add(&mut self, value: &str, depth: usize) {
        if value.len() > MAX_VALUE_CHARS && self.long.insert(value.to_owned()) && depth < MAX_DEPTH
        {
            parts(value).iter().flatten().for_each(|(_, part)| self.add(part, depth + 1));
        }
    }

    /// Shortens a JSON value or a text, and makes it safe to print.
    pub fn quote(&self, value: &str) -> String {
        cut(self.shorten(value, 0), MAX_QUOTE_CHARS)
    }

    /// Quotes only what changed between two versions of a long object. Returns `None` if the versions have different
    /// fields, or if little space is saved. Example: `{"term":2, "log":[… 3 as before, 7], … the rest as before}`.
    pub fn quote_changes(&self, old: &str, new: &str) -> Option<String> {
        // Give up if a value is truncated, because the missing part may have changed.
        let fields = |json| parts(json).filter(|_| json.starts_with('{') && !json.contains('…'));
        let (old_fields, new_fields) = (fields(old)?, fields(new)?);
        if !old_fields.iter().map(|field| &field.0).eq(new_fields.iter().map(|field| &field.0)) {
            return None;
        }
        let changed = old_fields.iter().zip(&new_fields).filter(|(old, new)| old != new);
        let mut shown: Vec<String> =
            changed.map(|(old, new)| new.0.clone() + &self.shorten_change(old.1, new.1)).collect();
        if shown.is_empty() {
            return None;
        } else if shown.len() < new_fields.len() {
            shown.push("… the rest as before".into());
        }
        let quote = cut(format!("{{{}}}", shown.join(", ")), MAX_QUOTE_CHARS);
        (quote.len() + MAX_VALUE_CHARS < self.quote(new).len()).then_some(quote)
    }

    /// Shortens the new value of a field. If a few elements have been added to a list, only those are shown.
    fn shorten_change(&self, old: &str, new: &str) -> String {
        let elements = |json| parts(json).filter(|_| json.starts_with('['));
        let (old, own) = (elements(old).unwrap_or_default(), elements(new).unwrap_or_default());
        match own.strip_prefix(&old[..]) {
            Some(added) if !old.is_empty() && (1..=MAX_ELEMENTS).contains(&added.len()) => {
                let added: Vec<_> = added.iter().map(|(_, part)| self.shorten(part, 2)).collect();
                format!("[… {} as before, {}]", old.len(), added.join(", "))
            }
            _ => self.shorten(new, 1),
        }
    }

    fn shorten(&self, value: &str, depth: usize) -> String {
        if value.len() <= MAX_VALUE_CHARS {
            return value.to_owned();
        }
        let Some(own) = parts(value).filter(|_| depth < MAX_DEPTH) else {
            let max = if depth == 0 { MAX_TEXT_CHARS } else { MAX_VALUE_CHARS };
            return self.shorten_text(value, max);
        };
        let others = self.neighbours(value).filter_map(parts);
        let differences: Vec<usize> = others.map(|other| common_prefix(&own, &other)).collect();
        let (open, close, max_parts) =
            if value.starts_with('{') { ('{', '}', MAX_FIELDS) } else { ('[', ']', MAX_ELEMENTS) };
        let is_kept = |index: &usize| {
            let is_at_end = *index < ENDS || index + ENDS >= own.len();
            own.len() <= max_parts || is_at_end || differences.contains(index)
        };
        let indices: Vec<usize> = (0..own.len()).collect();
        let stretches = indices.chunk_by(|one, next| !is_kept(one) && !is_kept(next));
        let shown = stretches.map(|stretch| match stretch {
            &[index] => own[index].0.clone() + &self.shorten(own[index].1, depth + 1),
            omitted => format!("… {} more", omitted.len()),
        });
        format!("{open}{}{close}", shown.collect::<Vec<_>>().join(", "))
    }

    fn shorten_text(&self, text: &str, max: usize) -> String {
        let characters = |text: &str| text.chars().collect::<Vec<char>>();
        let own = characters(text);
        if own.len() <= max {
            return text.to_owned();
        }
        let others = self.neighbours(text).map(characters);
        let differences: Vec<usize> = others.map(|other| common_prefix(&own, &other)).collect();
        let is_kept = |index: usize| {
            let is_near = |difference: &usize| difference.abs_diff(index) <= CONTEXT_CHARS;
            index < max / 2 || index + max / 3 >= own.len() || differences.iter().any(is_near)
        };
        let shown = own.iter().enumerate().filter_map(|(index, character)| match is_kept(index) {
            true => Some(*character),
            false => is_kept(index - 1).then_some('…'),
        });
        shown.collect()
    }

    /// The long values just before and after `value` in sorted order.
    fn neighbours(&self, value: &str) -> impl Iterator<Item = &str> {
        let before = self.long.range::<str, _>((Unbounded, Excluded(value))).next_back();
        let after = self.long.range::<str, _>((Excluded(value), Unbounded)).next();
        before.into_iter().chain(after).map(String::as_str)
    }
}

/// Splits a list or an object into `(label, value)` pairs. A field's label is `"name":`, and an element's is empty.
fn parts(json: &str) -> Option<Vec<(String, &str)>> {
    if json.starts_with('{') {
        let fields = Fields::read(json).ok()?;
        return Some(
            fields.iter().map(|(name, part)| (format!("{name:?}:"), part.get())).collect(),
        );
    }
    let elements: Vec<&RawValue> = serde_json::from_str(json).ok()?;
    Some(elements.into_iter().map(|element| (String::new(), element.get())).collect())
}

fn common_prefix<T: PartialEq>(one: &[T], other: &[T]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// Removes the quotation marks around names and single words, to make JSON easier to read. Strings
/// that could be mistaken for another type, such as `"1"` and `"null"`, stay quoted.
pub fn unquoted(json: &str) -> String {
    let (mut shown, mut rest) = (String::new(), json);
    while let Some((before, string)) = rest.split_once('"') {
        let mut is_escaped = false;
        let Some(end) = string.find(|character| {
            let is_end = character == '"' && !is_escaped;
            is_escaped = character == '\\' && !is_escaped;
            is_end
        }) else {
            break;
        };
        let (content, after) = (&string[..end], &string[end + 1..]);
        let is_word = !content.is_empty()
            && content
                .chars()
                .all(|character| character.is_alphanumeric() || "_-".contains(character));
        let is_unambiguous = after.starts_with(':')
            || content.starts_with(char::is_alphabetic)
                && !matches!(content, "true" | "false" | "null");
        let mark = if is_word && is_unambiguous { "" } else { "\"" };
        shown.extend([before, mark, content, mark]);
        rest = after;
    }
    shown + rest
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn quoted<const N: usize>(values: [String; N]) -> [String; N] {
        let quoter = Quoter::new(&values);
        values.each_ref().map(|value| quoter.quote(value))
    }

    #[test]
    fn long_lists_show_where_they_differ() {
        let list =
            |missing| json!((0..50).filter(|n| *n != missing).collect::<Vec<_>>()).to_string();
        let expected = [
            "[0, 1, … 15 more, 17, … 30 more, 48, 49]",
            "[0, 1, … 15 more, 18, … 29 more, 48, 49]",
        ];
        assert_eq!(quoted([list(99), list(17)]), expected);
    }

    #[test]
    fn a_long_field_hides_neither_the_next_field_nor_a_nested_difference() {
        let state = |term: u32, odd: u32| {
            let log: Vec<_> = (0..30).map(|n| json!({"term": u32::from(n == odd)})).collect();
            json!({"a": term, "log": log, "vote": "n2"}).to_string()
        };
        let [one, other] = quoted([state(1, 10), state(2, 20)]);
        assert!(one.ends_with(r#""vote":"n2"}"#) && one.len() < 130, "{one}");
        assert!(one.contains(r#"… 8 more, {"term":1}"#), "{one}");
        assert!(other.contains(r#"… 8 more, {"term":0}"#), "{other}");
    }

    #[test]
    fn long_texts_show_where_they_differ() {
        let text = |word| format!("{0} {word} {0}", "é".repeat(300));
        let [one, other] = quoted([text("granted"), text("denied")]);
        assert!(one.contains(" granted ") && other.contains(" denied "), "{one}\n{other}");
        assert_eq!(one.matches('…').count(), 2);
    }

    #[test]
    fn strings_that_look_like_other_values_keep_their_quotation_marks() {
        let json = r#"{"3":["n0","1",1,"null","","a,b","\"x\\"],"b":"c"}"#;
        assert_eq!(unquoted(json), r#"{3:[n0,"1",1,"null","","a,b","\"x\\"],b:c}"#);
    }

    #[test]
    fn a_long_object_is_quoted_without_its_unchanged_parts() {
        let state = |term: u32, log: &[&str]| json!({"log": log, "term": term}).to_string();
        let changes =
            |old: String, new: String| Quoter::new([&old, &new]).quote_changes(&old, &new);
        let long = &"x".repeat(50)[..];
        assert_eq!(
            changes(state(1, &[long, long]), state(2, &[long, long])).unwrap(),
            r#"{"term":2, … the rest as before}"#
        );
        assert_eq!(
            changes(state(1, &[long, long]), state(2, &[long, long, "y"])).unwrap(),
            r#"{"log":[… 2 as before, "y"], "term":2}"#
        );
        // A list that has lost or replaced an element is shown whole.
        assert_eq!(changes(state(1, &[long, long, "y"]), state(2, &[long, long, "z"])), None);
        assert_eq!(changes(state(1, &[long, long]), state(1, &[long, long])), None);
        assert_eq!(changes(state(1, &["short"]), state(2, &["short"])), None);
        assert_eq!(changes(state(1, &[long, long, "…"]), state(2, &[long, long, "…"])), None);
    }
}
