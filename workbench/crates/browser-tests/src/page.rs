//! A page in the browser. Tests send it input, and collect its errors and network requests.

use std::cell::Cell;
use std::path::Path;
use std::time::Duration;

use chromiumoxide::cdp::browser_protocol::emulation::{
    MediaFeature, SetDeviceMetricsOverrideParams, SetTouchEmulationEnabledParams,
};
use chromiumoxide::cdp::browser_protocol::input::{
    DispatchKeyEventParams, DispatchKeyEventType as KeyType, DispatchTouchEventParams,
    DispatchTouchEventType as TouchType, TouchPoint,
};
use chromiumoxide::cdp::browser_protocol::log::{EventEntryAdded, LogEntryLevel};
use chromiumoxide::cdp::browser_protocol::network::{EnableParams, EventRequestWillBeSent};
use chromiumoxide::cdp::js_protocol::runtime::{
    ConsoleApiCalledType, EvaluateParams, EventConsoleApiCalled, EventExceptionThrown,
    ExecutionContextId,
};
use chromiumoxide::keys::get_key_definition;
use chromiumoxide::layout::Point;
use chromiumoxide::listeners::EventStream;
use chromiumoxide::page::ScreenshotParams;
use futures_util::{FutureExt, StreamExt};
use serde_json::Value as Json;

use crate::{Result, built};

/// A window size and media preferences.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct View {
    /// The width of the window, in CSS pixels.
    pub width: u32,
    /// The height of the window, in CSS pixels.
    pub height: u32,
    /// Whether dark colours are preferred.
    pub dark: bool,
    /// Whether less motion is preferred.
    pub reduced_motion: bool,
}

impl View {
    /// A phone's window, in light mode.
    pub const PHONE: View = View { width: 390, height: 844, dark: false, reduced_motion: false };
    /// A tablet's window, in light mode.
    pub const TABLET: View = View { width: 820, height: 1180, ..View::PHONE };
    /// A desktop window, in light mode.
    pub const DESK: View = View { width: 1400, height: 900, ..View::PHONE };

    /// This view in dark mode.
    pub const fn dark(self) -> View {
        View { dark: true, ..self }
    }

    /// This view with `prefers-reduced-motion`.
    pub const fn reduced_motion(self) -> View {
        View { reduced_motion: true, ..self }
    }
}

/// A page in the browser. It collects errors and network requests from the moment it is opened.
pub struct Page {
    page: chromiumoxide::Page,
    view: Cell<View>,
    /// The `iframe` that scripts run in after `enter_frame`, or `None` for the top-level document.
    frame: Cell<Option<ExecutionContextId>>,
    exceptions: EventStream<EventExceptionThrown>,
    calls: EventStream<EventConsoleApiCalled>,
    entries: EventStream<EventEntryAdded>,
    requests: EventStream<EventRequestWillBeSent>,
}

impl Page {
    pub(crate) async fn new(page: chromiumoxide::Page, view: View) -> Result<Page> {
        page.enable_log().await?;
        page.enable_runtime().await?;
        page.execute(EnableParams::default()).await?;
        let page = Page {
            exceptions: page.event_listener().await?,
            calls: page.event_listener().await?,
            entries: page.event_listener().await?,
            requests: page.event_listener().await?,
            page,
            view: Cell::new(view),
            frame: Cell::new(None),
        };
        page.look(view).await?;
        Ok(page)
    }

    /// Changes the window size and media preferences.
    pub async fn look(&self, view: View) -> Result<()> {
        self.view.set(view);
        let (width, height) = (i64::from(view.width), i64::from(view.height));
        // Turn mobile emulation off, because it would shrink an overly wide page instead of letting it scroll sideways.
        let metrics = SetDeviceMetricsOverrideParams::new(width, height, 1.0, false);
        self.page.execute(metrics).await?;
        let scheme = if view.dark { "dark" } else { "light" };
        let motion = if view.reduced_motion { "reduce" } else { "no-preference" };
        let features = vec![
            MediaFeature::new("prefers-color-scheme", scheme),
            MediaFeature::new("prefers-reduced-motion", motion),
        ];
        self.page.emulate_media_features(features).await?;
        Ok(())
    }

    /// Opens a file, and waits until it is loaded. `fragment` is either empty or starts with `#`.
    pub async fn open_file(&self, file: &Path, fragment: &str) -> Result<()> {
        let file = file.canonicalize()?;
        self.open(&format!("file://{}{fragment}", file.display())).await
    }

    /// Opens an address, and waits until it is loaded.
    pub async fn open(&self, address: &str) -> Result<()> {
        self.frame.set(None);
        self.page.goto(address).await?;
        Ok(())
    }

    /// Waits up to a minute for the page's only `iframe` to load a URL that ends with `end`. From then on, scripts and
    /// selectors apply to that frame, until another page is opened.
    pub async fn enter_frame(&self, end: &str) -> Result<()> {
        let has_arrived = format!("location.pathname.endsWith({end:?})");
        for _ in 0..3000 {
            for frame in self.page.frames().await? {
                self.frame.set(self.page.frame_execution_context(frame).await?);
                // Ignore errors, which occur if the frame's initial, empty document has just been replaced.
                if self.evaluate(&has_arrived).await.unwrap_or(false) {
                    return Ok(());
                }
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(format!("no frame with {end} within a minute").into())
    }

    /// Evaluates JavaScript. If the result is a `Promise`, awaits it.
    ///
    /// Fails if the script throws, or if the result is not a `T`.
    pub async fn evaluate<T: serde::de::DeserializeOwned>(&self, script: &str) -> Result<T> {
        let result = match self.frame.get() {
            None => self.page.evaluate(script).await?,
            context_id => {
                self.page.evaluate(EvaluateParams { context_id, ..script.into() }).await?
            }
        };
        Ok(serde_json::from_value(result.value().cloned().unwrap_or(Json::Null))?)
    }

    /// Like [`Page::evaluate`], but ignores the result.
    ///
    /// Fails if the script throws.
    pub async fn run(&self, script: &str) -> Result<()> {
        self.evaluate::<Json>(script).await.map(drop)
    }

    /// Runs a script in each document that is opened from now on, before the document's own scripts.
    pub async fn run_before_every_document(&self, script: &str) -> Result<()> {
        self.page.evaluate_on_new_document(script).await?;
        Ok(())
    }

    /// Waits until a JavaScript expression is true. Fails after a minute, which is enough even on a busy machine.
    pub async fn wait_for(&self, condition: &str) -> Result<()> {
        let script = format!(
            "new Promise((resolve) => {{
                const end = performance.now() + 10_000;
                const look = () => {{
                    if ({condition}) resolve(true);
                    else if (performance.now() > end) resolve(false);
                    else setTimeout(look, 20);
                }};
                look();
            }})"
        );
        // Wait in steps of ten seconds, because a single request that lasts a minute would time out.
        for _ in 0..6 {
            if self.evaluate(&script).await? {
                return Ok(());
            }
        }
        Err(format!("still false after a minute: {condition}").into())
    }

    /// Waits up to a minute for a redirect to an address that ends with `end`. [`Page::wait_for`] can't do that,
    /// because it polls from a script in the page, and navigation stops that script.
    pub async fn wait_for_redirect(&self, end: &str) -> Result<()> {
        for _ in 0..3000 {
            if self.page.url().await?.is_some_and(|address| address.ends_with(end)) {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(format!("no redirect to {end} within a minute").into())
    }

    /// Clicks at the screen position of the first element that matches `selector`.
    pub async fn click(&self, selector: &str) -> Result<()> {
        self.page.click(self.point_of(selector).await?).await?;
        Ok(())
    }

    /// Like [`Page::click`], but with a finger. The page then stays in touch screen mode.
    pub async fn tap(&self, selector: &str) -> Result<()> {
        self.page.execute(SetTouchEmulationEnabledParams::new(true)).await?;
        let point = self.point_of(selector).await?;
        let finger = vec![TouchPoint::new(point.x, point.y)];
        for kind in [TouchType::TouchStart, TouchType::TouchEnd] {
            self.page.execute(DispatchTouchEventParams::new(kind, finger.clone())).await?;
        }
        Ok(())
    }

    /// Waits until an element is visible and has stopped moving, and returns its centre. The
    /// element is looked up again in each animation frame, because a redraw may replace it.
    async fn point_of(&self, selector: &str) -> Result<Point> {
        self.wait_for(&format!("document.querySelector({selector:?})?.checkVisibility()")).await?;
        let script = format!("({})({selector:?})", include_str!("point_of.js"));
        let (x, y) = self.evaluate(&script).await?;
        Ok(Point::new(x, y) + self.origin().await?)
    }

    /// The position of the current document in the window. It is (0, 0), except after `enter_frame`.
    async fn origin(&self) -> Result<Point> {
        const OF_FRAME: &str = "document.querySelector('iframe').getBoundingClientRect().toJSON()";
        if self.frame.get().is_none() {
            return Ok(Point::new(0.0, 0.0));
        }
        let corner: Json = self.page.evaluate(OF_FRAME).await?.into_value()?;
        let (x, y) =
            corner["x"].as_f64().zip(corner["y"].as_f64()).ok_or("the frame has no position")?;
        Ok(Point::new(x, y))
    }

    /// Presses and releases a key, named as in a `KeyboardEvent`: `Tab`, `ArrowRight`, `l`, ` `.
    pub async fn press(&self, key: &str) -> Result<()> {
        let known = get_key_definition(key).ok_or_else(|| format!("there is no key `{key}`"))?;
        // Only a key that types a character has text.
        let text = known.text.or((known.key.len() == 1).then_some(known.key));
        let mut event = DispatchKeyEventParams::builder()
            .key(known.key)
            .code(known.code)
            .windows_virtual_key_code(known.key_code);
        if let Some(text) = text {
            event = event.text(text);
        }
        let down = if text.is_some() { KeyType::KeyDown } else { KeyType::RawKeyDown };
        for kind in [down, KeyType::KeyUp] {
            self.page.execute(event.clone().r#type(kind).build()?).await?;
        }
        Ok(())
    }

    /// The errors since the last call: exceptions, console errors, and browser errors such as a missing file.
    pub async fn problems(&mut self) -> Result<Vec<String>> {
        self.catch_up().await?;
        let mut problems = vec![];
        while let Some(Some(event)) = self.exceptions.next().now_or_never() {
            let details = &event.exception_details;
            let thrown = details.exception.as_ref().and_then(|thrown| thrown.description.clone());
            problems.push(thrown.unwrap_or_else(|| details.text.clone()));
        }
        while let Some(Some(event)) = self.calls.next().now_or_never() {
            if matches!(event.r#type, ConsoleApiCalledType::Error | ConsoleApiCalledType::Assert) {
                let words = event.args.iter().filter_map(|argument| argument.value.as_ref());
                problems.push(words.map(Json::to_string).collect::<Vec<_>>().join(" "));
            }
        }
        while let Some(Some(event)) = self.entries.next().now_or_never() {
            if event.entry.level == LogEntryLevel::Error {
                problems.push(event.entry.text.clone());
            }
        }
        Ok(problems)
    }

    /// The URLs requested since the last call, except the page itself and inline data.
    pub async fn requests(&mut self) -> Result<Vec<String>> {
        self.catch_up().await?;
        let mut requests = vec![];
        while let Some(Some(event)) = self.requests.next().now_or_never() {
            let (of, url) = (&event.document_url, &event.request.url);
            if url != of && !url.starts_with("data:") && !url.starts_with("blob:") {
                requests.push(url.clone());
            }
        }
        Ok(requests)
    }

    /// Waits for a round trip to the browser, so that all earlier events have been received.
    async fn catch_up(&self) -> Result<()> {
        self.run("0").await
    }

    /// Saves a screenshot as `target/screenshots/NAME.png`.
    pub async fn screenshot(&self, name: &str) -> Result<()> {
        self.picture(name, false).await
    }

    /// Saves a screenshot of the whole page.
    pub async fn screenshot_of_all(&self, name: &str) -> Result<()> {
        self.picture(name, true).await?;
        // The screenshot resized the window, so restore the view.
        self.look(self.view.get()).await?;
        self.wait_for_redraw().await
    }

    /// Waits until the page shows its last change. A script may detect a new size in one frame, and redraw in the next.
    pub async fn wait_for_redraw(&self) -> Result<()> {
        for _ in 0..3 {
            self.run("new Promise(requestAnimationFrame)").await?;
        }
        Ok(())
    }

    async fn picture(&self, name: &str, all: bool) -> Result<()> {
        let folder = built()?.with_file_name("screenshots");
        std::fs::create_dir_all(&folder)?;
        let mut params = ScreenshotParams::builder().full_page(all).build();
        params.cdp_params.optimize_for_speed = Some(true);
        self.page.save_screenshot(params, folder.join(format!("{name}.png"))).await?;
        Ok(())
    }

    /// Closes the page.
    pub async fn close(self) -> Result<()> {
        Ok(self.page.close().await?)
    }
}
