//! The `book-builder` program, which builds and serves the book.

use std::io::{Write, stdout};
use std::path::Path;
use std::process::ExitCode;

use book_builder::Error;

const HELP: &str = "\
book-builder build FOLDER       build the book in a folder, and print its first page's path
book-builder serve FOLDER PORT  the same, then serve it on this machine and follow its changes;
                                --allowed-host NAME accepts another host name, for port forwarding";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match arguments[..] {
        ["build", book] => build(Path::new(book)),
        #[cfg(feature = "serve")]
        ["serve", book, port] => serve(Path::new(book), port, None),
        #[cfg(feature = "serve")]
        ["serve", book, port, "--allowed-host", name] => serve(Path::new(book), port, Some(name)),
        _ => Err(Error::msg(HELP)),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

fn build(book: &Path) -> Result<(), Error> {
    let index = book_builder::build(book, None)?;
    writeln!(stdout(), "{}", index.display())?;
    Ok(())
}

/// Builds the book, serves it, and rebuilds it whenever something changes. Returns only on an error.
#[cfg(feature = "serve")]
fn serve(book: &Path, port: &str, allowed_host: Option<&str>) -> Result<(), Error> {
    let Ok(port) = port.parse() else {
        return Err(Error::msg(format!("PORT={port}: give a number up to 65535")));
    };
    let allowed_host = allowed_host.map(str::parse).transpose()?;
    let server = book_builder::Server::start(book, port, allowed_host)?;
    writeln!(stdout(), "The book is at http://{}. Ctrl-C stops the server.", server.address())?;
    workbench::command::forward_hangup();
    loop {
        match server.follow() {
            Ok(true) => writeln!(stdout(), "Rebuilt the book after a change.")?,
            Ok(false) => {}
            Err(problems) => eprintln!("{problems:#}\n"),
        }
        #[expect(clippy::disallowed_methods, reason = "the book is not a node")]
        std::thread::sleep(std::time::Duration::from_millis(500));
    }
}
