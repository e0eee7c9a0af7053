//! The workload `bank`: transfers move money between accounts, so every read must find the same total.

use elsewhere::{Request, Response};
use workbench::custom::{History, Random, Violation, Workload};

pub struct Bank;

impl Workload for Bank {
    const NAME: &str = "bank";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, random: &mut Random) -> Request {
        let (from, to, amount) = (random.range(0..3), random.range(0..3), random.range(1..=5));
        if random.chance(0.5) { Request::Transfer { from, to, amount } } else { Request::Read }
    }

    fn check(history: &History<Self>) -> Result<(), Violation> {
        for (read, response) in history.responses() {
            let Response::ReadOk { balances } = response else { continue };
            let total: i64 = balances.iter().sum();
            if total != 0 {
                return Err(Violation::new(format!("the total is {total}, not 0")).with(read));
            }
        }
        Ok(())
    }
}
