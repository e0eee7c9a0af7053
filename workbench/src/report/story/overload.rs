//! Shortens the story of an overload. Its thousands of messages are all alike, so the story follows a single request.

use world::record::load::{AttemptSeries, Load};
use world::record::message::MessageRef;
use world::text::counted;

use crate::report::message_window::Message;

const MAX_ATTEMPTS: usize = 5;

/// Keeps only a few attempts of one request, and their replies. They start with the late attempt that the explanation
/// cites. If no attempt was late, they belong to the request that was sent most often. Returns a remark about the other
/// messages.
pub fn follow_one_request(messages: &mut Vec<&Message>) -> Option<String> {
    let mut load = Load::default();
    for &message in messages.iter() {
        let Message { id, src, dest, sent, fate, duplicate, queued, ref body } = *message;
        load.add(MessageRef { id, src, dest, sent, fate, duplicate, queued, body });
    }
    let all = load.take_series();
    let most_sent = all.iter().rev().max_by_key(|series| series.attempts.len())?;
    let (series, start) = AttemptSeries::first_late(&all).unwrap_or((most_sent, 0));
    let attempts = series.attempts.iter().skip(start).take(MAX_ATTEMPTS);
    let shown = attempts.flat_map(|attempt| attempt.reply.into_iter().chain([attempt.request]));
    let ids: Vec<u64> = shown.map(|message| message.id).collect();
    let omitted = messages.extract_if(.., |message| !ids.contains(&message.id)).count();
    (omitted > 0).then(|| format!("{} between servers", counted(omitted, "message")))
}
