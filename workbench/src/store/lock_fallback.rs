//! Replaces the `lock` module on a platform without file locks. Every attempt to take a lock fails.

use std::io::{self, ErrorKind};
use std::path::Path;

#[derive(Debug)]
pub struct Lock;

impl Lock {
    pub(super) fn share(_: &Path) -> io::Result<Lock> {
        Err(ErrorKind::Unsupported.into())
    }

    pub(super) fn try_alone(_: &Path) -> io::Result<Lock> {
        Err(ErrorKind::Unsupported.into())
    }
}
