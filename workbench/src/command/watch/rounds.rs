//! The main loop of `watch`. After each change, it starts a *round* (build, sweep and shrink), and shows the round in
//! the terminal and on a web page.

use std::cell::Cell;
use std::mem;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use runner::console::{Terminal, print_stderr};
use runner::run::ctrl_c::CtrlC;
use tokio::sync::mpsc::{Receiver, UnboundedReceiver, unbounded_channel};
use tokio::time::sleep;
use workbench_make::shell::quoted;
use world::error::Error;
use world::text::wrap;

use super::authors::Change;
use super::changes::{FileChanges, announcement};
use super::curriculum::{Curriculum, EnterKey, NextChallenge};
use super::failed_round::{FailedRound, FailurePart};
use super::hints::{self, ShownHints};
use super::interruption::Interruption;
use super::keyboard::{Key, on_key};
use super::lab::Lab;
use super::page::WatchPage;
use super::round::Round;
use super::round_outcome::{Observer, RoundKind, RoundOutcome};
use super::screen::Screen;
use super::subject::WatchSubject;
use crate::assessment::Requirements;
use crate::command::exit::print;
use crate::command::shared::status_line::StatusLine;
use crate::http::LocalServer;
use crate::options::Options;
use crate::options::jobs::Jobs;

/// The backoff before retrying a program that could not be started. It doubles each time, up to [`MAX_BACKOFF`].
const FIRST_BACKOFF: Duration = Duration::from_millis(250);
const MAX_BACKOFF: Duration = Duration::from_secs(4);

/// The settings that all rounds share.
pub struct Watch {
    pub subject: WatchSubject,
    /// The value of `--seeds`. If it is `None`, the number of seeds depends on the challenge.
    pub seeds: Option<u64>,
    pub jobs: Jobs,
    /// The lab, an interactive view of a simulation. `None` for an external program, because only a stage has a lab.
    pub lab: Option<Arc<Lab>>,
    pub begins_in_lab: bool,
    pub terminal: Terminal,
}

/// The sources of the user's input.
struct Inputs {
    ctrl_c: CtrlC,
    changes: FileChanges,
    next_requests: Receiver<String>,
    hint_requests: HintRequests,
}

/// The user's requests for a hint, and the hints that have answered earlier requests.
struct HintRequests {
    pending: UnboundedReceiver<()>,
    /// How many requests have been received, but not answered yet.
    waiting: usize,
    shown: ShownHints,
}

/// Where the rounds are shown.
struct Outputs {
    page: WatchPage,
    screen: Screen,
}

enum Input {
    CtrlC,
    /// The user has changed this file.
    Edit(PathBuf),
    /// The user has pressed Enter or the page's button, to continue to this challenge.
    Next(String),
}

impl Watch {
    fn seeds(&self, requirements: &Requirements) -> u64 {
        self.seeds.unwrap_or_else(|| requirements.default_seeds())
    }

    /// Watches until Ctrl-C. `options` are the flags of the first round.
    pub async fn run(
        &self,
        options: &Options,
        mut curriculum: Curriculum,
        server: LocalServer,
    ) -> Result<u8, Error> {
        let ctrl_c = CtrlC::of_process()?;
        let address = server.url("/");
        let server = match &self.lab {
            Some(lab) => lab.attach(server),
            None => server,
        };
        let (page, next_requests) =
            WatchPage::serve(server, self.lab.is_some(), self.begins_in_lab)?;
        let (hint_sender, pending) = unbounded_channel();
        if self.terminal.has_stdin {
            let page = page.clone();
            on_key(move |key| match key {
                Key::Hint => _ = hint_sender.send(()),
                Key::Enter => page.press_enter(),
            })?;
        }
        let (changes, when) = self.subject.watch();

        let requirements = curriculum.setup()?.requirements;
        let first = requirements.first_seed();
        let last = first.saturating_add(self.seeds(&requirements) - 1);
        print_stderr(&format!("{}, seeds {first} to {last}\n{when}", options.introduction()));
        print_stderr(&format!("The page is at {address} (stop with Ctrl-C)"));
        options.without_effect().iter().for_each(|note| print_stderr(note));

        let hint_requests = HintRequests { pending, waiting: 0, shown: ShownHints::default() };
        let mut inputs = Inputs { ctrl_c, changes, next_requests, hint_requests };
        let screen = Screen { terminal: self.terminal, address };
        let outputs = Outputs { page, screen };
        loop {
            let input = self.round_until_input(&curriculum, &outputs, &mut inputs).await?;
            if !matches!(input, Input::CtrlC) {
                outputs.screen.clear()?;
            }
            match input {
                Input::CtrlC => return Ok(0),
                Input::Edit(file) if matches!(self.subject, WatchSubject::Program(_)) => {
                    outputs.screen.headline(None, &announcement(&file))?;
                }
                Input::Edit(_) => {}
                Input::Next(challenge) => curriculum.continue_to(&challenge)?,
            }
        }
    }

    /// Runs a round, and waits until the user does something. That cancels the round if it is still running, and kills
    /// the programs that it started.
    async fn round_until_input(
        &self,
        curriculum: &Curriculum,
        outputs: &Outputs,
        inputs: &mut Inputs,
    ) -> Result<Input, Error> {
        let interruption = Interruption::default();
        let is_running = Cell::new(true);
        let mut round = pin!(async {
            let ended = self.round_with_retries(curriculum, outputs, &interruption).await;
            is_running.set(false);
            ended
        });
        // A request for a hint waits for the round, which decides the hint, and may clear the screen.
        let round_and_hints = async {
            let outcome = loop {
                tokio::select! {
                    biased;
                    outcome = round.as_mut() => break outcome?,
                    Some(()) = inputs.hint_requests.pending.recv() => {
                        inputs.hint_requests.waiting += 1;
                        print_stderr("The hint follows this round.");
                    }
                }
            };
            inputs.hint_requests.answer(&outcome, curriculum, &outputs.screen).await
        };

        tokio::select! {
            biased;
            () = inputs.ctrl_c.pressed() => {}
            file = next_edit(&mut inputs.changes, &is_running) => return Ok(Input::Edit(file)),
            Some(next) = inputs.next_requests.recv() => return Ok(Input::Next(next)),
            // If the round ends without an error, `select!` keeps waiting for the other branches.
            Err(error) = round_and_hints => return Err(error),
        }

        // A round that is shrinking shows its smallest run so far, unless Ctrl-C is pressed again.
        if interruption.request() {
            tokio::select! {
                biased;
                () = inputs.ctrl_c.pressed() => {}
                _ = round => {}
            }
        }
        Ok(Input::CtrlC)
    }

    /// Runs a round, and shows its outcome in the terminal and on the page. Retries the round as long as the operating
    /// system can't start the program, but doesn't print the same error twice in a row.
    async fn round_with_retries(
        &self,
        curriculum: &Curriculum,
        outputs: &Outputs,
        interruption: &Interruption,
    ) -> Result<RoundOutcome, Error> {
        let (mut backoff, mut printed) = (FIRST_BACKOFF, None);
        loop {
            let outcome = self.round(curriculum, outputs, interruption).await?;
            outputs.page.found(&outcome);
            outputs.page.end();
            if outcome.failure.is_none() && printed.as_ref() != Some(&outcome.text) {
                outputs.screen.outcome(&outcome)?;
                self.offer_next_challenge(&outcome);
            }
            if outcome.kind == RoundKind::PASSED {
                curriculum.record_pass(self.seeds)?;
            }
            if !outcome.may_be_transient {
                return Ok(outcome);
            }
            sleep(backoff).await;
            (backoff, printed) = (MAX_BACKOFF.min(2 * backoff), Some(outcome.text));
        }
    }

    fn offer_next_challenge(&self, outcome: &RoundOutcome) {
        let Some(NextChallenge { name, enter }) = &outcome.next else { return };
        let offer = match enter {
            EnterKey::Offered => {
                let enter = if self.terminal.has_stdin { "Enter, or " } else { "" };
                format!(
                    "To continue to {name} with this server, press {enter}the button on the page."
                )
            }
            EnterKey::ForNextChapter if self.terminal.has_stdin => {
                "Leave this running: the next chapter will ask you to press Enter.".to_owned()
            }
            EnterKey::ForNextChapter | EnterKey::Ignored => return,
        };
        print_stderr(wrap("", "", &offer).trim_end());
    }

    async fn round(
        &self,
        curriculum: &Curriculum,
        outputs: &Outputs,
        interruption: &Interruption,
    ) -> Result<RoundOutcome, Error> {
        let Watch { subject, lab, .. } = self;
        let setup = &match curriculum.setup() {
            Ok(setup) => setup,
            Err(error) => {
                return Ok(RoundOutcome::broken("There is nothing to run.", format!("{error}\n")));
            }
        };
        let Outputs { page, screen } = outputs;
        let hints = setup.chapter.as_deref().map(hints::location);
        let hints = hints.as_deref();
        page.start_round(&subject.name(), setup.requirements.title.as_deref(), hints);
        let observer =
            &Observers { page, screen, hints, lab: lab.as_deref(), progress: StatusLine::new() };
        let seeds = self.seeds(&setup.requirements);
        Round { subject, setup, seeds, jobs: self.jobs, observer, interruption }.run().await
    }
}

impl HintRequests {
    /// Prints a hint for each request, after a round with this `outcome`. Returns when no more requests can arrive.
    async fn answer(
        &mut self,
        outcome: &RoundOutcome,
        curriculum: &Curriculum,
        screen: &Screen,
    ) -> Result<(), Error> {
        let missed =
            outcome.failure.as_ref().and_then(|failed| failed.missed_checkpoint.as_deref());
        loop {
            for _ in 0..mem::take(&mut self.waiting) {
                let chapter = curriculum.setup().ok().and_then(|setup| setup.chapter);
                screen.hint(&self.shown.next(chapter.as_deref(), missed))?;
            }
            let Some(()) = self.pending.recv().await else { return Ok(()) };
            self.waiting += 1;
        }
    }
}

/// Waits until the user changes a file. Meanwhile, names each file that turns out to be written by the nodes.
async fn next_edit(changes: &mut FileChanges, is_running: &Cell<bool>) -> PathBuf {
    loop {
        match changes.next(is_running).await {
            Change::Edit(file) => return file,
            Change::Output(file) => print_stderr(&format!(
                "The program writes to {}, so changes to that file during a sweep are ignored.",
                quoted(file.display())
            )),
        }
    }
}

struct Observers<'a> {
    page: &'a WatchPage,
    screen: &'a Screen,
    hints: Option<&'a str>,
    lab: Option<&'a Lab>,
    progress: StatusLine,
}

impl Observer for Observers<'_> {
    fn doing(&self, what: &str) {
        self.page.doing(what);
        self.progress.set(what);
    }

    async fn built(&self, flags: &[String]) {
        // Errors can be ignored here, because the round itself reports invalid flags and a closed stdout.
        let Ok(challenge) = Options::parse(flags.iter().map(String::as_str)) else { return };
        if let Some(lab) = self.lab
            && let Some(news) = lab.built(&challenge).await
        {
            let _ = self.progress.suspend(|| self.screen.headline(None, &news));
        }
    }

    fn judged(&self, kind: RoundKind, headline: &str, details: &str) {
        self.page.judged(kind, headline);
        // Ignore a closed stdout here, because the end of the round reports that error.
        let _ = self.progress.suspend(|| {
            self.screen.headline(Some(kind.outcome()), headline).and_then(|()| print(details))
        });
    }

    fn found(&self, outcome: &RoundOutcome) {
        self.page.found(outcome);
    }

    fn explained(&self, failed: &FailedRound, part: FailurePart) {
        self.page.found(&RoundOutcome::failed(failed.clone()));
        let _ = self.progress.suspend(|| self.screen.failure(failed, part, self.hints));
    }
}
