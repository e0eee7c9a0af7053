//! Access control. Any page in the user's browser can send requests to this server. The browser normally stops other
//! sites from reading the responses, because it shows a response only to pages of the same origin.
//!
//! A site can get around that rule by making its own host name resolve to this machine (*DNS rebinding*). The browser
//! then treats the site's pages and ours as one origin. But the `Host` header still contains the site's name, so we
//! accept only host names that no other site can own.
//!
//! A request that changes something can do harm even if its response is hidden. Such a request must therefore come from
//! one of this server's pages, and carry a token that only those pages can read.

use super::HttpResponse;
use super::host::HostName;
use super::request::RequestHead;

/// The name of the header that carries the token.
const TOKEN: &str = "X-Token";

/// Decides which requests a server accepts.
#[derive(Debug, Clone)]
pub struct Guard {
    port: u16,
    /// An additional host name, for a forwarded port.
    pub allowed: Option<HostName>,
    /// A secret that only this server's pages can read.
    pub token: String,
}

impl Guard {
    /// A guard with a random token, which accepts only local host names.
    pub fn new(port: u16) -> Guard {
        let token = format!("{:032x}", rand::random_range(0..=u128::MAX));
        Guard { port, allowed: None, token }
    }

    /// Accepts a request whose host is this machine or the allowed name.
    pub fn check_host(&self, head: &RequestHead) -> Result<(), HttpResponse> {
        let &[host] = head.all("Host").as_slice() else {
            return Err(HttpResponse::text(400, "A request must have exactly one Host header."));
        };
        let open = format!("Open http://127.0.0.1:{} instead.", self.port);
        let Some((name, _)) = HostName::with_port(host) else {
            return Err(HttpResponse::text(
                400,
                &format!("The Host header is not a valid host name. {open}"),
            ));
        };
        if name.is_this_machine() || self.allowed.as_ref() == Some(&name) {
            return Ok(());
        }
        let text =
            format!("This page is only served to this machine, and {name} may be another machine.");
        Err(HttpResponse::text(
            403,
            &format!("{text} {open}\n\n{}", how_to_allow(&name.to_string())),
        ))
    }

    /// Accepts a state-changing request only if it comes from one of this server's pages.
    pub fn check_change(&self, head: &RequestHead) -> Result<(), HttpResponse> {
        if !self.is_own_origin(head) {
            let text = "Only a page of this server may send this request.";
            return Err(HttpResponse::text(403, &format!("{text} {}", how_to_allow("NAME"))));
        }
        if head.all(TOKEN) != [&self.token] {
            let text =
                format!("The {TOKEN} header does not match this server's token. Reload the page.");
            return Err(HttpResponse::text(403, &text));
        }
        Ok(())
    }

    /// Whether the `Origin` header refers to this server. Normally, `Origin` matches `Host`. But some port forwarders
    /// rewrite only `Host`, so we also accept an `Origin` with the host name in `self.allowed`.
    fn is_own_origin(&self, head: &RequestHead) -> bool {
        let &[origin] = head.all("Origin").as_slice() else { return false };
        let own = head.all("Host").first().and_then(|host| HostName::with_port(host));
        let schemes = ["http://", "https://"];
        let origin = schemes.iter().find_map(|scheme| origin.strip_prefix(scheme));
        let Some(origin) = origin.and_then(HostName::with_port) else { return false };
        own.as_ref() == Some(&origin) || self.allowed.as_ref() == Some(&origin.0)
    }
}

fn how_to_allow(name: &str) -> String {
    format!(
        "If you forward its port, and {name} is the name in your browser's address bar, restart the server with \
        ALLOWED_HOST={name} after make (without make: --allowed-host {name})."
    )
}
