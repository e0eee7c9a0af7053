//! The loop of `watch`: starts a round after each change, and shows it in the terminal and on the page.

use std::convert::Infallible;
use std::future::pending;
use std::io::{self, IsTerminal};
use std::sync::Arc;

use chrono::Local;
use indicatif::ProgressBar;
use runner::console::{print_stderr, progress_bar};
use runner::run::ctrl_c::CtrlC;
use world::error::Error;
use world::text::quoted;

use super::curriculum::{Curriculum, Lesson};
use super::enter::on_enter;
use super::lab::Lab;
use super::page::WatchPage;
use super::round::{Observer, Round, RoundKind, RoundOutcome};
use super::subject::WatchSubject;
use crate::challenge::default_seeds;
use crate::command::exit::print;
use crate::command::process_sweep;
use crate::http::LocalServer;
use crate::options::Options;

/// What stays the same from round to round.
pub struct Watch {
    pub subject: WatchSubject,
    /// The number of seeds, unless it depends on the challenge.
    pub seeds: Option<u64>,
    /// The first seed.
    pub first: u64,
    /// Only a stage has a lab.
    pub lab: Option<Arc<Lab>>,
    pub begins_in_lab: bool,
}

impl Watch {
    fn seeds(&self, lesson: &Lesson) -> u64 {
        self.seeds.unwrap_or_else(|| match self.subject {
            WatchSubject::Stage(_) => default_seeds(&lesson.flags),
            // The sweep says what is wrong with the flags.
            WatchSubject::Program(_) => Options::parse(lesson.flags.iter().map(String::as_str))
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
        let (page, mut asked) = match &self.lab {
            Some(lab) => WatchPage::serve(lab.attach(server), self.begins_in_lab)?,
            None => WatchPage::serve_without_lab(server)?,
        };
        let followed = page.clone();
        on_enter(move || followed.go_on())?;
        let (mut changes, when) = self.subject.watch();
        let last = self.first.saturating_add(self.seeds(&curriculum.lesson()?) - 1);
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
            // What is dropped here ends, with all the programs that it started.
            tokio::select! {
                biased;
                () = ctrl_c.pressed() => return Ok(0),
                changed = changes.next() => {
                    // Nodes may write to a watched file themselves, and the user needs to know which.
                    if matches!(self.subject, WatchSubject::Program(_)) {
                        print_headline(&format!("{} has changed.", quoted(changed.display())))?;
                    }
                }
                Some(next) = asked.recv() => curriculum.go_on_to(&next)?,
                failed = self.round(&curriculum, &page) => match failed? {},
            }
        }
    }

    /// Goes through a round and shows how it ended, in the terminal and on the page. Then waits forever.
    async fn round(&self, curriculum: &Curriculum, page: &WatchPage) -> Result<Infallible, Error> {
        let Watch { subject, first, lab, .. } = self;
        let progress = progress_bar(None, "{wide_msg}");
        let outcome = match curriculum.lesson() {
            Ok(lesson) => {
                page.begin(&subject.name(), lesson.challenge.as_deref());
                let round =
                    Round { subject, lesson: &lesson, seeds: self.seeds(&lesson), first: *first };
                round.run(&Observers { page, lab: lab.as_deref(), progress: &progress }).await?
            }
            Err(error) => RoundOutcome::broken("There is nothing to run.", format!("{error}\n")),
        };
        progress.finish_and_clear();
        page.found(&outcome);
        page.end();
        let RoundOutcome { headline, text, next, .. } = outcome;
        let text = if text.is_empty() { text } else { format!("\n{text}\n") };
        print_headline(&headline)?;
        print(&text)?;
        if let Some(next) = next {
            let enter = if io::stdin().is_terminal() { "Enter, or " } else { "" };
            print_stderr(&format!("To continue to {next}, press {enter}the button on the page."));
        }
        pending().await
    }
}

/// Who follows a round: the page, its lab and the terminal.
struct Observers<'a> {
    page: &'a WatchPage,
    lab: Option<&'a Lab>,
    progress: &'a ProgressBar,
}

impl Observer for Observers<'_> {
    fn doing(&self, what: &str) {
        self.page.doing(what);
        self.progress.set_message(format!("{what} …"));
    }

    async fn built(&self, flags: &[String]) {
        // The round says what is wrong with flags, and whether it can print.
        let Ok(challenge) = Options::parse(flags.iter().map(String::as_str)) else { return };
        if let Some(lab) = self.lab
            && let Some(news) = lab.built(&challenge).await
        {
            let _ = self.progress.suspend(|| print_headline(&news));
        }
    }

    fn judged(&self, kind: RoundKind, headline: &str) {
        self.page.judged(kind, headline);
        // The end of the round says whether it could be printed.
        let _ = self.progress.suspend(|| print_headline(headline));
    }

    fn crashed(&self, headline: &str, error: &str) {
        self.judged(RoundKind::Broken, headline);
        self.found(&RoundOutcome::broken(headline, format!("{error}\n")));
        let _ = self.progress.suspend(|| print(&format!("\n{error}\n\n")));
    }

    fn found(&self, outcome: &RoundOutcome) {
        self.page.found(outcome);
    }
}

/// Prints a line with the time of day.
fn print_headline(headline: &str) -> Result<(), Error> {
    print(&format!("{}  {headline}\n", Local::now().format("%H:%M:%S")))
}
