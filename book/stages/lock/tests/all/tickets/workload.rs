//! The workload `tickets`: the numbers start at 1, and have no gaps or repeats.

use serde::{Deserialize, Serialize};
use workbench::custom::{History, Random, Violation, Workload};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Take,
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TakeOk { number: u64 },
}

pub struct Tickets;

impl Workload for Tickets {
    const NAME: &str = "tickets";
    const MAY_KEEP_REFUSING: bool = false;
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Take
    }

    fn check(history: &History<Self>) -> Result<(), Violation> {
        history.check_model(0, |latest, _request, response| {
            *latest += 1;
            match response {
                Some(Response::TakeOk { number }) => number == latest,
                None => true,
            }
        })
    }
}
