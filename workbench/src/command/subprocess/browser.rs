//! Opens a page in the user's browser.

use std::env;
use std::ffi::OsStr;
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;
use tokio::time::timeout;

use super::runtime::block_on;

/// The programs that open the default browser, on Linux and on macOS.
const OPENERS: [&str; 2] = ["xdg-open", "open"];

/// If the browser command hasn't failed within this time, assume that it worked. We can't wait for the command to exit:
/// without a desktop environment, xdg-open runs until the browser is closed.
const START_TIMEOUT: Duration = Duration::from_secs(2);

/// Whether there is a display. Without one, xdg-open would start a text-mode browser.
pub fn has_display() -> bool {
    let is_set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
    cfg!(target_os = "macos") || is_set("DISPLAY") || is_set("WAYLAND_DISPLAY")
}

/// Opens a page in `$BROWSER`, or else in the default browser. Returns false if no browser starts.
pub fn open(page: impl AsRef<OsStr>) -> bool {
    let chosen = env::var("BROWSER").unwrap_or_default();
    // `BROWSER` may be a list, separated by colons.
    let chosen = chosen.split(':').filter(|browser| !browser.trim().is_empty());
    let all = chosen.chain(OPENERS);
    block_on(async {
        for browser in all {
            if opens(browser, page.as_ref()).await {
                return Ok(true);
            }
        }
        Ok(false)
    })
    .unwrap_or(false)
}

/// Starts a browser, and leaves it running. Returns false if it cannot be started or fails at once.
async fn opens(browser: &str, page: &OsStr) -> bool {
    let mut words = browser.split_whitespace();
    let mut command = Command::new(words.next().unwrap_or_default());
    // `BROWSER` may contain a placeholder for the page, as in `firefox --new-window %s`.
    command.args(words.filter(|word| *word != "%s")).arg(page);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // A separate process group keeps Ctrl-C from reaching the browser.
    let Ok(mut browser) = command.process_group(0).spawn() else { return false };
    match timeout(START_TIMEOUT, browser.wait()).await {
        Ok(ended) => ended.is_ok_and(|status| status.success()),
        Err(_) => true,
    }
}
