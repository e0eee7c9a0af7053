//! Checks pages in every view, and saves screenshots of them.

use browser_tests::{Browser, Page, Result, View};

/// Opens pages in light and dark mode, and collects their problems: errors, external requests,
/// overflow and low contrast.
pub struct Looks<'a> {
    browser: &'a Browser,
    views: &'a [View],
    own: &'a str,
    wrong: Vec<String>,
}

impl Looks<'_> {
    /// A page may request addresses that start with `own`, unless `own` is empty.
    pub fn new<'a>(browser: &'a Browser, views: &'a [View], own: &'a str) -> Looks<'a> {
        Looks { browser, views, own, wrong: vec![] }
    }

    /// Each view, in light and in dark mode.
    pub fn views(&self) -> Vec<View> {
        self.views.iter().flat_map(|view| [*view, view.dark()]).collect()
    }

    /// Checks the page that `open` opens, in a new tab for each view.
    pub async fn look(
        &mut self,
        name: &str,
        open: impl AsyncFn(&Page) -> Result<()>,
    ) -> Result<()> {
        for view in self.views() {
            let mut page = self.browser.page(view).await?;
            open(&page).await?;
            self.check(name, &mut page, view).await?;
            page.close().await?;
        }
        Ok(())
    }

    /// Checks a page that is open in `view`. Its screenshot is named `NAME-WIDTH-SCHEME.png`.
    pub async fn check(&mut self, name: &str, page: &mut Page, view: View) -> Result<()> {
        let scheme = if view.dark { "dark" } else { "light" };
        let name = format!("{name}-{}-{scheme}", view.width);
        page.screenshot_of_all(&name).await?;
        let mut requests = page.requests().await?;
        requests.retain(|address| self.own.is_empty() || !address.starts_with(self.own));
        let problems = page.problems().await?;
        let found = [problems, requests, page.overflows().await?, page.low_contrasts().await?];
        self.wrong.extend(found.concat().iter().map(|line| format!("{name}: {line}")));
        Ok(())
    }

    /// Fails if anything was wrong.
    pub fn assert_right(self) {
        assert!(self.wrong.is_empty(), "\n{}", self.wrong.join("\n"));
    }
}
