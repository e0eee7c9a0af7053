//! Checks pages in every view. It saves a screenshot of each page that has a problem, or of every page if the
//! environment variable `SCREENSHOTS` is set.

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
    /// A page may request addresses that start with `own`, apart from its query, unless `own` is empty.
    pub fn new<'a>(browser: &'a Browser, views: &'a [View], own: &'a str) -> Looks<'a> {
        let own = own.split_once('?').map_or(own, |(start, _)| start);
        Looks { browser, views, own, wrong: vec![] }
    }

    /// Checks the page that `open` opens, in each view and in both modes.
    pub async fn look(
        &mut self,
        name: &str,
        open: impl AsyncFn(&Page) -> Result<()>,
    ) -> Result<()> {
        for view in self.views.iter().flat_map(|view| [*view, view.dark()]) {
            let mut page = self.browser.page(view).await?;
            open(&page).await?;
            self.check(name, &mut page, view, vec![]).await?;
            page.close().await?;
        }
        Ok(())
    }

    /// Checks a page that is open in `view`, and adds the problems that the caller has found. The page's screenshot
    /// is named `NAME-WIDTH-SCHEME.png`.
    pub async fn check(
        &mut self,
        name: &str,
        page: &mut Page,
        view: View,
        more: Vec<String>,
    ) -> Result<()> {
        let scheme = if view.dark { "dark" } else { "light" };
        let name = format!("{name}-{}-{scheme}", view.width);
        page.wait_for_redraw().await?;
        let mut requests = page.requests().await?;
        requests.retain(|address| self.own.is_empty() || !address.starts_with(self.own));
        let problems = page.problems().await?;
        let (overflows, low_contrasts) = (page.overflows().await?, page.low_contrasts().await?);
        let found = [problems, requests, overflows, low_contrasts, more].concat();
        // A screenshot of a long page takes longer than all of the checks.
        if !found.is_empty() || std::env::var_os("SCREENSHOTS").is_some() {
            page.screenshot_of_all(&name).await?;
        }
        self.wrong.extend(found.iter().map(|line| format!("{name}: {line}")));
        Ok(())
    }

    /// Fails if anything was wrong.
    pub fn assert_right(self) {
        assert!(
            self.wrong.is_empty(),
            "target/screenshots shows these pages:\n{}",
            self.wrong.join("\n")
        );
    }
}
