//! A property of the EDN reader that must hold for any input. The tests and the fuzz target `edn` share it.

// The module is private to the workbench, so it is compiled a second time here.
#[allow(dead_code, unused_imports, reason = "the property needs only the parser")]
#[path = "../../src/import/edn/mod.rs"]
pub mod edn;

use self::edn::Parser;

/// Each value is either rejected at a position in the text, or equals the value that its printed form parses as.
pub fn check(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let mut parser = Parser::new(&text);
    loop {
        match parser.value() {
            Ok(value) => {
                let printed = value.to_string();
                assert_eq!(Parser::only_value(&printed).expect("printed EDN"), value, "{printed}");
            }
            Err(error) => return assert!(text.is_char_boundary(error.offset), "{error:?}"),
        }
    }
}
