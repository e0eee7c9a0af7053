//! Chromium, started once for all tests.

use std::fs::{self, File};
use std::process::{Child, Command, Stdio};

use serde_json::json;
use tempfile::TempDir;

use crate::devtools::Session;
use crate::program::program;
use crate::{Page, Result, View};

/// Chromium reads commands from file descriptor 3, and writes to 4. This shell script moves stdin and stdout there.
const WITH_PIPES: &str = r#"exec "$@" 3<&0 4>&1 </dev/null >&2"#;

const FLAGS: &[&str] = &[
    "--headless",
    "--remote-debugging-pipe",
    // Pages look the same on every machine.
    "--disable-gpu",
    "--force-color-profile=srgb",
    "--hide-scrollbars",
    "--lang=en-US",
    // Pages run at full speed, even in a container with little shared memory.
    "--disable-background-timer-throttling",
    "--disable-backgrounding-occluded-windows",
    "--disable-dev-shm-usage",
    "--disable-hang-monitor",
    "--disable-ipc-flooding-protection",
    "--disable-renderer-backgrounding",
    // The browser asks no questions, and contacts no server.
    "--disable-background-networking",
    "--disable-breakpad",
    "--disable-component-extensions-with-background-pages",
    "--disable-component-update",
    "--disable-default-apps",
    "--disable-extensions",
    "--disable-sync",
    "--enable-automation",
    "--no-first-run",
    "--password-store=basic",
    "--use-mock-keychain",
];

/// A running Chromium with a temporary profile. Stop it with [`Browser::close`].
pub struct Browser {
    chromium: Child,
    session: Session,
    // Dropping this field deletes the profile folder. We keep the field because Chromium writes there until it exits.
    _profile: TempDir,
}

impl Browser {
    /// Starts Chromium without a window.
    ///
    /// Fails if no browser is installed, or if it does not start.
    pub async fn start() -> Result<Browser> {
        let (program, profile) = (program()?, tempfile::tempdir()?);
        let log = profile.path().join("stderr.log");
        let mut command = Command::new("sh");
        command.args(["-c", WITH_PIPES, "sh"]).arg(&program).args(FLAGS);
        command.arg(format!("--user-data-dir={}", profile.path().display()));
        // Chromium's sandbox does not work for root, the usual user in a container.
        if rustix::process::geteuid().is_root() {
            command.arg("--no-sandbox");
        }
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(File::create(&log)?);
        let mut chromium = command.spawn()?;
        let pipes = chromium.stdin.take().zip(chromium.stdout.take());
        let (commands, messages) = pipes.ok_or("the browser has no pipes")?;
        let session = Session::connect(commands, messages);
        if let Err(error) = session.call("Browser.getVersion", json!({})).await {
            chromium.kill()?;
            let (program, log) = (program.display(), fs::read_to_string(log)?);
            let advice = "To use another one: CHROMIUM=/path/to/it";
            return Err(format!("{program} does not start: {error}\n{log}{advice}").into());
        }
        Ok(Browser { chromium, session, _profile: profile })
    }

    /// Opens an empty page with the given window size and preferences.
    pub async fn page(&self, view: View) -> Result<Page> {
        Page::new(self.session.new_tab().await?, view).await
    }

    /// Closes Chromium, and waits for it to exit.
    pub async fn close(mut self) -> Result<()> {
        if self.session.call("Browser.close", json!({})).await.is_err() {
            // The browser hangs, or has exited without a reply.
            self.chromium.kill()?;
        }
        self.chromium.wait()?;
        Ok(())
    }
}
