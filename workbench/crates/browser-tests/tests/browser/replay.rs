//! The replay player, in the report of a run.

use browser_tests::{Browser, Page, Result, View};
use serde_json::{Value as Json, json};

use crate::runs::{INVALID, KILLED, Run, SMALL, VALID};

crate::tests![
    the_player_plays_steps_and_scrubs,
    next_lost_goes_to_a_lost_message,
    keys_do_what_buttons_do_and_do_not_reach_the_page,
    reduced_motion_is_respected,
    a_link_points_at_a_moment,
    a_killed_node_is_down_and_its_values_are_in_doubt,
    losses_are_drawn_only_while_the_link_is_cut,
    pausing_clears_the_crosses_of_earlier_losses,
    setup_messages_are_not_drawn,
    play_is_on_the_screen_with_the_cluster,
    the_player_of_a_large_cluster_stays_short,
];

/// The viewports of a phone and a small laptop, without the browser's own bars.
pub const PHONE: View = View { height: 750, ..View::PHONE };
pub const LAPTOP: View = View { width: 1366, height: 650, ..View::DESK };

/// The player's time, in seconds.
const TIME: &str = "document.querySelector('run-replay').time";

async fn open(browser: &Browser, run: Run, view: View, fragment: &str) -> Result<Page> {
    let page = browser.page(view).await?;
    page.open_file(&run.report()?, fragment).await?;
    page.wait_for("document.querySelector('run-replay .replay-play')").await?;
    Ok(page)
}

/// One second in which nothing happens. Times in a trace are in units of 100 µs.
pub fn empty_trace(nodes: usize) -> Json {
    json!({
        "nodes": nodes, "from": 0, "to": 10_000, "partitions": [], "shapes": [], "routes": [], "route": [],
        "ended": [], "flight": [], "fate": "", "duplicates": [], "fields": [], "values": [], "told": [],
        "copies": [], "left_out": 0,
    })
}

/// Opens a page with nothing but a player of this trace.
pub async fn open_trace(browser: &Browser, view: View, trace: &Json) -> Result<Page> {
    let page = open(browser, SMALL, view, "").await?;
    show_trace(&page, trace).await?;
    Ok(page)
}

/// Replaces the contents of a page that has the player's script.
pub async fn show_trace(page: &Page, trace: &Json) -> Result<()> {
    page.run(&format!(
        "(() => {{
            const [player, data] = ['run-replay', 'script'].map((tag) => document.createElement(tag));
            player.append(Object.assign(data, {{ type: 'application/json', text: JSON.stringify({trace}) }}));
            document.body.replaceChildren(player);
        }})()"
    ))
    .await
}

/// Stops the player at a moment, and waits until that is drawn.
pub async fn seek(page: &Page, seconds: f64) -> Result<()> {
    page.run(&format!("{TIME} = {seconds}")).await?;
    page.run("new Promise(requestAnimationFrame)").await
}

/// What the player shows: its pictures and its words.
async fn shown(page: &Page) -> Result<String> {
    let frame =
        "new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))";
    page.run(frame).await?;
    let script = "(() => { const player = document.querySelector('run-replay'); \
                  return [...player.querySelectorAll('canvas')].map((canvas) => canvas.toDataURL())\
                  .concat(player.innerText).join() })()";
    page.evaluate(script).await
}

async fn the_player_plays_steps_and_scrubs(browser: &Browser) -> Result<()> {
    let mut page = open(browser, VALID, View::DESK, "").await?;
    let (start, before): (f64, _) = (page.evaluate(TIME).await?, shown(&page).await?);
    page.click(".replay-play").await?;
    page.wait_for(&format!("{TIME} > {start}")).await?;
    page.click(".replay-play").await?;
    assert!(shown(&page).await? != before, "playing changes what is shown");

    let before = shown(&page).await?;
    page.click(".replay-forward").await?;
    let stepped = shown(&page).await?;
    assert!(stepped != before, "a step changes what is shown");
    page.click(".replay-forward").await?;
    page.click(".replay-back").await?;
    assert!(shown(&page).await? == stepped, "a step back leads back");

    page.run(
        "(() => { const scrubber = document.querySelector('run-replay input[type=range]'); \
         scrubber.value = 10; scrubber.dispatchEvent(new Event('input', { bubbles: true })) })()",
    )
    .await?;
    assert!((page.evaluate::<f64>(TIME).await? - 10.0).abs() < 0.01);
    assert!(shown(&page).await? != stepped, "scrubbing changes what is shown");
    assert_eq!(page.problems().await?, [""; 0]);
    page.close().await
}

async fn next_lost_goes_to_a_lost_message(browser: &Browser) -> Result<()> {
    let page = open(browser, INVALID, View::DESK, "").await?;
    for _ in 0..3 {
        let before = shown(&page).await?;
        page.click(".replay-lost").await?;
        assert!(shown(&page).await? != before);
        let words: String =
            page.evaluate("document.querySelector('.replay-words').textContent").await?;
        assert!(words.contains("dropped") || words.contains("lost"), "{words}");
    }
    page.close().await
}

async fn keys_do_what_buttons_do_and_do_not_reach_the_page(browser: &Browser) -> Result<()> {
    let page = open(browser, INVALID, View::DESK, "").await?;
    // mdBook listens on the document, and uses the arrow keys to turn pages.
    page.run("void (passed = [], document.addEventListener('keydown', (event) => passed.push(event.key)))")
        .await?;
    page.run("document.querySelector('run-replay').focus()").await?;
    page.press("End").await?;
    let end: f64 = page.evaluate(TIME).await?;
    page.press("Home").await?;
    let start: f64 = page.evaluate(TIME).await?;
    assert!(start < end, "{start}, {end}");
    for key in ["ArrowRight", "l", "ArrowLeft"] {
        let before = shown(&page).await?;
        page.press(key).await?;
        assert!(shown(&page).await? != before, "{key}");
    }
    page.press("Home").await?;
    page.press(" ").await?;
    page.wait_for(&format!("{TIME} > {start}")).await?;
    page.press(" ").await?;
    let passed: Vec<String> = page.evaluate("passed").await?;
    assert_eq!(passed, [""; 0], "these keys stay in the player");
    page.close().await
}

/// How many different moments a player shows in 16 frames, a tenth of a second apart.
async fn moments_shown(browser: &Browser, view: View) -> Result<usize> {
    let page = open_trace(browser, view, &empty_trace(1)).await?;
    let script = "{
        const { clock } = document.querySelector('run-replay');
        clock.play();
        const times = Array.from({ length: 16 }, (_, frame) => (clock.tick(100 * frame), clock.time));
        new Set(times).size
    }";
    let moments = page.evaluate(script).await?;
    page.close().await?;
    Ok(moments)
}

async fn reduced_motion_is_respected(browser: &Browser) -> Result<()> {
    assert_eq!(moments_shown(browser, View::DESK).await?, 16, "it should slide");
    assert_eq!(moments_shown(browser, View::DESK.reduced_motion()).await?, 3, "it should step");
    Ok(())
}

async fn a_link_points_at_a_moment(browser: &Browser) -> Result<()> {
    let page = open(browser, INVALID, View::DESK, "#t=4.06").await?;
    assert!((page.evaluate::<f64>(TIME).await? - 4.06).abs() < 0.001);
    page.close().await
}

async fn a_killed_node_is_down_and_its_values_are_in_doubt(browser: &Browser) -> Result<()> {
    let page = open(browser, KILLED, View::DESK, "#t=2").await?;
    let is_in_doubt = "document.querySelector('.replay-values').ariaLabel.includes('≥')";
    assert!(!shown(&page).await?.contains("Down: ") && !page.evaluate::<bool>(is_in_doubt).await?);
    page.run(&format!("{TIME} = document.querySelector('run-replay').trace.kills.at(-1).from"))
        .await?;
    page.click(".replay-lost").await?;
    let words = shown(&page).await?;
    assert!(words.contains("Down: n") && words.contains(" is lost, because n"));
    assert!(page.evaluate::<bool>(is_in_doubt).await?);
    page.screenshot("replay-killed").await?;
    page.close().await
}

/// n0 and n1 are partitioned from 0.1 s to 0.5 s. One message is dropped at 0.15 s, and one at 0.49 s.
fn partitioned_trace() -> Json {
    let mut trace = empty_trace(2);
    trace["partitions"] =
        json!([{"sides": "n0 | n1", "from": 1000, "until": 5000, "blocked": [[1], [0]]}]);
    trace["shapes"] = json!([[["type", "ping"]]]);
    trace["routes"] = json!([[0, 1, 0]]);
    trace["route"] = json!([0, 0]);
    trace["ended"] = json!([1500, 3400]);
    trace["flight"] = json!([1000, 1000]);
    trace["fate"] = json!("pp");
    trace
}

/// Whether anything on the ring has the colour of a loss.
const SHOWS_LOSS: &str =
    "document.querySelector('run-replay').ring.drawn.some((dot) => dot.isDoomed)";

/// A script that draws the frame at `seconds` as if the run were playing, without waiting for the clock.
fn playing_at(seconds: f64) -> String {
    format!(
        "const player = document.querySelector('run-replay');
         Object.assign(player.clock, {{ time: {seconds}, speed: 1, still: undefined, isPlaying: true }});
         player.paint();"
    )
}

async fn losses_are_drawn_only_while_the_link_is_cut(browser: &Browser) -> Result<()> {
    let page = open_trace(browser, LAPTOP, &partitioned_trace()).await?;
    for (time, is_cut) in [(0.08, false), (0.12, true), (0.2, true), (0.495, true), (0.51, false)] {
        let network = "player.querySelector('.replay-network').textContent";
        let script = format!("{{ {} [{SHOWS_LOSS}, {network}] }}", playing_at(time));
        let (shows_loss, network): (bool, String) = page.evaluate(&script).await?;
        assert_eq!((shows_loss, network != "No partition"), (is_cut, is_cut), "at {time} s");
    }
    page.close().await
}

async fn pausing_clears_the_crosses_of_earlier_losses(browser: &Browser) -> Result<()> {
    let page = open_trace(browser, LAPTOP, &partitioned_trace()).await?;
    assert!(page.evaluate::<bool>(&format!("{{ {} {SHOWS_LOSS} }}", playing_at(0.2))).await?);
    page.click(".replay-play").await?;
    page.wait_for(&format!("!{SHOWS_LOSS}")).await?;
    page.close().await
}

async fn setup_messages_are_not_drawn(browser: &Browser) -> Result<()> {
    let mut trace = empty_trace(1);
    trace["shapes"] = json!([[["type", "topology"]], [["type", "read"]]]);
    trace["routes"] = json!([[-1, 0, 0], [-2, 0, 1]]);
    trace["route"] = json!([0, 1]);
    (trace["ended"], trace["flight"], trace["fate"]) = (json!([0, 0]), json!([0, 0]), json!("dd"));
    let page = open_trace(browser, LAPTOP, &trace).await?;
    let drawn =
        "[...new Set(document.querySelector('run-replay').ring.drawn.map((dot) => dot.message))]";
    assert_eq!(page.evaluate::<Vec<usize>>(drawn).await?, [1]);
    page.close().await
}

async fn play_is_on_the_screen_with_the_cluster(browser: &Browser) -> Result<()> {
    /// The height of the book's menu bar, which covers the top of the screen.
    const MENU: f64 = 50.0;
    const SPAN: &str = "document.querySelector('.replay-play').getBoundingClientRect().bottom \
                        - document.querySelector('run-replay').getBoundingClientRect().top";
    for view in [PHONE, LAPTOP] {
        let page = open(browser, INVALID, view, "").await?;
        let span: f64 = page.evaluate(SPAN).await?;
        assert!(span <= f64::from(view.height) - MENU, "{span} px at a width of {}", view.width);
        page.close().await?;
    }
    Ok(())
}

async fn the_player_of_a_large_cluster_stays_short(browser: &Browser) -> Result<()> {
    let mut trace = empty_trace(1000);
    (trace["values"], trace["told"], trace["copies"]) = (json!([7]), json!([[7]]), json!([[]]));
    let page = open_trace(browser, LAPTOP, &trace).await?;
    page.wait_for("document.body.innerText.includes('missing from n1, n2, n3 and 996 more')")
        .await?;
    let height: f64 = page.evaluate("document.querySelector('run-replay').offsetHeight").await?;
    assert!(height < 1000.0, "the player is {height} pixels high");
    page.close().await
}
