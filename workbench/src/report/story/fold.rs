//! *Folds* repeated events, such as heartbeats: the first event is shown, and its repeats are only counted.
//!
//! A fold never spans an operation or a fault, because the same message may mean something else afterwards.

use std::collections::BTreeMap;

use world::text::{counted, cut};
use world::time::Time;

/// The minimum number of similar events that [`blank_counters`] needs to detect a counter.
const MIN_SAMPLES: usize = 6;

/// The difference between a fold's first and last event is truncated to this many characters.
const MAX_DIFFERENCE_CHARS: usize = 60;

/// Which events count as repeats.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Folding {
    Identical,
    /// Also folds events that differ only in counters. A counter is a number that changes nearly every time, such as a
    /// heartbeat's sequence number. A change in any other number, such as a Raft term, ends the fold.
    Similar,
}

/// The later events that have been folded into an event.
#[derive(Default)]
pub struct Repeats {
    pub count: usize,
    until: Time,
    /// The most recent difference from the first event, such as `round:8`. `None` if no repeat differs.
    difference: Option<String>,
}

impl Repeats {
    fn add(&mut self, time: Time, first: &str, text: &str) {
        (self.count, self.until) = (self.count + 1, time);
        if text != first {
            let words = first.split(' ').zip(text.split(' '));
            let mut words: Vec<&str> =
                words.filter(|(old, new)| old != new).map(|(_, new)| new).collect();
            words.dedup();
            self.difference = Some(cut(words.join(" "), MAX_DIFFERENCE_CHARS));
        }
    }

    /// Formats the repeats, as in ` (3 more times until 1.500 s)`. Empty if there are none.
    pub fn in_words(&self) -> String {
        match self {
            Repeats { count: 0, .. } => String::new(),
            Repeats { count, until, difference: Some(difference) } => {
                format!(" ({count} more like it until {until}, up to {difference})")
            }
            Repeats { count, until, .. } => {
                format!(" ({} until {until})", counted(*count, "more time"))
            }
        }
    }
}

/// The rules that decide which events of a story may be folded.
pub struct FoldRules {
    folding: Folding,
    /// The times of the operations and faults, in order.
    boundaries: Vec<Time>,
}

impl FoldRules {
    pub fn new(folding: Folding, mut boundaries: Vec<Time>) -> FoldRules {
        boundaries.sort();
        FoldRules { folding, boundaries }
    }

    /// Folds each event that repeats the previous event of its *stream*. A stream is any group of events, such as the
    /// messages on one link. `describe` returns an event's stream, its time and its full text.
    pub fn fold<T, K: Ord>(
        &self,
        events: Vec<T>,
        describe: impl Fn(&T) -> (K, Time, String),
    ) -> Vec<(T, Repeats)> {
        let described: Vec<(K, Time, String)> = events.iter().map(describe).collect();
        let mut essences: Vec<Vec<&str>> =
            described.iter().map(|(.., text)| tokens(text)).collect();
        if self.folding == Folding::Similar {
            blank_counters(described.iter().map(|(stream, ..)| stream), &mut essences);
        }
        let mut folded: Vec<(T, Repeats)> = vec![];
        // The latest fold of each stream. A new event is compared only with this fold.
        let mut latest = BTreeMap::<&K, (usize, &str, _)>::new();
        for ((event, (stream, time, text)), essence) in
            events.into_iter().zip(&described).zip(essences)
        {
            let key = (self.boundaries.partition_point(|boundary| boundary <= time), essence);
            match latest.get(stream) {
                Some((index, first, other)) if *other == key => {
                    folded[*index].1.add(*time, first, text)
                }
                _ => {
                    latest.insert(stream, (folded.len(), text, key));
                    folded.push((event, Repeats::default()));
                }
            }
        }
        folded
    }
}

/// Splits a text into alternating runs of digits and of other characters.
fn tokens(mut text: &str) -> Vec<&str> {
    let mut tokens = vec![];
    while !text.is_empty() {
        let end = text.find(|character: char| character.is_ascii_digit() != is_number(text));
        let (token, rest) = text.split_at(end.unwrap_or(text.len()));
        tokens.push(token);
        text = rest;
    }
    tokens
}

fn is_number(token: &str) -> bool {
    token.starts_with(|character: char| character.is_ascii_digit())
}

/// Replaces counters with empty tokens, so that comparisons ignore them. To find the counters, we compare a stream's
/// events that differ only in their numbers. A counter is a number that changes more than 75% of the time.
fn blank_counters<K: Ord>(streams: impl Iterator<Item = K>, events: &mut [Vec<&str>]) {
    let mut groups = BTreeMap::<_, Vec<usize>>::new();
    for (index, (stream, tokens)) in streams.zip(events.iter()).enumerate() {
        let shape: Vec<_> =
            tokens.iter().map(|&token| (!is_number(token)).then_some(token)).collect();
        groups.entry((stream, shape)).or_default().push(index);
    }
    for group in groups.values().filter(|group| group.len() >= MIN_SAMPLES) {
        let changes = |position: usize| {
            let differs =
                |&&[one, next]: &&[usize; 2]| events[one][position] != events[next][position];
            group.array_windows().filter(differs).count()
        };
        let is_counter = |position: &usize| 4 * changes(*position) > 3 * (group.len() - 1);
        let counters: Vec<usize> = (0..events[group[0]].len()).filter(is_counter).collect();
        for &index in group {
            counters.iter().for_each(|&position| events[index][position] = "");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Folds `texts` as events that are one second apart, starting at time 0.
    fn folded(boundaries: &[i64], texts: impl Iterator<Item = String>) -> Vec<String> {
        let second = |second: i64| Time::from_millis(1000 * second);
        let rules =
            FoldRules::new(Folding::Similar, boundaries.iter().copied().map(second).collect());
        let folded =
            rules.fold((0..).zip(texts).collect(), |(at, text)| ((), second(*at), text.clone()));
        folded.into_iter().map(|((_, text), repeats)| text + &repeats.in_words()).collect()
    }

    #[test]
    fn a_number_that_rarely_changes_ends_a_fold() {
        let acks = (0..10).map(|round| format!("ack index:{} round:{round}", round / 9));
        let expected = [
            "ack index:0 round:0 (8 more like it until 8.000 s, up to round:8)",
            "ack index:1 round:9",
        ];
        assert_eq!(folded(&[], acks), expected);
    }

    #[test]
    fn a_boundary_ends_a_fold_of_identical_events() {
        let expected = ["ping (2 more times until 2.000 s)", "ping (1 more time until 4.000 s)"];
        assert_eq!(folded(&[3], (0..5).map(|_| "ping".to_owned())), expected);
    }
}
