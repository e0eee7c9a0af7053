//! The puzzles, by mouse, by keyboard and by touch.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use browser_tests::{Browser, Page, Result, View, built};

use crate::looks::Looks;
use crate::replay::{LAPTOP, PHONE};

crate::tests![
    a_solution_is_played_to_its_violation_before_it_is_praised,
    only_the_first_puzzle_is_won_by_an_opening_move,
    a_puzzle_offers_only_what_it_allows,
    a_move_that_is_too_late_leads_back_to_the_start,
    a_cas_starts_from_the_value_that_the_key_has,
    released_links_show_the_same_runs,
    clicks_solve_a_puzzle_and_its_tick_survives_a_reload,
    keys_solve_a_puzzle_above_par_and_then_at_par,
    a_solution_under_par_is_recognised,
    every_solution_can_be_shown_and_does_not_count,
    taps_solve_a_puzzle_and_the_correct_stage_survives,
    steps_that_also_break_the_correct_stage_do_not_count,
    a_failed_request_is_not_blamed_on_the_correct_stage,
    every_puzzle_opens_with_play_on_the_screen,
    figure_8_opens_with_the_logs_of_the_crashed_leaders,
    the_puzzles_look_right_in_every_view,
];

/// The addresses in the list of puzzles.
const LINKS: &str = "[...document.querySelectorAll('[data-par]')].map((link) => link.href)";

/// Without motion, the lab jumps to a violation instead of playing there.
const DESK: View = View::DESK.reduced_motion();

/// The running `puzzles` program, which is killed on drop.
struct Puzzles {
    program: Child,
    address: String,
}

impl Puzzles {
    /// Starts the program, and reads the address that it prints.
    fn start(arguments: &[&str]) -> Result<Puzzles> {
        let path = built()?.join("puzzles");
        let mut command = Command::new(&path);
        command.args(["--port", "0"]).args(arguments).stdin(Stdio::null()).stdout(Stdio::piped());
        command.current_dir(env!("CARGO_WORKSPACE_DIR"));
        let mut program = command.spawn().map_err(|error| {
            format!("{}: {error}. `make test-browser` builds it first", path.display())
        })?;
        let stdout = BufReader::new(program.stdout.take().ok_or("no stdout")?);
        let address = stdout.lines().map_while(|line| line.ok()).find_map(|line| {
            line.split(' ').find(|word| word.starts_with("http://")).map(str::to_owned)
        });
        Ok(Puzzles { program, address: address.ok_or("no address")? })
    }

    /// The address of a page below the printed one, with the token. `path` may have a fragment.
    fn address_of(&self, path: &str) -> String {
        let (path, fragment) = path.split_at(path.find('#').unwrap_or(path.len()));
        self.address.replace('?', &format!("{path}?")) + fragment
    }
}

impl Drop for Puzzles {
    fn drop(&mut self) {
        let _ = self.program.kill();
        let _ = self.program.wait();
    }
}

async fn open(browser: &Browser, view: View, name: &str) -> Result<(Puzzles, Page)> {
    let (puzzles, page) = (Puzzles::start(&[name])?, browser.page(view).await?);
    page.open(&puzzles.address).await?;
    shows(&page, "#lab-par", "You: 0 steps").await?;
    Ok((puzzles, page))
}

/// Waits until an element is visible and has these words, and the page is drawn.
async fn shows(page: &Page, selector: &str, words: &str) -> Result<()> {
    let element = format!("document.querySelector({selector:?})");
    let has_words = format!("{element}.textContent.includes({words:?})");
    page.wait_for(&format!("{element}?.checkVisibility() && {has_words}")).await?;
    page.run("new Promise(requestAnimationFrame)").await
}

/// Waits up to a minute for the page at `path`. Any number of checks can fail while the browser replaces the old page.
async fn arrive_at(page: &Page, path: &str) -> Result<()> {
    let has_arrived = format!("location.pathname === {path:?}");
    for _ in 0..3000 {
        if page.evaluate::<bool>(&has_arrived).await.unwrap_or(false) {
            return Ok(());
        }
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }
    Err(format!("did not arrive at {path} within a minute").into())
}

async fn press_on(page: &Page, target: &str, key: &str) -> Result<()> {
    let element = format!("document.querySelector(\"[data-key='{target}']\")");
    page.wait_for(&element).await?;
    page.run(&format!("{element}.focus()")).await?;
    page.press(key).await
}

async fn cut_off_n3(page: &Page) -> Result<()> {
    page.click("[data-key='n3']").await?;
    page.click("[data-offer='Cut off']").await?;
    shows(page, "#reaction", "Solved in 1 step. That's par!").await
}

async fn seek(page: &Page, seconds: f64) -> Result<()> {
    page.run(&format!("document.querySelector('cluster-lab').board.clock.seek({seconds})")).await?;
    shows(page, ".lab-timeline .replay-time", &format!("{seconds:.3} s")).await
}

async fn a_solution_is_played_to_its_violation_before_it_is_praised(
    browser: &Browser,
) -> Result<()> {
    const IS_ANNOUNCED: &str =
        "/Solved|broken|elected leader of/.test(document.querySelector('main').innerText)";
    const IS_BESIDE: &str = "(([result, why]) => result.bottom <= why.top && why.bottom <= innerHeight)(
        ['#result', '.lab-why'].map((name) => document.querySelector(name).getBoundingClientRect()))";
    // Playing makes no progress, so the test can look at the page before the violation.
    const HOLD: &str =
        "document.querySelector('cluster-lab').board.clock.tick = () => {}; undefined";
    let (_puzzles, page) = open(browser, LAPTOP, "split-brain").await?;
    page.run(HOLD).await?;
    press_on(&page, "n0 n1 1", "d").await?;
    shows(&page, "#lab-par", "You: 1 step").await?;
    seek(&page, 0.874).await?;
    press_on(&page, "n0 n1 2", "d").await?;
    shows(&page, "#lab-skip", "Skip").await?;
    assert!(!page.evaluate::<bool>(IS_ANNOUNCED).await?);

    page.click("#lab-skip").await?;
    shows(&page, "#reaction", "Solved in 2 steps. That's par!").await?;
    shows(&page, ".lab-banner", "n0 and n1 were both elected leader of term 1.").await?;
    shows(&page, ".lab-banner", "Each term has at most one leader.").await?;
    let time: String =
        page.evaluate("document.querySelector('.lab-timeline .replay-time').textContent").await?;
    shows(&page, ".lab-why", &format!("at {time}, n1 became leader")).await?;
    assert!(page.evaluate::<bool>(IS_BESIDE).await?);
    page.press("Tab").await?;
    assert_eq!(page.evaluate::<String>("document.activeElement.id").await?, "next");

    page.click("#lab-undo").await?;
    shows(&page, ".lab-timeline .replay-time", "0.874 s").await?;
    page.close().await
}

/// Tries everything that a puzzle offers when it opens, and each request with the values that its form proposes.
async fn only_the_first_puzzle_is_won_by_an_opening_move(browser: &Browser) -> Result<()> {
    const WINS_AND_MOVES: &str = "(async (lab) => {
        const offers = lab.board.targets.all.flatMap((target) => lab.offers(target));
        const steps = offers.map(({ step }) => step);
        lab.board.take = (step) => steps.push(step);
        const menus = lab.board.targets.all.flatMap((target) => lab.extras(target));
        for (const form of menus.flatMap((menu) => [...menu.querySelectorAll('form')])) {
            form.dispatchEvent(new Event('submit'));
        }
        const verdicts = await lab.post('ask', { try: [lab.experiment, steps] });
        return [verdicts.filter(({ kind }) => kind === 'invalid').length, steps.length];
    })(document.querySelector('cluster-lab'))";
    let (puzzles, page) = (Puzzles::start(&[])?, browser.page(DESK).await?);
    page.open(&puzzles.address).await?;
    let addresses: Vec<String> = page.evaluate(LINKS).await?;
    for (index, address) in addresses.iter().enumerate() {
        page.open(address).await?;
        shows(&page, "#lab-par", "You: 0 steps").await?;
        let [wins, moves]: [usize; 2] = page.evaluate(WINS_AND_MOVES).await?;
        assert!(moves > 0 && (wins > 0) == (index == 0), "{address}: {wins} of {moves} moves win");
    }
    page.close().await
}

async fn every_solution_can_be_shown_and_does_not_count(browser: &Browser) -> Result<()> {
    const IS_SCORED: &str = "localStorage.getItem(`puzzle ${document.querySelector('cluster-lab').dataset.name}`) !== null";
    let (puzzles, page) = (Puzzles::start(&[])?, browser.page(DESK).await?);
    page.open(&puzzles.address).await?;
    page.run("localStorage.clear()").await?;
    for address in page.evaluate::<Vec<String>>(LINKS).await? {
        page.open(&address).await?;
        shows(&page, "#lab-par", "You: 0 steps").await?;
        page.click("#hint summary").await?;
        page.click("#solution").await?;
        shows(&page, "#reaction", "they don't count").await?;
        shows(&page, ".lab-banner", "Guarantee broken").await?;
        assert!(!page.evaluate::<bool>(IS_SCORED).await?, "{address}");
    }

    // The address holds the steps, which must not count when it is opened again.
    page.run("document.querySelector('cluster-lab').addressWritten").await?;
    let link: String = page.evaluate("location.href").await?;
    page.open(&puzzles.address).await?;
    page.open(&link).await?;
    shows(&page, "#reaction", "they don't count").await?;
    assert!(!page.evaluate::<bool>(IS_SCORED).await?);
    page.close().await
}

async fn a_puzzle_offers_only_what_it_allows(browser: &Browser) -> Result<()> {
    const VISIBLE: &str = "[...document.querySelectorAll('.lab-link, .replay-handle, #lab-weak')]
        .filter((element) => element.checkVisibility()).length";
    let (_puzzles, page) = open(browser, DESK, "lost-update").await?;
    shows(&page, ".lab-status", "Click a node, now or after pressing Next.").await?;
    assert_eq!(page.evaluate::<usize>(VISIBLE).await?, 0);
    page.close().await
}

async fn a_move_that_is_too_late_leads_back_to_the_start(browser: &Browser) -> Result<()> {
    let (_puzzles, page) = open(browser, DESK, "partition").await?;
    page.click("[title='Right arrow']").await?;
    press_on(&page, "n3", "x").await?;
    shows(&page, ".lab-status", "Too late").await?;
    page.click("#lab-return").await?;
    shows(&page, ".lab-timeline .replay-time", "0.025 s").await?;
    press_on(&page, "n3", "x").await?;
    shows(&page, "#reaction", "Solved in 1 step").await?;
    page.close().await
}

async fn a_cas_starts_from_the_value_that_the_key_has(browser: &Browser) -> Result<()> {
    let (_puzzles, page) = open(browser, DESK, "promises").await?;
    page.click(".lab-replies tr:nth-child(3) .lab-to-request").await?;
    shows(&page, ".lab-timeline .replay-time", "1.500 s").await?;
    page.click("[data-key='n1']").await?;
    page.click("[data-offer='Cas']").await?;
    for place in [".lab-steps", ".lab-replies", ".replay-card[data-of='n1']"] {
        shows(&page, place, "key 0 from 1 to 3").await?;
    }
    page.close().await
}

/// Commit 80ac0438 had other rules for `split-brain`, and the same ones for `partition`.
async fn released_links_show_the_same_runs(browser: &Browser) -> Result<()> {
    const REDESIGNED: &str = "split-brain/#lab=eJwljV0KgzAQhO8yz7GIRWhzFQklmLQsrptWN5Qi3r2Jvs0f32x4knh-pCXEBVYys8EaVUl\
        eK-ww4JuWiZMPMMhCnxwbCiucGSApxGZMWbR01yNir1HGX_F9ewRKc2yYZqqbDs4VusZ3RW_wCtte-tvdICRYjLm\
        umGQ6r6UtVrrzrKu6QN3u9j-AJzjG";
    const UNCHANGED: &str = "partition/#lab=eJxdj81uwyAQhN9lzrTCbnrhVSxUUSAVMloiWPdHkd89C7YUqSdmh-Wb4Y5rIpc_Sg2xwtCWs\
        0KLzIm-Gsyy4KfUNRcXoPBZ5fSuMaxaQCXEF182Yrm6DCs7juT_ZJ60Hk7jmnxf4LpFWCtwjrdOvsMxjFYIBQaur\
        bLUkTKQFl1uop6JCt8uC-Ks2Fs9C1_TbwwwPWNXJ_hVz-8n3G_9fU60Hl-it551FBxZYgw9_OnQ039_PvR8-na3-\
        wORCWB3";
    // The keys of this link's fixed step are in another order than the puzzle's.
    const REORDERED: &str = "two-majorities/#lab=eJwtjsuOwyAMRf_Fa1I1mXbDr0SoYsCJUImJHKN2VOXfh0dX2EfX5_KBJZCNj8QeGTTlGBUcKBJoPUDPM7wSP2OyHh\
        TIm4YYDhnsviN5MGoGSh4HlzJJCfw0FK0gub-yT9cGJGxYDrdQM3cwplQI7tX_ASugx8tdgU-gweWaiYGevZ2mslLX\
        lEdV0ObGxz6PX25O1X3T5aZgZevwsSOH5EFfFWy4_SJXb7e0v5fO5mrtjC7REtbMWNAS3lguhTOe5vwH-RFb6g";
    let (puzzles, page) = (Puzzles::start(&[])?, browser.page(DESK).await?);
    page.open(&puzzles.address_of(REDESIGNED)).await?;
    shows(&page, ".lab-steps", "cut n0 – n2").await?;
    shows(&page, ".lab-why", "at 0.849 s, n0 became leader of term 1").await?;
    shows(&page, ".lab-status", "another version of the puzzle, so it doesn't count").await?;
    assert!(page.evaluate::<bool>("document.querySelector('#result').hidden").await?);
    page.click("#lab-start").await?;
    shows(&page, "#lab-par", "You: 0 steps").await?;

    for link in [UNCHANGED, REORDERED] {
        page.open(&puzzles.address_of(link)).await?;
        shows(&page, "#reaction", "Solved in 1 step").await?;
    }
    page.close().await
}

async fn clicks_solve_a_puzzle_and_its_tick_survives_a_reload(browser: &Browser) -> Result<()> {
    let (puzzles, mut page) = (Puzzles::start(&[])?, browser.page(DESK).await?);
    page.open(&puzzles.address).await?;
    // An earlier test may have had the same port.
    page.run("localStorage.clear()").await?;
    page.click("[data-name='partition']").await?;
    arrive_at(&page, "/partition/").await?;
    shows(&page, "#lab-par", "You: 0 steps").await?;
    cut_off_n3(&page).await?;
    let offers = "[...document.querySelectorAll('[data-offer]')].map((one) => one.dataset.offer)";
    assert_eq!(page.evaluate::<Vec<String>>(offers).await?, ["Cut off"]);
    page.open(&puzzles.address).await?;
    shows(&page, "[data-name='partition']", "✓").await?;
    shows(&page, "#progress", "1 of").await?;
    assert_eq!(page.problems().await?, [""; 0]);
    page.close().await
}

async fn keys_solve_a_puzzle_above_par_and_then_at_par(browser: &Browser) -> Result<()> {
    let (_puzzles, page) = open(browser, DESK, "partition").await?;
    assert_eq!(page.focus_problems().await?, [""; 0]);
    press_on(&page, "n0 n1", "x").await?;
    shows(&page, "#lab-par", "You: 1 step").await?;
    press_on(&page, "n3", "x").await?;
    shows(&page, "#reaction", "Solved in 2 steps. Can you do it in 1?").await?;
    press_on(&page, "tick 1", " ").await?;
    shows(&page, "#reaction", "Solved in 1 step. That's par!").await?;
    page.close().await
}

async fn a_solution_under_par_is_recognised(browser: &Browser) -> Result<()> {
    /// No such solution is known, so every run is reported as invalid.
    const PRETEND: &str = "document.addEventListener('labrun',
        ({ detail }) => { detail.run.verdict.kind = 'invalid' }, { capture: true })";
    let (_puzzles, page) = open(browser, DESK, "message-loss").await?;
    page.run(PRETEND).await?;
    press_on(&page, "n0 n1 1", "d").await?;
    shows(&page, "#reaction", "Solved in 1 step. That's under par").await?;
    page.close().await
}

async fn taps_solve_a_puzzle_and_the_correct_stage_survives(browser: &Browser) -> Result<()> {
    let (_puzzles, page) = open(browser, View::PHONE.reduced_motion(), "lost-update").await?;
    page.tap("[title='Right arrow']").await?;
    page.tap("[data-key='n1']").await?;
    page.tap("[data-offer='Add']").await?;
    shows(&page, "#lesson", "compare-and-set").await?;
    page.tap("#other-server").await?;
    arrive_at(&page, "/lost-update/correct/").await?;
    shows(&page, ".lab-verdict", "Guarantee holds").await?;
    shows(&page, "#lab-par", "You: 1 step").await?;
    page.close().await
}

async fn steps_that_also_break_the_correct_stage_do_not_count(browser: &Browser) -> Result<()> {
    /// No such steps are known, so the correct stage's verdict is replaced.
    const PRETEND: &str = r#"const realFetch = fetch;
        window.fetch = async (path, options) =>
            path === 'correct/lab/ask' ? new Response('{"kind":"invalid"}') : realFetch(path, options);
        undefined"#;
    let (_puzzles, page) = open(browser, DESK, "partition").await?;
    page.run(PRETEND).await?;
    press_on(&page, "n3", "x").await?;
    shows(&page, "#reaction", "That doesn't count").await?;
    page.close().await
}

async fn a_failed_request_is_not_blamed_on_the_correct_stage(browser: &Browser) -> Result<()> {
    const DISCONNECT: &str = "const realFetch = fetch;
        window.fetch = (path, options) =>
            path === 'correct/lab/ask' ? Promise.reject(new TypeError()) : realFetch(path, options);
        undefined";
    let (_puzzles, page) = open(browser, DESK, "partition").await?;
    page.run(DISCONNECT).await?;
    press_on(&page, "n3", "x").await?;
    shows(&page, "#reaction", "couldn't be checked").await?;
    page.close().await
}

async fn every_puzzle_opens_with_play_on_the_screen(browser: &Browser) -> Result<()> {
    const PLAY: &str =
        "document.querySelector('.lab-play').getBoundingClientRect().bottom + scrollY";
    let puzzles = Puzzles::start(&[])?;
    for view in [LAPTOP, PHONE] {
        let page = browser.page(view).await?;
        page.open(&puzzles.address).await?;
        if view == PHONE {
            // Buttons are taller on a touch screen.
            page.tap("h1").await?;
        }
        let addresses: Vec<String> = page.evaluate(LINKS).await?;
        assert!(!addresses.is_empty());
        for address in addresses {
            page.open(&address).await?;
            shows(&page, "#lab-par", "You: 0 steps").await?;
            let bottom: f64 = page.evaluate(PLAY).await?;
            assert!(
                bottom <= view.height.into(),
                "{address}: Play ends at {bottom} px in {view:?}"
            );
        }
        page.close().await?;
    }
    Ok(())
}

async fn figure_8_opens_with_the_logs_of_the_crashed_leaders(browser: &Browser) -> Result<()> {
    const TERMS: &str = "[...document.querySelectorAll('.replay-raft [data-role]')].map((row) =>
        [...row.querySelectorAll('.replay-entry')].map((entry) => entry.textContent).join(' '))";
    let (_puzzles, page) = open(browser, DESK, "figure-8").await?;
    assert_eq!(page.evaluate::<Vec<String>>(TERMS).await?, ["1 2", "1", "1 1"]);
    page.close().await
}

async fn the_puzzles_look_right_in_every_view(browser: &Browser) -> Result<()> {
    let puzzles = Puzzles::start(&[])?;
    let address = &puzzles.address;
    let mut looks = Looks::new(browser, &[View::PHONE, View::DESK], address);
    let solve = async |page: &Page| {
        page.open(&puzzles.address_of("reordering/")).await?;
        shows(page, "#lab-par", "You: 0 steps").await?;
        page.click("#change summary").await?;
        seek(page, 1.525).await?;
        press_on(page, "n0 n1 2", "d").await?;
        page.wait_for("document.querySelector('.lab-banner').dataset.verdict !== 'valid'").await?;
        page.press("Escape").await?;
        shows(page, "#reaction", "That's par!").await
    };
    looks.look("puzzle", solve).await?;
    looks.look("puzzles", async |page| page.open(address).await).await?;
    looks.assert_right();
    Ok(())
}
