//! A custom workload with a model, a prepared request and a final phase.

use serde::{Deserialize, Serialize};
use workbench::custom::{History, Random, Violation, Workload};

pub const NAME: &str = "tickets";

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Take,
    Show { ticket: u64 },
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TakeOk { ticket: u64 },
    ShowOk { is_issued: bool },
}

/// Tickets increase, and a ticket that a client has taken is known to be issued.
pub struct Tickets;

impl Workload for Tickets {
    const NAME: &str = NAME;
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, random: &mut Random) -> Request {
        if random.chance(0.7) { Request::Take } else { Request::Show { ticket: 0 } }
    }

    fn prepare(request: &mut Request, earlier: &[Response]) {
        if let (Request::Show { ticket }, Some(Response::TakeOk { ticket: own })) =
            (request, earlier.last())
        {
            *ticket = *own;
        }
    }

    fn final_request(last: Option<&Response>) -> Option<Request> {
        last.is_none().then_some(Request::Take)
    }

    fn check(history: &History<Self>) -> Result<(), Violation> {
        history.check_model(0, |last, request, response| match (request, response) {
            (_, Some(&Response::TakeOk { ticket })) => std::mem::replace(last, ticket) < ticket,
            (Request::Show { ticket }, Some(Response::ShowOk { is_issued })) => {
                *is_issued || ticket > last
            }
            _ => true,
        })
    }
}
