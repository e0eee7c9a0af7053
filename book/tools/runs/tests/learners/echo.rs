//! Solutions of echo.

use common::{Handler, Mutex, Node, Result};
use serde_json::{Value as Json, json};

use super::Table;
use super::design::{Twists, pause, twisted};
use Twist::*;

pub fn add(table: &mut Table) {
    let echo = twisted::<Echo, Twist>;
    table.challenge("echo");
    table.right("answers at once", echo(&[]));
    table.right("answers after 300 ms", echo(&[Slow]));
    table.right("logs each request", echo(&[Logs]));
    table.wrong("turns the JSON value into a string again", echo(&[Quotes]));
    table.wrong("replies with the type echo", echo(&[KeepsTheType]));
    table.wrong("keeps the text in a field while it waits", echo(&[Slow, SharesAField]));
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    Slow,
    Logs,
    Quotes,
    KeepsTheType,
    SharesAField,
}

struct Echo {
    node: Node,
    twists: Twists<Twist>,
    last: Mutex<Json>,
}

impl Handler for Echo {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Echo { node, twists: Twists::of_this_node(), last: Mutex::default() }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let mut echo = request["echo"].clone();
        *self.last.lock() = echo.clone();
        if self.twists.has(Logs) {
            self.node.log(&echo);
        }
        if self.twists.has(Slow) {
            pause(300).await;
        }
        if self.twists.has(SharesAField) {
            echo = self.last.lock().clone();
        }
        if self.twists.has(Quotes) {
            echo = echo.to_string().into();
        }
        let kind = if self.twists.has(KeepsTheType) { "echo" } else { "echo_ok" };
        Ok(json!({"type": kind, "echo": echo}))
    }
}
