//! A recursive-descent parser that reads one EDN value at a time.

use super::atoms;
use super::value::Value;

/// How deeply values may be nested. The limit keeps the parser from overflowing its stack.
pub const MAX_DEPTH: usize = 100;

/// Why a text is not EDN.
#[derive(Debug)]
pub struct SyntaxError {
    /// Where the faulty value starts, in bytes.
    pub offset: usize,
    pub message: String,
}

pub struct Parser<'a> {
    text: &'a str,
    offset: usize,
}

impl<'a> Parser<'a> {
    pub fn new(text: &'a str) -> Parser<'a> {
        Parser { text, offset: 0 }
    }

    /// Parses a text that consists of exactly one value.
    pub fn only_value(text: &'a str) -> Result<Value<'a>, SyntaxError> {
        let mut parser = Parser::new(text);
        let value = parser.value()?;
        match parser.peek()? {
            None => Ok(value),
            Some(_) => error(parser.offset, "there is more text after the value"),
        }
    }

    /// How many bytes have been read.
    pub fn offset(&self) -> usize {
        self.offset
    }

    /// Parses the next value.
    pub fn value(&mut self) -> Result<Value<'a>, SyntaxError> {
        self.nested_value(0)
    }

    /// Skips whitespace, comments and discarded values, and returns the next byte.
    pub fn peek(&mut self) -> Result<Option<u8>, SyntaxError> {
        self.nested_peek(0)
    }

    /// Skips the bracket that `peek` has returned.
    pub fn skip_bracket(&mut self) {
        self.offset += 1;
    }

    fn nested_peek(&mut self, depth: usize) -> Result<Option<u8>, SyntaxError> {
        let bytes = self.text.as_bytes();
        while self.offset < bytes.len() {
            match bytes[self.offset] {
                b' ' | b',' | b'\t'..=b'\r' => self.offset += 1,
                b';' => self.offset += self.rest().find(['\n', '\r']).unwrap_or(self.rest().len()),
                b'#' if self.rest().starts_with("#_") => {
                    check_depth(depth, self.offset)?;
                    self.offset += 2;
                    self.nested_value(depth + 1)?;
                }
                0x80.. if self.rest().starts_with(is_wide_space) => self.skip_character(),
                byte => return Ok(Some(byte)),
            }
        }
        Ok(None)
    }

    fn nested_value(&mut self, depth: usize) -> Result<Value<'a>, SyntaxError> {
        let next = self.nested_peek(depth)?;
        let start = self.offset;
        check_depth(depth, start)?;
        match next {
            None => error(start, "a value is missing"),
            Some(b'[') => Ok(Value::Sequence(self.items(b']', depth)?.into())),
            Some(b'(') => Ok(Value::Sequence(self.items(b')', depth)?.into())),
            Some(b'{') => self.map(depth),
            Some(b'"') => match atoms::unescape(self.quoted()?) {
                Some(text) => Ok(Value::String(text)),
                None => error(start, "a string has an invalid escape"),
            },
            Some(b'\\') => self.character(),
            Some(b'#') => self.dispatch(depth),
            Some(close @ (b']' | b')' | b'}')) => {
                error(start, format!("expected a value, but found `{}`", char::from(close)))
            }
            Some(_) => Ok(atoms::word(self.word())),
        }
    }

    /// Parses a value that starts with `#`.
    fn dispatch(&mut self, depth: usize) -> Result<Value<'a>, SyntaxError> {
        let start = self.offset;
        self.offset += 1;
        if self.rest().starts_with('{') {
            let mut elements = self.items(b'}', depth)?;
            elements.sort_unstable();
            elements.dedup();
            return Ok(Value::Set(elements.into()));
        }
        if self.rest().starts_with('"') {
            return Ok(atoms::tagged("regex", Value::String(self.quoted()?.into())));
        }
        match self.word() {
            "" => error(start, "`#` must be followed by a tag or a set"),
            // `##Inf`, or a variable such as `#'user/x`.
            word if word.starts_with(['#', '\'']) => {
                Ok(Value::Symbol(&self.text[start..self.offset]))
            }
            tag => Ok(atoms::tagged(tag, self.nested_value(depth + 1)?)),
        }
    }

    /// Parses the items of a collection. The next byte must be its opening bracket.
    fn items(&mut self, close: u8, depth: usize) -> Result<Vec<Value<'a>>, SyntaxError> {
        let (start, mut items) = (self.offset, vec![]);
        self.skip_bracket();
        while let Some(next) = self.nested_peek(depth)? {
            if next == close {
                self.skip_bracket();
                return Ok(items);
            }
            items.push(self.nested_value(depth + 1)?);
        }
        error(
            start,
            format!("`{}` has no closing `{}`", &self.text[start..=start], char::from(close)),
        )
    }

    fn map(&mut self, depth: usize) -> Result<Value<'a>, SyntaxError> {
        let start = self.offset;
        let mut items = self.items(b'}', depth)?.into_iter();
        let mut entries = Vec::with_capacity(items.len() / 2);
        while let Some(key) = items.next() {
            match items.next() {
                Some(value) => entries.push((key, value)),
                None => return error(start, "a map has a key without a value"),
            }
        }
        Value::map(entries).or_else(|message| error(start, message))
    }

    /// The text between two quotes. The next byte must be the opening quote.
    fn quoted(&mut self) -> Result<&'a str, SyntaxError> {
        let (start, bytes) = (self.offset, self.text.as_bytes());
        let mut end = start + 1;
        while end < bytes.len() {
            match bytes[end] {
                b'"' => {
                    self.offset = end + 1;
                    return Ok(&self.text[start + 1..end]);
                }
                b'\\' => end += 2,
                _ => end += 1,
            }
        }
        error(start, "a string has no closing quote")
    }

    fn character(&mut self) -> Result<Value<'a>, SyntaxError> {
        let start = self.offset;
        self.offset += 1;
        // The first character belongs to the name even if it is a delimiter, as in `\;`.
        self.skip_character();
        self.word();
        match atoms::character(&self.text[start + 1..self.offset]) {
            Some(character) => Ok(Value::Character(character)),
            None => error(start, "`\\` must be followed by a character"),
        }
    }

    /// Reads up to the next delimiter.
    fn word(&mut self) -> &'a str {
        let (start, bytes) = (self.offset, self.text.as_bytes());
        while self.offset < bytes.len() {
            match bytes[self.offset] {
                b' ' | b',' | b'\t'..=b'\r' | b';' | b'"' | b'\\' => break,
                b'[' | b']' | b'(' | b')' | b'{' | b'}' => break,
                0x80.. if self.rest().starts_with(is_wide_space) => break,
                0x80.. => self.skip_character(),
                _ => self.offset += 1,
            }
        }
        &self.text[start..self.offset]
    }

    fn skip_character(&mut self) {
        self.offset += self.rest().chars().next().map_or(0, char::len_utf8);
    }

    fn rest(&self) -> &'a str {
        &self.text[self.offset..]
    }
}

/// Whether a character outside ASCII separates values. Joined files may have a byte-order mark in the middle.
fn is_wide_space(character: char) -> bool {
    character.is_whitespace() || character == '\u{feff}'
}

fn check_depth(depth: usize, offset: usize) -> Result<(), SyntaxError> {
    if depth > MAX_DEPTH {
        return error(offset, format!("a value is nested more than {MAX_DEPTH} levels deep"));
    }
    Ok(())
}

fn error<T>(offset: usize, message: impl Into<String>) -> Result<T, SyntaxError> {
    Err(SyntaxError { offset, message: message.into() })
}
