//! The periods in which a node was absent, as the checks see them.
//!
//! Histories and reports store a destruction as a kill that never ends. A check must not read it that way: the cluster
//! has to wait for a killed node, but must carry on without a destroyed one. So checks use [`Absence`], and decide
//! about each variant.

use crate::record::history::History;
use crate::record::outages::{Outage, outages};
use crate::time::Time;

/// A reason why a node could not take part in a run.
#[derive(Debug, Clone)]
pub enum Absence {
    /// The node was down or paused. The outage ends when the node returns or is destroyed.
    Outage(Outage),
    /// A reconfiguration removed the node, and the workbench then destroyed it.
    Destruction {
        /// The node's name.
        node: String,
        /// When it was destroyed.
        at: Time,
    },
}

impl Absence {
    /// The name of the absent node.
    pub fn node(&self) -> &str {
        match self {
            Absence::Outage(Outage { node, .. }) | Absence::Destruction { node, .. } => node,
        }
    }

    /// When the absence started.
    pub fn start(&self) -> Time {
        match self {
            Absence::Outage(outage) => outage.from,
            Absence::Destruction { at, .. } => *at,
        }
    }

    /// Whether the absent node was unable to answer at some time between `from` and `to`.
    pub fn stops_node(&self, from: Time, to: Time) -> bool {
        match self {
            Absence::Outage(outage) => outage.meets(from, to),
            Absence::Destruction { at, .. } => *at <= to,
        }
    }

    /// Whether the other nodes may have been disturbed at some time between `from` and `to`.
    pub fn disturbs_peers(&self, from: Time, to: Time) -> bool {
        match self {
            Absence::Outage(outage) => outage.meets(from, to),
            Absence::Destruction { at, .. } => (from..=to).contains(at),
        }
    }
}

/// The absences of a run, in the order in which they started.
pub fn absences(history: &History) -> Vec<Absence> {
    let stored = outages(history);
    let destroyed = |node: &str| {
        let mut destructions = stored.iter().filter(|outage| outage.is_destruction());
        destructions.find(|outage| outage.node == node).map(|outage| outage.from)
    };
    let absence = |outage: &Outage| match outage.is_destruction() {
        true => Absence::Destruction { node: outage.node.clone(), at: outage.from },
        false => {
            let until = outage.until.or_else(|| destroyed(&outage.node));
            Absence::Outage(Outage { until, ..outage.clone() })
        }
    };
    stored.iter().map(absence).collect()
}
