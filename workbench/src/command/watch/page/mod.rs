//! The web page of `make watch`. Below a status line, it shows a run's report, compiler errors or the interactive lab.

use std::sync::Arc;

use anstream::adapter::strip_str;
use common::Mutex;
use serde::Serialize;
use tokio::sync::mpsc;
use world::error::Error;

use super::curriculum::EnterKey;
use super::round_outcome::{RoundKind, RoundOutcome};
use super::subject::STORE;
use crate::http::{HttpResponse, LocalServer};
use crate::lab;
use crate::report::page::THEME;
use crate::report::replay;

const PAGE: &str = include_str!("watch.html");
const STYLE: &str = include_str!("watch.css");
const SCRIPT: &str = include_str!("watch.js");

#[derive(Debug, Clone)]
pub struct WatchPage {
    shown: Arc<Mutex<Shown>>,
    /// When the user asks to continue, the next challenge's name is sent on this channel.
    next_requests: mpsc::Sender<String>,
}

/// The state that the page polls, as JSON.
#[derive(Debug, Default, Serialize)]
struct Shown {
    /// Increases with every update, so that the page knows when to redraw.
    version: u64,
    /// The stage and its challenge.
    title: String,
    /// The current activity, or `None` between rounds. A round is the work that follows a change to the source.
    doing: Option<String>,
    /// The [class](RoundKind::class) of the current round's result, or `None` until it has one.
    kind: Option<&'static str>,
    headline: String,
    /// The text to show if there is no report.
    text: Option<String>,
    /// What may lead to the fix of a failure. It appears above the report.
    clues: String,
    /// What the compiler printed about a stage that fails.
    warnings: String,
    /// The command that reproduces a failure.
    command: Option<String>,
    /// Where the hints of the challenge's chapter are.
    hints: Option<String>,
    /// The `version` at which the report last changed, or `None` if there is no report.
    report_version: Option<u64>,
    /// The scenario of the smallest failing run. `None` unless the page shows that run.
    smallest: Option<String>,
    /// The command that runs `smallest` without the lab.
    run_smallest: String,
    /// Whether the page has a lab. False for a program given with `--bin`, because the lab needs a simulation.
    has_lab: bool,
    /// Whether the page shows the lab at first.
    begins_in_lab: bool,
    /// The challenge that the stage can continue to.
    next: Option<String>,
    /// The token that the page must send with its requests.
    token: String,
    /// Differs for each `make watch` process, so that the page notices a restart.
    instance: u32,
    /// Whether the book keeps the stage for `next`. Otherwise, only the page's button continues, and Enter doesn't.
    #[serde(skip)]
    keeps_stage: bool,
    #[serde(skip)]
    report: Vec<u8>,
}

impl Shown {
    /// Removes the result, and everything that belongs to it.
    fn clear_result(&mut self) {
        self.version += 1;
        self.kind = None;
        self.headline.clear();
        self.text = None;
        self.clues.clear();
        self.warnings.clear();
        self.command = None;
        self.report_version = None;
        self.smallest = None;
        self.next = None;
    }
}

impl WatchPage {
    /// Serves the page. The returned receiver gets the next challenge's name when the user asks to continue.
    ///
    /// Fails if a thread cannot be started.
    pub fn serve(
        server: LocalServer,
        has_lab: bool,
        begins_in_lab: bool,
    ) -> Result<(WatchPage, mpsc::Receiver<String>), Error> {
        let token = server.token().to_owned();
        let instance = rand::random_range(0..=u32::MAX);
        let shown = Shown { has_lab, begins_in_lab, token, instance, ..Shown::default() };
        let (next_requests, receiver) = mpsc::channel(1);
        let page = WatchPage { shown: Arc::new(Mutex::new(shown)), next_requests };
        let (served, button) = (page.clone(), page.clone());
        let request_next = move |_: &[u8]| {
            button.request_next();
            HttpResponse::text(200, "")
        };
        server.on_post("/next", request_next).serve(move |path| served.respond(path))?;
        Ok((page, receiver))
    }

    pub fn start_round(&self, stage: &str, challenge: Option<&str>, hints: Option<&str>) {
        let mut shown = self.shown.lock();
        shown.title = match challenge {
            Some(challenge) if challenge != stage => format!("{stage} under {challenge}"),
            _ => stage.to_owned(),
        };
        shown.hints = hints.map(str::to_owned);
        shown.clear_result();
        shown.run_smallest =
            format!("make simulate MODULE={stage} SCENARIO={STORE}/{stage}/latest/scenario.toml");
    }

    pub fn doing(&self, what: &str) {
        let mut shown = self.shown.lock();
        shown.version += 1;
        shown.doing = Some(what.to_owned());
    }

    /// Shows a verdict alone, until its report is ready.
    pub fn judged(&self, kind: RoundKind, headline: &str) {
        self.found(&RoundOutcome::of(kind, headline, String::new()));
    }

    /// Replaces the whole result at once, so that the page never gets parts of two results.
    pub fn found(&self, outcome: &RoundOutcome) {
        let RoundOutcome { kind, headline, text, failure, report, next, .. } = outcome;
        let mut shown = self.shown.lock();
        shown.version += 1;
        shown.kind = Some(kind.class());
        shown.headline.clone_from(headline);
        let (text, clues, command) = match failure {
            Some(failed) => (failed.evidence(), failed.clues_for_page(), failed.command.clone()),
            None => (text.clone(), String::new(), None),
        };
        shown.text = report.is_none().then(|| strip_str(&text).to_string());
        shown.clues = strip_str(clues.trim_end()).to_string();
        let warnings = failure.as_ref().map_or("", |failed| failed.compiler_output.trim_end());
        shown.warnings = strip_str(warnings).to_string();
        shown.command = command;
        shown.smallest = failure.as_ref().and_then(|failed| failed.scenario.clone());
        shown.next = next.as_ref().map(|next| next.name.clone());
        shown.keeps_stage = next.as_ref().is_some_and(|next| next.enter != EnterKey::Ignored);
        let report = report.clone().unwrap_or_default();
        if report != shown.report || shown.report_version.is_none() {
            shown.report_version = shown.text.is_none().then_some(shown.version);
            shown.report = report;
        }
    }

    pub fn press_enter(&self) {
        if self.shown.lock().keeps_stage {
            self.request_next();
        }
    }

    /// Asks to continue to the next challenge, if there is one.
    fn request_next(&self) {
        if let Some(next) = self.shown.lock().next.clone() {
            // If the channel is full, a request is already pending, so this request can be dropped.
            let _ = self.next_requests.try_send(next);
        }
    }

    /// Shows that the round is over.
    pub fn end(&self) {
        let mut shown = self.shown.lock();
        shown.version += 1;
        shown.doing = None;
    }

    fn respond(&self, path: &str) -> HttpResponse {
        let (kind, bytes) = match path {
            "/" => ("text/html; charset=utf-8", PAGE.into()),
            "/watch.css" => ("text/css; charset=utf-8", [THEME, STYLE].concat().into()),
            "/watch.js" => ("text/javascript; charset=utf-8", SCRIPT.into()),
            "/lab.css" => ("text/css; charset=utf-8", [replay::STYLE, lab::STYLE].concat().into()),
            "/lab.js" => ("text/javascript; charset=utf-8", lab::SCRIPT.into()),
            "/state" => ("application/json", self.state()),
            "/report" => ("text/html; charset=utf-8", self.shown.lock().report.clone()),
            _ => return HttpResponse::text(404, "There is no such page."),
        };
        HttpResponse { status: 200, kind, bytes }
    }

    fn state(&self) -> Vec<u8> {
        // Serializing these types can't fail.
        serde_json::to_vec(&*self.shown.lock()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::watch::curriculum::NextChallenge;

    #[test]
    fn only_the_button_continues_if_the_next_chapter_starts_another_stage() {
        for (enter, continues) in [
            (EnterKey::Ignored, false),
            (EnterKey::ForNextChapter, true),
            (EnterKey::Offered, true),
        ] {
            let (next_requests, mut requests) = mpsc::channel(1);
            let page = WatchPage { shown: Arc::default(), next_requests };
            let next = Some(NextChallenge { name: "large".into(), enter });
            page.found(&RoundOutcome { next, ..RoundOutcome::valid() });

            page.press_enter();
            assert_eq!(requests.try_recv().is_ok(), continues, "{enter:?}");
            page.request_next();
            assert_eq!(requests.try_recv().as_deref(), Ok("large"), "{enter:?}");
        }
    }
}
