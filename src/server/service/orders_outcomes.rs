//! Keeps a call of the orders service from reporting success for work that it has not done.
//!
//! A refused checkout becomes an error for a caller over gRPC. A count or an erasure continues over several parts for a
//! caller over HTTP. `rest::verdicts` gives each response that still lacks its result a status of failure.

use std::collections::HashMap;

use tonic::Status;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{Answer, Error, Reason, Result};
use trivet_client::orders::{Counted, EraseParams, Erased, Orders, ScanParams};
use trivet_wire::errors::to_status_with;
use trivet_wire::proto::orders::v1::{CheckoutResponse, Shortage};

/// The error for a checkout that has created no order. `None` if it has one.
pub(super) fn refusal(response: &CheckoutResponse) -> Option<Status> {
    let (cause, details) = match (&response.shortage, response.low_balance) {
        (Some(Shortage { product_id, wanted, available }), _) => (
            format!("{product_id} is short: {wanted} wanted, {available} in stock"),
            vec![
                ("product_id", product_id.clone()),
                ("wanted", wanted.to_string()),
                ("available", available.to_string()),
            ],
        ),
        (None, Some(balance)) => (
            format!("the balance of {balance} hundredths is less than the debit"),
            vec![("balance", balance.to_string())],
        ),
        (None, None) => return None,
    };

    let error = Error::new(Reason::PreconditionFailed, format!("{cause}; nothing has changed"));
    let metadata: HashMap<_, _> = details.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    Some(to_status_with(&error, metadata))
}

/// Runs the parts of a count or an erasure: at least one, and further ones until a time.
pub(super) struct Parts<'a> {
    pub(super) clock: &'a Clock,
    /// No further part begins from this time on.
    pub(super) until: Instant,
}

impl Parts<'_> {
    pub(super) async fn count(&self, orders: &Orders, mut params: ScanParams) -> Result<Answer<Counted>> {
        loop {
            let answer = orders.count_part(&params).await?;
            match &answer.body {
                Counted::Unfinished(token) if self.has_time() => params.page_token = Some(token.clone()),
                _ => return Ok(answer),
            }
        }
    }

    pub(super) async fn erase(&self, orders: &Orders, mut params: EraseParams) -> Result<Answer<Erased>> {
        let mut order_ids = Vec::new();
        let mut open = 0;
        loop {
            let mut answer = orders.erase_part(&params).await?;
            order_ids.append(&mut answer.body.order_ids);
            open += answer.body.open;

            params.page_token.clone_from(&answer.body.page_token);
            if params.page_token.is_none() || !self.has_time() {
                answer.body.order_ids = order_ids;
                answer.body.open = open;
                return Ok(answer);
            }
        }
    }

    fn has_time(&self) -> bool {
        self.clock.now() < self.until
    }
}
