//! A run's statistics: a few headline figures, and tables with the rest.

use std::collections::BTreeMap;

use world::checker::{Exception, NetResults, quantile};
use world::json::value::JsonValue;
use world::record::invalid_output::InvalidOutputOf;
use world::record::journal::TrafficByKind;
use world::record::outages::grouped;
use world::text::{counted, truncate};
use world::time::Time;
use world::workload::set::SetFullResults;
use world::workload::{Results, Tile};

use crate::output::run_info::RunInfo;
use crate::report::operations::ShownOperation;
use crate::report::traffic::Traffic;

/// A table. The first cell of a row is its heading.
#[derive(Debug, PartialEq, Eq)]
pub struct Table {
    pub caption: &'static str,
    pub head: Vec<&'static str>,
    /// The rows, each with one cell per column heading.
    pub rows: Vec<Vec<String>>,
    /// A note that says what is omitted, or how to read the table. May be empty.
    pub note: String,
    /// Whether all cells except the row headings are numbers.
    pub is_numeric: bool,
}

/// The maximum number of rows in the tables of partitions, outages and protocol violations.
const MAX_LISTED: usize = 100;

const MAX_LINE_CHARS: usize = 300;

pub fn tiles(
    results: Option<&Results>,
    operations: &[ShownOperation],
    traffic: &Traffic,
) -> Vec<Tile> {
    let invoked: Vec<&ShownOperation> = operations.iter().filter(|o| !o.is_nemesis()).collect();
    let ok = invoked.iter().filter(|o| o.outcome == Some("ok")).count();
    let crashes = invoked.iter().filter(|o| o.is_planned_crash()).count();
    let mut words = format!("{ok} ok, {} not", invoked.len() - ok - crashes);
    if crashes > 0 {
        words += &format!(", {crashes} crashed on purpose");
    }
    let mut tiles = vec![Tile { label: "Operations", number: invoked.len().to_string(), words }];
    let sent = traffic.sent.total + traffic.set_up;
    let per_op = |counts| results?.net.messages_per_operation(counts);
    let words =
        |rate: Option<f64>| rate.map_or_else(String::new, |rate| format!("{rate:.2} per op"));
    let words_of_all = words(results.and_then(|results| per_op(&results.net.traffic.all)));
    tiles.push(Tile { label: "Messages", number: sent.to_string(), words: words_of_all });
    if let Some(results) = results {
        let servers = &results.net.traffic.servers;
        if servers.messages > 0 {
            let (number, words) = (servers.messages.to_string(), words(per_op(servers)));
            tiles.push(Tile { label: "Between servers", number, words });
        }
        tiles.extend(results.workload.tiles());
    }
    tiles
}

/// The statistics that aren't headline figures, as tables. Empty tables are omitted.
pub fn tables(
    info: &RunInfo,
    results: Option<&Results>,
    operations: &[ShownOperation],
    traffic: &Traffic,
) -> Vec<Table> {
    let mut tables = vec![by_name(operations)];
    if let Some(results) = results {
        tables.push(messages(&results.net, traffic));
        tables.extend(results.workload.values().map(|values| stable_latencies(&values.set_full)));
    }
    tables.push(partitions(info, traffic));
    tables.push(outages(info));
    tables.extend(results.map(violations));
    tables.retain(|table| !table.rows.is_empty());
    tables
}

/// A table with a row for each operation name, such as `read`. It shows the outcomes and the latencies.
///
/// Serving probes have separate rows, because the workload's own counts omit them.
fn by_name(operations: &[ShownOperation]) -> Table {
    let mut groups: BTreeMap<String, Vec<&ShownOperation>> = BTreeMap::new();
    for operation in operations.iter().filter(|operation| !operation.is_nemesis()) {
        let purpose = if operation.is_serving_probe { " (probe)" } else { "" };
        groups.entry(format!("{}{purpose}", operation.f)).or_default().push(operation);
    }
    let rows = groups.into_iter().map(|(f, group)| {
        let latencies = group.iter().filter_map(|operation| operation.latency());
        let mut millis: Vec<_> = latencies.map(|latency| latency.as_secs_f64() * 1000.0).collect();
        millis.sort_by(f64::total_cmp);
        let outcome = |name| group.iter().filter(|o| o.outcome == Some(name)).count().to_string();
        let latency =
            |point| quantile(&millis, point).map_or("–".to_owned(), |ms| format!("{ms:.2}"));
        let mut row = vec![f, group.len().to_string()];
        row.extend(["ok", "fail", "info"].map(outcome));
        row.extend([0.5, 0.95, 0.99, 1.0].map(latency));
        row
    });
    Table {
        caption: "Operations, and how long clients waited (ms)",
        head: vec!["operation", "all", "ok", "fail", "info", "0.5", "0.95", "0.99", "longest"],
        rows: rows.collect(),
        note: "0.5 is the median: half of the replies arrived within that time.".to_owned(),
        is_numeric: true,
    }
}

fn messages(net: &NetResults, traffic: &Traffic) -> Table {
    let TrafficByKind { all, clients, servers } = &net.traffic;
    let kinds = [("all", all), ("with clients", clients), ("between servers", servers)];
    let has_duplicates = traffic.duplicates[0] > 0;
    let rows = kinds.into_iter().enumerate().map(|(group, (words, counts))| {
        // Like Maelstrom, omit the `per op` figure for client messages.
        let rate = net.messages_per_operation(counts).filter(|_| words != "with clients");
        let mut row = vec![words.to_owned(), counts.sent.to_string()];
        row.extend(has_duplicates.then(|| traffic.duplicates[group].to_string()));
        row.extend([counts.received, traffic.undelivered[group]].map(|count| count.to_string()));
        row.push(rate.map_or("–".to_owned(), |rate| format!("{rate:.2}")));
        row
    });

    let mut head = vec!["", "sent"];
    head.extend(has_duplicates.then_some("duplicates"));
    head.extend(["delivered", "not delivered", "per op"]);
    let mut notes = vec![];
    if has_duplicates {
        notes.push(
            "The network added the duplicates. Each counts as delivered or not, but not as sent."
                .to_owned(),
        );
    }
    if traffic.set_up > 0 {
        notes.push(format!(
            "The set-up, before time 0, took {}.",
            counted(traffic.set_up, "message")
        ));
    }
    Table {
        caption: "Messages",
        head,
        rows: rows.collect(),
        note: notes.join(" "),
        is_numeric: true,
    }
}

fn stable_latencies(results: &SetFullResults) -> Table {
    let kinds = [
        (results.stable_latencies, "stable after"),
        (results.lost_latencies, "last seen after, if lost"),
    ];
    let rows = kinds.into_iter().filter_map(|(latencies, words)| {
        let cells = latencies?.map(|latency| latency.to_string());
        Some([vec![words.to_owned()], cells.to_vec()].concat())
    });
    Table {
        caption: "Values (ms)",
        head: vec!["", "shortest", "0.5", "0.95", "0.99", "longest"],
        rows: rows.collect(),
        note: "Measured from when a value was first known to the start of the last read that missed it.".to_owned(),
        is_numeric: true,
    }
}

fn outages(info: &RunInfo) -> Table {
    let rows = grouped(&info.outages).take(MAX_LISTED).map(|(outage, nodes)| {
        let until = outage.until.map_or("the end".to_owned(), whole);
        vec![whole(outage.from), until, outage.kind.state().to_owned(), nodes]
    });
    Table {
        caption: "Outages",
        head: vec!["from", "until", "state", "nodes"],
        rows: rows.collect(),
        note: more(grouped(&info.outages).count()),
        is_numeric: false,
    }
}

fn partitions(info: &RunInfo, traffic: &Traffic) -> Table {
    let rows = info.partitions.iter().take(MAX_LISTED).map(|partition| {
        let until = partition.until.map_or("the end".to_owned(), whole);
        let dropped = traffic.dropped_by.get(partition.number).copied().unwrap_or(0);
        vec![
            whole(partition.from),
            until,
            partition.shape.clone(),
            partition.sides.clone(),
            dropped.to_string(),
        ]
    });
    Table {
        caption: "Partitions",
        head: vec!["from", "until", "shape", "connectivity", "messages dropped"],
        rows: rows.collect(),
        note: more(info.partitions.len()),
        is_numeric: false,
    }
}

/// Formats a time with a non-breaking space.
fn whole(time: Time) -> String {
    time.to_string().replace(' ', "\u{a0}")
}

/// The protocol violations: malformed or unexpected replies, invalid lines, and unexpected values in reads. Each has a
/// node, a count, the first problem and the first example.
pub(crate) fn protocol_violations(results: &Results) -> Vec<[String; 4]> {
    let text = |text: &str| truncate(text, MAX_LINE_CHARS);
    let mut rows = vec![];
    for Exception { count, message, f, node, body } in &results.exceptions {
        rows.push([text(node), format!("{count} to {f}"), text(message), text(body)]);
    }
    let lines =
        [(&results.invalid_output, "not valid"), (&results.unexpected_replies, "unexpected")];
    for (of_nodes, what) in lines {
        for InvalidOutputOf { node, count, first } in of_nodes {
            let (reason, line) =
                first.first().map_or(("", ""), |first| (&first.reason, &first.line));
            rows.push([text(node), format!("{count} {what}"), text(reason), text(line)]);
        }
    }
    let values = results.workload.values();
    let issued = values.map_or(0, |values| values.set_full.elements.len());
    for (node, odd) in values.map_or(&[][..], |values| &values.odd_reads) {
        let (premature, unknown) = odd.premature_and_unknown(issued);
        let repeated = odd.repeated.iter().map(JsonValue::of).collect();
        for (what, values) in [
            ("returned as another type", &odd.mistyped),
            ("returned before a client sent it", &premature),
            ("returned, but never sent by a client", &unknown),
            ("returned twice in one read", &repeated),
        ] {
            if let Some(first) = values.first() {
                let count = counted(values.len(), "value");
                rows.push([text(node), count, what.into(), text(&first.to_string())]);
            }
        }
    }
    rows
}

fn violations(results: &Results) -> Table {
    let mut rows: Vec<_> = protocol_violations(results).into_iter().map(Vec::from).collect();
    let count = rows.len();
    rows.truncate(MAX_LISTED);
    Table {
        caption: "Protocol violations: invalid output from nodes",
        head: vec!["node", "count", "first problem", "first example"],
        rows,
        note: more(count),
        is_numeric: false,
    }
}

/// A note that says how many of a table's `count` rows are omitted. Empty if all rows are listed.
fn more(count: usize) -> String {
    match count.saturating_sub(MAX_LISTED) {
        0 => String::new(),
        more => format!("And {more} more, in results.json."),
    }
}
