//! Correct and buggy ID generators.

use std::marker::PhantomData;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use tokio::time::Instant;

/// How a server makes its `count`th ID (counting from 1), `seconds` after it started. The ID is
/// JSON text, because a [`Value`] can't hold every number.
pub trait Recipe: Send + Sync + 'static {
    fn id(node: &str, count: u64, seconds: u64) -> String;
}

#[derive(Serialize)]
pub struct Generated {
    r#type: &'static str,
    id: Box<RawValue>,
}

pub struct Server<R> {
    node: Node,
    started: Instant,
    count: Mutex<u64>,
    recipe: PhantomData<R>,
}

impl<R: Recipe> Handler for Server<R> {
    type Request = Value;
    type Response = Generated;

    fn init(node: Node) -> Self {
        Server { node, started: Instant::now(), count: Mutex::default(), recipe: PhantomData }
    }

    async fn handle(&self, _generate: Value) -> Result<Generated> {
        let mut count = self.count.lock();
        *count += 1;
        let id = R::id(self.node.id(), *count, self.started.elapsed().as_secs());
        Ok(Generated { r#type: "generate_ok", id: RawValue::from_string(id).expect("JSON") })
    }
}

/// The correct generator.
pub struct NameAndCount;

impl Recipe for NameAndCount {
    fn id(node: &str, count: u64, _seconds: u64) -> String {
        json!(format!("{node}-{count}")).to_string()
    }
}

pub struct CounterWithoutTheName;

impl Recipe for CounterWithoutTheName {
    fn id(_node: &str, count: u64, _seconds: u64) -> String {
        count.to_string()
    }
}

pub struct NameAndSeconds;

impl Recipe for NameAndSeconds {
    fn id(node: &str, _count: u64, seconds: u64) -> String {
        json!(format!("{node}-{seconds}")).to_string()
    }
}

/// Unique IDs that don't fit in 64 bits. They would collide if they were converted to floats.
pub struct WideNumbers;

impl Recipe for WideNumbers {
    fn id(node: &str, count: u64, _seconds: u64) -> String {
        let number: u64 = node[1..].parse().expect("n0, n1, …");
        let mine = i128::from(1000 * count + number);
        let wide =
            if count.is_multiple_of(2) { (1 << 100) + mine } else { i128::from(i64::MIN) - mine };
        wide.to_string()
    }
}

/// No two of these are equal, though `1`, `1.0` and `"1"` look alike.
pub struct EveryTypeOfId;

impl Recipe for EveryTypeOfId {
    fn id(node: &str, count: u64, _seconds: u64) -> String {
        let number: u64 = node[1..].parse().expect("n0, n1, …");
        let mine = 1000 * count + number;
        let id = match (count % 6, number, count) {
            // Each of these values can be used only once.
            (1, 0, 1) => json!(null),
            (1, 1, 1) => json!(true),
            (1, 2, 1) => json!(false),
            (1, ..) => json!(mine),
            (2, ..) => json!(mine.to_string()),
            (3, ..) => json!(mine as f64),
            (4, ..) => json!([node, count]),
            (5, ..) => json!({ "node": node, "count": count }),
            _ => json!(-(mine as i64)),
        };
        id.to_string()
    }
}

/// Gets its IDs from n0. A node that can't reach n0 either counts alone or keeps retrying.
pub struct Centralised<const COUNTS_ALONE: bool> {
    node: Node,
    count: Mutex<u64>,
}

impl<const COUNTS_ALONE: bool> Handler for Centralised<COUNTS_ALONE> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Centralised { node, count: Mutex::default() }
    }

    async fn handle(&self, generate: Value) -> Result<Value> {
        const FIRST: &str = "n0";
        while self.node.id() != FIRST {
            let answer = self.node.rpc::<Value>(FIRST, &generate, Duration::from_millis(500)).await;
            match answer {
                Ok(generated) => return Ok(json!({"type": "generate_ok", "id": generated["id"]})),
                Err(_) if COUNTS_ALONE => break,
                Err(_) => {}
            }
        }
        let mut count = self.count.lock();
        *count += 1;
        Ok(json!({"type": "generate_ok", "id": *count}))
    }
}
