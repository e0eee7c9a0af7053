//! Checks the explanations of logs against the requests and replies in the journal.

use serde_json::{Value as Json, json};

use super::journal::{Call, Facts, Operation};
use super::{Explained, lines_but, names, scan};

/// A message and its offset, according to one reply.
struct Shown<'a> {
    call: &'a Call<'a>,
    offset: i64,
    message: String,
}

/// All requests about one key, and their outcomes.
struct Log<'a> {
    facts: &'a Facts,
    explained: &'a Explained,
    key: &'a str,
    sends: &'a [Call<'a>],
    acknowledged: Vec<Shown<'a>>,
    /// The messages that successful polls returned.
    returned: Vec<Shown<'a>>,
}

pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    let key = explained.facts["key"].as_str().unwrap();
    let (mut sends, polls) = (facts.calls("send"), facts.calls("poll"));
    sends.retain(|send| send.request.body["key"] == key);
    let acknowledged = sends.iter().filter_map(|call| {
        let offset = call.result()?["offset"].as_i64()?;
        Some(Shown { call, offset, message: call.request.body["msg"].to_string() })
    });
    let returned = polls.iter().flat_map(|call| {
        let entries = call.result().and_then(|reply| reply["msgs"][key].as_array());
        let shown = move |entry: &Json| Shown {
            call,
            offset: entry[0].as_i64().unwrap(),
            message: entry[1].to_string(),
        };
        entries.into_iter().flatten().map(shown)
    });
    let (acknowledged, returned) = (acknowledged.collect(), returned.collect());
    let log = Log { facts, explained, key, sends: &sends, acknowledged, returned };
    lines_but(explained, |line| {
        log.of_one_reply(line).or_else(|| log.of_polls(line)).or_else(|| log.of_storing(line))
    })
}

impl Shown<'_> {
    /// Whether `node` reported `offset` in an operation that completed at `ended`.
    fn is(&self, node: &str, offset: &str, ended: &str) -> bool {
        self.call.request.dest == node
            && self.offset.to_string() == offset
            && self.call.ended() == ended
    }
}

fn has(all: &[Shown], [node, message, offset, ended]: [&str; 4]) -> bool {
    all.iter().any(|shown| shown.is(node, offset, ended) && shown.message == message)
}

impl Log<'_> {
    fn of_one_reply(&self, line: &str) -> Option<bool> {
        let line = line.trim_start_matches("and again: ");
        if let Some(rest) =
            line.strip_prefix("the same client's next message got an earlier offset: ")
        {
            let [first, next] = [0, 1].map(|position| {
                let message = &self.explained.facts["answers"][position]["message"];
                self.sends
                    .iter()
                    .find(|send| send.request.body["msg"] == *message)
                    .map(|send| send.request)
            });
            return Some(
                first?.src == next?.src && first?.id < next?.id && self.of_one_reply(rest)?,
            );
        }
        if let Some([offset, message, node, how, at]) =
            scan("offset {} is message {}, which {} had already {} by {}", line)
                .or_else(|| scan("offset {} is message {}, which {} {} by {}", line))
        {
            let all = if how == "returned" { &self.returned } else { &self.acknowledged };
            return Some(has(all, [node, message, offset, at]));
        }
        if let Some([message, offset]) =
            scan("message {} has several offsets, and the checker places it at offset {}", line)
        {
            let shown = self
                .acknowledged
                .iter()
                .chain(&self.returned)
                .filter(|shown| shown.message == message);
            let offsets: Vec<String> = shown.map(|shown| shown.offset.to_string()).collect();
            return Some(
                offsets.iter().any(|one| one == offset)
                    && offsets.iter().any(|other| other != offset),
            );
        }
        if let Some(words) = scan("{} acknowledged message {} at offset {}, at {}", line) {
            return Some(has(&self.acknowledged, words));
        }
        if let Some(words) =
            scan("{} returned message {} at offset {}, in a poll that ended at {}", line)
        {
            return Some(has(&self.returned, words));
        }
        let [message, node, sent_at, ended, _] =
            scan("a client sent message {} to {} at {}, and the send ended at {}: {}", line)?;
        let send = self
            .sends
            .iter()
            .find(|send| Some(&send.request.body["msg"]) == message.parse().ok().as_ref())?;
        let is_then = send.request.sent.to_string() == sent_at && send.ended() == ended;
        Some(is_then && send.request.dest == node && send.result().is_none())
    }

    fn of_polls(&self, line: &str) -> Option<bool> {
        let first = &self.explained.facts["answers"][0];
        let (message, offset) = (first["message"].to_string(), first["offset"].as_i64());
        let mut readers = self.returned.iter().filter(|shown| shown.message == message).peekable();
        let is_read = readers.peek().is_some();
        if let Some(line) =
            line.strip_suffix(", but no successful poll returned the acknowledged message")
        {
            if let Some([node, other, at]) =
                scan("{} returned message {} there instead, by {}", line)
            {
                return Some(
                    !is_read && has(&self.returned, [node, other, &offset?.to_string(), at]),
                );
            }
            let [node, other, later, at] =
                scan("{} returned message {} at offset {}, by {}", line)?;
            return Some(!is_read && has(&self.returned, [node, other, later, at]));
        }
        if let Some([node, at, from, to]) =
            scan("a poll of {} that ended at {} went from offset {} to offset {}", line)
        {
            return Some(
                self.returned
                    .array_windows()
                    .any(|[one, next]| one.is(node, from, at) && next.is(node, to, at)),
            );
        }
        if let Some([node, from, by, at, to]) = scan(
            "a client of {} had read up to offset {} by {}; the next messages it received, by {}, started at offset {}",
            line,
        ) {
            return Some(self.returned.iter().enumerate().any(|(position, last)| {
                let mut later = self.returned[position + 1..].iter();
                let next = later.find(|next| next.call.request.src == last.call.request.src);
                last.is(node, from, by) && next.is_some_and(|next| next.is(node, to, at))
            }));
        }
        if let Some([at, _]) = scan("the client's poll failed at {}: {}", line) {
            let has_failed = |poll: &Operation| {
                poll.failure.as_ref().is_some_and(|(failed, _)| failed.to_string() == at)
            };
            return Some(self.facts.of("poll").any(has_failed));
        }
        if let Some([nodes]) = scan("{} each assigned it to a message", line) {
            let gave = |node: &String| {
                self.acknowledged
                    .iter()
                    .any(|shown| shown.call.request.dest == *node && Some(shown.offset) == offset)
            };
            let nodes = names(nodes);
            return Some(nodes.iter().all(gave) && nodes.is_sorted_by(|one, next| one < next));
        }
        if let Some([named, node]) = scan("{} returned it, but no successful poll of {} did", line)
        {
            let readers: Vec<&str> = readers.map(|shown| &*shown.call.request.dest).collect();
            let named = names(named);
            let have_read = named.iter().all(|name| readers.contains(&name.as_str()));
            return Some(!named.is_empty() && have_read && !readers.contains(&node));
        }
        (line == "no successful poll returned it").then_some(!is_read)
    }

    /// Checks a sentence about commits, or about writes to a service.
    fn of_storing(&self, line: &str) -> Option<bool> {
        let of = |kind: &'static str| {
            self.facts.messages.iter().filter(move |message| message.body["type"] == kind)
        };
        let listed_at = self.explained.facts["at"].as_i64();
        let commits = of("commit_offsets").filter(|commit| Some(commit.sent.nanos()) < listed_at);
        let commits = commits.filter(|commit| {
            self.facts.reply_to(commit).is_none_or(|reply| reply.body["type"] != "error")
        });
        let highest = commits.filter_map(|commit| commit.body["offsets"][self.key].as_i64()).max();
        let lists = |node: &str, offset: Json, at: &str| {
            of("list_committed_offsets_ok").any(|reply| {
                reply.src == node
                    && reply.sent.to_string() == at
                    && reply.body["offsets"][self.key] == offset
            })
        };
        if let Some([node, offset, at]) =
            scan("{} acknowledged the commit of offset {} at {}", line)
        {
            let offset: Json = offset.parse().ok()?;
            let commits =
                of("commit_offsets").filter(|commit| commit.body["offsets"][self.key] == offset);
            let mut replies = commits.filter_map(|commit| self.facts.reply_to(commit));
            return Some(replies.any(|reply| {
                reply.src == node && reply.sent.to_string() == at && reply.body["type"] != "error"
            }));
        }
        if let Some([node, offset, at]) = scan("{} listed offset {} as committed at {}", line) {
            return Some(lists(node, offset.parse().ok()?, at));
        }
        if let Some([node, at]) =
            scan("{} omitted the key from its list of committed offsets at {}", line)
        {
            return Some(lists(node, json!(null), at));
        }
        if let Some([offset]) = scan("no client had committed an offset above {} by then", line) {
            return Some(highest <= offset.parse().ok());
        }
        if let Some([does]) = scan("a client that resumes from there {}", line) {
            let is_ahead = self.explained.facts["listed"].as_i64()
                > self.explained.facts["committed"][0].as_i64();
            return Some(is_ahead == (does == "skips messages"));
        }
        if line == "no client had committed an offset by then" {
            return Some(highest.is_none());
        }
        let [node, new, key, service, at, old, by, before] = scan(
            "{} wrote {} to {} in {} at {}, overwriting the {} that {} had written at {}",
            line,
        )?;
        let key: Json = key.parse().ok()?;
        let writes = of("write").filter(|write| write.dest == service && write.body["key"] == key);
        let writes: Vec<_> = writes.filter_map(|write| Some((write, write.delivered?))).collect();
        Some(writes.windows(2).any(|two| {
            two.iter().zip([(by, old, before), (node, new, at)]).all(
                |((write, arrived), (node, value, at))| {
                    let is_value = is_excerpt(value, &write.body["value"].to_string());
                    write.src == node && is_value && arrived.to_string() == at
                },
            )
        }))
    }
}

/// Whether `shown` is `whole`, except for the ends that it replaces with `…`.
fn is_excerpt(shown: &str, whole: &str) -> bool {
    let text = shown.trim_matches('…');
    match (shown.starts_with('…'), shown.ends_with('…')) {
        (false, false) => whole == text,
        (false, true) => whole.starts_with(text),
        (true, false) => whole.ends_with(text),
        (true, true) => whole.contains(text),
    }
}
