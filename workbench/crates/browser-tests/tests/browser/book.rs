//! The book: every page as its readers see it. `make test-browser` builds it first.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use browser_tests::{Browser, Page, Result, View};

use crate::looks::Looks;
use crate::replay;

crate::tests![
    every_page_looks_right_on_a_phone,
    every_page_looks_right_on_a_desktop,
    old_addresses_redirect_in_a_book_opened_from_files,
    every_replay_plays,
    every_caption_shows_its_event,
    a_replay_of_logs_leaves_a_gap_for_a_skipped_offset,
    a_replay_has_its_picture_one_caption_and_play_on_one_screen,
    other_controls_are_folded_unless_the_page_or_a_click_opens_them,
    only_an_untouched_replay_plays_from_its_beginning,
    playing_leaves_time_to_read_each_caption,
    a_single_value_has_the_colour_of_the_legend,
    a_clicked_message_is_shown_on_the_screen,
    a_caption_waits_for_the_last_message_of_its_moment,
    a_listing_is_copied_as_it_is_written,
    the_keyboard_copies_a_command_without_its_newline,
    arrow_keys_reach_the_dark_theme,
    a_phone_closes_the_sidebar_after_a_jump_within_the_page,
    a_search_result_opens_no_fold,
    one_click_shows_the_whole_source_of_a_stage,
    the_map_leads_to_the_chapters,
    a_page_names_the_next_one,
    the_keyboard_opens_and_unfolds_the_sidebar,
    compared_replays_are_side_by_side,
    the_sidebar_unfolds_only_the_current_part,
    a_theme_that_the_book_does_not_have_is_replaced,
    the_search_finds_definitions_and_chapters_by_their_ideas,
    an_arrow_key_scrolls_wide_code_instead_of_turning_the_page,
];

const SMALL_LAPTOP: View = View { width: 1280, height: 720, ..View::DESK };

/// The start of the comment that `theme/figures.js` turns into a replay.
const REPLAY_MARK: &str = "<!-- replay ";

const UNFOLD: &str = "document.querySelectorAll('details').forEach((one) => { one.open = true })";

/// The folder of the built book.
pub fn folder() -> Result<PathBuf> {
    let folder = PathBuf::from(concat!(env!("CARGO_WORKSPACE_DIR"), "/book/book"));
    let words = |error| format!("{}: {error}. `make book` builds it", folder.display());
    Ok(fs::canonicalize(&folder).map_err(words)?)
}

/// Every page of the book, in the order of their names.
fn pages() -> Result<Vec<PathBuf>> {
    let files = fs::read_dir(folder()?)?.map(|entry| Ok(entry?.path()));
    let mut files: Vec<PathBuf> = files.collect::<Result<_>>()?;
    // `toc.html` is only embedded in other pages, for browsers without JavaScript. Redirects have no content.
    files.retain(|file| {
        let name = file.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        let is_redirect =
            || fs::read_to_string(file).is_ok_and(|page| page.contains("<title>Redirecting"));
        name.ends_with(".html") && name != "toc.html" && !is_redirect()
    });
    files.sort();
    assert!(files.len() > 15, "only {} pages", files.len());
    Ok(files)
}

/// The pages whose HTML contains `text`.
fn pages_with(text: &str) -> Result<Vec<PathBuf>> {
    let mut files = pages()?;
    files.retain(|file| fs::read_to_string(file).is_ok_and(|page| page.contains(text)));
    Ok(files)
}

/// Checks every page in these views, with all of its folded content open. `more_problems` adds checks to the usual
/// ones. Loading a page takes most of the time, so it is loaded only in the first view, and then changes to the second.
async fn check_every_page(
    browser: &Browser,
    views: [View; 2],
    mut more_problems: impl AsyncFnMut(&Page) -> Result<Vec<String>>,
) -> Result<()> {
    let own = format!("file://{}/", folder()?.display());
    let mut looks = Looks::new(browser, &[], &own);
    let mut page = browser.page(views[0]).await?;
    for file in pages()? {
        let name = format!("book-{}", file.file_stem().unwrap_or_default().display());
        page.look(views[0]).await?;
        page.open_file(&file, "").await?;
        page.run(UNFOLD).await?;
        for view in views {
            change_view(&page, view).await?;
            let more = more_problems(&page).await.map_err(|why| format!("{name}: {why}"))?;
            looks.check(&name, &mut page, view, more).await?;
        }
    }
    page.close().await?;
    looks.assert_right();
    Ok(())
}

/// Changes the view, and waits until the page has adopted its theme and size.
async fn change_view(page: &Page, view: View) -> Result<()> {
    const STYLESHEETS_ARE_LOADED: &str = "[...document.querySelectorAll('link[rel=stylesheet]')].every((one) => one.disabled || one.sheet)";
    const END_TRANSITIONS: &str = "document.getAnimations().filter((one) => one instanceof CSSTransition).forEach((one) => one.finish())";
    page.look(view).await?;
    let theme = if view.dark { "navy" } else { "light" };
    page.wait_for(&format!("document.documentElement.classList.contains('{theme}')")).await?;
    page.wait_for(STYLESHEETS_ARE_LOADED).await?;
    page.wait_for_redraw().await?;
    page.run(END_TRANSITIONS).await
}

/// Tables fit the screen, and no line breaks inside a flag.
async fn every_page_looks_right_on_a_phone(browser: &Browser) -> Result<()> {
    const TABLES_FIT: &str = "[...document.querySelectorAll('.table-wrapper')]\
        .every((one) => one.scrollWidth <= one.clientWidth)";
    const BROKEN_FLAGS: &str = r"[...document.querySelectorAll('main :not(pre) > code, main .flag')]
        .flatMap((code) => [...code.childNodes])
        .flatMap((text) => [...(text.data ?? '').matchAll(/(--|[A-Z]+=)[\w-]+/g)].filter((flag) => {
            const range = new Range();
            range.setStart(text, flag.index);
            range.setEnd(text, flag.index + flag[0].length);
            return range.getClientRects().length > 1;
        })).map((flag) => `a line breaks inside ${flag[0]}`)";
    check_every_page(browser, [View::PHONE.dark(), View::PHONE], async |page| {
        page.wait_for(TABLES_FIT).await?;
        page.evaluate(BROKEN_FLAGS).await
    })
    .await
}

/// No diagram or listing is cut off, although the sidebar is open. Every callout links to a callout with the same
/// number, which links back.
async fn every_page_looks_right_on_a_desktop(browser: &Browser) -> Result<()> {
    const CUT_OFF: &str = "[...document.querySelectorAll('.picture .scroll, main pre > code')]\
        .filter((one) => one.scrollWidth > one.clientWidth)\
        .map((one) => `cut off: ${one.ariaLabel ?? one.textContent.split('\\n')[0]}`)";
    const BROKEN_CALLOUTS: &str = "[...document.querySelectorAll('a.callout')].filter((link) => { \
        const there = document.querySelector(link.getAttribute('href')); \
        return !there || there.textContent !== link.textContent \
            || there.getAttribute('href') !== '#' + link.id; \
        }).map((link) => `does not link both ways: ${link.outerHTML}`)";
    let mut count = 0;
    check_every_page(browser, [SMALL_LAPTOP, View::DESK.dark()], async |page| {
        count += page.evaluate::<usize>("document.querySelectorAll('a.callout').length").await?;
        page.evaluate(&format!("{CUT_OFF}.concat({BROKEN_CALLOUTS})")).await
    })
    .await?;
    assert!(count > 100, "only {count} callouts");
    Ok(())
}

async fn every_replay_plays(browser: &Browser) -> Result<()> {
    let mut count = 0;
    let mut page = browser.page(View::DESK).await?;
    for file in pages_with(REPLAY_MARK)? {
        page.open_file(&file, "").await?;
        let replays: usize =
            page.evaluate("document.querySelectorAll('run-replay').length").await?;
        for index in 0..replays {
            let replay = format!("document.querySelectorAll('run-replay')[{index}]");
            let play = format!("{replay}.querySelector('.replay-play')");
            page.wait_for(&play).await?;
            // Rewind first: at its end, a replay would restart anyway.
            page.run(&format!("{replay}.time = -1e9")).await?;
            let start: f64 = page.evaluate(&format!("{replay}.time")).await?;
            page.run(&format!("{play}.click()")).await?;
            page.wait_for(&format!("{replay}.time > {start}")).await?;
            page.run(&format!("{play}.click()")).await?;
            count += 1;
        }
        assert_eq!(page.problems().await?, [""; 0], "{}", file.display());
    }
    assert!(count >= 5, "only {count} replays");
    page.close().await
}

async fn every_caption_shows_its_event(browser: &Browser) -> Result<()> {
    let mut events_by_page: BTreeMap<String, Vec<String>> =
        toml::from_str(include_str!("captions.toml"))?;
    let page = browser.page(View::DESK).await?;
    for file in pages_with(REPLAY_MARK)? {
        let name = file.file_stem().unwrap_or_default().display().to_string();
        page.open_file(&file, "").await?;
        let pictures: Vec<(String, Vec<String>)> =
            page.evaluate(include_str!("captioned_pictures.js")).await?;
        let events = events_by_page.remove(&name).unwrap_or_default();
        assert_eq!(events.len(), pictures.len(), "{name}: list each caption in captions.toml");
        for (event, (caption, lines)) in events.iter().zip(pictures) {
            let is_shown = lines.iter().any(|line| has_in_order(line, event.split(" … ")));
            assert!(is_shown, "{name}: `{caption}` doesn't show `{event}`, but {lines:#?}");
        }
    }
    assert!(events_by_page.is_empty(), "these pages have no replay: {events_by_page:?}");
    page.close().await
}

fn has_in_order<'a>(text: &str, mut parts: impl Iterator<Item = &'a str>) -> bool {
    parts.try_fold(text, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}

async fn a_replay_of_logs_leaves_a_gap_for_a_skipped_offset(browser: &Browser) -> Result<()> {
    const ROWS: &str = "[...document.querySelectorAll('.replay-log tbody tr')].map((row) => \
        [...row.cells].map((cell) => cell.textContent).join(' '))";
    let mut page = browser.page(View::PHONE).await?;
    page.open_file(&folder()?.join("kafka-5c.html"), "").await?;
    page.wait_for("document.querySelector('run-replay .replay-log')").await?;
    for (time, rows) in [
        (0.003, ["acknowledged 4 3 · ·", "n0 · · · ·", "n1 · · · ·"]),
        (0.0045, ["acknowledged 4 3 5 6", "n0 · · · ·", "n1 · · · ·"]),
        (0.009, ["acknowledged 4 3 5 6", "n0 · · · ·", "n1 4 3 · 6"]),
    ] {
        page.run(&format!("document.querySelector('run-replay').time = {time}")).await?;
        page.wait_for(&format!("{ROWS}.join() === {:?}", rows.join(","))).await?;
    }
    assert_eq!(page.problems().await?, [""; 0]);
    page.close().await
}

/// The height of the book's menu bar, which covers the top of the screen.
const MENU_BAR: f64 = 50.0;

async fn a_replay_has_its_picture_one_caption_and_play_on_one_screen(
    browser: &Browser,
) -> Result<()> {
    const HEIGHTS_AND_CAPTIONS: &str = "[...document.querySelectorAll('run-replay')].map((replay) => [
        replay.querySelector('.replay-play').getBoundingClientRect().bottom - replay.getBoundingClientRect().top,
        [...replay.querySelectorAll('.replay-captions > p')]
            .filter((caption) => caption.checkVisibility({ visibilityProperty: true })).length,
    ])";
    for view in [SMALL_LAPTOP, replay::PHONE] {
        let mut count = 0;
        let page = browser.page(view).await?;
        for file in pages_with(REPLAY_MARK)? {
            page.open_file(&file, "").await?;
            page.run(UNFOLD).await?;
            page.wait_for_redraw().await?;
            for (height, captions) in
                page.evaluate::<Vec<(f64, usize)>>(HEIGHTS_AND_CAPTIONS).await?
            {
                let fits = height <= f64::from(view.height) - MENU_BAR;
                assert!(
                    fits && captions == 1,
                    "{}: {height} px, {captions} captions",
                    file.display()
                );
                count += 1;
            }
        }
        assert!(count >= 5, "only {count} replays");
        page.close().await?;
    }
    Ok(())
}

async fn open_page(browser: &Browser, view: View, name: &str) -> Result<Page> {
    let page = browser.page(view).await?;
    page.open_file(&folder()?.join(format!("{name}.html")), "").await?;
    Ok(page)
}

const REPLAY: &str = "document.querySelector('run-replay')";

async fn other_controls_are_folded_unless_the_page_or_a_click_opens_them(
    browser: &Browser,
) -> Result<()> {
    let shows_steps = format!("{REPLAY}.querySelector('.replay-steps').checkVisibility()");
    let page = open_page(browser, View::DESK, "reading-a-run").await?;
    assert!(page.evaluate::<bool>(&shows_steps).await?);
    page.open_file(&folder()?.join("broadcast-3b.html"), "").await?;
    assert!(!page.evaluate::<bool>(&shows_steps).await?);
    page.click(".replay-card[data-of='n0']").await?;
    page.wait_for(&shows_steps).await?;
    page.close().await
}

async fn only_an_untouched_replay_plays_from_its_beginning(browser: &Browser) -> Result<()> {
    let start = format!("{REPLAY}.clock.play(), {REPLAY}.clock.pause(), {REPLAY}.time");
    let page = open_page(browser, View::DESK, "raft-log").await?;
    assert_eq!(page.evaluate::<f64>(&format!("{REPLAY}.time")).await?, 5.882);
    let beginning: f64 = page.evaluate(&format!("{REPLAY}.trace.from")).await?;
    assert_eq!(page.evaluate::<f64>(&format!("({start})")).await?, beginning);
    assert_eq!(page.evaluate::<f64>(&format!("({REPLAY}.time = 5, {start})")).await?, 5.0);
    page.close().await
}

/// The captions of this replay are as little as a millisecond apart.
async fn playing_leaves_time_to_read_each_caption(browser: &Browser) -> Result<()> {
    const SECONDS: &str = "(({ clock, captions }) => captions.slice(1).map(({ at }, previous) => {
        clock.seek(captions[previous].at);
        return clock.secondsUntil(at);
    }))(document.querySelector('run-replay'))";
    let page = open_page(browser, View::DESK, "kafka-5c").await?;
    let seconds: Vec<f64> = page.evaluate(SECONDS).await?;
    assert!(!seconds.is_empty() && seconds.iter().all(|shown| *shown > 2.5), "{seconds:?}");
    page.close().await
}

/// At the end of this run, every node has the value, and nothing is lost.
async fn a_single_value_has_the_colour_of_the_legend(browser: &Browser) -> Result<()> {
    const COLOURS: &str = "(({ ring, controls }) => {
        const { x, y } = ring.nodes[0];
        const [red, green, blue] = ring.pen.getImageData(x, y + ring.radius * 0.7, 1, 1).data;
        const sign = controls.legend.querySelector('.replay-known');
        return [`rgb(${red}, ${green}, ${blue})`, getComputedStyle(sign).backgroundColor];
    })(document.querySelector('run-replay'))";
    let page = open_page(browser, View::DESK, "broadcast-3b").await?;
    replay::seek(&page, 0.25).await?;
    let [node, legend]: [String; 2] = page.evaluate(COLOURS).await?;
    assert_eq!(node, legend);
    page.close().await
}

async fn a_clicked_message_is_shown_on_the_screen(browser: &Browser) -> Result<()> {
    const CLICK_A_MESSAGE: &str = "(({ ring, controls }) => {
        controls.ring.scrollIntoView({ block: 'end', behavior: 'instant' });
        const { left, top, right, bottom } = controls.ring.getBoundingClientRect();
        for (let clientY = top; clientY < bottom; clientY += 4) {
            for (let clientX = left; clientX < right; clientX += 4) {
                const click = new MouseEvent('click', { clientX, clientY, bubbles: true });
                if (ring.messageAt(click) === undefined || ring.endAt(click) !== undefined) continue;
                return controls.ring.dispatchEvent(click);
            }
        }
    })([...document.querySelectorAll('run-replay')].at(-1))";
    let page = open_page(browser, SMALL_LAPTOP, "broadcast-3c").await?;
    page.wait_for_redraw().await?;
    assert!(page.evaluate::<bool>(CLICK_A_MESSAGE).await?);
    let bottom = "[...document.querySelectorAll('.replay-inspected-message')].at(-1).getBoundingClientRect().bottom";
    page.wait_for(&format!("{bottom} > 0 && {bottom} <= innerHeight")).await?;
    page.close().await
}

async fn a_caption_waits_for_the_last_message_of_its_moment(browser: &Browser) -> Result<()> {
    const STEP_TO_THE_CAPTION: &str = "((replay) => {
        const caption = () => replay.querySelector('.replay-captions [aria-current]').textContent;
        for (let step = 0; step < 100 && !caption().includes('All five nodes have it'); step++) {
            replay.stepper.delivery(1);
            replay.paint();
        }
        return [replay.time, [0, 1, 2, 3, 4].filter((node) => replay.state.knows(node, 0)).length];
    })([...document.querySelectorAll('run-replay')].at(-1))";
    let page = open_page(browser, View::DESK, "broadcast-3c").await?;
    assert_eq!(page.evaluate::<(f64, usize)>(STEP_TO_THE_CAPTION).await?, (0.2, 5));
    page.close().await
}

async fn the_keyboard_copies_a_command_without_its_newline(browser: &Browser) -> Result<()> {
    const PREPARE: &str = "document.execCommand = () => (window.copied = document.querySelector('body > textarea').value);
        document.querySelector('main > pre:has(.language-sh) .clip-button').focus()";
    let page = open_page(browser, View::DESK, "broadcast-3c").await?;
    page.run(PREPARE).await?;
    assert!(page.evaluate::<bool>("document.activeElement.matches('.clip-button')").await?);
    page.wait_for("document.activeElement.checkVisibility({ opacityProperty: true })").await?;
    page.press("Enter").await?;
    let copied: String = page.evaluate("copied").await?;
    assert!(copied.starts_with("make ") && !copied.ends_with('\n'), "{copied:?}");
    page.close().await
}

async fn arrow_keys_reach_the_dark_theme(browser: &Browser) -> Result<()> {
    let page = open_page(browser, View::DESK, "setup").await?;
    page.click("#mdbook-theme-toggle").await?;
    page.press("ArrowDown").await?;
    assert_eq!(page.evaluate::<String>("document.activeElement.id").await?, "mdbook-theme-navy");
    page.close().await
}

async fn a_phone_closes_the_sidebar_after_a_jump_within_the_page(browser: &Browser) -> Result<()> {
    let page = open_page(browser, View::PHONE, "setup").await?;
    page.tap("#mdbook-sidebar-toggle").await?;
    page.tap(".sidebar a[href^='#']").await?;
    page.wait_for("location.hash && !document.querySelector('.sidebar').checkVisibility()").await?;
    page.run("localStorage.clear()").await?;
    page.close().await
}

async fn a_search_result_opens_no_fold(browser: &Browser) -> Result<()> {
    let page = browser.page(View::DESK).await?;
    page.open_file(&folder()?.join("echo.html"), "").await?;
    page.open(&page.evaluate::<String>("`${location.href}?highlight=RawValue`").await?).await?;
    page.wait_for("document.querySelector('details mark')").await?;
    assert!(page.evaluate::<bool>("!document.querySelector('details[open]')").await?);
    page.close().await
}

async fn a_listing_is_copied_as_it_is_written(browser: &Browser) -> Result<()> {
    const COPY: &str = "(() => {
        let copied;
        document.execCommand = () => (copied = document.querySelector('body > textarea').value);
        document.querySelector('.listing:has(.callout) .clip-button').click();
        return copied;
    })()";
    let source = fs::read_to_string(concat!(env!("CARGO_WORKSPACE_DIR"), "/echo/src/lib.rs"))?;
    let page = open_page(browser, View::DESK, "echo").await?;
    let copied: String = page.evaluate(COPY).await?;
    assert!(copied.starts_with("impl Handler") && source.contains(&copied), "{copied}");
    page.close().await
}

async fn one_click_shows_the_whole_source_of_a_stage(browser: &Browser) -> Result<()> {
    const SHOWN: &str = "[...document.querySelectorAll('.source pre > code')]
        .filter((code) => code.checkVisibility()).map((code) => code.textContent)";
    let path = concat!(env!("CARGO_WORKSPACE_DIR"), "/book/stages/raft-log/src/raft.rs");
    let page = open_page(browser, View::DESK, "raft-log").await?;
    page.click(".source > summary").await?;
    assert!(page.evaluate::<Vec<String>>(SHOWN).await?.contains(&fs::read_to_string(path)?));
    page.close().await
}

async fn the_map_leads_to_the_chapters(browser: &Browser) -> Result<()> {
    let page = open_page(browser, View::PHONE, "index").await?;
    page.click(".map a[href='raft-log.html'] .name").await?;
    page.wait_for_redirect("/raft-log.html").await
}

async fn a_page_names_the_next_one(browser: &Browser) -> Result<()> {
    let page = open_page(browser, View::DESK, "broadcast-3b").await?;
    let next: String =
        page.evaluate("document.querySelector('.neighbour.next').textContent").await?;
    assert_eq!(next, "Next Broadcast 3c: retries");
    page.close().await
}

async fn the_keyboard_opens_and_unfolds_the_sidebar(browser: &Browser) -> Result<()> {
    const QUORUMS: &str =
        "document.querySelector('.sidebar a[href$=\"quorum.html\"]').checkVisibility()";
    let page = open_page(browser, View::PHONE, "setup").await?;
    for expected in [".skip-link", "#mdbook-sidebar-toggle"] {
        page.press("Tab").await?;
        page.wait_for(&format!("document.activeElement.matches('{expected}')")).await?;
    }
    page.press("Enter").await?;
    page.wait_for("document.activeElement.matches('.sidebar a.active')").await?;
    page.run("document.querySelector('[aria-label=\"Contents of IV. Consensus\"]').focus()")
        .await?;
    assert!(!page.evaluate::<bool>(QUORUMS).await?);
    page.press(" ").await?;
    page.wait_for(QUORUMS).await?;
    page.run("localStorage.clear()").await?;
    page.close().await
}

async fn compared_replays_are_side_by_side(browser: &Browser) -> Result<()> {
    const POSITIONS: &str = "[...document.querySelectorAll('run-replay[clock=side-by-side]')]\
        .map((replay) => replay.getBoundingClientRect()).map(({ left, top }) => [left, top])";
    let mut count = 0;
    let page = browser.page(View::DESK).await?;
    for file in pages_with("clock=side-by-side")? {
        page.open_file(&file, "").await?;
        let positions: Vec<[f64; 2]> = page.evaluate(POSITIONS).await?;
        for pair in positions.chunks(2) {
            let [[left, top], [right, other_top]] = pair else { panic!("{}", file.display()) };
            assert!(left < right && top == other_top, "{}: {pair:?}", file.display());
            count += 1;
        }
    }
    assert!(count >= 1, "no page compares replays");
    page.close().await
}

async fn the_sidebar_unfolds_only_the_current_part(browser: &Browser) -> Result<()> {
    const SHOWN: &str = "[...document.querySelectorAll('.sidebar a')]\
        .filter((link) => link.checkVisibility()).map((link) => link.textContent.trim())";
    let page = browser.page(View::DESK).await?;
    page.open_file(&folder()?.join("broadcast-3c.html"), "").await?;
    let shown: Vec<String> = page.evaluate(SHOWN).await?;
    let is_shown = |title: &str| shown.iter().any(|link| link == title);
    assert!(is_shown("Broadcast 3d: spanning trees") && is_shown("IV. Consensus"), "{shown:?}");
    assert!(!is_shown("Quorums"), "{shown:?}");
    page.close().await
}

/// All local files share one `localStorage`, and so do all books on one site.
async fn a_theme_that_the_book_does_not_have_is_replaced(browser: &Browser) -> Result<()> {
    for (stored, replaced) in [("coal", "navy"), ("ayu", "navy"), ("rust", "light")] {
        let page = browser.page(View::DESK).await?;
        let file = folder()?.join("index.html");
        page.open_file(&file, "").await?;
        page.run(&format!("localStorage.setItem('mdbook-theme', '{stored}')")).await?;
        page.open_file(&file, "").await?;
        let classes = "document.documentElement.classList";
        page.wait_for(&format!("{classes}.contains('{replaced}')")).await?;
        assert!(!page.evaluate::<bool>(&format!("{classes}.contains('{stored}')")).await?);
        page.run("localStorage.clear()").await?;
        page.close().await?;
    }
    Ok(())
}

async fn the_search_finds_definitions_and_chapters_by_their_ideas(browser: &Browser) -> Result<()> {
    for (term, address) in [
        ("partition", "glossary.html?highlight=partition#partition"),
        ("idempotent", "glossary.html?highlight=idempotent#idempotent"),
        ("retry", "broadcast-3c.html"),
        ("gossip", "epidemics.html"),
        ("make watch", "#watching-a-stage"),
        ("make shrink", "#shrinking"),
        ("make new", "#define-a-challenge"),
    ] {
        let page = browser.page(View::DESK).await?;
        let results = search(&page, term).await?;
        assert!(results.iter().take(5).any(|result| result.contains(address)), "{results:#?}");
        page.close().await?;
    }
    Ok(())
}

async fn an_arrow_key_scrolls_wide_code_instead_of_turning_the_page(
    browser: &Browser,
) -> Result<()> {
    let page = browser.page(View::PHONE).await?;
    page.open_file(&folder()?.join("snapshot-tests.html"), "").await?;
    let code = "document.querySelector('pre > code[tabindex]')";
    page.wait_for(&format!("{code} !== null")).await?;
    page.run(&format!("{code}.focus()")).await?;
    page.press("ArrowRight").await?;
    page.wait_for(&format!("{code}?.scrollLeft > 0")).await?;
    page.close().await
}

/// Searches from the first page, and returns the addresses of the results.
async fn search(page: &Page, term: &str) -> Result<Vec<String>> {
    const RESULTS: &str =
        "[...document.querySelectorAll('#mdbook-searchresults a')].map((link) => link.href)";
    page.open_file(&folder()?.join("index.html"), "").await?;
    page.press("s").await?;
    page.wait_for("document.activeElement.matches('input')").await?;
    page.run(&format!(
        "document.activeElement.value = '{term}'; \
         document.activeElement.dispatchEvent(new Event('keyup', {{ bubbles: true }}))"
    ))
    .await?;
    page.wait_for(&format!("{RESULTS}.length > 0")).await?;
    page.evaluate(RESULTS).await
}

async fn old_addresses_redirect_in_a_book_opened_from_files(browser: &Browser) -> Result<()> {
    for (file, fragment, new) in [
        ("05-echo.html", "", "/echo.html"),
        ("performance-and-limits.html", "#limits", "/limits.html"),
        ("setup.html", "#update", "/upgrading.html"),
    ] {
        let page = browser.page(View::DESK).await?;
        page.open_file(&folder()?.join(file), fragment).await?;
        page.wait_for_redirect(new).await?;
        page.close().await?;
    }
    Ok(())
}
