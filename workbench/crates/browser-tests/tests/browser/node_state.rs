//! The state of nodes, disks and services in the picture.

use browser_tests::{Browser, Page, Result, View};
use serde_json::{Value as Json, json};

use crate::replay::{LAPTOP, PHONE, empty_trace, open_trace, seek, show_trace};

crate::tests![
    an_overwrite_shows_its_messages_and_the_value_that_it_replaced,
    cards_mark_where_nodes_disagree,
    without_recorded_state_a_broadcast_node_has_what_it_received,
    raft_cards_show_role_term_and_committed_entries,
    a_killed_raft_node_shows_its_last_log_until_it_restarts,
    cards_show_unsafe_disks_and_what_a_client_last_saw,
    a_torn_log_keeps_the_time_and_the_bytes_of_its_tear,
    state_is_never_read_as_html,
    cards_cover_neither_the_cluster_nor_each_other,
    a_large_cluster_has_its_cards_in_a_list,
];

/// A trace without messages. Each track is its endpoint, its kind and its changes.
fn trace_with(nodes: usize, tracks: impl IntoIterator<Item = (usize, &'static str, Json)>) -> Json {
    let track = |(of, kind, changes)| json!({"of": of, "kind": kind, "changes": changes});
    let mut trace = empty_trace(nodes);
    trace["states"] = tracks.into_iter().map(track).collect();
    trace
}

/// The rows of a card, as a screen reader reads them.
pub async fn card(page: &Page, name: &str) -> Result<Vec<String>> {
    page.evaluate(&format!(
        "[...document.querySelector('[data-of={name}]').children].map((row) => [...row.childNodes]
            .map((part) => part.ariaLabel ?? part.textContent).join(' ').replace(/ +/g, ' ').trim())"
    ))
    .await
}

async fn an_overwrite_shows_its_messages_and_the_value_that_it_replaced(
    browser: &Browser,
) -> Result<()> {
    let sums = json!([[0, {}], [1000, {"sum": 1}], [2000, {"sum": 2}]]);
    let mut trace = trace_with(2, [(2, "service", sums)]);
    trace["services"] = json!(["lin-kv"]);
    trace["shapes"] =
        json!([[["type", "add"], ["delta"]], [["type", "write"], ["key"], ["value"]]]);
    trace["routes"] = json!([[-1, 1, 0], [0, 2, 1], [1, 2, 1]]);
    trace["route"] = json!([0, 1, 2]);
    trace["ended"] = json!([0, 1000, 1000]);
    trace["flight"] = json!([0, 1000, 2000]);
    trace["fate"] = json!("ddd");
    trace["fields"] = json!([2, "sum", 1, "sum", 2]);
    let page = open_trace(browser, LAPTOP, &trace).await?;
    let is_highlighted = "document.querySelector('.replay-changed') !== null";

    seek(&page, 0.09).await?;
    let labels = "document.querySelector('run-replay').ring.labels.map(({ text }) => text)";
    assert_eq!(page.evaluate::<Vec<String>>(labels).await?, ["write sum = 1", "write sum = 2"]);
    assert_eq!(card(&page, "n1").await?, ["client: add 2 waiting"]);
    assert_eq!(card(&page, "lin-kv").await?, ["no keys"]);
    seek(&page, 0.199).await?;
    assert_eq!(card(&page, "lin-kv").await?, ["sum 1"]);
    seek(&page, 0.2).await?;
    assert_eq!(card(&page, "lin-kv").await?, ["sum was 1 now 2"]);
    assert!(page.evaluate::<bool>(is_highlighted).await?);
    seek(&page, 0.9).await?;
    assert!(!page.evaluate::<bool>(is_highlighted).await?);
    page.close().await
}

async fn cards_mark_where_nodes_disagree(browser: &Browser) -> Result<()> {
    let tracks = [
        (0, "held", json!([[0, {"0": 1, "1": 5}], [5000, [0, 1]]])),
        (1, "held", json!([[0, {"0": 2, "1": 5}], [5000, [1]]])),
    ];
    let page = open_trace(browser, LAPTOP, &trace_with(2, tracks)).await?;
    seek(&page, 0.0).await?;
    assert_eq!(card(&page, "n0").await?, ["key 0 1 ≠", "key 1 5"]);
    assert_eq!(card(&page, "n1").await?, ["key 0 2 ≠", "key 1 5"]);
    seek(&page, 0.5).await?;
    assert_eq!(card(&page, "n0").await?, ["0 1"]);
    assert_eq!(card(&page, "n1").await?, ["no 0 1"]);
    page.close().await
}

async fn without_recorded_state_a_broadcast_node_has_what_it_received(
    browser: &Browser,
) -> Result<()> {
    let mut trace = empty_trace(2);
    trace["shapes"] = json!([[["type", "broadcast"], ["message"]]]);
    (trace["routes"], trace["route"]) = (json!([[0, 1, 0]]), json!([0]));
    (trace["ended"], trace["flight"], trace["fate"]) = (json!([1000]), json!([1000]), json!("d"));
    (trace["fields"], trace["values"]) = (json!([7]), json!([7]));
    (trace["told"], trace["copies"]) = (json!([[7], []]), json!([[0]]));
    trace["outages"] = json!([{"node": 1, "kind": "killed", "from": 2000, "until": 3000}]);
    let page = open_trace(browser, LAPTOP, &trace).await?;
    for (time, rows) in [(0.05, &["no 7"][..]), (0.1, &["7"]), (0.4, &[])] {
        seek(&page, time).await?;
        assert_eq!(card(&page, "n1").await?, rows, "at {time} s");
    }
    page.close().await
}

async fn raft_cards_show_role_term_and_committed_entries(browser: &Browser) -> Result<()> {
    let log = json!([[1, "a"], [2, "b"]]);
    let changes = json!([
        [0, {"role": "candidate", "term": 2, "votes": 1}],
        [1000, {"role": "leader", "term": 2, "log": log, "log_start": 3, "committed": 4}],
    ]);
    let page = open_trace(browser, LAPTOP, &trace_with(1, [(0, "shown", changes)])).await?;
    seek(&page, 0.0).await?;
    assert_eq!(card(&page, "n0").await?, ["candidate term 2", "votes 1"]);
    seek(&page, 0.1).await?;
    let entries = "log … … … entry 4, term 1, committed: a entry 5, term 2, uncommitted: b";
    assert_eq!(card(&page, "n0").await?, ["leader term 2", entries]);
    page.close().await
}

async fn a_killed_raft_node_shows_its_last_log_until_it_restarts(browser: &Browser) -> Result<()> {
    let leader = json!([[0, {"role": "leader", "term": 2, "log": [[2, "a"]]}], [2000, null]]);
    let other = json!([[0, {"sum": 1}], [2000, null]]);
    let mut trace = trace_with(2, [(0, "shown", leader), (1, "shown", other)]);
    let kill = |node| json!({"node": node, "kind": "killed", "from": 2000, "until": 3000});
    trace["outages"] = json!([kill(0), kill(1)]);
    let page = open_trace(browser, LAPTOP, &trace).await?;
    seek(&page, 0.2).await?;
    assert_eq!(
        card(&page, "n0").await?,
        ["was leader term 2", "log entry 1, term 2, uncommitted: a"]
    );
    assert!(page.evaluate::<bool>("!document.querySelector('[data-role=leader]')").await?);
    assert_eq!(
        card(&page, "n1").await?,
        [""; 0],
        "without a role, it would look like a running node"
    );
    seek(&page, 0.3).await?;
    assert_eq!(card(&page, "n0").await?, [""; 0]);
    page.close().await
}

async fn a_torn_log_keeps_the_time_and_the_bytes_of_its_tear(browser: &Browser) -> Result<()> {
    let disk = |text, synced, torn| json!({"text": text, "synced": synced, "torn": torn});
    let disks = json!([
        [0, disk("first record;", true, false)],
        [2000, disk("first record;seco", true, true)],
        [6000, disk("first record;secothird record;", false, true)],
        [6050, disk("first record;secothird record;", true, true)],
    ]);
    let page = open_trace(browser, LAPTOP, &trace_with(1, [(0, "disk", disks)])).await?;
    seek(&page, 0.9).await?;
    assert_eq!(card(&page, "n0").await?, ["disk torn …cord;seco"]);
    page.click(".replay-card[data-of='n0']").await?;
    let inspector = "document.querySelector('.replay-inspector').textContent";
    for words in
        ["synced at 0.605 s", "tore a write at 0.200 s. The disk then ended with:first record;seco"]
    {
        page.wait_for(&format!("{inspector}.includes({words:?})")).await?;
    }
    page.close().await
}

async fn cards_show_unsafe_disks_and_what_a_client_last_saw(browser: &Browser) -> Result<()> {
    let disk = |text, synced, torn| json!({"text": text, "synced": synced, "torn": torn});
    let disks = json!([
        [0, disk("10", true, false)],
        [1000, disk("20", false, false)],
        [2000, disk("2", true, true)],
    ]);
    let tracks = [(0, "disk", disks), (0, "seen", json!([[1500, 7]]))];
    let page = open_trace(browser, LAPTOP, &trace_with(1, tracks)).await?;
    for (time, rows) in [
        (0.0, &[][..]),
        (0.1, &["disk unsynced 20"]),
        (0.9, &["sum 7", "seen at 0.150 s", "disk torn 2"]),
    ] {
        seek(&page, time).await?;
        assert_eq!(card(&page, "n0").await?, rows);
    }
    page.close().await
}

async fn state_is_never_read_as_html(browser: &Browser) -> Result<()> {
    let shown = json!([[0, {"role": "<b>", "log": [null], "<i>": "<img src=x>"}]]);
    let mut page = open_trace(browser, LAPTOP, &trace_with(1, [(0, "shown", shown)])).await?;
    assert_eq!(card(&page, "n0").await?, ["<b>", "log", "<i> <img src=x>"]);
    assert_eq!(page.problems().await?, [""; 0]);
    page.close().await
}

async fn cards_cover_neither_the_cluster_nor_each_other(browser: &Browser) -> Result<()> {
    /// The cards that leave the canvas, or cover another card, a node, or the path of a message.
    const MISPLACED: &str = "(() => {
        const { ring } = document.querySelector('run-replay');
        const canvas = ring.canvas.element.getBoundingClientRect();
        const cards = [...document.querySelectorAll('.replay-card')];
        const ends = cards.map((_, end) => ring.placeOf(end));
        const points = ends.flatMap((from) => ends.flatMap((to) => Array.from({ length: 20 }, (_, step) => ({
            x: canvas.x + from.x + ((to.x - from.x) * step) / 20,
            y: canvas.y + from.y + ((to.y - from.y) * step) / 20,
            radius: step ? ring.dot : ring.radius,
        }))));
        return cards.filter((card) => {
            const { left, right, top, bottom } = card.getBoundingClientRect();
            const covers = ({ x, y, radius }) =>
                Math.hypot(Math.max(left - x, x - right, 0), Math.max(top - y, y - bottom, 0)) < radius;
            const overlaps = (box) => left < box.right && box.left < right && top < box.bottom && box.top < bottom;
            return left < canvas.left - 1 || right > canvas.right + 1 || top < canvas.top || bottom > canvas.bottom
                || points.some(covers) || cards.some((other) => other !== card && overlaps(other.getBoundingClientRect()));
        }).map((card) => card.dataset.of);
    })()";
    let page = open_trace(browser, LAPTOP, &empty_trace(1)).await?;
    for view in [PHONE, View::TABLET, LAPTOP] {
        page.look(view).await?;
        for (nodes, services) in [1, 2, 3, 4, 5].into_iter().flat_map(|n| [(n, 0), (n, 1)]) {
            let keys = |end| (end, "shown", json!([[0, {"a": 1, "b": 2, "c": 3}]]));
            let mut trace = trace_with(nodes, (0..nodes + services).map(keys));
            trace["services"] = json!(["lin-kv"][..services]);
            show_trace(&page, &trace).await?;
            let misplaced: Vec<String> = page.evaluate(MISPLACED).await?;
            assert_eq!(misplaced, [""; 0], "{nodes} + {services} at {} px", view.width);
        }
    }
    page.close().await
}

async fn a_large_cluster_has_its_cards_in_a_list(browser: &Browser) -> Result<()> {
    let trace = trace_with(25, (0..25).map(|node| (node, "held", json!([[0, 3]]))));
    let page = open_trace(browser, PHONE, &trace).await?;
    page.click(".replay-card-list summary").await?;
    page.wait_for("document.querySelector('[data-of=n24]').checkVisibility()").await?;
    assert_eq!(card(&page, "n24").await?, ["sum 3"]);
    assert_eq!(page.overflows().await?, [""; 0]);
    page.close().await
}
