//! Records the operations that the search applies, so that it can report the orders that got furthest.

use super::call::Call;

/// A tree of applied operations. Orders that start alike share their entries.
#[derive(Default)]
pub struct OrderTree(Vec<TreeEntry>);

/// The last entry of an order in a [`OrderTree`]. The default is the empty order.
#[derive(Clone, Copy, Default)]
pub struct Tip(usize);

struct TreeEntry {
    previous: Tip,
    call: usize,
    is_backdated: bool,
}

impl OrderTree {
    /// Adds `call` to the end of an order or, if it is backdated, just before the order's last write.
    pub fn extend(&mut self, tip: &mut Tip, call: usize, is_backdated: bool) {
        self.0.push(TreeEntry { previous: *tip, call, is_backdated });
        *tip = Tip(self.0.len());
    }

    /// The operations of an order, from first to last.
    pub fn order(&self, tip: Tip, calls: &[Call]) -> Vec<usize> {
        let entry = |Tip(count): Tip| Some(&self.0[count.checked_sub(1)?]);
        let entries: Vec<&TreeEntry> =
            std::iter::successors(entry(tip), |later| entry(later.previous)).collect();
        let (mut order, mut since_last_write) = (vec![], vec![]);
        for &TreeEntry { call, is_backdated, .. } in entries.into_iter().rev() {
            if is_backdated {
                order.push(call);
                continue;
            }
            if calls[call].kind.is_write() {
                order.append(&mut since_last_write);
            }
            since_last_write.push(call);
        }
        order.append(&mut since_last_write);
        order
    }
}
