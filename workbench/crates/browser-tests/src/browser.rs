//! Chromium, started once for all tests.

use chromiumoxide::{Browser as Chromium, BrowserConfig};
use futures_util::StreamExt;
use tempfile::TempDir;
use tokio::task::JoinHandle;

use crate::program::program;
use crate::{Page, Result, View};

/// A running Chromium with a temporary profile. Stop it with [`Browser::close`].
pub struct Browser {
    chromium: Chromium,
    messages: JoinHandle<()>,
    // Dropping this field deletes the profile folder. We keep the field because Chromium writes there until it exits.
    _profile: TempDir,
}

impl Browser {
    /// Starts Chromium without a window.
    ///
    /// Fails if no browser is installed, or if it does not start.
    pub async fn start() -> Result<Browser> {
        let (program, profile) = (program()?, tempfile::tempdir()?);
        let mut config = BrowserConfig::builder()
            .chrome_executable(&program)
            .user_data_dir(profile.path())
            .arg("disable-gpu")
            .arg("disable-component-update");
        // Chromium's sandbox does not work for root, the usual user in a container.
        if rustix::process::geteuid().is_root() {
            config = config.no_sandbox();
        }
        let launched = Chromium::launch(config.build()?).await;
        let (chromium, mut handler) = launched.map_err(|error| {
            let program = program.display();
            format!("{program} does not start: {error}\nTo use another one: CHROMIUM=/path/to/it")
        })?;
        let messages = tokio::spawn(async move { while handler.next().await.is_some() {} });
        Ok(Browser { chromium, messages, _profile: profile })
    }

    /// Opens an empty page with the given window size and preferences.
    pub async fn page(&self, view: View) -> Result<Page> {
        Page::new(self.chromium.new_page("about:blank").await?, view).await
    }

    /// Closes Chromium, and waits for it to exit.
    pub async fn close(mut self) -> Result<()> {
        self.chromium.close().await?;
        self.chromium.wait().await?;
        self.messages.abort();
        Ok(())
    }
}
