//! Writes the responses that a node sends.

use std::collections::HashMap;

use trivet_base::types::{Answer, Error, Reason};

use crate::errors::to_status_with;
use crate::orders::*;
use crate::proto::orders::v1;
use crate::{encode_header, to_failure};

impl From<Answer<Created>> for v1::CreateOrderResponse {
    fn from(Answer { header, body: Created { found, duplicate } }: Answer<Created>) -> v1::CreateOrderResponse {
        v1::CreateOrderResponse {
            header: Some(encode_header(header)),
            order: Some(found.order.into()),
            version: found.version.0,
            duplicate,
            archived: found.archived,
        }
    }
}

impl From<Answer<CheckedOut>> for v1::CheckoutResponse {
    fn from(Answer { header, body }: Answer<CheckedOut>) -> v1::CheckoutResponse {
        let mut response = v1::CheckoutResponse { header: Some(encode_header(header)), ..Default::default() };
        match body {
            CheckedOut::Ordered(created) => {
                let Created { found: Found { order, version, archived }, duplicate } = *created;
                response.order = Some(order.into());
                response.version = version.0;
                response.duplicate = duplicate;
                response.archived = archived;
            }
            CheckedOut::Short { product_id, wanted, available } => {
                response.shortage = Some(v1::Shortage { product_id, wanted, available });
            }
            CheckedOut::BalanceTooLow { available } => response.low_balance = Some(available),
        }
        response
    }
}

impl From<Answer<Moved>> for v1::TransitionResponse {
    fn from(Answer { header, body }: Answer<Moved>) -> v1::TransitionResponse {
        v1::TransitionResponse {
            header: Some(encode_header(header)),
            order: Some(body.found.order.into()),
            version: body.found.version.0,
            step: Some(body.step.into()),
            repeated: body.repeated,
        }
    }
}

impl From<Answer<Updated>> for v1::UpdateOrderResponse {
    fn from(Answer { header, body }: Answer<Updated>) -> v1::UpdateOrderResponse {
        v1::UpdateOrderResponse {
            header: Some(encode_header(header)),
            order: Some(body.found.order.into()),
            version: body.found.version.0,
            repeated: body.repeated,
            archived: body.found.archived,
        }
    }
}

impl From<Answer<Found>> for v1::GetOrderResponse {
    fn from(Answer { header, body }: Answer<Found>) -> v1::GetOrderResponse {
        v1::GetOrderResponse {
            header: Some(encode_header(header)),
            order: Some(body.order.into()),
            version: body.version.0,
            archived: body.archived,
        }
    }
}

impl From<Answer<Listed>> for v1::ListUserOrdersResponse {
    fn from(Answer { header, body }: Answer<Listed>) -> v1::ListUserOrdersResponse {
        let listed = |ListedOrder { order, version }| v1::ListedOrder { order: Some(order.into()), version: version.0 };
        v1::ListUserOrdersResponse {
            header: Some(encode_header(header)),
            orders: body.orders.into_iter().map(listed).collect(),
            page_token: body.page_token,
            unreadable: 0,
        }
    }
}

impl From<Answer<Archived>> for v1::ArchiveResponse {
    fn from(Answer { header, body }: Answer<Archived>) -> v1::ArchiveResponse {
        v1::ArchiveResponse {
            header: Some(encode_header(header)),
            examined: body.examined,
            order_ids: body.order_ids,
            resumed: body.resumed,
            changed: body.changed,
            unreadable: body.unreadable,
            page_token: body.page_token,
        }
    }
}

impl From<Answer<Product>> for v1::GetProductResponse {
    fn from(Answer { header, body }: Answer<Product>) -> v1::GetProductResponse {
        v1::GetProductResponse {
            header: Some(encode_header(header)),
            product_id: body.product_id,
            version: body.version.0,
            base: body.base,
            spec: body.spec,
            price: body.price,
        }
    }
}

pub(super) fn stored_order(Found { order, version, archived }: Found) -> v1::StoredOrder {
    v1::StoredOrder { order: Some(order.into()), version: version.0, archived }
}

impl From<Answer<OrderPage>> for v1::ListOrdersResponse {
    fn from(Answer { header, body }: Answer<OrderPage>) -> v1::ListOrdersResponse {
        v1::ListOrdersResponse {
            header: Some(encode_header(header)),
            orders: body.orders.into_iter().map(stored_order).collect(),
            page_token: body.page_token,
            previous_token: body.previous_token,
            unreadable: 0,
        }
    }
}

impl From<Answer<OrderPage>> for v1::ExportOrdersResponse {
    fn from(Answer { header, body }: Answer<OrderPage>) -> v1::ExportOrdersResponse {
        v1::ExportOrdersResponse {
            header: Some(encode_header(header)),
            orders: body.orders.into_iter().map(stored_order).collect(),
            page_token: body.page_token,
            unreadable: 0,
        }
    }
}

impl From<Answer<Counted>> for v1::CountOrdersResponse {
    fn from(Answer { header, body }: Answer<Counted>) -> v1::CountOrdersResponse {
        let header = Some(encode_header(header));
        match body {
            Counted::Complete(count) => v1::CountOrdersResponse { header, count: Some(count), page_token: None },
            Counted::Unfinished(token) => v1::CountOrdersResponse { header, count: None, page_token: Some(token) },
        }
    }
}

impl From<Answer<Erased>> for v1::EraseUserResponse {
    fn from(Answer { header, body }: Answer<Erased>) -> v1::EraseUserResponse {
        v1::EraseUserResponse {
            header: Some(encode_header(header)),
            order_ids: body.order_ids,
            open: body.open,
            new_user_id: body.new_user_id.unwrap_or_default(),
            removed_fields: body.removed_fields.into_iter().collect(),
            page_token: body.page_token,
        }
    }
}

impl From<Answer<Steps>> for v1::StepsResponse {
    fn from(Answer { header, body }: Answer<Steps>) -> v1::StepsResponse {
        v1::StepsResponse { header: Some(encode_header(header)), steps: body.into() }
    }
}

impl From<Answer<Totals>> for v1::UserStatsResponse {
    fn from(Answer { header, body }: Answer<Totals>) -> v1::UserStatsResponse {
        let net = body.net();
        let ordered = body.ordered().unwrap_or_default();
        let UserStats { user_id, orders, spent, first_ms, last_ms, version } = body.stats;
        v1::UserStatsResponse {
            header: Some(encode_header(header)),
            user_id,
            orders,
            spent,
            first_ms,
            last_ms,
            version: version.map(|version| version.0),
            credited: body.credited,
            net,
            currency: body.currency.unwrap_or_default(),
            currencies: body.currencies.into_iter().map(currency_totals).collect(),
            total_refunded: body.total_refunded.unwrap_or_default(),
            ordered,
        }
    }
}

fn currency_totals(totals: CurrencyTotals) -> v1::CurrencyTotals {
    let CurrencyTotals { currency, orders, spent, credited, net, total_refunded, ordered } = totals;
    v1::CurrencyTotals { currency: currency.unwrap_or_default(), orders, spent, credited, net, total_refunded, ordered }
}

impl From<ImportOutcome> for v1::ImportResult {
    fn from(ImportOutcome { imported, differences }: ImportOutcome) -> v1::ImportResult {
        let written = imported == Imported::Written;
        let rejection = if let Imported::Rejected(why) = imported { Some(why) } else { None };
        v1::ImportResult { written, rejection, differences }
    }
}

impl From<Replayed> for v1::ReplayResult {
    fn from(replayed: Replayed) -> v1::ReplayResult {
        let created = replayed == Replayed::Created;
        let updated = replayed == Replayed::Updated;
        let refusal = if let Replayed::Refused(why) = replayed { Some(why) } else { None };
        v1::ReplayResult { created, updated, refusal }
    }
}

impl From<(String, Expired)> for v1::ExpiredOrder {
    fn from((order_id, expired): (String, Expired)) -> v1::ExpiredOrder {
        let failure = if let Expired::Failed(error) = &expired { Some(to_failure(error)) } else { None };
        let cancelled = expired == Expired::Cancelled;
        v1::ExpiredOrder { order_id, cancelled, returned: cancelled || expired == Expired::Returned, failure }
    }
}

/// The error for a checkout that has created no order. `None` if it has one.
pub fn refusal_of_checkout(response: &v1::CheckoutResponse) -> Option<tonic::Status> {
    let (cause, details) = match (&response.shortage, response.low_balance) {
        (Some(v1::Shortage { product_id, wanted, available }), _) => (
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
