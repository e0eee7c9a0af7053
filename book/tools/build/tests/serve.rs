//! Tests that the server serves pages, rejects other files, and rebuilds after a change.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use crate::made_up::Repository;
use book_builder::Server;

fn get(server: &Server, path: &str) -> String {
    let mut stream = TcpStream::connect(server.address()).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

#[test]
fn the_book_is_served_and_follows_changes() {
    let repository = Repository::with_page("# One\n");
    let server = Server::start(&repository.book(), 0, None).unwrap();
    assert!(server.address().ip().is_loopback());
    assert!(get(&server, "/page.html?highlight=one#one").contains(">One</a>"));
    assert!(get(&server, "/").contains("fetch('/.version')"));
    assert!(get(&server, "/.version").ends_with("\r\n\r\n0"));
    assert!(get(&server, "/pages.html").starts_with("HTTP/1.1 404"));
    assert!(get(&server, "/../src/page.md").starts_with("HTTP/1.1 404"));
    let status = Command::new("mkfifo").arg(repository.book().join("book/pipe")).status();
    assert!(status.unwrap().success());
    for path in ["/pipe", "/../book/pipe"] {
        assert!(get(&server, path).starts_with("HTTP/1.1 404"), "{path} is not read");
    }
    assert!(!server.follow().unwrap());

    let repository = repository.with("book/src/page.md", "# Two\n\n<details>\n");
    let problems = server.follow().unwrap_err().to_string();
    assert!(problems.contains("unclosed HTML tag `<details>` found in `page.md`"), "{problems}");

    let mut repository = repository.with("book/src/page.md", "# Three\n");
    assert!(server.follow().unwrap());
    assert!(get(&server, "/page.html").contains(">Three</a>"));
    assert!(get(&server, "/.version").ends_with("\r\n\r\n1"));

    for path in ["book/src/pictures/run.svg", "book/theme/pages.css"] {
        repository = repository.with(path, "");
        assert!(server.follow().unwrap(), "{path}");
        assert!(!server.follow().unwrap(), "the pages that were written are no change");
    }
    for path in ["book/src/#page.md#", "book/theme/.pages.css.swp"] {
        repository = repository.with(path, "");
        assert!(!server.follow().unwrap(), "{path} is that of an editor");
    }
}
