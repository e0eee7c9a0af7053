//! The main loop of `watch`. After each change, it starts a *round* (build, sweep and shrink), and shows the round in
//! the terminal and on a web page.

use std::cell::Cell;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use chrono::Local;
use runner::console::{Terminal, print_stderr};
use runner::run::ctrl_c::CtrlC;
use tokio::time::sleep;
use world::error::Error;
use world::text::quoted;

use super::authors::Change;
use super::changes::{FileChanges, announcement};
use super::curriculum::{Curriculum, RoundSetup};
use super::enter::on_enter;
use super::interruption::Interruption;
use super::lab::Lab;
use super::page::WatchPage;
use super::round::Round;
use super::round_outcome::{Observer, RoundKind, RoundOutcome};
use super::subject::WatchSubject;
use crate::command::exit::print;
use crate::command::jobs::Jobs;
use crate::command::status_line::StatusLine;
use crate::command::{process_sweep, progress};
use crate::http::LocalServer;
use crate::options::Options;

/// The backoff before retrying a program that could not be started. It doubles each time, up to [`MAX_BACKOFF`].
const FIRST_BACKOFF: Duration = Duration::from_millis(250);
const MAX_BACKOFF: Duration = Duration::from_secs(4);

/// The settings that all rounds share.
pub struct Watch {
    pub subject: WatchSubject,
    /// The value of `--seeds`. If it is `None`, the number of seeds depends on the challenge.
    pub seeds: Option<u64>,
    pub first: u64,
    pub jobs: Jobs,
    /// The lab, an interactive view of a simulation. `None` for an external program, because only a stage has a lab.
    pub lab: Option<Arc<Lab>>,
    pub begins_in_lab: bool,
    pub terminal: Terminal,
}

impl Watch {
    fn seeds(&self, setup: &RoundSetup) -> u64 {
        self.seeds.unwrap_or_else(|| match self.subject {
            WatchSubject::Stage(_) => progress::default_seeds(&setup.flags),
            // If the flags are invalid, the number doesn't matter, because the sweep will report the error.
            WatchSubject::Program(_) => Options::parse(setup.flags.iter().map(String::as_str))
                .map_or(1, |options| process_sweep::default_seeds(&options)),
        })
    }

    /// Watches until Ctrl-C. `options` are the flags of the first round.
    pub async fn run(
        &self,
        options: &Options,
        mut curriculum: Curriculum,
        server: LocalServer,
    ) -> Result<u8, Error> {
        let mut ctrl_c = CtrlC::of_process()?;
        let address = server.address();
        let (server, has_lab) = match &self.lab {
            Some(lab) => (lab.attach(server), true),
            None => (server, false),
        };
        let (page, mut next_requests) = WatchPage::serve(server, has_lab, self.begins_in_lab)?;
        if self.terminal.has_stdin {
            let page = page.clone();
            on_enter(move || page.request_next())?;
        }
        let (mut changes, when) = self.subject.watch();
        let last = self.first.saturating_add(self.seeds(&curriculum.setup()?) - 1);
        print_stderr(&format!(
            "{}, seeds {} to {last}\n\
             {when}\n\
             The page is at http://{}. Stop with Ctrl-C.",
            options.introduction(),
            self.first,
            address,
        ));
        options.without_effect().iter().for_each(|note| print_stderr(note));
        loop {
            // Dropping the round at the end of this block kills the programs that it started.
            let next = {
                let interruption = Interruption::default();
                let is_running = Cell::new(true);
                let mut round = pin!(async {
                    let ended = self.round_with_retries(&curriculum, &page, &interruption).await;
                    is_running.set(false);
                    ended
                });
                tokio::select! {
                    biased;
                    () = ctrl_c.pressed() => {
                        if interruption.request() {
                            tokio::select! {
                                biased;
                                () = ctrl_c.pressed() => {}
                                _ = round => {}
                            }
                        }
                        return Ok(0);
                    }
                    changed = next_edit(&mut changes, &is_running) => {
                        if matches!(self.subject, WatchSubject::Program(_)) {
                            print_headline(&announcement(&changed))?;
                        }
                        continue;
                    }
                    Some(next) = next_requests.recv() => next,
                    // If the round ends without an error, `select!` keeps waiting for the other branches.
                    Err(error) = round.as_mut() => return Err(error),
                }
            };
            curriculum.continue_to(&next)?;
        }
    }

    /// Runs a round, and shows its outcome in the terminal and on the page. Retries the round as long as the operating
    /// system can't start the program, but doesn't print the same error twice in a row.
    async fn round_with_retries(
        &self,
        curriculum: &Curriculum,
        page: &WatchPage,
        interruption: &Interruption,
    ) -> Result<(), Error> {
        let (mut backoff, mut printed) = (FIRST_BACKOFF, None);
        loop {
            let outcome = self.round(curriculum, page, interruption).await?;
            page.found(&outcome);
            page.end();
            if printed.as_ref() != Some(&outcome.text) {
                print_outcome(&outcome)?;
                self.offer_next_challenge(&outcome);
            }
            if !outcome.may_be_transient {
                return Ok(());
            }
            sleep(backoff).await;
            (backoff, printed) = (MAX_BACKOFF.min(2 * backoff), Some(outcome.text));
        }
    }

    fn offer_next_challenge(&self, outcome: &RoundOutcome) {
        let Some(next) = &outcome.next else { return };
        let enter = if self.terminal.has_stdin { "Enter, or " } else { "" };
        print_stderr(&format!(
            "To continue to {next} with this server, press {enter}the button on the page."
        ));
    }

    async fn round(
        &self,
        curriculum: &Curriculum,
        page: &WatchPage,
        interruption: &Interruption,
    ) -> Result<RoundOutcome, Error> {
        let Watch { subject, first, lab, .. } = self;
        let setup = &match curriculum.setup() {
            Ok(setup) => setup,
            Err(error) => {
                return Ok(RoundOutcome::broken("There is nothing to run.", format!("{error}\n")));
            }
        };
        page.start_round(&subject.name(), setup.challenge.as_deref());
        let observer = &Observers { page, lab: lab.as_deref(), progress: StatusLine::new() };
        let (seeds, first) = (self.seeds(setup), *first);
        Round { subject, setup, seeds, first, jobs: self.jobs, observer, interruption }.run().await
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
            let _ = self.progress.suspend(|| print_headline(&news));
        }
    }

    fn judged(&self, kind: RoundKind, headline: &str, details: &str) {
        self.page.judged(kind, headline);
        // Ignore a closed stdout here, because the end of the round reports that error.
        let _ = self.progress.suspend(|| print_headline(headline).and_then(|()| print(details)));
    }

    fn found(&self, outcome: &RoundOutcome) {
        self.page.found(outcome);
    }

    fn explained(&self, outcome: &RoundOutcome) {
        self.page.found(outcome);
        let _ = self.progress.suspend(|| print_outcome(outcome));
    }
}

fn print_outcome(RoundOutcome { headline, text, .. }: &RoundOutcome) -> Result<(), Error> {
    print_headline(headline)?;
    if !text.is_empty() {
        print(&format!("\n{text}\n"))?;
    }
    Ok(())
}

fn print_headline(headline: &str) -> Result<(), Error> {
    print(&format!("{}  {headline}\n", Local::now().format("%H:%M:%S")))
}
