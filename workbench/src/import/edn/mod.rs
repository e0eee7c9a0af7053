//! EDN, Clojure's data notation, in which Jepsen writes its histories. See <https://github.com/edn-format/edn>.
//!
//! Existing EDN libraries don't suit us: they either report no line numbers or reject what Clojure prints beyond the
//! specification, such as the record `#jepsen.history.Op{…}` and the address in `#object[Foo 0x1b2c "…"]`.

mod atoms;
mod parser;
mod value;

pub use self::atoms::number;
pub use self::parser::{MAX_DEPTH, Parser, SyntaxError};
pub use self::value::Value;
