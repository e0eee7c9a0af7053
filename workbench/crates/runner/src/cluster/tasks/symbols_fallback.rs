//! Replaces `symbols` on a platform where a program can't read its own symbol table.

use super::server_type::Static;

pub fn changeable_static(_crates: &[String]) -> Option<Static> {
    None
}
