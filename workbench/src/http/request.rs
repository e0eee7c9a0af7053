//! Reads requests, with limits on their size and duration.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use httparse::{EMPTY_HEADER, Status};
use tokio::time::Instant;

use super::HttpResponse;

/// How long a client may take to send a request, or to close the connection.
const PATIENCE: Duration = Duration::from_secs(10);

/// The size limit for the request line and the headers, in bytes. It is large because cookies are shared between ports:
/// a browser also sends us the cookies of every other server on this machine.
const HEAD_LIMIT: usize = 32 << 10;

const HEADERS: usize = 100;

const BODY_LIMIT: usize = 256 << 10;

/// The request line and the headers.
#[derive(Debug)]
pub struct RequestHead {
    pub method: String,
    /// The requested path, without the query string.
    pub path: String,
    query: String,
    headers: Vec<(String, String)>,
}

impl RequestHead {
    /// The values of all headers with this name, ignoring case.
    pub fn all(&self, name: &str) -> Vec<&str> {
        let named = self.headers.iter().filter(|(header, _)| header.eq_ignore_ascii_case(name));
        named.map(|(_, value)| value.as_str()).collect()
    }

    /// The values of the query's parameters with this name. They are not decoded.
    pub fn parameters(&self, name: &str) -> impl Iterator<Item = &str> {
        self.query.split('&').filter_map(move |pair| value_of(name, pair))
    }

    /// The values of the cookies with this name.
    pub fn cookies(&self, name: &str) -> impl Iterator<Item = &str> {
        let pairs = self.all("Cookie").into_iter().flat_map(|header| header.split(';'));
        pairs.filter_map(move |pair| value_of(name, pair))
    }

    /// The length of the body. Fails if it is unknown or over the limit.
    fn body_length(&self) -> Result<usize, HttpResponse> {
        let lengths = self.all("Content-Length");
        let is_number =
            |text: &str| !text.is_empty() && text.bytes().all(|digit| digit.is_ascii_digit());
        let length = match lengths[..] {
            _ if !self.all("Transfer-Encoding").is_empty() => None,
            [] => Some(0),
            [length] if is_number(length) => Some(length.parse().unwrap_or(usize::MAX)),
            _ => None,
        };
        match length {
            Some(length) if length <= BODY_LIMIT => Ok(length),
            Some(_) => {
                let text = format!("The body may have at most {BODY_LIMIT} bytes.");
                Err(HttpResponse::text(413, &text))
            }
            None => {
                Err(HttpResponse::text(411, "The request needs exactly one Content-Length header."))
            }
        }
    }
}

/// The value in `name=value`, if the pair has this name.
fn value_of<'a>(name: &str, pair: &'a str) -> Option<&'a str> {
    pair.trim().strip_prefix(name)?.strip_prefix('=')
}

/// Reads from a connection until a deadline.
pub struct Incoming<'a> {
    stream: &'a TcpStream,
    until: Instant,
    received: Vec<u8>,
}

impl Incoming<'_> {
    pub fn on(stream: &TcpStream) -> Incoming<'_> {
        Incoming { stream, until: Instant::now() + PATIENCE, received: vec![] }
    }

    /// Reads the head. Fails if it is too long, takes too long, or is not HTTP.
    pub fn head(&mut self) -> Result<RequestHead, HttpResponse> {
        loop {
            if let Some((head, length)) = parse(&self.received)? {
                self.received.drain(..length);
                return Ok(head);
            }
            if self.received.len() > HEAD_LIMIT {
                return Err(too_long());
            }
            self.receive()?;
        }
    }

    /// Reads the body. Fails if it is too long, or takes too long.
    pub fn body(mut self, head: &RequestHead) -> Result<Vec<u8>, HttpResponse> {
        let length = head.body_length()?;
        if self.received.len() < length && !head.all("Expect").is_empty() {
            // Ignore failure: a client that doesn't get this line sends its body after a while anyway.
            let _ = self.stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n");
        }
        while self.received.len() < length {
            self.receive()?;
        }
        self.received.truncate(length);
        Ok(self.received)
    }

    /// Discards input until the client closes the connection or the deadline passes.
    pub fn ignore(mut self) {
        while self.receive().is_ok() {
            self.received.clear();
        }
    }

    /// Reads more bytes. Fails if the deadline has passed, or the client has closed the connection.
    fn receive(&mut self) -> Result<(), HttpResponse> {
        let mut piece = [0; 8 << 10];
        let left = self.until.saturating_duration_since(Instant::now());
        // Once the deadline has passed, `left` is zero. `set_read_timeout` then fails, which gives the 408 below.
        let read =
            self.stream.set_read_timeout(Some(left)).and_then(|()| self.stream.read(&mut piece));
        match read {
            Ok(length) if length > 0 => self.received.extend(&piece[..length]),
            // A signal interrupted the read, for example when a child process exited.
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            _ => return Err(HttpResponse::text(408, "The request did not arrive in time.")),
        }
        Ok(())
    }
}

/// Parses a request's head, and returns it with its length in bytes. Returns `None` if the head is incomplete.
fn parse(received: &[u8]) -> Result<Option<(RequestHead, usize)>, HttpResponse> {
    let mut headers = [EMPTY_HEADER; HEADERS];
    let mut request = httparse::Request::new(&mut headers);
    let length = match request.parse(received) {
        Ok(Status::Complete(length)) => length,
        Ok(Status::Partial) => return Ok(None),
        Err(httparse::Error::TooManyHeaders) => return Err(too_long()),
        Err(error) => return Err(HttpResponse::text(400, &format!("This is not HTTP: {error}."))),
    };
    let target = request.path.unwrap_or_default().split('#').next().unwrap_or_default();
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let headers = request
        .headers
        .iter()
        .map(|header| (header.name.to_owned(), String::from_utf8_lossy(header.value).into_owned()));
    let head = RequestHead {
        method: request.method.unwrap_or_default().to_owned(),
        path: path.to_owned(),
        query: query.to_owned(),
        headers: headers.collect(),
    };
    Ok(Some((head, length)))
}

fn too_long() -> HttpResponse {
    HttpResponse::text(431, "The headers of the request are too long. Does it have large cookies?")
}
