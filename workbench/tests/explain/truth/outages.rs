//! Checks the sentences about kills and pauses.

use super::journal::{Answer, Facts};
use super::{Explained, scan};

/// Whether a sentence about an outage is true, or `None` if it is about something else.
pub fn is_true(facts: &Facts, line: &str) -> Option<bool> {
    if let Some([time, node, damage]) = scan("in the kill at {}, {}'s disk {}", line) {
        return Some(
            facts.kill(node, time).is_some_and(|kill| kill.disk.as_deref() == Some(damage)),
        );
    }
    let (node, words) = line.split_once(' ')?;
    if !words.starts_with("was killed at") && !words.starts_with("was paused from") {
        return None;
    }
    let hits: Vec<_> = facts.hits.iter().filter(|hit| hit.node == node).collect();
    let mut so = hits.iter().enumerate().filter_map(|(position, hit)| {
        let words = match (hit.f, hit.at, hits.get(position + 1).map(|next| (next.f, next.at))) {
            ("kill", at, None) => format!("was killed at {at}"),
            ("kill", at, Some(("start", end))) => {
                format!("was killed at {at} and restarted at {end}")
            }
            ("pause", at, None) => format!("was paused from {at} to the end of the run"),
            ("pause", at, Some((_, end))) => format!("was paused from {at} to {end}"),
            _ => return None,
        };
        // The journal must confirm that the node sent nothing during the outage.
        let is_meanwhile =
            |time| hit.at < time && hits.get(position + 1).is_none_or(|next| time < next.at);
        let has_spoken =
            facts.messages.iter().any(|sent| sent.src == node && is_meanwhile(sent.sent));
        let disk = hit.disk.as_ref().map_or(String::new(), |damage| format!("; its disk {damage}"));
        (!has_spoken).then(|| words + &disk)
    });
    Some(so.any(|so| so == words))
}

/// The false statements about outages, in any kind of explanation.
pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    let mut untrue: Vec<_> = explained
        .lines
        .iter()
        .filter(|line| is_true(facts, line) == Some(false))
        .cloned()
        .collect();
    for [previous, line] in explained.lines.array_windows() {
        if let Some([node, id]) = scan("{} then started again from {}", line)
            && reissued_first_id(facts, node, id, previous) != Some(true)
        {
            untrue.push(line.clone());
        }
    }
    untrue
}

/// Whether `id` is the node's first ID, and also its first after the kill in the sentence `before`.
fn reissued_first_id(facts: &Facts, node: &str, id: &str, before: &str) -> Option<bool> {
    let [_, time, _] = scan("{} was killed at {} and {}", before)?;
    let killed = facts.kill(node, time)?.at;
    let first = |is_after: bool| {
        let given = facts.of("generate").filter_map(|asked| match &asked.answer {
            Some((at, Answer::One(Some(id))))
                if asked.node == node && (*at > killed) == is_after =>
            {
                Some((asked.over, id.to_string()))
            }
            _ => None,
        });
        given.min().map(|(_, id)| id)
    };
    Some(first(false)? == id && first(true)? == id)
}
