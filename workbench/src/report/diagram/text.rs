//! A diagram's text: its description and its message labels.

use common::excerpt;
use serde_json::value::RawValue;
use world::json::fields::Fields;
use world::record::journal::Fate;
use world::text::{counted, cut};

use super::selection::{DiagramMessage, Selection};
use crate::output::run_info::RunInfo;

const LABEL: usize = 20;

/// The lines above the picture, which say what it shows and what it omits.
pub fn headline(selection: &Selection) -> Vec<String> {
    let (info, window) = (&selection.message_window.info, selection.window);
    let mut lines = vec![
        format!("From {} to {}", window.from, window.to),
        format!("{}, seed {}", info.introduction, info.seed),
    ];
    if let Some(subject) = &selection.message_window.subject {
        lines.push(format!("Only the messages that show {}", subject.words));
    }
    let mut missing = vec![];
    if selection.left_out > 0 {
        let (shown, requested_end) = (selection.messages.len(), selection.message_window.window.to);
        let shown = counted(shown, "message");
        missing.push(format!(
            "Only the first {shown}; up to {requested_end} there are {} more.",
            selection.left_out
        ));
    }
    let hidden = info.nodes.count() - selection.nodes.len();
    if hidden > 0 {
        missing.push(format!("Not shown: {}.", counted(hidden, "more node")));
    }
    if !missing.is_empty() {
        lines.push(missing.join(" "));
    }
    lines
}

/// A short label for a message, such as its type or the broadcast values that it carries.
///
/// A long list of values is abbreviated: `3 5 +4` means 3, 5 and four more. If the diagram is about one broadcast
/// value, such as 17, that value stays visible: `17 +5`.
pub fn label(message: &DiagramMessage, selection: &Selection) -> String {
    if message.service().is_some() {
        return service_label(message);
    }
    if let Some(content) = &message.content {
        return cut(content, LABEL);
    }
    let value = selection.message_window.subject.as_ref().and_then(|subject| subject.value);
    let value = value.filter(|value| message.values.contains(value));
    match (message.values.as_slice(), value) {
        ([], _) => message.kind.as_deref().unwrap_or_default().chars().take(LABEL).collect(),
        (values @ ([_] | [_, _] | [_, _, _]), _) => {
            values.iter().map(usize::to_string).collect::<Vec<_>>().join(" ")
        }
        ([_, others @ ..], Some(value)) => format!("{value} +{}", others.len()),
        ([first, second, rest @ ..], None) => format!("{first} {second} +{}", rest.len()),
    }
}

/// The label of a request to a service, such as `cas "sum" 3 5`, or of a service's reply, such as `5` or `error 22`.
fn service_label(message: &DiagramMessage) -> String {
    let body = Fields::of(&message.body).unwrap_or_default();
    let kind = message.kind.as_deref().unwrap_or_default();
    let names: &[&str] = match kind {
        "read_ok" => &["value"],
        "ts_ok" => &["ts"],
        "error" => &["code"],
        _ => &["key", "value", "from", "to"],
    };
    let fields = names.iter().filter_map(|name| body.get(name)).map(RawValue::to_string);
    let kind = Some(kind.to_owned()).filter(|kind| !["read_ok", "ts_ok"].contains(&kind.as_str()));
    let words: Vec<String> = kind.into_iter().chain(fields).collect();
    cut(words.join(" "), LABEL)
}

/// A message's tooltip: its outcome and its body.
pub fn title(message: &DiagramMessage, info: &RunInfo) -> String {
    let fate = match message.fate {
        Fate::Delivered { at: time } => format!("delivered at {time}"),
        Fate::Dropped { at: time, partition: number } => {
            let sides = info.partitions.iter().find(|partition| partition.number == number);
            let sides = sides.map_or("", |partition| &partition.sides);
            format!("dropped at {time} by the partition {sides}")
        }
        Fate::Lost { at: time } => format!("lost by the network, noticed at {time}"),
        Fate::Missed { at: time } => format!("its receiver was down at {time}"),
        Fate::UnderWay => "still in flight when the run ended".to_owned(),
    };
    let again = if message.duplicate { ", the second copy" } else { "" };
    format!(
        "{} to {}, message {}{again}: sent at {}, {fate}: {}",
        info.nodes.of_endpoint(message.src),
        info.nodes.of_endpoint(message.dest),
        message.id,
        message.sent,
        excerpt(message.body.get()),
    )
}
