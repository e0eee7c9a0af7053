//! An EDN value in a normal form, so that `==` is EDN's equality.

use std::fmt::{self, Display, Write};

/// An EDN value. It is displayed as EDN, and two values are displayed alike exactly if they are equal.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value<'a> {
    #[default]
    Nil,
    Boolean(bool),
    Integer(i64),
    /// Any other number, in a normal spelling: a larger integer, a float, a decimal or a ratio.
    Number(Box<str>),
    Character(char),
    String(Box<str>),
    /// A keyword, without its colon.
    Keyword(&'a str),
    Symbol(&'a str),
    /// A list or a vector. EDN considers the two equal if their items are.
    Sequence(Box<[Value<'a>]>),
    /// The elements are sorted.
    Set(Box<[Value<'a>]>),
    /// The entries are sorted.
    Map(Box<[(Value<'a>, Value<'a>)]>),
    /// A tag without its `#`, and the value that follows it.
    Tagged(Box<(&'a str, Value<'a>)>),
}

impl<'a> Value<'a> {
    /// A map with these entries. Fails if a key occurs twice.
    pub fn map(mut entries: Vec<(Value<'a>, Value<'a>)>) -> Result<Value<'a>, String> {
        entries.sort_unstable();
        match entries.array_windows().find(|[(key, _), (next_key, _)]| key == next_key) {
            Some([(key, _), _]) => Err(format!("a map has the key {key} twice")),
            None => Ok(Value::Map(entries.into())),
        }
    }

    pub fn is_nil(&self) -> bool {
        matches!(self, Value::Nil)
    }

    /// The items of a list or a vector.
    pub fn items(&self) -> Option<&[Value<'a>]> {
        let Value::Sequence(items) = self else { return None };
        Some(items)
    }

    /// The text of a keyword, a symbol or a string. JSON has no keywords, so `:ok` may be written as `"ok"` or `":ok"`.
    pub fn name(&self) -> Option<&str> {
        match self {
            Value::Keyword(name) | Value::Symbol(name) => Some(name),
            Value::String(text) => Some(text.strip_prefix(':').unwrap_or(text)),
            _ => None,
        }
    }
}

impl Display for Value<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Nil => f.write_str("nil"),
            Value::Boolean(boolean) => boolean.fmt(f),
            Value::Integer(integer) => integer.fmt(f),
            Value::Number(text) => f.write_str(text),
            Value::Character(character) if character.is_whitespace() || character.is_control() => {
                write!(f, "\\u{:04x}", u32::from(*character))
            }
            Value::Character(character) => write!(f, "\\{character}"),
            Value::String(text) => write_string(f, text),
            Value::Keyword(name) => write!(f, ":{name}"),
            Value::Symbol(name) => f.write_str(name),
            Value::Sequence(items) => write_items(f, "[", items.iter(), "]"),
            Value::Set(elements) => write_items(f, "#{", elements.iter(), "}"),
            Value::Map(entries) => {
                write_items(f, "{", entries.iter().flat_map(|(key, value)| [key, value]), "}")
            }
            Value::Tagged(tagged) => write!(f, "#{} {}", tagged.0, tagged.1),
        }
    }
}

fn write_string(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    f.write_char('"')?;
    text.chars().try_for_each(|character| match character {
        '"' | '\\' => write!(f, "\\{character}"),
        '\n' => f.write_str("\\n"),
        _ if character.is_control() => write!(f, "\\u{:04x}", u32::from(character)),
        _ => f.write_char(character),
    })?;
    f.write_char('"')
}

fn write_items<'a>(
    f: &mut fmt::Formatter<'_>,
    open: &str,
    items: impl Iterator<Item = &'a Value<'a>>,
    close: &str,
) -> fmt::Result {
    f.write_str(open)?;
    for (index, item) in items.enumerate() {
        write!(f, "{}{item}", if index == 0 { "" } else { " " })?;
    }
    f.write_str(close)
}
