//! Checks that a run's story, diagram and replay agree with its journal about the order of events.
//!
//! The journal has no entry for the moment at which a node handles a request, so `race.rs` tests that separately.

use std::collections::BTreeMap;

use scraper::{Html, Selector};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::stored::Stored;

/// A storm has no story, and its journal would take too long to read.
const MAX_JOURNAL_BYTES: usize = 2_000_000;

/// A line of the journal. Times are in nanoseconds.
#[derive(Deserialize)]
struct Message {
    id: u64,
    src: String,
    dest: String,
    sent: i64,
    delivered: Option<i64>,
    #[serde(default)]
    duplicate: bool,
}

/// Says which views of a stored run are out of order.
pub fn problems(stored: &Stored) -> Vec<&'static str> {
    let journal = stored.text("journal.jsonl");
    if journal.len() > MAX_JOURNAL_BYTES {
        return vec![];
    }
    let read = |line| serde_json::from_str(line).expect("a message");
    let journal: Vec<Message> = journal.lines().map(read).collect();

    let checks = [
        (is_story_in_order(&stored.text("story.txt"), &journal), "the story is out of order"),
        (
            is_diagram_in_order(&stored.text("messages.svg"), &journal),
            "the diagram is out of order",
        ),
        (is_replay_in_order(&stored.json("trace.json"), &journal), "the replay is out of order"),
    ];
    checks.into_iter().filter(|(holds, _)| !holds).map(|(_, problem)| problem).collect()
}

/// Time never goes back, and messages appear in the order of sending.
fn is_story_in_order(story: &str, journal: &[Message]) -> bool {
    let mut sent: Vec<&Message> = journal.iter().collect();
    sent.sort_by_key(|message| (message.sent, message.id));
    let mut sent = sent.into_iter();

    let mut times = vec![];
    for (time, event) in story.lines().filter_map(|line| line.split_once(" s  ")) {
        let Ok(time) = time.trim().parse::<f64>() else { continue };
        times.push(time);

        let words: Vec<&str> = event.split([' ', ',']).collect();
        let [src, "->", dest, ..] = words[..] else { continue };
        let is_found = sent.any(|message| {
            message.src == src
                && message.dest == dest
                && (message.sent as f64 / 1e9 - time).abs() < 0.001
        });
        if !is_found {
            return false;
        }
    }
    times.is_sorted()
}

/// A message never starts to the left of one that its sender sent at an earlier time.
fn is_diagram_in_order(svg: &str, journal: &[Message]) -> bool {
    let starts = starts_in_diagram(svg);
    let mut by_sender: BTreeMap<&str, Vec<(f64, i64)>> = BTreeMap::new();
    for message in journal.iter().filter(|message| !message.duplicate) {
        let name = format!(", message {}: ", message.id);
        if let Some((_, x)) = starts.iter().find(|(title, _)| title.contains(&name)) {
            by_sender.entry(&message.src).or_default().push((*x, message.sent));
        }
    }
    by_sender.into_values().all(|mut starts| {
        starts.sort_by(|one, other| one.partial_cmp(other).expect("coordinates"));
        starts.is_sorted_by_key(|(_, sent)| *sent)
    })
}

/// The title of each line in a diagram, and the x coordinate of its start.
pub fn starts_in_diagram(svg: &str) -> Vec<(String, f64)> {
    let [groups, lines] =
        ["g", ":scope > title + path.line"].map(|css| Selector::parse(css).expect("a selector"));
    let mut starts = vec![];
    for group in Html::parse_fragment(svg).select(&groups) {
        let Some(path) = group.select(&lines).next().and_then(|line| line.attr("d")) else {
            continue;
        };
        let x = path[1..].split(' ').next().and_then(|x| x.parse().ok()).expect("a coordinate");
        starts.push((group.text().collect(), x));
    }
    starts
}

/// The replay delivers the nodes' messages in the journal's order.
fn is_replay_in_order(trace: &Json, journal: &[Message]) -> bool {
    let mut delivered: Vec<&Message> =
        journal.iter().filter(|message| message.delivered.is_some()).collect();
    delivered.sort_by_key(|message| message.delivered);
    let mut delivered = delivered.into_iter();
    deliveries_in_replay(trace)
        .iter()
        .all(|[src, dest]| delivered.any(|message| message.src == *src && message.dest == *dest))
}

/// The sender and the receiver of each message that a replay delivers.
pub fn deliveries_in_replay(trace: &Json) -> Vec<[String; 2]> {
    let fates = trace["fate"].as_str().unwrap_or_default();
    let mut deliveries = vec![];
    for (index, _) in fates.match_indices('d') {
        let route = &trace["routes"][trace["route"][index].as_u64().expect("an index") as usize];
        deliveries
            .push([0, 1].map(|end| name_in_replay(trace, route[end].as_i64().expect("a number"))));
    }
    deliveries
}

fn name_in_replay(trace: &Json, number: i64) -> String {
    let Ok(index) = usize::try_from(number) else { return format!("c{}", -1 - number) };
    let name = match index.checked_sub(trace["nodes"].as_u64().expect("a count") as usize) {
        Some(service) => &trace["services"][service],
        None => &trace["names"][index],
    };
    name.as_str().map_or(format!("n{index}"), str::to_owned)
}
