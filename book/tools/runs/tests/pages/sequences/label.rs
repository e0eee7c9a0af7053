//! Short labels for messages, in the words that the chapters use.

use serde_json::Value as Json;

/// The label of a message: `cas 5 to 6`, or `ok`. A transaction takes one line per operation.
///
/// Panics if the message's type has no label yet.
pub fn label(body: &Json) -> String {
    let field = |name: &str| plain(&body[name]);
    match field("type").as_str() {
        kind @ ("generate" | "read" | "acquire" | "get") => kind.to_owned(),
        "acquire_ok" => format!("token {}", field("token")),
        "read_ok" if body["value"]["token"].is_u64() => {
            format!("held by {}", body["value"]["token"])
        }
        "cas" if field("key") == "lock" => format!("cas to {}", body["to"]["token"]),
        "generate_ok" => body["id"].to_string(),
        "broadcast" => format!("broadcast {}", field("message")),
        "gossip" => format!("gossip {}", field("messages")),
        "read_ok" if body["value"].is_object() => row(&body["value"]),
        "read_ok" => plain(body.get("messages").unwrap_or(&body["value"])),
        "add" => format!("add {}", field("delta")),
        "write" => format!("write {}", field("value")),
        "cas" if field("key").starts_with("txn-") => decision(body),
        "cas" if body["to"].is_object() => row_update(body),
        "cas" => format!("cas {} to {}", field("from"), field("to")),
        "send" => format!("send {} to key {}", field("msg"), field("key")),
        "send_ok" => format!("offset {}", field("offset")),
        "txn" => items(&body["txn"]).map(operation).collect::<Vec<_>>().join("\n"),
        "txn_ok" if items(&body["txn"]).any(|operation| operation[0] != "append") => {
            items(&body["txn"]).map(operation_with_result).collect::<Vec<_>>().join("\n")
        }
        "append" => format!("append {}", field("value")),
        "get_ok" => field("values"),
        "move" => format!("move to {}", field("to")),
        "redirect" => format!("ask {}", field("owner")),
        "install" => {
            let epoch = body.get("epoch").map(|epoch| format!(", epoch {epoch}"));
            format!("install {}{}", body["data"]["lists"]["0"], epoch.unwrap_or_default())
        }
        "append_entries" => "heartbeat".to_owned(),
        "ts_ok" => format!("timestamp {}", field("ts")),
        "replicate" => format!("{} = {}", key(&body["write"]["key"]), body["write"]["value"]),
        "error" => format!("error {}", field("code")),
        kind if kind.ends_with("_ok") => "ok".to_owned(),
        _ => panic!("add a label for {body}"),
    }
}

/// A value as JSON, but a string without its quotes.
fn plain(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn operation(operation: &Json) -> String {
    let (key, value) = (key(&operation[1]), &operation[2]);
    match operation[0].as_str() {
        Some("r") => format!("read {key}"),
        Some("append") => format!("append {value} to {key}"),
        _ => format!("write {key} = {value}"),
    }
}

fn operation_with_result(done: &Json) -> String {
    let result = if done[0] == "r" { format!(" → {}", done[2]) } else { String::new() };
    operation(done) + &result
}

/// A row of the stages on atomic commit: its lock, or else its list or the timestamps of its versions.
fn row(row: &Json) -> String {
    if !row["lock"].is_null() {
        return format!("locked by T{}", row["lock"]["txn"]);
    }
    let timestamps = items(&row["versions"]).map(|version| format!("v{}", version["commit_ts"]));
    row.get("list").map_or_else(|| timestamps.collect::<Vec<_>>().join(", "), plain)
}

/// A `cas` that takes or releases a row's lock.
fn row_update(cas: &Json) -> String {
    let (key, from, to) = (key(&cas["key"]), &cas["from"], &cas["to"]);
    if !to["lock"].is_null() {
        format!("lock {key} for T{}", to["lock"]["txn"])
    } else if from["lock"].is_null() {
        format!("unlock {key} again")
    } else if (&from["list"], &from["versions"]) == (&to["list"], &to["versions"]) {
        format!("unlock {key}")
    } else {
        format!("{key} = {}, unlock", row(to))
    }
}

/// A `cas` that writes a commit record: `T0 aborted`, or `T3 committed at 4`.
fn decision(cas: &Json) -> String {
    let txn = plain(&cas["key"]).replace("txn-", "T");
    match cas["to"].get("committed") {
        Some(timestamp) => format!("{txn} committed at {timestamp}"),
        None => format!("{txn} {}", plain(&cas["to"])),
    }
}

fn items(array: &Json) -> impl Iterator<Item = &Json> {
    array.as_array().into_iter().flatten()
}

/// The chapters on transactions call key 1 x, and key 2 y.
fn key(key: &Json) -> &'static str {
    match key.as_u64() {
        Some(1) => "x",
        Some(2) => "y",
        _ => panic!("key {key} has no name"),
    }
}
