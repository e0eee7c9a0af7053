//! The analysis for imported histories, whose verdict doesn't have to match Maelstrom's.

use super::analysis::{Analysis, Dependencies, analyse_with};
use super::anomaly::Anomaly;
use super::evidence::Rules;
use super::judgement::order;
use super::{inferred, reads};
use crate::record::history::History;
use crate::workload::txn::model::Model;
use crate::workload::txn::objects::Objects;

/// Finds the anomalies that are relevant to `models`, including those that Maelstrom would miss.
pub fn analyse_strictly(history: &History, objects: Objects, models: &[Model]) -> Analysis {
    let (mut analysis, mut versions) = analyse_with(Rules::Strict, history, objects, order(models));
    let Analysis { transactions, anomalies, contradiction } = &mut analysis;
    let unwritten = reads::unwritten(transactions);
    if !unwritten.is_empty() {
        anomalies.insert(Anomaly::UnwrittenValue, unwritten);
    }
    // If no anomaly has settled the verdict, look again with more of the version order. That order follows only from
    // models that also order a read before later writes.
    let is_forbidden =
        |anomaly: &Anomaly| models.iter().any(|model| anomaly.is_forbidden_by(*model));
    let mut ordering = models.to_vec();
    ordering.retain(|model| model.implies(Model::StrongSessionSnapshotIsolation));
    if objects == Objects::Registers
        && contradiction.is_none()
        && !anomalies.keys().any(is_forbidden)
        && let order @ Some(assumed) = order(&ordering)
    {
        inferred::add_overwriters(transactions, &mut versions, assumed);
        Dependencies { transactions, versions: &versions, objects, order, assumed: order }
            .check(anomalies);
    }
    analysis
}
