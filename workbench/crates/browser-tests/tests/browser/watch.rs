//! The page of `make watch`, while a stage's source is saved.
//!
//! Cargo is a script here, and the "source" names the stage whose example it "builds", and flags for its runs.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use browser_tests::{Browser, Page, Result, View, built};
use tempfile::TempDir;

use crate::looks::Looks;

crate::tests![
    the_page_follows_each_save,
    the_page_never_shows_two_verdicts,
    the_button_advances_to_the_next_challenge,
    the_page_looks_right_in_every_view,
    the_page_says_when_watching_has_ended,
    a_page_and_its_links_need_the_token_only_once,
];

const CARGO: &str = "#!/bin/sh
read source <my-stage/src/lib.rs
while test -e hold-build; do sleep 0.1; done
case $source in
    broadcast-*|stage-*|unique-ids) echo $source >built;;
    *) echo \"error: cannot find \\`$source\\` in this scope, nor in any other that is as wide as this\" >&2
       exit 101;;
esac
";

const FLAGS: &str = "-w broadcast --node-count 5 --time-limit 5 --rate 10 --nemesis partition \
    --nemesis-interval 2";

/// Two challenges. The stage starts with the first.
const CHALLENGES: &str = "small = -w broadcast --node-count 2 --time-limit 2
large = -w broadcast --node-count 3 --time-limit 2
";
const MANIFEST: &str =
    "[package]\nname = \"my-stage\"\n\n[package.metadata.stage]\nflags = \"$(small)\"\n";

/// A `workbench watch` on a stage in a temporary folder. It is killed on drop.
pub struct Watch {
    workbench: Child,
    pub folder: TempDir,
    pub address: String,
}

impl Watch {
    /// Starts watching a stage that behaves like `stage`.
    pub fn start(stage: &str) -> Result<Watch> {
        Watch::start_with(stage, &format!("-- {FLAGS}"))
    }

    pub fn start_with(stage: &str, flags: &str) -> Result<Watch> {
        let (folder, built) = (tempfile::tempdir()?, built()?);
        let path = folder.path();
        for folder in ["my-stage/src", "common", "workbench"] {
            fs::create_dir_all(path.join(folder))?;
        }
        fs::write(path.join("my-stage/src/lib.rs"), stage)?;
        fs::write(path.join("my-stage/Cargo.toml"), MANIFEST)?;
        fs::write(path.join("workbench/challenges.mk"), CHALLENGES)?;
        let examples = built.join("examples/simulate-");
        let simulate = format!(
            "#!/bin/sh\nread stage flags <built\nexec '{}'$stage \"$@\" $flags\n",
            examples.display()
        );
        program(&path.join("cargo"), CARGO)?;
        program(&path.join("simulate"), &simulate)?;
        let (workbench, address) = Watch::launch(path, "0", flags)?;
        Ok(Watch { workbench, folder, address })
    }

    /// Starts the workbench in `path`, and reads the address that it prints.
    fn launch(path: &Path, port: &str, flags: &str) -> Result<(Child, String)> {
        let program = built()?.join("workbench");
        let mut command = Command::new(&program);
        command.current_dir(path).env("CARGO", path.join("cargo"));
        command.args("watch my-stage --simulate ./simulate --seeds 5 --port".split(' ')).arg(port);
        command.args(flags.split_whitespace());
        let mut workbench = command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| {
                format!("{}: {error}. `make test-browser` builds it first", program.display())
            })?;
        let mut stderr = BufReader::new(workbench.stderr.take().ok_or("no stderr")?).lines();
        let line = stderr.find_map(|line| line.ok().filter(|line| line.contains("http://")));
        // Keep draining stderr, so that the workbench never blocks on it.
        std::thread::spawn(move || stderr.count());
        let words = line.unwrap_or_default();
        let address = words.split(' ').find(|word| word.starts_with("http://"));
        let address = address.ok_or("no address")?.to_owned();
        Ok((workbench, address))
    }

    pub fn save(&self, source: &str) -> Result<()> {
        // Truncating and writing could be seen as two saves.
        let draft = self.folder.path().join("draft");
        fs::write(&draft, source)?;
        Ok(fs::rename(draft, self.folder.path().join("my-stage/src/lib.rs"))?)
    }

    fn end(&mut self) -> Result<()> {
        self.workbench.kill()?;
        self.workbench.wait()?;
        Ok(())
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let _ = self.end();
    }
}

/// Writes an executable file.
fn program(path: &Path, text: &str) -> Result<()> {
    fs::write(path, text)?;
    Ok(fs::set_permissions(path, fs::Permissions::from_mode(0o755))?)
}

/// Waits until the page shows the report of a run with that verdict.
async fn wait_for_report(page: &Page, verdict: &str) -> Result<()> {
    let title = "document.querySelector('#run').contentDocument?.title ?? ''";
    let ended = "document.querySelector('#doing').textContent === ''";
    let seen = "document.querySelector('#run').checkVisibility({ visibilityProperty: true })";
    page.wait_for(&format!("{ended} && {seen} && ({title}).startsWith('{verdict}: ')")).await
}

/// Waits until the page shows these words instead of a report.
async fn wait_for_text(page: &Page, words: &str) -> Result<()> {
    let text = "document.querySelector('#text')";
    page.wait_for(&format!("!{text}.hidden && {text}.textContent.includes('{words}')")).await
}

async fn the_page_follows_each_save(browser: &Browser) -> Result<()> {
    let watch = Watch::start("broadcast-3b")?;
    let mut page = browser.page(View::DESK).await?;
    page.open(&watch.address).await?;
    wait_for_report(&page, "Invalid").await?;
    page.wait_for("document.title === '✗ my-stage'").await?;
    page.run("window.isTheSamePage = true").await?;
    watch.save("typo")?;
    wait_for_text(&page, "cannot find `typo`").await?;
    page.wait_for("document.querySelector('#run').hidden").await?;
    watch.save("broadcast-3c")?;
    wait_for_report(&page, "Valid").await?;
    page.wait_for("document.title === '✓ my-stage'").await?;

    // A reader who is watching a valid run's replay is taken to the next run's replay.
    let scrolled = "document.querySelector('#run').contentWindow.scrollY";
    page.run("document.querySelector('#run').contentWindow.scrollTo(0, 500)").await?;
    page.wait_for(&format!("{scrolled} === 500")).await?;
    page.run("document.querySelector('#run').contentWindow.isOld = true").await?;
    watch.save("broadcast-3c --rate 12")?;
    page.wait_for("!document.querySelector('#run').contentWindow.isOld").await?;
    wait_for_report(&page, "Valid").await?;
    page.wait_for(&format!("{scrolled} === 500")).await?;
    assert!(page.evaluate::<bool>("isTheSamePage && history.length <= 2").await?);
    assert_eq!(page.problems().await?, [""; 0]);
    page.close().await
}

async fn the_page_never_shows_two_verdicts(browser: &Browser) -> Result<()> {
    let watch = Watch::start("broadcast-3c")?;
    let page = browser.page(View::DESK).await?;
    page.open(&watch.address).await?;
    wait_for_report(&page, "Valid").await?;
    page.run(include_str!("verdicts.js")).await?;

    let hold = watch.folder.path().join("hold-build");
    let mut expected = vec!["valid"];
    for (source, verdict) in [
        ("broadcast-3b", "invalid"),
        ("broadcast-3c", "valid"),
        ("typo", "broken"),
        ("broadcast-3b", "invalid"),
        ("typo", "broken"),
        ("broadcast-3c", "valid"),
    ] {
        fs::write(&hold, "")?;
        watch.save(source)?;
        page.wait_for("sampledVerdicts.at(-1).startsWith('building')").await?;
        fs::remove_file(&hold)?;
        match verdict {
            "valid" => wait_for_report(&page, "Valid").await?,
            "invalid" => wait_for_report(&page, "Invalid").await?,
            _ => wait_for_text(&page, "cannot find").await?,
        }
        expected.extend(["building", verdict]);
    }
    assert_eq!(page.evaluate::<Vec<String>>("sampledVerdicts").await?, expected);
    page.close().await
}

async fn the_button_advances_to_the_next_challenge(browser: &Browser) -> Result<()> {
    let watch = Watch::start_with("broadcast-3c", "--challenge my-stage")?;
    let page = browser.page(View::DESK).await?;
    page.open(&watch.address).await?;
    page.wait_for("document.querySelector('#next').checkVisibility()").await?;
    page.run("document.querySelector('#next').click()").await?;
    page.wait_for("document.title === '✓ my-stage under large'").await?;
    page.close().await
}

async fn the_page_looks_right_in_every_view(browser: &Browser) -> Result<()> {
    for (source, shown) in [("broadcast-3b", "Invalid"), ("broadcast-3c", "Valid"), ("typo", "")] {
        let watch = Watch::start(source)?;
        let mut looks = Looks::new(browser, &[View::PHONE, View::DESK], &watch.address);
        let open = async |page: &Page| {
            page.open(&watch.address).await?;
            match shown {
                "" => wait_for_text(page, "error").await,
                verdict => wait_for_report(page, verdict).await,
            }
        };
        looks.look(&format!("watch-{source}"), open).await?;
        looks.assert_right();
    }
    Ok(())
}

async fn the_page_says_when_watching_has_ended(browser: &Browser) -> Result<()> {
    let mut watch = Watch::start_with("broadcast-3c", "--challenge my-stage")?;
    let page = browser.page(View::DESK).await?;
    page.open(&watch.address).await?;
    wait_for_report(&page, "Valid").await?;
    page.wait_for("document.querySelector('#next').checkVisibility()").await?;
    watch.end()?;
    page.wait_for("document.querySelector('#headline').textContent.includes('has stopped')")
        .await?;
    assert!(page.evaluate::<String>("document.title").await?.starts_with("Stopped: my-stage"));
    assert!(page.evaluate::<bool>("document.querySelector('#next').hidden").await?);
    let filter = "getComputedStyle(document.querySelector('#run')).filter";
    assert_eq!(page.evaluate::<String>(filter).await?, "grayscale(1)");
    page.close().await
}

async fn a_page_and_its_links_need_the_token_only_once(browser: &Browser) -> Result<()> {
    let flags = format!("--lab -- {FLAGS}");
    let mut watch = Watch::start_with("broadcast-3c", &flags)?;
    let (plain, token) = watch.address.split_once("?token=").ok_or("no token")?;
    let (plain, token) = (plain.to_owned(), token.to_owned());
    let status = "document.querySelector('.lab-status')?.textContent";
    let page = browser.page(View::DESK).await?;
    page.open(&plain).await?;
    page.wait_for("document.body.textContent.includes('This page needs a token')").await?;

    page.open(&watch.address).await?;
    page.wait_for("Boolean(document.querySelector('cluster-lab').experiment)").await?;
    assert!(!page.evaluate::<String>("location.href").await?.contains(&token));
    page.run("navigator.clipboard.writeText = async (text) => { window.copied = text; }").await?;
    page.run("document.querySelector('cluster-lab').shelf.copyLink()").await?;
    page.wait_for("Boolean(window.copied)").await?;
    let link: String = page.evaluate("copied").await?;
    assert!(link.starts_with(&format!("{plain}#lab=")), "{link}");

    // Another clone gets a cookie for the same host.
    let other = Watch::start("broadcast-3c")?;
    let other_page = browser.page(View::DESK).await?;
    other_page.open(&other.address).await?;

    watch.end()?;
    let port = plain.trim_end_matches('/').rsplit(':').next().ok_or("no port")?;
    (watch.workbench, watch.address) = Watch::launch(watch.folder.path(), port, &flags)?;
    page.wait_for(&format!("{status}?.includes('with your new code')")).await?;
    other_page.open(&link).await?;
    other_page.wait_for(&format!("{status}?.includes('This is the linked experiment')")).await?;
    other_page.close().await?;
    page.close().await
}
