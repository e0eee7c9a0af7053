//! Compares two totals for each node: how much clients added at the node, and how much the node forwarded to a service
//! or to another node.

use super::adds::{self, Add};
use super::clue::Clue;
use crate::workload::counter::check::{in_words, off_by};

/// The total that a node forwarded, and the clues that could explain a mismatch.
pub struct Account<'a> {
    pub node: &'a str,
    pub adds: &'a [Add],
    /// The total that the node forwarded, or `None` if the messages don't show it.
    pub added: Option<i64>,
    /// A clue for each update that the node overwrote.
    pub losses: Vec<Clue>,
    /// Other sets of clues that could explain a mismatch, the most likely first.
    pub reasons: Vec<Vec<Clue>>,
}

/// Explains why nodes forwarded wrong totals. `to` is the name of the service or node that received the totals.
///
/// For example, if a node forwarded 5 too little, this function looks for clues that account for exactly 5. If it finds
/// none, it reports only the mismatch.
pub fn balance(to: &str, accounts: Vec<Account>) -> Vec<Clue> {
    let shortfall = |clues: &[Clue]| clues.iter().map(Clue::lacking).sum::<i128>();
    let mut differences = vec![];
    for Account { adds, added, losses, .. } in &accounts {
        let due = adds::due(adds);
        let off = added.map(|added| (added, off_by(added, &due)));
        let other = off.map_or(0, |(_, off)| off + shortfall(losses));
        differences.push((off, other, due));
    }
    // A mismatch isn't always a bug. If n0 forwards too much and n1 too little, n0 may be relaying n1's adds. We also
    // can't rule out relaying if a node's total is unknown. In both cases, report only the overwritten updates.
    let is_any = |holds: fn(i128) -> bool| differences.iter().any(|(_, other, _)| holds(*other));
    let is_clear = differences.iter().all(|(off, ..)| off.is_some())
        && !(is_any(|other| other > 0) && is_any(|other| other < 0));
    let clues = accounts.into_iter().zip(differences).flat_map(|(account, (off, _, due))| {
        let Account { node, losses, reasons, .. } = account;
        let Some((added, off)) = off.filter(|_| is_clear) else { return losses };
        if off == 0 {
            return vec![];
        }
        let both = reasons.iter().map(|reason| [&losses[..], reason].concat());
        let mut all = [losses.clone()].into_iter().chain(reasons.clone()).chain(both);
        all.find(|clues| shortfall(clues) == -off).unwrap_or_else(|| {
            let (node, to, asked) = (node.to_owned(), to.to_owned(), in_words(&due));
            let off = i64::try_from(off).unwrap_or_default();
            vec![Clue::Miscounted { node, to, asked, added, off }]
        })
    });
    clues.collect()
}
