//! Checks the explanations of keys that are not linearizable.

use serde_json::{Value as Json, json};

use super::Explained;
use super::journal::{Answer, Facts, Operation};

/// An operation on the key, which a linearization may include.
#[derive(Clone)]
struct Candidate {
    action: Json,
    /// The index of its invocation.
    started: usize,
    /// The index of its completion, if it must have taken effect by then.
    ended: Option<usize>,
}

/// The false statements about a contradiction.
pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    let key = &explained.facts["key"];
    let list = |name: &str| explained.facts[name].as_array().unwrap().clone();
    let answers = list("answers");
    let mut wrong = vec![];
    for (name, is_ok) in [("answers", true), ("in-doubt", false), ("refused", false)] {
        let unmatched = list(name).into_iter().filter(|told| {
            !facts.operations.iter().any(|operation| describes(operation, key, told, is_ok))
        });
        wrong.extend(unmatched.map(|told| format!("{name}: {told}")));
    }
    let answer = |operation: &&Operation| {
        answers.iter().find(|answer| describes(operation, key, answer, true))
    };
    let known: Vec<&Operation> =
        facts.operations.iter().filter(|operation| answer(operation).is_some()).collect();
    // Any other operation may take effect once, at any time after its invocation, or never.
    let last = known.iter().filter_map(|known| known.over).max();
    let of_key = facts.operations.iter().filter(|other| {
        other.argument.as_ref().is_some_and(|argument| argument[0] == *key)
            && Some(other.invocation_index) <= last
    });
    let is_rejected = |operation: &Operation| {
        let failure = operation.failure.as_ref().map_or("", |(_, words)| words);
        [
            "error 11", "error 14", "error 20", "error 21", "error 22", "error 10", "error 12",
            "error 1:",
        ]
        .iter()
        .any(|code| failure.starts_with(code))
    };
    let others = of_key.filter(|other| other.f != "read" && !is_rejected(other));
    let others = others.filter(|other| answer(other).is_none());
    let others: Vec<Candidate> = others
        .map(|other| {
            let argument = &other.argument.as_ref().unwrap()[1];
            let action = match other.f {
                "write" => json!({ "write": argument }),
                _ => json!({"cas": {"from": argument[0], "to": argument[1]}}),
            };
            Candidate { action, started: other.invocation_index, ended: None }
        })
        .collect();
    let known = known.iter().map(|known| Candidate {
        action: answer(known).unwrap()["action"].clone(),
        started: known.invocation_index,
        ended: known.over,
    });
    if is_explained(&mut known.collect(), &mut others.clone(), &Json::Null, 0) {
        wrong.push(format!("an order explains {}", Json::from(answers)));
    }
    wrong
}

/// The false statements about an error that is said to contradict an earlier operation.
pub fn untrue_of_errors(facts: &Facts, explained: &Explained) -> Vec<String> {
    let [key, proof, failed] = ["key", "proof", "failed"].map(|name| &explained.facts[name]);
    let has_proof = facts.operations.iter().any(|operation| describes(operation, key, proof, true));
    let is_earlier = proof["ended"].as_i64() <= failed["asked"].as_i64();
    if has_proof && is_earlier { vec![] } else { vec![format!("proof: {proof}")] }
}

fn describes(operation: &Operation, key: &Json, told: &Json, is_ok: bool) -> bool {
    let Some(argument) = &operation.argument else { return false };
    let action = match operation.f {
        "write" => json!({ "write": argument[1] }),
        "cas" => json!({"cas": {"from": argument[1][0], "to": argument[1][1]}}),
        _ => match &operation.answer {
            Some((_, Answer::One(Some(answer)))) if answer.get(1).is_some() => {
                json!({ "read": answer[1] })
            }
            _ => json!("read-nothing"),
        },
    };
    let ended = match (&operation.answer, &operation.failure) {
        (Some((at, _)), _) => Some(at.nanos()),
        (_, Some((at, _))) => Some(at.nanos()),
        _ => None,
    };
    argument[0] == *key
        && operation.node == told["node"]
        && operation.started.nanos() == told["asked"]
        && told["ended"].as_i64() == ended
        && operation.answer.is_some() == is_ok
        && action == told["action"]
}

/// Whether the operations in `left` have a linearization, if the register holds `held` at `now`.
/// Each of the `others` may take effect at most once.
fn is_explained(
    left: &mut Vec<Candidate>,
    others: &mut Vec<Candidate>,
    held: &Json,
    now: usize,
) -> bool {
    if left.is_empty() {
        return true;
    }
    for position in 0..left.len() {
        let next = left.remove(position);
        let is_it = follows(&next, left, others, held, now.max(next.started), 4);
        left.insert(position, next);
        if is_it {
            return true;
        }
    }
    false
}

/// Whether `next`, after at most `steps` of the `others`, can start a linearization of `left`.
fn follows(
    next: &Candidate,
    left: &mut Vec<Candidate>,
    others: &mut Vec<Candidate>,
    held: &Json,
    now: usize,
    steps: usize,
) -> bool {
    let is_late = |tried: &Candidate| tried.ended.is_some_and(|ended| ended < now);
    if is_late(next) || left.iter().any(is_late) {
        return false;
    }
    if let Some(after) = apply(&next.action, held)
        && is_explained(left, others, &after, now)
    {
        return true;
    }
    let mut tried: Vec<Json> = vec![];
    for position in 0..others.len() {
        // Of several identical actions, only the first needs to be tried.
        if steps == 0 || tried.contains(&others[position].action) {
            continue;
        }
        let other = others.remove(position);
        let is_it = apply(&other.action, held).is_some_and(|after| {
            follows(next, left, others, &after, now.max(other.started), steps - 1)
        });
        tried.push(other.action.clone());
        others.insert(position, other);
        if is_it {
            return true;
        }
    }
    false
}

/// The register's value after `action`, or `None` if the action is impossible on `held`.
fn apply(action: &Json, held: &Json) -> Option<Json> {
    if action == "read-nothing" {
        return held.is_null().then_some(Json::Null);
    }
    if let Some(read) = action.get("read") {
        return (read == held).then(|| held.clone());
    }
    match action.get("cas") {
        Some(cas) => (cas["from"] == *held).then(|| cas["to"].clone()),
        None => Some(action["write"].clone()),
    }
}
