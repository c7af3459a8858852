//! Reads the responses that a client receives.

use trivet_base::types::{Answer, Error, Result, Timestamp};

use super::order::given;
use crate::orders::*;
use crate::proto::orders::v1;
use crate::{decode_header, error_of_failure};

fn order(message: Option<v1::Order>) -> Result<Order> {
    message.ok_or_else(|| Error::internal("a response lacks its order"))?.try_into()
}

fn found(message: Option<v1::Order>, version: u64, archived: bool) -> Result<Found> {
    Ok(Found { order: order(message)?, version: Timestamp(version), archived })
}

fn stored_orders(orders: Vec<v1::StoredOrder>) -> Result<Vec<Found>> {
    orders.into_iter().map(|stored| found(stored.order, stored.version, stored.archived)).collect()
}

impl TryFrom<v1::CreateOrderResponse> for Answer<Created> {
    type Error = Error;

    fn try_from(response: v1::CreateOrderResponse) -> Result<Answer<Created>> {
        let body = Created {
            found: found(response.order, response.version, response.archived)?,
            duplicate: response.duplicate,
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::CheckoutResponse> for Answer<CheckedOut> {
    type Error = Error;

    fn try_from(response: v1::CheckoutResponse) -> Result<Answer<CheckedOut>> {
        let body = match (response.shortage, response.low_balance) {
            (Some(v1::Shortage { product_id, wanted, available }), _) => {
                CheckedOut::Short { product_id, wanted, available }
            }
            (None, Some(available)) => CheckedOut::BalanceTooLow { available },
            (None, None) => {
                let found = found(response.order, response.version, response.archived)?;
                CheckedOut::Ordered(Box::new(Created { found, duplicate: response.duplicate }))
            }
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::TransitionResponse> for Answer<Moved> {
    type Error = Error;

    fn try_from(response: v1::TransitionResponse) -> Result<Answer<Moved>> {
        let step = response.step.ok_or_else(|| Error::internal("a response lacks its step"))?.try_into()?;
        let body = Moved { found: found(response.order, response.version, false)?, step, repeated: response.repeated };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::UpdateOrderResponse> for Answer<Updated> {
    type Error = Error;

    fn try_from(response: v1::UpdateOrderResponse) -> Result<Answer<Updated>> {
        let body = Updated::new(found(response.order, response.version, response.archived)?, response.repeated);
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::StepsResponse> for Answer<Steps> {
    type Error = Error;

    fn try_from(response: v1::StepsResponse) -> Result<Answer<Steps>> {
        let body = response.steps.try_into()?;
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::GetOrderResponse> for Answer<Found> {
    type Error = Error;

    fn try_from(response: v1::GetOrderResponse) -> Result<Answer<Found>> {
        let body = found(response.order, response.version, response.archived)?;
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::ListUserOrdersResponse> for Answer<Listed> {
    type Error = Error;

    fn try_from(response: v1::ListUserOrdersResponse) -> Result<Answer<Listed>> {
        let listed = |it: v1::ListedOrder| Ok(ListedOrder { order: order(it.order)?, version: Timestamp(it.version) });
        let body = Listed {
            orders: response.orders.into_iter().map(listed).collect::<Result<_>>()?,
            page_token: response.page_token,
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::ListOrdersResponse> for Answer<OrderPage> {
    type Error = Error;

    fn try_from(response: v1::ListOrdersResponse) -> Result<Answer<OrderPage>> {
        let body = OrderPage {
            orders: stored_orders(response.orders)?,
            page_token: response.page_token,
            previous_token: response.previous_token,
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::ExportOrdersResponse> for Answer<OrderPage> {
    type Error = Error;

    fn try_from(response: v1::ExportOrdersResponse) -> Result<Answer<OrderPage>> {
        let body = OrderPage {
            orders: stored_orders(response.orders)?,
            page_token: response.page_token,
            previous_token: None,
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::CountOrdersResponse> for Answer<Counted> {
    type Error = Error;

    fn try_from(response: v1::CountOrdersResponse) -> Result<Answer<Counted>> {
        let body =
            response.page_token.map_or(Counted::Complete(response.count.unwrap_or_default()), Counted::Unfinished);
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::EraseUserResponse> for Answer<Erased> {
    type Error = Error;

    fn try_from(response: v1::EraseUserResponse) -> Result<Answer<Erased>> {
        let body = Erased {
            order_ids: response.order_ids,
            open: response.open,
            new_user_id: given(response.new_user_id),
            removed_fields: response.removed_fields.into_iter().collect(),
            page_token: response.page_token,
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::UserStatsResponse> for Answer<Totals> {
    type Error = Error;

    fn try_from(response: v1::UserStatsResponse) -> Result<Answer<Totals>> {
        let stats = UserStats {
            user_id: response.user_id,
            orders: response.orders,
            spent: response.spent,
            first_ms: response.first_ms,
            last_ms: response.last_ms,
            version: response.version.map(Timestamp),
        };
        let totals = |v1::CurrencyTotals { currency, orders, spent, credited, net, total_refunded, ordered }| {
            CurrencyTotals { currency: given(currency), orders, spent, credited, net, total_refunded, ordered }
        };
        let currencies = response.currencies.into_iter().map(totals).collect();

        let body = Totals {
            stats,
            credited: response.credited,
            currency: given(response.currency),
            currencies,
            total_refunded: given(response.total_refunded),
        };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::ArchiveResponse> for Answer<Archived> {
    type Error = Error;

    fn try_from(response: v1::ArchiveResponse) -> Result<Answer<Archived>> {
        let v1::ArchiveResponse { examined, order_ids, resumed, changed, unreadable, page_token, .. } = response;
        let body = Archived { examined, order_ids, resumed, changed, unreadable, page_token };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl TryFrom<v1::GetProductResponse> for Answer<Product> {
    type Error = Error;

    fn try_from(response: v1::GetProductResponse) -> Result<Answer<Product>> {
        let v1::GetProductResponse { product_id, version, base, spec, price, .. } = response;
        let body = Product { product_id, base, spec, price, version: Timestamp(version) };
        Ok(Answer { header: decode_header(response.header)?, body })
    }
}

impl From<v1::ImportResult> for ImportOutcome {
    fn from(v1::ImportResult { written, rejection, differences }: v1::ImportResult) -> ImportOutcome {
        let accepted = if written { Imported::Written } else { Imported::Present };
        ImportOutcome { imported: rejection.map_or(accepted, Imported::Rejected), differences }
    }
}

impl From<v1::ReplayResult> for Replayed {
    fn from(result: v1::ReplayResult) -> Replayed {
        match result {
            v1::ReplayResult { refusal: Some(why), .. } => Replayed::Refused(why),
            v1::ReplayResult { created: true, .. } => Replayed::Created,
            v1::ReplayResult { updated: true, .. } => Replayed::Updated,
            _ => Replayed::Present,
        }
    }
}

impl From<v1::ExpiredOrder> for (String, Expired) {
    fn from(order: v1::ExpiredOrder) -> (String, Expired) {
        let expired = match order.failure {
            Some(failure) => Expired::Failed(error_of_failure(failure, true)),
            None if order.cancelled => Expired::Cancelled,
            None if order.returned => Expired::Returned,
            None => Expired::Unchanged,
        };
        (order.order_id, expired)
    }
}
