//! Remembers which request brought a value to a node, because the node may still reject that request.

use crate::endpoint::Endpoint;
use crate::error_code::ErrorCode;
use crate::json::fields::Fields;
use crate::time::Time;

/// A request's sender and `msg_id`.
pub(super) type RequestId = (Endpoint, usize);

/// One arrival of a value at a node.
#[derive(Debug, Clone, Copy)]
pub(super) struct Receipt {
    pub value: usize,
    pub time: Time,
    /// `None` if the message can't be rejected.
    pub request: Option<RequestId>,
}

/// The receipts of one node, oldest first.
#[derive(Debug, Clone, Default)]
pub(super) struct Receipts {
    receipts: Vec<Receipt>,
    /// Most nodes never reject a value. To keep sweeps fast, only a value's first receipt is added until this is set.
    pub has_rejected: bool,
}

impl Receipts {
    pub fn add(&mut self, receipt: Receipt) {
        self.receipts.push(receipt);
    }

    /// Removes the receipts of a request, and returns their values. If the request arrived twice, one copy remains.
    pub fn reject(&mut self, request: RequestId) -> Vec<usize> {
        let mut values = vec![];
        for index in (0..self.receipts.len()).rev() {
            let receipt = self.receipts[index];
            if receipt.request == Some(request) && !values.contains(&receipt.value) {
                values.push(self.receipts.remove(index).value);
                self.has_rejected = true;
            } else if !values.is_empty() {
                break;
            }
        }
        values
    }

    /// When the value first arrived in a message that wasn't rejected.
    pub fn first(&self, value: usize) -> Option<Time> {
        self.receipts.iter().find(|receipt| receipt.value == value).map(|receipt| receipt.time)
    }
}

/// If `body` is a definite error, returns the `msg_id` of the request that it rejects.
pub(super) fn rejected_id(body: &str) -> Option<usize> {
    const ERROR: &str = "\"error\"";
    // Searching is much faster than parsing, and few messages are errors.
    if !body.contains(ERROR) {
        return None;
    }
    let fields = Fields::of_valid(body).ok().filter(|fields| fields.text("type") == Some(ERROR))?;
    let code: u32 = fields.text("code")?.parse().ok()?;
    fields.text("in_reply_to")?.parse().ok().filter(|_| ErrorCode::from(code).is_definite())
}
