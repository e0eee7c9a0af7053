//! EDN, Clojure's data notation, in which Jepsen writes its histories. See <https://github.com/edn-format/edn>.
//!
//! The parser is our own, because `clojure-reader` 0.7 rejects `##Inf`, `\u` escapes and large integers. It also reads what
//! Clojure prints beyond the specification, such as `#jepsen.history.Op{…}` and the address in `#object[Foo 0x1b2c "…"]`.

mod atoms;
mod parser;
mod value;

pub use self::atoms::number;
pub use self::parser::{MAX_DEPTH, Parser, SyntaxError};
pub use self::value::Value;
