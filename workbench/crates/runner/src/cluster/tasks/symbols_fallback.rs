//! Replaces `symbols` on a platform where a program can't read its own symbol table.

use super::shared_static::Static;

pub fn changeable_static(_crates: &[String]) -> Option<Static> {
    None
}
