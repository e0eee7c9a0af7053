//! Draws each node's last read as a bar. The solid part was returned, and the shaded part was missing. The blank rest
//! has been acknowledged since, so the read says nothing about it.
//!
//! ```text
//!   n0 ████████████████████████████████████     up to date at 11.2 s
//!   n1 ██████████████████████████░░░░░░░░░░░░░░  17 behind at 12.1 s
//! ```

use std::cmp::Reverse;

use world::text::counted;

use super::reads::{Read, Reads};

/// These sizes fit a terminal of 80 columns and 24 rows. A cluster with more nodes than rows gets narrow bars.
const MAX_ROWS: usize = 10;
const COLUMNS: usize = 3;
const WIDE_BAR: u64 = 40;
const NARROW_BAR: u64 = 8;

pub(super) fn panel(heading: &str, reads: &Reads) -> String {
    let count = reads.nodes.count();
    let is_wide = count <= MAX_ROWS;
    let name_width = reads.nodes.iter().map(|name| name.chars().count()).max().unwrap_or(0);
    let shown = furthest_behind(reads, MAX_ROWS * COLUMNS);
    let mut lines = vec![String::new(), heading.to_owned()];
    for row in shown.chunks(if is_wide { 1 } else { COLUMNS }) {
        let cells = row.iter().map(|&node| {
            format!(
                "  {:>name_width$} {}",
                &reads.nodes[node],
                cell(reads.last[node], reads.total, is_wide)
            )
        });
        lines.push(cells.collect::<Vec<_>>().concat().trim_end().to_owned());
    }
    if shown.len() < count {
        lines.push(format!("  and {}", counted(count - shown.len(), "more node")));
    }
    lines.join("\n")
}

/// The `limit` nodes whose reads missed the most, in the cluster's order.
fn furthest_behind(reads: &Reads, limit: usize) -> Vec<usize> {
    let mut nodes: Vec<usize> = (0..reads.nodes.count()).collect();
    nodes.sort_by_key(|node| (Reverse(reads.last[*node].map(|read| read.missing)), *node));
    nodes.truncate(limit);
    nodes.sort();
    nodes
}

fn cell(read: Option<Read>, total: u64, is_wide: bool) -> String {
    let width = if is_wide { WIDE_BAR } else { NARROW_BAR };
    let bar = read.map(|read| bar(read, total, width)).unwrap_or_default();
    let state = match read {
        None => "no read".to_owned(),
        Some(Read { missing: 0, .. }) => "up to date".to_owned(),
        Some(Read { missing, .. }) => format!("{missing} behind"),
    };
    let label = match read {
        Some(read) if is_wide => format!("{state:>10} at {:.1} s", read.time.seconds()),
        _ => format!("{state:10}"),
    };
    format!("{bar:0$} {label}", width as usize)
}

/// A bar grows by one character per value until it fills `width`. Rounding up keeps a single missing value visible.
fn bar(read: Read, total: u64, width: u64) -> String {
    let length = |amount: u64| (amount * width).div_ceil(total.max(width)) as usize;
    // A counter's read can be negative, and so miss more than was expected.
    let shaded = length(read.missing.min(read.expected));
    "█".repeat(length(read.expected) - shaded) + &"░".repeat(shaded)
}
