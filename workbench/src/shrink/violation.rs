//! Tells apart the violations of a custom workload, which all have the same finding.
//!
//! Shrinking must not slide from "ticket 7 was issued twice" to "fewer than two tickets were issued". But it may well
//! end at "ticket 1 was issued twice". So a violation's *signature* is the wording of its message, without the data.

use world::record::history::History;
use world::record::judgement::ObjectionKind;

/// The signature of the `Violation` that the checker of `history` returned, if it returned one.
pub fn signature(history: &History) -> Option<String> {
    let objection = history.judgement()?.objection.as_ref()?;
    (objection.kind == ObjectionKind::Violation).then(|| wording(&objection.message))
}

/// The words of the message's first line, except for those that have digits, or are in quotes or brackets.
fn wording(message: &str) -> String {
    let (mut text, mut depth, mut quote) = (String::new(), 0_usize, None);
    for char in message.lines().next().unwrap_or_default().chars() {
        match char {
            _ if quote.is_some() => _ = quote.take_if(|quote| *quote == char),
            '"' | '`' => quote = Some(char),
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            _ if depth == 0 => text.push(char),
            _ => {}
        }
    }
    let words = text.split(|char: char| !char.is_alphanumeric());
    let words = words.filter(|word| !word.is_empty() && !word.contains(char::is_numeric));
    // "2 jobs" may shrink to "1 job".
    words.map(|word| word.trim_end_matches('s')).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_that_differ_only_in_their_data_have_the_same_wording() {
        for [one, other] in [
            ["ticket 17 was issued twice", "ticket 1 was issued twice"],
            ["n2 lost 3 jobs: [Job(a), Job(b)]", "n0 lost 1 job: [Job(c)]"],
            [r#"the cart has no "tea (green)""#, r#"the cart has no "milk""#],
        ] {
            assert_eq!(wording(one), wording(other));
        }
        assert_ne!(wording("job 1 was lost"), wording("job 1 was delivered twice"));
    }
}
