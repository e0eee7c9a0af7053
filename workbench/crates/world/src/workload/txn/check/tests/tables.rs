//! Small histories, each with the verdict that Maelstrom's own checker gave it.

use super::written::history;
use crate::workload::txn::check::analysis::analyse;
use crate::workload::txn::check::judgement::{judge, order};
use crate::workload::txn::model::Model;
use crate::workload::txn::objects::Objects;

/// Checks strict serializability. Returns the anomalies, and the weakest models that they rule out.
fn found(objects: Objects, text: &str) -> (String, String) {
    let models = [Model::StrictSerializable];
    let analysis = analyse(&history(text), objects, order(&models));
    if analysis.contradiction.is_some() {
        return ("unknown".into(), String::new());
    }
    let judgement = judge(&analysis, objects, &models, false);
    let mut anomalies: Vec<&str> =
        judgement.reported.iter().map(|anomaly| anomaly.name()).collect();
    anomalies.sort_unstable();
    let models: Vec<String> = judgement.ruled_out.iter().map(|model| model.name()).collect();
    (anomalies.join(", "), models.join(", "))
}

#[test]
fn verdicts_on_registers_match_elle() {
    for (text, anomalies, not) in [
        ("w x 1 ; r x -", "G-single-item-realtime", "strong-snapshot-isolation"),
        ("w x 1 ; w x 2 ; r x 1", "", ""),
        ("w x 1 ; r x 1, w x 2 ; r x 1", "G-single-item-realtime", "strong-snapshot-isolation"),
        ("w x 1 (info) ; r x 1 ; r x -", "", ""),
        ("w x 1 (fail) ; r x 1", "G1a", "read-committed"),
        ("w x 1, w x 2 ; r x 1", "G1b", "read-committed"),
        ("w x 1, r x -", "internal", "read-atomic"),
        ("r x -, w x 2 | r x -, w x 3", "G2-item, lost-update", "cursor-stability, update-atomic"),
        ("r x -, w y 1 | r y -, w x 1", "G2-item", "repeatable-read"),
        ("w x 1, w y 1 | r x 1, r y -", "G-single-item", "consistent-view, repeatable-read"),
        (
            "w x 1 | w y 1 | r x 1, r y - | r x -, r y 1",
            "G-nonadjacent-item",
            "repeatable-read, snapshot-isolation",
        ),
        ("w x 1, r y 1 | w y 1, r x 1", "G1c", "read-committed"),
        ("w x 1, r y 1, w y 2 | w y 1, r x 1, w x 2", "G1c, PL-1-cycle-exists", "read-uncommitted"),
        ("r x 2, w x 1 | r x 1, w x 2", "G1c, cyclic-versions", "read-uncommitted"),
        ("r x 1, w x 1", "", ""),
        ("r x 1, w x 1 ; r x 1", "G-single-item, G1c", "read-committed"),
    ] {
        let expected = (anomalies.to_owned(), not.to_owned());
        assert_eq!(found(Objects::Registers, text), expected, "{text}");
    }
}

#[test]
fn verdicts_on_lists_match_elle() {
    for (text, anomalies, not) in [
        ("a x 1 ; a x 2 ; r x [1]", "G-single-item-realtime", "strong-snapshot-isolation"),
        (
            "a x 1 ; a x 2 ; a x 3 ; r x [1 3]",
            "G-single-item-realtime, G0-realtime",
            "strong-read-uncommitted",
        ),
        ("a x 1 (info) ; r x [1] ; r x -", "G-single-item-realtime", "strong-snapshot-isolation"),
        ("a x 1 | a x 2 | r x [1 2] | r x [2 1]", "incompatible-order", "read-committed"),
        ("a x 1 ; r x [1 1]", "duplicate-elements", "read-uncommitted"),
        ("a x 1 (fail) ; a x 2 ; r x [1 2]", "G1a, dirty-update", "read-committed"),
        ("a x 1, a x 2 ; r x [1]", "G-single-item, G1b", "read-committed"),
        ("a x 1, a y 2 | a x 2, a y 1 | r x [1 2], r y [1 2]", "G0", "read-uncommitted"),
        ("a x 1 ; r x [1 9]", "unknown", ""),
    ] {
        let expected = (anomalies.to_owned(), not.to_owned());
        assert_eq!(found(Objects::Lists, text), expected, "{text}");
    }
}

/// The cycle in x discards the version order of y, so the last read no longer counts as stale.
#[test]
fn a_version_cycle_makes_the_order_of_all_keys_unknown() {
    let stale = "w y 1 ; r y 1, w y 2 ; r y 1";
    assert_eq!(found(Objects::Registers, stale).0, "G-single-item-realtime");
    let with_cycle = format!("r x 2, w x 1 | r x 1, w x 2 ; {stale}");
    let expected = ("G1c, cyclic-versions".to_owned(), "read-uncommitted".to_owned());
    assert_eq!(found(Objects::Registers, &with_cycle), expected);
}

#[test]
fn the_longest_list_shows_the_order_of_elements() {
    let appended = "a x 1, a y 1 ; a x 2, a y 3 | a x 3, a y 2 | r x [1], r y [1]";
    let read = format!("{appended} ; r x [1 2 3], r y [1 2 3]");
    assert_eq!(found(Objects::Lists, &read), ("G0".to_owned(), "read-uncommitted".to_owned()));
}
