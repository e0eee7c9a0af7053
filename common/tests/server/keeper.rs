//! A test server that keeps a number or a log on its disk.

use common::{Handler, Node, Result};
use serde_json::{Value, json};

/// Calls the method of its disk that a request's type names, and replies with what the disk then holds.
pub struct Keeper(Node);

impl Handler for Keeper {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Keeper(node)
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let (disk, value) = (self.0.disk(), &request["value"]);
        match request["type"].as_str() {
            Some("save") => disk.save(value)?,
            Some("save_or_exit") => disk.save_or_exit(value),
            Some("write") => disk.save_without_sync(value)?,
            Some("replace") => disk.replace(value.as_str().unwrap_or_default().as_bytes())?,
            Some("append") => disk.append(value.as_str().unwrap_or_default().as_bytes())?,
            Some("sync") => disk.sync()?,
            Some("truncate") => disk.truncate(value.as_u64().unwrap_or_default() as usize)?,
            _ => {}
        }
        if request["as_log"] == true {
            return Ok(json!({"type": "ok", "value": String::from_utf8_lossy(&disk.read()?)}));
        }
        Ok(json!({"type": "ok", "value": disk.load::<u64>()?}))
    }
}
