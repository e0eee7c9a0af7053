//! The lab, by mouse, by keyboard and by touch.

use std::fs;
use std::path::Path;

use browser_tests::{Browser, Page, Result, View};

use crate::looks::Looks;
use crate::replay::{LAPTOP, PHONE};
use crate::watch::Watch;

crate::tests![
    two_clicks_lose_a_value_and_can_be_undone,
    a_broken_guarantee_is_played_before_it_is_announced,
    a_protocol_violation_is_quoted_as_the_node_sent_it,
    a_fault_beyond_the_challenge_is_noted_only_if_the_failure_needs_it,
    a_change_builds_on_one_that_is_still_running,
    a_held_message_stays_held_until_it_can_arrive,
    a_held_link_is_listed_and_can_be_unticked,
    a_request_that_waits_for_a_leader_opens_at_the_election,
    keys_kill_and_restart_a_node,
    taps_hold_and_release_a_message,
    weak_spots_are_the_faults_that_break_the_guarantee,
    a_step_after_the_heal_leaves_the_heal_where_it_was,
    the_smallest_run_can_be_played_with,
    an_experiment_survives_a_code_change_and_a_new_page,
    a_bad_link_is_rejected_and_the_lab_keeps_working,
    a_run_that_never_ends_can_be_undone,
    the_lab_looks_right_in_every_view,
    play_is_on_the_first_screen_with_the_whole_cluster,
    a_reply_appears_when_it_arrives,
    a_menu_leaves_both_ends_of_its_message_visible,
    a_drop_has_one_name_and_one_time,
    killing_the_raft_leader_starts_another_election,
    two_clicks_replace_a_member_with_a_spare,
    a_smallest_run_opens_or_says_how_to_run_it,
    a_released_link_and_a_released_experiment_open,
];

const COUNTER: &str = "--lab -- -w g-counter --node-count 3 --time-limit 1 --availability total";
const TXN: &str = "--lab -- -w txn-rw-register --node-count 2 --time-limit 1 --availability total \
    --consistency-models read-uncommitted --max-staleness 2000 --final-reads";

/// Without motion, the lab jumps to a violation instead of playing there.
const DESK: View = View::DESK.reduced_motion();

const CLOCK: &str = ".lab-timeline .replay-time";

/// The text of the experiment's scenario.
const SCENARIO: &str = "document.querySelector('#lab-scenario').textContent";

fn start() -> Result<Watch> {
    Watch::start_with(
        "broadcast-3b",
        "--lab -- -w broadcast --node-count 5 --time-limit 1 --strict",
    )
}

async fn enter(page: &Page, watch: &Watch) -> Result<()> {
    page.open(&watch.address).await?;
    page.wait_for("document.querySelector('.lab-message')").await
}

async fn open(browser: &Browser, view: View) -> Result<(Watch, Page)> {
    let (watch, page) = (start()?, browser.page(view).await?);
    enter(&page, &watch).await?;
    Ok((watch, page))
}

/// Waits until an element has these words, and the page is drawn.
async fn shows(page: &Page, selector: &str, words: &str) -> Result<()> {
    page.wait_for(&format!(
        "document.querySelector({selector:?})?.textContent.includes({words:?})"
    ))
    .await?;
    page.run("new Promise(requestAnimationFrame)").await
}

/// Clicks a target, and then an entry of its menu.
async fn choose(page: &Page, target: &str, offer: &str) -> Result<()> {
    page.click(&format!("[data-key='{target}']")).await?;
    page.click(&format!("[data-offer='{offer}']")).await
}

async fn lose_the_value(page: &Page) -> Result<()> {
    choose(page, "n3", "Cut off").await?;
    shows(page, ".lab-status", "At 0.025 s: cut off n3.").await?;
    page.press("Escape").await?;
    shows(page, ".lab-status", "At 0.025 s: cut off n3. Guarantee broken.").await
}

async fn two_clicks_lose_a_value_and_can_be_undone(browser: &Browser) -> Result<()> {
    let (_watch, mut page) = open(browser, DESK).await?;
    lose_the_value(&page).await?;
    shows(&page, ".lab-why", "beyond the stage's challenge, which has no partitions").await?;
    shows(&page, "#lab-par", "Par: 2 steps on 2 nodes").await?;
    page.click("#lab-compare").await?;
    shows(&page, ".lab-caption", "0.100 s: broadcast of 0 from n0 to n3 is dropped").await?;
    for (button, words) in [
        ("#step-1", "Without “cut off n3”. Guarantee holds."),
        ("#lab-undo", "Undone. Guarantee broken."),
        ("#lab-undo", "Undone. Guarantee holds."),
        ("#lab-redo", "Redone. Guarantee broken."),
        ("#lab-shrink", "smallest run that the workbench found. Guarantee broken."),
    ] {
        page.click(button).await?;
        shows(&page, ".lab-status", words).await?;
    }
    shows(&page, "#lab-par", "That's par!").await?;
    page.wait_for("!document.querySelector('#lab-shrink').checkVisibility()").await?;
    assert_eq!(page.problems().await?, [""; 0]);
    page.close().await
}

async fn a_broken_guarantee_is_played_before_it_is_announced(browser: &Browser) -> Result<()> {
    const RECORD: &str = "window.announcedAt = Infinity; (function look() {
        const { clock, verdict } = document.querySelector('cluster-lab').board;
        if (verdict.banner.textContent.includes('broken')) announcedAt = clock.time;
        else requestAnimationFrame(look);
    })()";
    let (_watch, page) = open(browser, View::DESK).await?;
    page.run(RECORD).await?;
    choose(&page, "n3", "Cut off").await?;
    shows(&page, ".lab-banner", "Value 0 is missing from n3").await?;
    shows(&page, CLOCK, "11.000 s").await?;
    assert_eq!(page.evaluate::<String>("announcedAt.toFixed(3)").await?, "11.000");
    page.click("#lab-return").await?;
    shows(&page, CLOCK, "0.025 s").await?;
    page.close().await
}

async fn a_protocol_violation_is_quoted_as_the_node_sent_it(browser: &Browser) -> Result<()> {
    // The lab rewrites `->` and `cas 1 to 2` in explanations, but must not rewrite a quotation.
    let quotation = "From n0: <b>n0 -> n1: cas 1 to 2";
    let verdict = "{ kind: 'invalid', points: ['n0 broke the protocol'] }";
    let run = format!("{{ verdict: {verdict}, protocol_violations: [{quotation:?}] }}");
    let (_watch, page) = open(browser, DESK).await?;
    page.run(&format!("document.querySelector('cluster-lab').board.verdict.show({run})")).await?;
    shows(&page, ".lab-why", quotation).await?;
    page.close().await
}

/// Opens a scenario in which n0 broadcasts a value to n1, followed by these steps.
async fn open_two_nodes(page: &Page, steps: &str) -> Result<()> {
    let steps = format!("steps = [{{ at = 0, node = 'n0', op = 'broadcast' }}, {steps}]");
    let scenario = format!("workload = 'broadcast'\nnode-count = 2\nlatency = 100\n{steps}");
    page.run(&format!("document.querySelector('cluster-lab').openScenario({scenario:?})")).await
}

async fn a_fault_beyond_the_challenge_is_noted_only_if_the_failure_needs_it(
    browser: &Browser,
) -> Result<()> {
    const WHY: &str = "document.querySelector('.lab-why').textContent";
    let flags = "--lab -- -w broadcast --node-count 2 --time-limit 1 --nemesis partition";
    let (watch, page) = (Watch::start_with("broadcast-3b", flags)?, browser.page(DESK).await?);
    enter(&page, &watch).await?;
    for (steps, is_noted) in [
        ("{ at = 0.05, partition = 'n0 | n1' }, { at = 0.9, pause = 'n1' }", false),
        ("{ at = 0.9, kill = 'n1' }", true),
    ] {
        open_two_nodes(&page, steps).await?;
        shows(&page, ".lab-verdict", "Guarantee broken").await?;
        let why: String = page.evaluate(WHY).await?;
        assert_eq!(why.contains("beyond the stage's challenge"), is_noted, "{steps}: {why}");
    }
    page.close().await
}

async fn a_change_builds_on_one_that_is_still_running(browser: &Browser) -> Result<()> {
    const UNTICK_BOTH: &str =
        "['#step-1', '#step-2'].forEach((tick) => document.querySelector(tick).click())";
    let (_watch, page) = open(browser, DESK).await?;
    open_two_nodes(&page, "{ at = 0.5, pause = 'n0' }, { at = 0.6, pause = 'n1' }").await?;
    page.run(UNTICK_BOTH).await?;
    shows(&page, ".lab-status", "Without “pause n1”").await?;
    let scenario: String = page.evaluate(SCENARIO).await?;
    assert!(!scenario.contains("pause"), "{scenario}");
    page.close().await
}

async fn a_held_message_stays_held_until_it_can_arrive(browser: &Browser) -> Result<()> {
    const OFFERS: &str =
        "[...document.querySelectorAll('[data-offer]')].map((offer) => offer.dataset.offer)";
    let (_watch, page) = open(browser, DESK).await?;
    open_two_nodes(&page, "").await?;
    choose(&page, "n0 n1 1", "Hold").await?;
    shows(&page, CLOCK, "11.000 s").await?;
    page.click("[data-key='n0 n1 1']").await?;
    assert_eq!(page.evaluate::<Vec<String>>(OFFERS).await?, ["Drop", "Deliver twice"]);
    page.click("[data-offer='Deliver twice']").await?;
    shows(&page, ".lab-steps", "hold n0 → n1, then deliver it twice").await?;
    shows(&page, "#lab-scenario", "duplicated = true").await?;
    shows(&page, ".lab-verdict", "Guarantee broken").await?;
    page.close().await
}

async fn a_held_link_is_listed_and_can_be_unticked(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, DESK).await?;
    let hold = r#"{ at = 0, hold = "n0 -> n1", until = 0.8 }"#;
    let steps = format!("steps = [{hold}, {{ at = 0, node = 'n0', op = 'broadcast' }}]");
    let scenario = format!("workload = 'broadcast'\nnode-count = 2\nlatency = 100\n{steps}");
    page.run(&format!("document.querySelector('cluster-lab').openScenario({scenario:?})")).await?;
    shows(&page, ".lab-steps", "hold n0 → n1 until 0.800 s").await?;
    shows(&page, "#lab-scenario", hold).await?;
    page.run("document.querySelector('cluster-lab').board.clock.seek(0.5)").await?;
    shows(&page, CLOCK, "0.500 s").await?;
    shows(&page, ".replay-card[data-of='n1']", "no 0").await?;
    page.click("#step-0").await?;
    shows(&page, ".lab-status", "Without “hold n0 → n1").await?;
    page.wait_for("document.querySelector(`[data-of='n1'] .replay-present`)").await?;
    page.close().await
}

async fn a_request_that_waits_for_a_leader_opens_at_the_election(browser: &Browser) -> Result<()> {
    let flags = "--lab -- -w txn-list-append --node-count 3 --time-limit 1 --rate 5";
    let (watch, page) = (Watch::start_with("stage-raft-dedup", flags)?, browser.page(DESK).await?);
    enter(&page, &watch).await?;
    page.wait_for("document.querySelector(`.lab-message[aria-label*='request_vote']`)").await?;
    page.close().await
}

async fn keys_kill_and_restart_a_node(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, DESK).await?;
    assert_eq!(page.focus_problems().await?, [""; 0]);
    page.run("document.querySelector('.lab-node').focus()").await?;
    for (keys, words) in [
        (&["Tab", "Enter", "ArrowDown", "Enter"][..], "At 0.025 s: kill n1. Guarantee broken."),
        // The restart is in time for the copies that the other nodes forward.
        (
            &["Home", "ArrowRight", "ArrowRight", "ArrowRight", "s"],
            "At 0.125 s: restart n1. Guarantee holds.",
        ),
        (&["z"], "Undone. Guarantee broken."),
    ] {
        for key in keys {
            page.press(key).await?;
        }
        shows(&page, ".lab-status", words).await?;
    }
    page.wait_for("document.querySelector('.lab-stage canvas').ariaLabel.endsWith('Down: n1.')")
        .await?;
    page.close().await
}

async fn taps_hold_and_release_a_message(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, View::PHONE).await?;
    let message = "[data-key='n0 n2 1']";
    page.tap(message).await?;
    page.tap("[data-offer='Hold']").await?;
    shows(&page, ".lab-steps", "hold n0 → n2").await?;
    for selector in ["[title='Right arrow']", message, "[data-offer='Release now']"] {
        page.tap(selector).await?;
    }
    shows(&page, "#lab-scenario", r#"{ from = "n0", to = "n2", nth = 1, latency = 125 }"#).await?;
    page.close().await
}

async fn weak_spots_are_the_faults_that_break_the_guarantee(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, DESK).await?;
    let notes = "[...document.querySelectorAll('.lab-weak')].map((weak) => weak.dataset.note)";
    page.click("#lab-weak").await?;
    shows(&page, ".lab-status", "faults at 0.025 s: 10 break the guarantee").await?;
    assert_eq!(page.evaluate::<Vec<String>>(notes).await?, ["cut off, kill"; 5]);
    page.press("ArrowRight").await?;
    shows(&page, ".lab-status", "faults at 0.125 s: 5 break the guarantee").await?;
    assert_eq!(page.evaluate::<Vec<String>>(notes).await?, ["kill"; 5]);
    page.close().await
}

async fn a_step_after_the_heal_leaves_the_heal_where_it_was(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, DESK).await?;
    lose_the_value(&page).await?;
    page.press("End").await?;
    choose(&page, "n1", "Broadcast a value").await?;
    shows(&page, ".lab-steps", "broadcast 1 at n1").await?;
    shows(&page, "#lab-scenario", "{ at = 1, heal = true }").await?;
    page.close().await
}

async fn the_smallest_run_can_be_played_with(browser: &Browser) -> Result<()> {
    let (watch, page) = (Watch::start("broadcast-3b")?, browser.page(View::DESK).await?);
    page.open(&watch.address).await?;
    shows(&page, "#headline", "Smallest run of seed").await?;
    page.click("#play").await?;
    shows(&page, ".lab-status", "Untick a step to see what it does. Guarantee broken.").await?;
    page.click("[aria-label^='Remove cut']").await?;
    shows(&page, ".lab-verdict", "Guarantee holds").await?;
    page.close().await
}

async fn an_experiment_survives_a_code_change_and_a_new_page(browser: &Browser) -> Result<()> {
    let (watch, page) = open(browser, DESK).await?;
    lose_the_value(&page).await?;
    page.click(".lab-save input").await?;
    for key in ["c", "u", "t", "Enter"] {
        page.press(key).await?;
    }
    shows(&page, "#lab-kept", "MODULE=my-stage SCENARIO=my-stage/experiments/cut.toml").await?;
    watch.save("broadcast-3c")?;
    shows(&page, "#lab-kept", "cut is now valid").await?;
    shows(&page, ".lab-status", "with your new code. Guarantee holds.").await?;
    page.click("#lab-test").await?;
    shows(&page, "#lab-kept", "Wrote my-stage/tests/experiment-cut.rs").await?;
    let test = fs::read_to_string(watch.folder.path().join("my-stage/tests/experiment-cut.rs"))?;
    assert!(test.contains("use my_stage::Server;") && test.contains("../experiments/cut.toml"));

    let link: String = page.evaluate("location.href").await?;
    page.close().await?;
    let other = browser.page(View::DESK).await?;
    other.open(&link).await?;
    shows(&other, ".lab-steps", "cut off n3").await?;
    other.close().await
}

async fn a_bad_link_is_rejected_and_the_lab_keeps_working(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, DESK).await?;
    for (workload, nodes, words) in [
        ("broadcast", "'26'", "the lab takes at most 25"),
        ("<b>echo", "'1'", "This link is for <b>echo,"),
        ("broadcast", "'1'.repeat(300_000)", "damaged or too large"),
    ] {
        let experiment = format!(
            "{{ settings: [['workload', '{workload}'], ['node-count', {nodes}]], steps: [] }}"
        );
        page.run(&format!(
            "new Response(new Blob([JSON.stringify({experiment})]).stream()
                .pipeThrough(new CompressionStream('deflate'))).arrayBuffer()
                .then((bytes) => location.hash = 'lab=' + btoa(String.fromCharCode(...new Uint8Array(bytes))))"
        ))
        .await?;
        shows(&page, ".lab-status", words).await?;
    }
    lose_the_value(&page).await?;
    page.close().await
}

async fn a_run_that_never_ends_can_be_undone(browser: &Browser) -> Result<()> {
    let (watch, page) = open(browser, DESK).await?;
    shows(&page, "#headline", "All runs are valid").await?;
    // With a kill, this program gives no answer until the test has removed its folder.
    let path = watch.folder.path().join("simulate");
    let blocking = "asked=$(cat)
        case $asked in *kill*) while test -e built; do sleep 0.1; done; exit 1;; esac
        echo \"$asked\" | exec";
    fs::write(&path, fs::read_to_string(&path)?.replacen("exec", blocking, 1))?;
    choose(&page, "n1", "Kill").await?;
    page.click("#lab-undo").await?;
    shows(&page, ".lab-status", "Undone. Guarantee holds.").await?;
    lose_the_value(&page).await?;
    page.close().await
}

async fn the_lab_looks_right_in_every_view(browser: &Browser) -> Result<()> {
    let watch = start()?;
    let mut looks = Looks::new(browser, &[View::PHONE, View::DESK], &watch.address);
    let with_menu = async |page: &Page| {
        enter(page, &watch).await?;
        page.click("[data-key='n3']").await
    };
    looks.look("lab-menu", with_menu).await?;
    let broken = async |page: &Page| {
        enter(page, &watch).await?;
        lose_the_value(page).await?;
        shows(page, "#lab-par", "Par").await
    };
    looks.look("lab-broken", broken).await?;
    looks.assert_right();
    Ok(())
}

async fn play_is_on_the_first_screen_with_the_whole_cluster(browser: &Browser) -> Result<()> {
    const OFF_SCREEN: &str = "['.lab-banner', '.lab-main .lab-stage', '.lab-play'].filter((name) => \
        document.querySelector(name).getBoundingClientRect().bottom + scrollY > innerHeight)";
    // Transactions have the longest guarantee, and the counter's service makes the tallest picture.
    for (stage, flags) in [("stage-txn-6b", TXN), ("stage-counter", COUNTER)] {
        let watch = Watch::start_with(stage, flags)?;
        for view in [LAPTOP, PHONE] {
            let page = browser.page(view).await?;
            enter(&page, &watch).await?;
            if view == PHONE {
                // Buttons are taller on a touch screen.
                page.tap("[title='Right arrow']").await?;
            }
            page.wait_for(&format!("{OFF_SCREEN}.length === 0")).await?;
            page.close().await?;
        }
    }
    Ok(())
}

async fn a_reply_appears_when_it_arrives(browser: &Browser) -> Result<()> {
    const ADD: &str = ".lab-replies tr:nth-child(2)";
    let (watch, page) = (Watch::start_with("stage-counter", COUNTER)?, browser.page(LAPTOP).await?);
    enter(&page, &watch).await?;
    shows(&page, ADD, "add 1waiting").await?;
    page.click(&format!("{ADD} .lab-to-reply")).await?;
    shows(&page, ADD, "add 1ok").await?;
    shows(&page, ".lab-replies tr:last-child", "readnot sent yet").await?;
    page.press("End").await?;
    shows(&page, ".lab-replies tr:last-child", "n0 n1 n2read1").await?;
    page.press("Home").await?;
    shows(&page, ADD, "add 1waiting").await?;
    page.close().await
}

async fn a_menu_leaves_both_ends_of_its_message_visible(browser: &Browser) -> Result<()> {
    let watch = start()?;
    for view in [LAPTOP, PHONE] {
        let page = browser.page(view).await?;
        enter(&page, &watch).await?;
        for receiver in ["n1", "n2", "n3", "n4"] {
            let message = format!("[data-key='n0 {receiver} 1']");
            if view == LAPTOP {
                page.click(&message).await?
            } else {
                page.tap(&message).await?
            }
            shows(&page, ".lab-menu:not([hidden])", &format!("n0 → {receiver}")).await?;
            let covered = format!(
                "['n0', '{receiver}'].filter((name) => {{
                    const [node, menu] = [`[data-key=${{name}}]`, '.lab-menu']
                        .map((selector) => document.querySelector(selector).getBoundingClientRect());
                    return node.right > menu.left && node.left < menu.right && node.bottom > menu.top;
                }})"
            );
            assert_eq!(page.evaluate::<Vec<String>>(&covered).await?, [""; 0], "{view:?}");
            page.press("Escape").await?;
        }
        page.close().await?;
    }
    Ok(())
}

async fn a_drop_has_one_name_and_one_time(browser: &Browser) -> Result<()> {
    let (_watch, page) = open(browser, LAPTOP).await?;
    page.click("[data-key='n0 n2 1']").await?;
    shows(&page, ".lab-menu", "Message n0 → n2: broadcast 0").await?;
    page.press("d").await?;
    shows(&page, ".lab-status", "Drop n0 → n2: broadcast 0, sent at 0.000 s.").await?;
    shows(&page, ".lab-steps", "0.000 sdrop n0 → n2 broadcast 0").await?;
    page.close().await
}

async fn two_clicks_replace_a_member_with_a_spare(browser: &Browser) -> Result<()> {
    let flags = "--lab -- -w txn-list-append --node-count 4 --initial-members 3 --latency 10 --time-limit 2";
    let (watch, page) =
        (Watch::start_with("stage-raft-membership", flags)?, browser.page(DESK).await?);
    enter(&page, &watch).await?;
    choose(&page, "n3", "Add to members").await?;
    shows(&page, ".lab-status", "change the members to n0, n1, n2 and n3. Guarantee holds.")
        .await?;
    choose(&page, "n0", "Remove from members").await?;
    shows(&page, "#lab-scenario", r#"reconfigure = "n1 n2 n3""#).await?;
    shows(&page, ".lab-status", "change the members to n1, n2 and n3. Guarantee holds.").await?;
    const DESTROYED: &str = "document.querySelector('cluster-lab').run.trace.outages
        .filter((outage) => outage.destroyed).map((outage) => outage.node)";
    assert_eq!(page.evaluate::<Vec<usize>>(DESTROYED).await?, [0]);
    page.close().await
}

async fn killing_the_raft_leader_starts_another_election(browser: &Browser) -> Result<()> {
    const VOTE: &str = "document.querySelector(`.lab-message[aria-label*='request_vote']`)";
    let flags = "--lab -- -w unique-ids --node-count 5 --latency 10 --time-limit 2 --rate 5";
    let (watch, page) =
        (Watch::start_with("stage-raft-election", flags)?, browser.page(LAPTOP).await?);
    enter(&page, &watch).await?;
    shows(&page, ".lab-verdict", "Guarantee holds").await?;
    let candidate = format!("{VOTE}.dataset.key.split(' ')[0]");
    let leader: String = page.evaluate(&candidate).await?;

    page.click(".lab-to-reply").await?;
    shows(&page, ".lab-answered", "generate").await?;
    choose(&page, &leader, "Kill").await?;
    shows(&page, ".lab-status", &format!("kill {leader}. Guarantee holds.")).await?;
    for _ in 0..20 {
        page.press("ArrowRight").await?;
        page.run("new Promise(requestAnimationFrame)").await?;
        if page.evaluate(&format!("Boolean({VOTE})")).await? {
            break;
        }
    }
    assert_ne!(page.evaluate::<String>(&candidate).await?, leader);
    page.close().await
}

/// Presses "Play with it" after a sweep whose smallest failing run is replaced by this scenario.
async fn play_with(page: &Page, scenario: &str) -> Result<()> {
    page.click("#to-sweep").await?;
    page.run(&format!("latest.smallest = {scenario:?}")).await?;
    page.click("#play").await
}

async fn a_smallest_run_opens_or_says_how_to_run_it(browser: &Browser) -> Result<()> {
    let (watch, page) = (Watch::start("broadcast-3b")?, browser.page(View::DESK).await?);
    page.open(&watch.address).await?;
    shows(&page, "#headline", "Smallest run of seed").await?;
    page.wait_for("document.querySelector('#doing').textContent === ''").await?;
    page.click("#to-lab").await?;
    shows(&page, ".lab-verdict", "Guarantee holds").await?;

    play_with(&page, "workload = 'broadcast'\nnode-count = 26").await?;
    shows(&page, ".lab-verdict", "No verdict The lab can't open this run").await?;
    let scenario = "target/watch/my-stage/latest/scenario.toml";
    shows(&page, ".lab-why", "has 26 nodes, and the lab takes at most 25").await?;
    shows(&page, ".lab-why", &format!("make simulate MODULE=my-stage SCENARIO={scenario}")).await?;
    assert!(watch.folder.path().join(scenario).exists());

    let clock = r#"{ at = 0.5, clock = "n1", offset = -0.25 }"#;
    let steps = format!("steps = [{{ at = 0, worker = 7, op = 'broadcast' }}, {clock}]");
    play_with(
        &page,
        &format!("workload = 'broadcast'\nnode-count = 3\nconcurrency = 300\n{steps}"),
    )
    .await?;
    shows(&page, ".lab-steps", "set n1's clock 0.250 s behind").await?;
    shows(&page, "#lab-scenario", clock).await?;
    page.click("#step-1").await?;
    shows(&page, ".lab-status", "Without “set n1's clock").await?;
    assert!(!page.evaluate::<String>(SCENARIO).await?.contains("clock"));
    page.close().await
}

/// Commit 9b65fd8 wrote both for the same experiment. The link also has an unticked step.
async fn a_released_link_and_a_released_experiment_open(browser: &Browser) -> Result<()> {
    let released = Path::new(env!("CARGO_WORKSPACE_DIR")).join("workbench/tests/released");
    let saved = fs::read_to_string(released.join("stages/released-ids/experiments/outages.toml"))?;
    let link = fs::read_to_string(released.join("lab/link.txt"))?;
    let (_, fragment) = link.trim().split_once('#').ok_or("no fragment")?;
    let watch = Watch::start_with("unique-ids", "-- -w unique-ids --time-limit 1 --rate 5")?;
    let page = browser.page(View::DESK).await?;
    page.open(&format!("{}#{fragment}", watch.address)).await?;
    shows(&page, ".lab-status", "This is the linked experiment").await?;
    shows(&page, ".lab-steps input:not(:checked) ~ label", "kill n2").await?;
    assert_eq!(page.evaluate::<String>(SCENARIO).await?, saved);

    // This link has a hold, and the setting `duplicate-latencies`.
    const LATE_DUPLICATE: &str = "lab=eJxFj9GOQiEMRP9lnrkGTPZBfgXJhlyqksXiQokP5v77VmPWl86kk-lJHzgVTvW79UwdnmetBoNECp8HfAi4t_5TW8owmFx-Jy0l\
        D0QTwC3TsrbJotn-tcrzVsuahJaqg9dCQ7MQjmB7hFFxKs4crI0RMSpL6PYEPZAE3hrkBo8rjZHOpN1Tb1ddsFUvz4idOpYLvDMf\
        XoaXPmkz7zu7r0_V_Vft6wkpFX7_Jl1azdji9geuJVKI";
    page.open(&format!("{}#{LATE_DUPLICATE}", watch.address)).await?;
    shows(&page, ".lab-steps", "hold n1 → n0 until 2.000 s").await?;
    let scenario = page.evaluate::<String>(SCENARIO).await?;
    assert!(scenario.contains("duplicated = true, duplicate-latency = 900"), "{scenario}");

    page.click("#lab-start").await?;
    shows(&page, ".lab-status", "Click a node").await?;
    let experiments = watch.folder.path().join("my-stage/experiments");
    fs::create_dir(&experiments)?;
    fs::write(experiments.join("outages.toml"), &saved)?;
    watch.save("unique-ids\n")?;
    shows(&page, ".lab-status", "with your new code").await?;
    // A refresh between pressing and releasing the button must not replace it.
    const SURVIVES_REFRESH: &str = "(async (button) => { \
        await document.querySelector('cluster-lab').refresh(); return button.isConnected; \
        })(document.querySelector('[data-key=outages]'))";
    assert!(page.evaluate::<bool>(SURVIVES_REFRESH).await?);
    page.click("[data-key=outages]").await?;
    shows(&page, ".lab-status", "Opened outages").await?;
    assert_eq!(page.evaluate::<String>(SCENARIO).await?, saved);
    page.close().await
}
