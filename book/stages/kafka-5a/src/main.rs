//! The server as a process: messages on stdin and stdout.

use std::process::ExitCode;

use stage_kafka_5a::Server;

fn main() -> ExitCode {
    common::run::<Server>()
}
