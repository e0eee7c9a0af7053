//! HTTP responses and their headers.

use std::io::{self, Write};
use std::net::TcpStream;
use std::time::Duration;

/// How long a write to the client may take.
const PATIENCE: Duration = Duration::from_secs(10);

/// Headers for every response. They turn off caching and content sniffing. They also stop other sites from seeing the
/// referrer, from loading or framing our responses, and from keeping a reference to our windows.
const HEADERS: &str = "\
Cache-Control: no-store\r
Connection: close\r
Content-Security-Policy: frame-ancestors 'self'\r
Cross-Origin-Opener-Policy: same-origin\r
Cross-Origin-Resource-Policy: same-origin\r
Referrer-Policy: same-origin\r
X-Content-Type-Options: nosniff\r
X-Frame-Options: SAMEORIGIN\r
";

/// A response to an HTTP request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HttpResponse {
    /// The status code, such as 200 or 404.
    pub status: u16,
    /// The type of the content, such as `text/html; charset=utf-8`.
    pub kind: &'static str,
    /// The content.
    pub bytes: Vec<u8>,
}

impl HttpResponse {
    /// A plain text response.
    pub fn text(status: u16, words: &str) -> HttpResponse {
        let bytes = format!("{words}\n").into_bytes();
        HttpResponse { status, kind: "text/plain; charset=utf-8", bytes }
    }

    /// Sends the response. The body is sent only if `with_content` is true. `methods` goes into the `Allow` header.
    pub(super) fn send(
        &self,
        mut stream: &TcpStream,
        methods: &[&str],
        cookie: Option<&str>,
        with_content: bool,
    ) -> io::Result<()> {
        let HttpResponse { status, kind, bytes } = self;
        let (reason, length, methods) = (reason(*status), bytes.len(), methods.join(", "));
        let cookie = cookie.map(|cookie| format!("Set-Cookie: {cookie}\r\n")).unwrap_or_default();
        let head = format!(
            "HTTP/1.1 {status} {reason}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n\
            Allow: {methods}\r\n{cookie}{HEADERS}\r\n"
        );
        let content = if with_content { bytes.as_slice() } else { &[] };
        stream.set_write_timeout(Some(PATIENCE))?;
        // Turn off Nagle's algorithm, which would delay the body until the head is acknowledged.
        stream.set_nodelay(true)?;
        stream.write_all(head.as_bytes())?;
        stream.write_all(content)
    }
}

/// The reason phrase of a status. Browsers ignore it.
fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        400 => "Bad Request",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        _ => "",
    }
}
