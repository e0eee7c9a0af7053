//! Shortens the story of an overload. Its thousands of messages are all alike, so the story follows a single request.

use world::record::load::Load;
use world::record::message::MessageRef;
use world::text::counted;

use crate::report::message_window::Message;

const MAX_ATTEMPTS: usize = 5;

/// Keeps only the first attempts of the request that was sent most often, and their replies. Returns a remark about the
/// other messages.
pub fn follow_one_request(messages: &mut Vec<&Message>) -> Option<String> {
    let mut load = Load::default();
    for &&Message { id, src, dest, sent, fate, duplicate, ref body } in messages.iter() {
        load.add(MessageRef { id, src, dest, sent, fate, duplicate, body }, None);
    }
    let series = load.take_series().into_iter().rev().max_by_key(|it| it.attempts.len())?;
    let attempts = series.attempts.iter().take(MAX_ATTEMPTS);
    let shown = attempts.flat_map(|attempt| attempt.reply.into_iter().chain([attempt.request]));
    let ids: Vec<u64> = shown.map(|message| message.id).collect();
    let omitted = messages.extract_if(.., |message| !ids.contains(&message.id)).count();
    (omitted > 0).then(|| format!("and {} between servers", counted(omitted, "other message")))
}
