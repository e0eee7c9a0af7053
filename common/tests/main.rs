//! All tests of a node that need no real process. They are one executable, to be linked only once.

mod any_bytes;
mod disk;
mod errors;
mod handler;
mod kv;
mod properties;
mod protocol;
mod serve;
mod server;
mod transcript;
