//! A page in the browser. Tests send it input, and collect its errors and network requests.

use std::cell::Cell;
use std::path::Path;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};
use tokio::time::{Instant, sleep};

use crate::devtools::Session;
use crate::{Result, built};

/// The keys that type no character, with their key codes.
const NAMED_KEYS: [(&str, u32); 9] = [
    ("Tab", 9),
    ("Enter", 13),
    ("Escape", 27),
    ("End", 35),
    ("Home", 36),
    ("ArrowLeft", 37),
    ("ArrowUp", 38),
    ("ArrowRight", 39),
    ("ArrowDown", 40),
];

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
    session: Session,
    view: Cell<View>,
    /// The execution context of the `iframe` that scripts run in after `enter_frame`, or `None` for the top level.
    frame: Cell<Option<u64>>,
}

impl Page {
    pub(crate) async fn new(session: Session, view: View) -> Result<Page> {
        for domain in ["Log", "Network", "Page", "Runtime"] {
            session.call(&format!("{domain}.enable"), json!({})).await?;
        }
        session.call("Page.setLifecycleEventsEnabled", json!({"enabled": true})).await?;
        let page = Page { session, view: Cell::new(view), frame: Cell::new(None) };
        page.look(view).await?;
        Ok(page)
    }

    async fn send(&self, method: &str, params: Json) -> Result<()> {
        self.session.call(method, params).await.map(drop)
    }

    /// Changes the window size and media preferences.
    pub async fn look(&self, view: View) -> Result<()> {
        self.view.set(view);
        self.resize(view.width, view.height).await?;
        let scheme = if view.dark { "dark" } else { "light" };
        let motion = if view.reduced_motion { "reduce" } else { "no-preference" };
        let features = json!([
            {"name": "prefers-color-scheme", "value": scheme},
            {"name": "prefers-reduced-motion", "value": motion},
        ]);
        self.send("Emulation.setEmulatedMedia", json!({"features": features})).await
    }

    async fn resize(&self, width: u32, height: u32) -> Result<()> {
        // Turn mobile emulation off, because it would shrink an overly wide page instead of letting it scroll sideways.
        let metrics =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.send("Emulation.setDeviceMetricsOverride", metrics).await
    }

    /// Opens a file, and waits until it is loaded. `fragment` is either empty or starts with `#`.
    pub async fn open_file(&self, file: &Path, fragment: &str) -> Result<()> {
        let file = file.canonicalize()?;
        self.open(&format!("file://{}{fragment}", file.display())).await
    }

    /// Opens an address, and waits until it is loaded.
    pub async fn open(&self, address: &str) -> Result<()> {
        self.frame.set(None);
        let navigation = self.session.call("Page.navigate", json!({"url": address})).await?;
        if let Some(error) = navigation.get("errorText") {
            return Err(format!("{address}: {error}").into());
        }
        // If only the fragment has changed, nothing is loaded.
        let Some(loader) = navigation.get("loaderId") else { return Ok(()) };
        // After a redirect, the document that finishes loading has another loader.
        let mut has_started = false;
        let has_loaded = async || {
            Ok(self.session.take_events("Page.lifecycleEvent").iter().any(|event| {
                has_started |= event["loaderId"] == *loader;
                has_started && event["frameId"] == navigation["frameId"] && event["name"] == "load"
            }))
        };
        poll(&format!("{address} has not loaded"), has_loaded).await
    }

    /// Waits up to a minute for the page's only `iframe` to load a URL that ends with `end`. From then on, scripts and
    /// selectors apply to that frame, until another page is opened.
    pub async fn enter_frame(&self, end: &str) -> Result<()> {
        let has_arrived = format!("location.pathname.endsWith({end:?})");
        let mut contexts = vec![];
        let has_entered = async || {
            let created = self.session.take_events("Runtime.executionContextCreated");
            contexts.extend(created.iter().filter_map(|event| event["context"]["id"].as_u64()));
            for context in contexts.iter().rev() {
                self.frame.set(Some(*context));
                // Ignore errors, which occur if the context's document has been replaced.
                if self.evaluate(&has_arrived).await.unwrap_or(false) {
                    return Ok(true);
                }
            }
            Ok(false)
        };
        poll(&format!("no frame has loaded {end}"), has_entered).await
    }

    /// Evaluates JavaScript. If the result is a `Promise`, awaits it.
    ///
    /// Fails if the script throws, or if the result is not a `T`.
    pub async fn evaluate<T: DeserializeOwned>(&self, script: &str) -> Result<T> {
        self.evaluate_in(self.frame.get(), script).await
    }

    async fn evaluate_in<T: DeserializeOwned>(
        &self,
        frame: Option<u64>,
        script: &str,
    ) -> Result<T> {
        let mut params = json!({"expression": script, "awaitPromise": true, "returnByValue": true});
        if let Some(context) = frame {
            params["contextId"] = context.into();
        }
        let mut evaluated = self.session.call("Runtime.evaluate", params).await?;
        match evaluated.get("exceptionDetails") {
            Some(details) => Err(describe_exception(details).into()),
            None => Ok(serde_json::from_value(evaluated["result"]["value"].take())?),
        }
    }

    /// Like [`Page::evaluate`], but ignores the result.
    ///
    /// Fails if the script throws.
    pub async fn run(&self, script: &str) -> Result<()> {
        self.evaluate::<Json>(script).await.map(drop)
    }

    /// Runs a script in each document that is opened from now on, before the document's own scripts.
    pub async fn run_before_every_document(&self, script: &str) -> Result<()> {
        self.send("Page.addScriptToEvaluateOnNewDocument", json!({"source": script})).await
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

    /// Waits up to a minute until the page has loaded an address that ends with `end`. [`Page::wait_for`] can't do that,
    /// because it polls from a script in the page, and navigation stops that script.
    pub async fn wait_for_redirect(&self, end: &str) -> Result<()> {
        let script =
            format!("location.href.endsWith({end:?}) && document.readyState === 'complete'");
        // Ignore errors, which occur while one document replaces the other.
        let has_arrived = async || Ok(self.evaluate_in(None, &script).await.unwrap_or(false));
        poll(&format!("there was no redirect to {end}"), has_arrived).await
    }

    /// Clicks at the screen position of the first element that matches `selector`.
    pub async fn click(&self, selector: &str) -> Result<()> {
        let (x, y) = self.point_of(selector).await?;
        self.send("Input.dispatchMouseEvent", json!({"type": "mouseMoved", "x": x, "y": y}))
            .await?;
        for kind in ["mousePressed", "mouseReleased"] {
            let event = json!({"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1});
            self.send("Input.dispatchMouseEvent", event).await?;
        }
        Ok(())
    }

    /// Like [`Page::click`], but with a finger. The page then stays in touch screen mode.
    pub async fn tap(&self, selector: &str) -> Result<()> {
        self.send("Emulation.setTouchEmulationEnabled", json!({"enabled": true})).await?;
        let (x, y) = self.point_of(selector).await?;
        for kind in ["touchStart", "touchEnd"] {
            let event = json!({"type": kind, "touchPoints": [{"x": x, "y": y}]});
            self.send("Input.dispatchTouchEvent", event).await?;
        }
        Ok(())
    }

    /// Waits until an element is visible and has stopped moving, and returns its centre. The
    /// element is looked up again in each animation frame, because a redraw may replace it.
    async fn point_of(&self, selector: &str) -> Result<(f64, f64)> {
        self.wait_for(&format!("document.querySelector({selector:?})?.checkVisibility()")).await?;
        let script = format!("({})({selector:?})", include_str!("point_of.js"));
        let (x, y): (f64, f64) = self.evaluate(&script).await?;
        let (left, top) = self.origin().await?;
        Ok((left + x, top + y))
    }

    /// The position of the current document in the window. It is (0, 0), except after `enter_frame`.
    async fn origin(&self) -> Result<(f64, f64)> {
        const OF_FRAME: &str =
            "(({ x, y }) => [x, y])(document.querySelector('iframe').getBoundingClientRect())";
        match self.frame.get() {
            None => Ok((0.0, 0.0)),
            Some(_) => self.evaluate_in(None, OF_FRAME).await,
        }
    }

    /// Presses and releases a key, named as in a `KeyboardEvent`: `Tab`, `ArrowRight`, `l`, ` `.
    pub async fn press(&self, key: &str) -> Result<()> {
        let named = NAMED_KEYS.iter().find(|(name, _)| *name == key);
        let (code, text) = match (named, key.as_bytes()) {
            (Some((name, code)), _) => (*code, if *name == "Enter" { "\r" } else { "" }),
            (None, [byte]) if byte.is_ascii_punctuation() => (0, key),
            (None, [byte]) => (byte.to_ascii_uppercase().into(), key),
            (None, _) => return Err(format!("add the key `{key}` to NAMED_KEYS").into()),
        };
        for kind in [if text.is_empty() { "rawKeyDown" } else { "keyDown" }, "keyUp"] {
            let event =
                json!({"type": kind, "key": key, "text": text, "windowsVirtualKeyCode": code});
            self.send("Input.dispatchKeyEvent", event).await?;
        }
        Ok(())
    }

    /// The errors since the last call: exceptions, console errors, and browser errors such as a missing file.
    pub async fn problems(&mut self) -> Result<Vec<String>> {
        self.catch_up().await?;
        let mut problems = vec![];
        for event in self.session.take_events("Runtime.exceptionThrown") {
            problems.push(describe_exception(&event["exceptionDetails"]));
        }
        for call in self.session.take_events("Runtime.consoleAPICalled") {
            if call["type"] == "error" || call["type"] == "assert" {
                let arguments = call["args"].as_array().into_iter().flatten();
                let words = arguments.filter_map(|argument| argument.get("value"));
                problems.push(words.map(Json::to_string).collect::<Vec<_>>().join(" "));
            }
        }
        for event in self.session.take_events("Log.entryAdded") {
            if event["entry"]["level"] == "error" {
                problems.push(event["entry"]["text"].as_str().unwrap_or_default().to_owned());
            }
        }
        Ok(problems)
    }

    /// The URLs requested since the last call, except the page itself and inline data.
    pub async fn requests(&mut self) -> Result<Vec<String>> {
        self.catch_up().await?;
        let mut requests = vec![];
        for event in self.session.take_events("Network.requestWillBeSent") {
            let url = event["request"]["url"].as_str().ok_or("a request has no URL")?;
            if event["documentURL"] != url && !url.starts_with("data:") && !url.starts_with("blob:")
            {
                requests.push(url.to_owned());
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
        let folder = built()?.with_file_name("screenshots");
        std::fs::create_dir_all(&folder)?;
        let params = json!({"optimizeForSpeed": true});
        let picture = self.session.call("Page.captureScreenshot", params).await?;
        let png = BASE64.decode(picture["data"].as_str().ok_or("the screenshot is missing")?)?;
        Ok(std::fs::write(folder.join(format!("{name}.png")), png)?)
    }

    /// Saves a screenshot of the whole page.
    pub async fn screenshot_of_all(&self, name: &str) -> Result<()> {
        const SIZE: &str =
            "[document.documentElement.scrollWidth, document.documentElement.scrollHeight]";
        let (width, height) = self.evaluate_in(None, SIZE).await?;
        self.resize(width, height).await?;
        self.screenshot(name).await?;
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

    /// Closes the page.
    pub async fn close(self) -> Result<()> {
        self.session.close_tab().await
    }
}

/// Calls `is_done` until it returns true. After a minute, fails with `problem`.
async fn poll(problem: &str, mut is_done: impl AsyncFnMut() -> Result<bool>) -> Result<()> {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !is_done().await? {
        if Instant::now() > deadline {
            return Err(format!("{problem} within a minute").into());
        }
        sleep(Duration::from_millis(5)).await;
    }
    Ok(())
}

/// The stack trace of an exception, or its summary if it has none.
fn describe_exception(details: &Json) -> String {
    let description = details["exception"]["description"].as_str();
    description.or(details["text"].as_str()).unwrap_or_default().to_owned()
}
