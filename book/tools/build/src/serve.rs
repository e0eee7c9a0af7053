//! Serves the book locally, for authors. When a source file changes, the book is rebuilt and the browser reloads it.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::{Component, Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use workbench::http::{HostName, HttpResponse, LocalServer};

use crate::files::files;
use crate::{Error, build};

/// The URL path that returns the book's version, which is the number of successful rebuilds so far.
const VERSION: &str = "/.version";
/// The script that the server adds to each page. It reloads the page when the version changes.
const SCRIPT: &str = "<script>(() => { let first; setInterval(async () => { try { \
    const version = await (await fetch('/.version')).text(); first ??= version; \
    if (version !== first) location.reload(); } catch { /* The server is gone. */ } }, 1000); \
    })();</script>";

/// A server that only this machine can reach.
pub struct Server {
    book: PathBuf,
    address: SocketAddr,
    version: Arc<AtomicU64>,
    seen: Mutex<BTreeMap<PathBuf, SystemTime>>,
}

impl Server {
    /// Builds the book in the folder `book` and serves it on 127.0.0.1 until the program ends. Port
    /// 0 means any free port. `allowed_host` is an extra host name to accept, for port forwarding.
    ///
    /// # Errors
    /// If the port is taken, if `allowed_host` is a name that is always accepted anyway, or if [`build`] fails.
    pub fn start(book: &Path, port: u16, allowed_host: Option<HostName>) -> Result<Server, Error> {
        let server = LocalServer::listen(port)?.allow(allowed_host)?;
        let version = Arc::new(AtomicU64::new(0));
        let pages = build(book, None)?.with_file_name("");
        let current = version.clone();
        server.serve(move |path| answer(path, &pages, current.load(Ordering::Relaxed)))?;
        let seen = Mutex::new(times(book));
        Ok(Server { book: book.to_path_buf(), address: server.address(), version, seen })
    }

    /// The address of the book.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Rebuilds the book if a source file has changed, and returns whether it did. Browsers then reload the page.
    ///
    /// # Errors
    /// If [`build`] fails. In that case, only some of the pages may have been updated.
    pub fn follow(&self) -> Result<bool, Error> {
        let times = times(&self.book);
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        if *seen == times {
            return Ok(false);
        }
        *seen = times;
        build(&self.book, None)?;
        self.version.fetch_add(1, Ordering::Relaxed);
        Ok(true)
    }
}

fn times(book: &Path) -> BTreeMap<PathBuf, SystemTime> {
    // A file that cannot be read counts as absent.
    ["book.toml", "src", "theme", "../workbench/docs"]
        .into_iter()
        .map(|name| book.join(name))
        .flat_map(|path| if path.is_dir() { files(&path).unwrap_or_default() } else { vec![path] })
        .filter_map(|path| {
            let time = fs::metadata(&path).and_then(|metadata| metadata.modified()).ok()?;
            Some((path, time))
        })
        .collect()
}

fn answer(path: &str, pages: &Path, version: u64) -> HttpResponse {
    if path == VERSION {
        return HttpResponse { status: 200, kind: "text/plain", bytes: version.to_string().into() };
    }
    file(path, pages).unwrap_or_else(|| HttpResponse::text(404, "The book has no such page."))
}

/// Responds with the file at `path`, if it exists. The book's file names are URL-safe, so `path` isn't decoded.
fn file(path: &str, pages: &Path) -> Option<HttpResponse> {
    let relative = Path::new(path.trim_start_matches('/'));
    let is_inside = relative.components().all(|part| matches!(part, Component::Normal(_)));
    let mut path = is_inside.then(|| pages.join(relative))?;
    if path.is_dir() {
        path.push("index.html");
    }
    // Read only regular files, because reading a pipe or a device may block forever.
    let mut bytes = path.is_file().then(|| fs::read(&path).ok())??;
    let kind = kind(&path);
    if kind.starts_with("text/html") {
        bytes.extend_from_slice(SCRIPT.as_bytes());
    }
    Some(HttpResponse { status: 200, kind, bytes })
}

fn kind(path: &Path) -> &'static str {
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("json") => "application/json",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("woff2") => "font/woff2",
        _ => "text/plain; charset=utf-8",
    }
}
