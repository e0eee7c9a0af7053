//! Tells replies from other messages, without parsing them.

/// Whether a body's `in_reply_to` is a positive number. Many libraries write `null` or 0 in a message that isn't a reply.
pub(super) fn is_reply(body: &str) -> bool {
    body.split_once("\"in_reply_to\"").is_some_and(|(_, rest)| {
        rest.trim_start_matches([' ', ':']).starts_with(|first| matches!(first, '1'..='9'))
    })
}

#[cfg(test)]
mod tests {
    use super::is_reply;

    #[test]
    fn a_placeholder_in_the_field_does_not_make_a_reply() {
        for (id, expected) in
            [("7", true), (" 10", true), ("0", false), (" null", false), ("-1", false)]
        {
            assert_eq!(
                is_reply(&format!(r#"{{"type":"a","in_reply_to":{id}}}"#)),
                expected,
                "{id}"
            );
        }
        assert!(!is_reply(r#"{"type":"a"}"#));
    }
}
