//! The histories of the benchmark. Each is the list of operations on one register.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::path::Path;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::linearizability::{Call, CallKind};

/// The value of a register that has never been written.
pub const EMPTY: usize = 0;

/// One write, then `count` concurrent writes, and then a read of the first value.
pub fn concurrent_writes(count: usize) -> Vec<Call> {
    let write = |value| Call::new(value, Some(count + value), CallKind::Write(value));
    let mut calls = vec![Call::new(0, Some(1), CallKind::Write(1))];
    calls.extend((2..count + 2).map(write));
    calls.push(Call::new(3 * count, Some(4 * count), CallKind::Read(1)));
    calls
}

/// Valid histories of `keys` registers, on each of which ten clients read, write and compare-and-set five values.
pub fn keyed(keys: usize, operations: usize) -> Vec<Vec<Call>> {
    let mut rng = StdRng::seed_from_u64(1);
    (0..keys).map(|_| valid_history(operations, &mut rng)).collect()
}

/// Clients take turns at random to invoke an operation, have it executed, or receive its response.
fn valid_history(operations: usize, rng: &mut StdRng) -> Vec<Call> {
    let (mut calls, mut held, mut time) = (vec![], EMPTY, 0);
    let mut clients: [Option<(usize, bool)>; 10] = Default::default();
    while calls.len() < operations || clients.iter().any(Option::is_some) {
        time += 1;
        let client = &mut clients[rng.random_range(0..10)];
        *client = match *client {
            None if calls.len() == operations => None,
            None => {
                let [from, to] = [(); 2].map(|()| rng.random_range(1..=5));
                let kinds =
                    [CallKind::Read(EMPTY), CallKind::Write(to), CallKind::Cas { from, to }];
                calls.push(Call::without_effect(time, kinds[rng.random_range(0..3)]));
                Some((calls.len() - 1, false))
            }
            Some((index, false)) => match &mut calls[index].kind {
                CallKind::Cas { from, .. } if *from != held => None,
                CallKind::Read(value) => {
                    *value = held;
                    Some((index, true))
                }
                kind => {
                    held = kind.writes().unwrap_or(held);
                    Some((index, true))
                }
            },
            Some((index, true)) => {
                calls[index] = Call::new(calls[index].start, Some(time), calls[index].kind);
                None
            }
        };
    }
    calls
}

/// Reads every `.log` file in `folder`.
pub fn etcd_logs(folder: &Path) -> Result<Vec<Vec<Call>>, Box<dyn Error>> {
    let mut histories = vec![];
    for entry in fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))? {
        let path = entry?.path();
        if path.extension() == Some("log".as_ref()) {
            let history = etcd_log(&fs::read_to_string(&path)?);
            histories.push(history.ok_or_else(|| format!("{} is no etcd log", path.display()))?);
        }
    }
    Ok(histories)
}

/// Parses lines such as `INFO jepsen.util - 3 :ok :cas [1 2]`.
fn etcd_log(text: &str) -> Option<Vec<Call>> {
    let (mut calls, mut running) = (vec![], BTreeMap::new());
    for (time, line) in text.lines().enumerate() {
        let words: Vec<&str> = line.split_once(" - ")?.1.split_whitespace().collect();
        let value = |column: usize| match words.get(column)?.trim_matches(['[', ']']) {
            "nil" => Some(EMPTY),
            number => Some(number.parse::<usize>().ok()? + 1),
        };
        let kind = || match *words.get(2)? {
            ":read" => Some(CallKind::Read(value(3)?)),
            ":write" => Some(CallKind::Write(value(3)?)),
            _ => Some(CallKind::Cas { from: value(3)?, to: value(4)? }),
        };
        let (process, type_) = (*words.first()?, *words.get(1)?);
        if type_ == ":invoke" {
            running.insert(process, calls.len());
            calls.push(Call::new(time, None, kind()?));
            continue;
        }
        let call = &mut calls[running.remove(process)?];
        match type_ {
            ":ok" => *call = Call::new(call.start, Some(time), kind()?),
            ":fail" => *call = Call::without_effect(call.start, call.kind),
            _ => {}
        }
    }
    Some(calls)
}
