//! Compares what nodes added somewhere with what clients had them add.

use super::adds::{self, Add};
use super::clue::Clue;
use crate::workload::counter::check::{in_words, off_by};

/// What a node added somewhere, and what may explain why that is not what it should have added.
pub struct Account<'a> {
    /// The node.
    pub node: &'a str,
    /// What it was asked for.
    pub adds: &'a [Add],
    /// What it added in all; none if the messages do not tell.
    pub added: Option<i64>,
    /// What it wiped out.
    pub losses: Vec<Clue>,
    /// What else may be the reason, the likeliest first.
    pub reasons: Vec<Vec<Clue>>,
}

/// Why those nodes did not add `to` a service, or to a node, what they should have. What happened is given as the
/// reason only if it comes to exactly the difference.
pub fn balance(to: &str, accounts: Vec<Account>) -> Vec<Clue> {
    let lacking = |clues: &[Clue]| clues.iter().map(Clue::lacking).sum::<i128>();
    let mut differences = vec![];
    for Account { adds, added, losses, .. } in &accounts {
        let due = adds::due(adds);
        let off = added.map(|added| (added, off_by(added, &due)));
        let other = off.map_or(0, |(_, off)| off + lacking(losses));
        differences.push((off, other, due));
    }
    // Where one node adds too much and another too little, nodes may add for each other.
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
        all.find(|clues| lacking(clues) == -off).unwrap_or_else(|| {
            let (node, to, asked) = (node.to_owned(), to.to_owned(), in_words(&due));
            let off = i64::try_from(off).unwrap_or_default();
            vec![Clue::Miscounted { node, to, asked, added, off }]
        })
    });
    clues.collect()
}
