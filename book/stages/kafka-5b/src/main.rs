//! The server as a process: messages on stdin and stdout.

use std::process::ExitCode;

use stage_kafka_5b::Server;

fn main() -> ExitCode {
    common::run::<Server>()
}
