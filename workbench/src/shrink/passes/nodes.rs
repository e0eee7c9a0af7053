//! The passes that remove nodes.

use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

impl<J: Judge> Search<J> {
    /// Tries one-node clusters, because many bugs need only one node. Each attempt keeps one of the first few nodes,
    /// and only that node's operations.
    pub fn try_single_nodes(&mut self) -> Result<(), Over> {
        const FEW: usize = 5;
        let case = self.best.clone();
        let nodes = 0..case.options.nodes.count().min(FEW);
        self.keep_first_that_fails(nodes.filter_map(|node| case.with_only_node(node)))
    }

    /// Tries to remove each node together with its operations. The other nodes keep their load and their timing.
    pub fn drop_whole_nodes(&mut self) -> Result<(), Over> {
        for node in (0..self.best.options.nodes.count()).rev() {
            if let Some(case) = self.best.without_node_and_its_operations(node) {
                self.keep_if_fails(case)?;
            }
        }
        Ok(())
    }

    /// Tries to remove each node, and gives that node's operations to another node.
    pub fn drop_nodes(&mut self) -> Result<(), Over> {
        for node in (0..self.best.options.nodes.count()).rev() {
            if let Some(case) = self.best.without_node(node) {
                self.keep_if_fails_with_some_seed(case)?;
            }
        }
        Ok(())
    }
}
