//! The book with playable puzzles, which has no server. These tests are ignored unless it has been built:
//! `make site test-browser`.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};

use browser_tests::{Browser, Page, Result, View, built};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::book::folder;
use crate::replay::{LAPTOP, PHONE};

crate::tests![
    every_answer_equals_the_native_one,
    clicks_solve_every_puzzle_at_par_in_its_chapter,
    a_chapter_keeps_the_steps_and_the_score_of_its_puzzle,
    a_puzzle_is_downloaded_only_when_it_is_started,
    the_download_is_at_most_two_and_a_half_megabytes,
    links_work_on_disk_and_in_a_subfolder_of_a_static_host,
    a_started_puzzle_has_the_screen_and_the_keyboard,
    a_win_shows_the_whole_picture_and_the_result,
    a_crash_and_an_endless_run_are_reported_and_can_be_undone,
    a_browser_without_webassembly_is_told_what_to_do,
];

/// With reduced motion, a win is announced without playing the run first.
const DESK: View = View::DESK.reduced_motion();

const LAB: &str = "document.querySelector('cluster-lab')";

/// What these tests need of an entry of `puzzles.toml`.
#[derive(Deserialize)]
struct Puzzle {
    name: String,
    chapter: String,
    server: String,
    correct: String,
    solution: Vec<Json>,
}

fn puzzles() -> Result<Vec<Puzzle>> {
    #[derive(Deserialize)]
    struct File {
        puzzle: Vec<Puzzle>,
    }
    let path = concat!(env!("CARGO_WORKSPACE_DIR"), "/book/tools/puzzles/puzzles.toml");
    Ok(toml::from_str::<File>(&fs::read_to_string(path)?)?.puzzle)
}

fn first_puzzle() -> Result<Puzzle> {
    Ok(puzzles()?.swap_remove(0))
}

pub fn is_built() -> bool {
    folder().is_ok_and(|folder| folder.join("play").exists())
}

fn on_disk() -> Result<String> {
    Ok(format!("file://{}/", folder()?.display()))
}

/// Waits until an element is visible and has these words.
async fn shows(page: &Page, selector: &str, words: &str) -> Result<()> {
    let element = format!("document.querySelector({selector:?})");
    let has_words = format!("{element}.textContent.includes({words:?})");
    page.wait_for(&format!("{element}?.checkVisibility() && {has_words}")).await
}

async fn open_full_page(page: &Page, puzzle: &Puzzle) -> Result<()> {
    page.open(&format!("{}play/{}/index.html", on_disk()?, puzzle.name)).await?;
    shows(page, "#lab-par", "You: 0 steps").await
}

/// Starts a puzzle in the open chapter, and enters its frame.
async fn start(page: &Page, Puzzle { name, .. }: &Puzzle) -> Result<()> {
    page.click(&format!("#puzzle-{name} button")).await?;
    page.enter_frame(&format!("/play/{name}/index.html")).await?;
    shows(page, "#lab-par", "You: 0 steps").await
}

/// Adds a step with the mouse. The page is only asked which button leads towards that step.
async fn click_step(page: &Page, step: &Json) -> Result<()> {
    let next_click = format!("{}\nnextClick({LAB}, {step})", include_str!("next_click.js"));
    loop {
        let selector: String = page.evaluate(&next_click).await?;
        page.click(&selector).await?;
        if selector.starts_with("[data-offer") {
            return Ok(());
        }
    }
}

async fn solve(page: &Page, puzzle: &Puzzle) -> Result<()> {
    for (index, step) in puzzle.solution.iter().enumerate() {
        click_step(page, step).await?;
        shows(page, "#lab-par", &format!("You: {} step", index + 1)).await?;
    }
    let (verdict, steps): (String, Json) =
        page.evaluate(&format!("[{LAB}.run.verdict.kind, {LAB}.run.steps]")).await?;
    if verdict != "invalid" {
        return Err(format!("the clicks added these steps, which don't solve it: {steps}").into());
    }
    shows(page, "#reaction", "That's par!").await
}

/// What the program of `make lab` prints for a question.
fn native_answer(server: &str, question: &str) -> Result<String> {
    let mut command = Command::new(built()?.join("puzzles"));
    command.arg("lab").env("PUZZLE_SERVER", server).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn()?;
    child.stdin.take().ok_or("no stdin")?.write_all(question.as_bytes())?;
    Ok(String::from_utf8(child.wait_with_output()?.stdout)?.trim_end().to_owned())
}

async fn every_answer_equals_the_native_one(browser: &Browser) -> Result<()> {
    let page = browser.page(DESK).await?;
    for puzzle in puzzles()? {
        open_full_page(&page, &puzzle).await?;
        let rules: String = page.evaluate(&format!("{LAB}.dataset.rules")).await?;
        let start = &serde_json::from_str::<Json>(&rules)?["start"];
        let with = |steps: &[Json]| {
            let mut experiment = start.clone();
            experiment["steps"].as_array_mut().expect("steps").extend_from_slice(steps);
            experiment
        };
        let solved = with(&puzzle.solution);
        let wrong = with(&[json!({"at": 0, "do": "kill", "nodes": ["n99"]})]);
        let (buggy, correct) = (("lab/ask", &puzzle.server), ("correct/lab/ask", &puzzle.correct));
        for ((path, server), question, status) in [
            (buggy, json!({"run": start}), 200),
            (buggy, json!({"run": solved}), 200),
            (buggy, json!({"try": [start, puzzle.solution]}), 200),
            (buggy, json!({"shrink": solved}), 200),
            (buggy, json!({"run": wrong}), 400),
            (correct, json!({"run": solved}), 200),
            (correct, json!({"judge": solved}), 200),
        ] {
            let request = json!({"body": question.to_string()});
            let ask = format!(
                "{LAB}.send({path:?}, {request}).then(async (answer) => [answer.status, await answer.text()])"
            );
            let answer: (u16, String) = page.evaluate(&ask).await?;
            let native = (status, native_answer(server, &question.to_string())?);
            assert_eq!(answer, native, "{server} answers {question}");
        }
    }
    page.close().await
}

async fn clicks_solve_every_puzzle_at_par_in_its_chapter(browser: &Browser) -> Result<()> {
    let mut wrong = vec![];
    for puzzle in puzzles()? {
        let mut page = browser.page(DESK).await?;
        page.open(&format!("{}{}.html", on_disk()?, puzzle.chapter)).await?;
        start(&page, &puzzle).await?;
        let unsolved = solve(&page, &puzzle).await.err().map(|error| error.to_string());
        let problems = page.problems().await?.into_iter().chain(unsolved);
        wrong.extend(problems.map(|problem| format!("{}: {problem}", puzzle.name)));
        page.close().await?;
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
    Ok(())
}

async fn a_chapter_keeps_the_steps_and_the_score_of_its_puzzle(browser: &Browser) -> Result<()> {
    let (puzzle, page) = (first_puzzle()?, browser.page(DESK).await?);
    let chapter = format!("{}{}.html", on_disk()?, puzzle.chapter);
    let its_box = format!("#puzzle-{}", puzzle.name);
    page.open(&chapter).await?;
    page.run("localStorage.clear()").await?;
    start(&page, &puzzle).await?;
    solve(&page, &puzzle).await?;

    page.open(&chapter).await?;
    shows(&page, &its_box, "Solved in 1 step").await?;
    let full_page: String =
        page.evaluate(&format!("document.querySelector('{its_box} a').href")).await?;
    page.click(&format!("{its_box} button")).await?;
    page.enter_frame(&format!("/play/{}/index.html", puzzle.name)).await?;
    shows(&page, "#lab-par", "You: 1 step").await?;
    page.open(&full_page).await?;
    shows(&page, "#lab-par", "You: 1 step").await?;
    page.close().await
}

async fn a_puzzle_is_downloaded_only_when_it_is_started(browser: &Browser) -> Result<()> {
    let (puzzle, mut page) = (first_puzzle()?, browser.page(DESK).await?);
    let of_puzzles = |requests: Vec<String>| -> Vec<String> {
        let names = requests.iter().filter_map(|address| address.rsplit_once("/play/"));
        names.map(|(_, name)| name.to_owned()).collect()
    };
    page.open(&format!("{}{}.html", on_disk()?, puzzle.chapter)).await?;
    assert_eq!(of_puzzles(page.requests().await?), ["chapter.css", "chapter.js"]);
    start(&page, &puzzle).await?;
    assert!(of_puzzles(page.requests().await?).contains(&"simulator.js".into()));
    page.close().await
}

async fn the_download_is_at_most_two_and_a_half_megabytes(_: &Browser) -> Result<()> {
    let play = folder()?.join("play");
    let mut files = vec![play.join(first_puzzle()?.name).join("index.html")];
    for entry in fs::read_dir(play)? {
        files.extend(Some(entry?.path()).filter(|path| path.is_file()));
    }
    let gzip = Command::new("gzip").arg("--stdout").args(files).output()?;
    assert!(gzip.status.success());
    assert!(gzip.stdout.len() <= 2_500_000, "it is {} bytes, gzipped", gzip.stdout.len());
    Ok(())
}

/// Serves the book's files below `/project/` until the tests end, and returns that address.
fn static_host() -> Result<String> {
    fn answer(mut stream: TcpStream) -> Result<()> {
        let lines = BufReader::new(&stream).lines().map_while(|line| line.ok());
        let head = lines.take_while(|line| !line.is_empty()).collect::<String>();
        let path = head.split(' ').nth(1).and_then(|path| path.strip_prefix("/project/"));
        let file = folder()?.join(path.ok_or("outside the book")?);
        let file = if file.is_dir() { file.join("index.html") } else { file };
        let content = fs::read(&file)?;
        let kind = match file.extension().and_then(|extension| extension.to_str()) {
            Some("html") => "text/html",
            Some("css") => "text/css",
            Some("js") => "text/javascript",
            Some("svg") => "image/svg+xml",
            _ => "application/octet-stream",
        };
        write!(stream, "HTTP/1.0 200 OK\r\nContent-Type: {kind}\r\n\r\n")?;
        Ok(stream.write_all(&content)?)
    }
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = format!("http://{}/project/", listener.local_addr()?);
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(|| answer(stream));
        }
    });
    Ok(address)
}

async fn links_work_on_disk_and_in_a_subfolder_of_a_static_host(browser: &Browser) -> Result<()> {
    let puzzle = first_puzzle()?;
    let name = &puzzle.name;
    for (book, index) in [(on_disk()?, "index.html"), (static_host()?, "")] {
        let mut page = browser.page(DESK).await?;
        page.open(&format!("{book}{}.html", puzzle.chapter)).await?;
        start(&page, &puzzle).await?;
        solve(&page, &puzzle).await?;
        page.click("#other-server").await?;
        page.enter_frame(&format!("/play/{name}/correct/{index}")).await?;
        shows(&page, "#lab-par", &format!("You: {} step", puzzle.solution.len())).await?;
        let verdict: String = page.evaluate(&format!("{LAB}.run.verdict.kind")).await?;
        assert_eq!(verdict, "valid");

        // The list replaces the chapter.
        page.click(".brief .heading a").await?;
        page.wait_for_redirect(&format!("/play/{index}")).await?;
        page.enter_frame(&format!("/play/{index}")).await?;
        shows(&page, &format!("[data-name='{name}']"), "✓").await?;

        page.open(&format!("{book}puzzles.html")).await?;
        page.click(&format!("tr:has(#{name}) [href^='play/']")).await?;
        page.wait_for_redirect(&format!("/play/{name}/index.html")).await?;
        assert_eq!(page.problems().await?, [""; 0]);
        page.close().await?;
    }
    Ok(())
}

async fn a_started_puzzle_has_the_screen_and_the_keyboard(browser: &Browser) -> Result<()> {
    let puzzle = first_puzzle()?;
    for view in [PHONE.dark(), LAPTOP] {
        let page = browser.page(view).await?;
        page.open(&format!("{}{}.html", on_disk()?, puzzle.chapter)).await?;
        start(&page, &puzzle).await?;
        page.screenshot(&format!("site-{}", view.width)).await?;
        let (width, height): (u32, u32) = page.evaluate("[innerWidth, innerHeight]").await?;
        // A scroll bar and the book's menu bar take the rest.
        assert!(
            width + 20 >= view.width.min(860) && height + 60 >= view.height,
            "{width} by {height}"
        );
        assert_eq!(page.overflows().await?, [""; 0]);

        // The book would turn its page.
        let time = format!("{LAB}.board.clock.time");
        let before: f64 = page.evaluate(&time).await?;
        page.press("ArrowRight").await?;
        page.wait_for(&format!("{time} > {before}")).await?;
        page.close().await?;
    }
    Ok(())
}

async fn a_win_shows_the_whole_picture_and_the_result(browser: &Browser) -> Result<()> {
    const CUT_OFF: &str = "[':not(.lab-before) > .lab-stage', '#reaction'].filter((name) => {
        const { top, bottom } = document.querySelector(name).getBoundingClientRect();
        return top < -1 || bottom > innerHeight + 1;
    })";
    // Its legend is the longest.
    let puzzle = puzzles()?.into_iter().find(|puzzle| puzzle.name == "figure-8");
    let puzzle = puzzle.ok_or("no such puzzle")?;
    for view in [PHONE, LAPTOP] {
        let page = browser.page(view.reduced_motion()).await?;
        page.open(&format!("{}{}.html", on_disk()?, puzzle.chapter)).await?;
        start(&page, &puzzle).await?;
        solve(&page, &puzzle).await?;
        assert_eq!(page.evaluate::<Vec<String>>(CUT_OFF).await?, [""; 0], "at {}", view.width);
        page.close().await?;
    }
    Ok(())
}

async fn a_crash_and_an_endless_run_are_reported_and_can_be_undone(
    browser: &Browser,
) -> Result<()> {
    /// Until `restore()`, the workers run a module whose `_start` has these instructions, and have 100 ms.
    const BREAK: &str = "(instructions) => {
        const name = (text) => [text.length, ...new TextEncoder().encode(text)];
        const sized = (...bytes) => [bytes.length, ...bytes];
        const sections = {
            1: [1, 0x60, 0, 0], 3: [1, 0], 5: [1, 0, 1], 7: [2, ...name('_start'), 0, 0, ...name('memory'), 2, 0],
            10: [1, ...sized(0, ...instructions, 0x0b)],
        };
        const body = Object.entries(sections).flatMap(([id, bytes]) => [id, ...sized(...bytes)]);
        const module = new WebAssembly.Module(new Uint8Array([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, ...body]));
        const [{ run }, wait] = [WorkerPool.prototype, setTimeout];
        WorkerPool.prototype.run = function (_, ...rest) { return run.call(this, module, ...rest) };
        if (instructions.length > 1) window.setTimeout = (action, delay) => wait(action, Math.min(delay, 100));
        window.restore = () => { [WorkerPool.prototype.run, window.setTimeout] = [run, wait] };
    }";
    const UNREACHABLE: &str = "[0x00]";
    const ENDLESS_LOOP: &str = "[0x03, 0x40, 0x0c, 0x00, 0x0b]";
    let (puzzle, page) = (first_puzzle()?, browser.page(DESK).await?);
    open_full_page(&page, &puzzle).await?;
    for (instructions, words) in
        [(UNREACHABLE, "The simulator crashed"), (ENDLESS_LOOP, "The lab gave up after 15 s")]
    {
        page.run(&format!("({BREAK})({instructions})")).await?;
        click_step(&page, &puzzle.solution[0]).await?;
        page.wait_for(&format!("{LAB}.innerText.includes({words:?})")).await?;
        page.run("restore()").await?;
        page.click("#lab-undo").await?;
        shows(&page, "#lab-par", "You: 0 steps").await?;
    }
    page.close().await
}

async fn a_browser_without_webassembly_is_told_what_to_do(browser: &Browser) -> Result<()> {
    let page = browser.page(DESK).await?;
    page.run_before_every_document("delete window.WebAssembly").await?;
    page.open(&format!("{}play/{}/index.html", on_disk()?, first_puzzle()?.name)).await?;
    shows(&page, ".lab-status", "has WebAssembly turned off. Use another one, or run make lab")
        .await?;
    page.close().await
}
