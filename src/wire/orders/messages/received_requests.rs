//! Reads the requests that a node receives.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Error, Result, Timestamp};

use super::order::{all_own_fields, item, own_fields, status};
use crate::orders::checks::ITEMS_MAX;
use crate::orders::*;
use crate::proto::orders::v1;
use crate::read_level;
use crate::writes::field_test;

/// Maximum number of statuses in a filter: enough for all of them, even if some are listed twice.
const STATUSES_MAX: usize = 32;

impl TryFrom<v1::CreateOrderRequest> for NewOrder {
    type Error = Error;

    fn try_from(request: v1::CreateOrderRequest) -> Result<NewOrder> {
        if request.items.len() > ITEMS_MAX {
            let text = format!("the order has {} items; at most {ITEMS_MAX} are allowed", request.items.len());
            return Err(Error::invalid(text));
        }

        let amount = match (request.amount.as_str(), request.credit.as_str()) {
            ("", "") => return Err(Error::invalid("the amount is missing: set a decimal number such as 12.50")),
            (amount, "") | ("", amount) => Amount::parse(amount)?,
            _ => return Err(Error::invalid("a credit note has `credit` in place of `amount`: set only one of them")),
        };
        let submission = Submission {
            business_key: request.business_key,
            user_id: request.user_id,
            amount,
            items: request.items.into_iter().map(item).collect::<Result<_>>()?,
            created_ms: request.created_ms,
        };
        Ok(NewOrder { request_id: request.request_id, submission })
    }
}

impl TryFrom<&v1::CreateOrderRequest> for OwnFields {
    type Error = Error;

    fn try_from(request: &v1::CreateOrderRequest) -> Result<OwnFields> {
        let fields = all_own_fields(&request.fields, &request.items)?;
        Ok(if request.currency.is_empty() { fields } else { fields.with_currency(&request.currency) })
    }
}

impl TryFrom<v1::CheckoutRequest> for Checkout {
    type Error = Error;

    fn try_from(request: v1::CheckoutRequest) -> Result<Checkout> {
        let order = request.order.ok_or_else(|| Error::invalid("the checkout has no order: set the field `order`"))?;
        if !order.credit.is_empty() {
            return Err(Error::invalid("a checkout cannot be a credit note: use CreateOrder"));
        }

        let job = |job: v1::CheckoutJob| CheckoutJob {
            queue: job.queue,
            body: job.body,
            delay: Duration::from_millis(job.delay_ms),
        };
        Ok(Checkout {
            fields: OwnFields::try_from(&order)?,
            order: order.try_into()?,
            debit: if request.debit.is_empty() { Amount::default() } else { Amount::parse(&request.debit)? },
            pay_within: request.pay_within_ms.map_or(PAY_WITHIN_DEFAULT, Duration::from_millis),
            jobs: request.jobs.into_iter().map(job).collect(),
        })
    }
}

impl TryFrom<v1::TransitionRequest> for Update {
    type Error = Error;

    fn try_from(request: v1::TransitionRequest) -> Result<Update> {
        let to = Some(status("to", request.to)?.as_str().to_owned());
        let v1::TransitionRequest { order_id, request_id, who, note, if_version, if_revision, .. } = request;
        let if_version = if_version.map(Timestamp);
        Ok(Update { order_id, request_id, who, note, if_version, if_revision, to, ..Update::new("", "", "") })
    }
}

impl TryFrom<v1::UpdateOrderRequest> for Update {
    type Error = Error;

    fn try_from(request: v1::UpdateOrderRequest) -> Result<Update> {
        Ok(Update {
            order_id: request.order_id,
            request_id: request.request_id,
            who: request.who,
            note: request.note,
            if_version: request.if_version.map(Timestamp),
            to: request.to,
            refund: request.refund.as_deref().map(Amount::parse).transpose()?,
            fields: own_fields(&request.fields)?,
            if_revision: request.if_revision,
            user_id: request.user_id,
            jobs: request.jobs.into_iter().map(update_job).collect(),
            returns: request.returns.into_iter().map(Into::into).collect(),
            rejects_refund: request.reject_refund,
        })
    }
}

fn update_job(job: v1::UpdateJob) -> UpdateJob {
    let name = Some(job.name).filter(|name| !name.is_empty());
    UpdateJob { queue: job.queue, name, body: job.body, delay: Duration::from_millis(job.delay_ms) }
}

impl From<v1::SetUpRequest> for SetUp {
    fn from(request: v1::SetUpRequest) -> SetUp {
        let v1::SetUpRequest { shards, checkout, archived_stats, index, dry_run, products, keep } = request;
        SetUp { shards, dry_run, checkout, archived_stats, index, products, keep: keep.map(|keep| keep.paths) }
    }
}

impl TryFrom<v1::ListUserOrdersRequest> for ListParams {
    type Error = Error;

    fn try_from(request: v1::ListUserOrdersRequest) -> Result<ListParams> {
        Ok(ListParams {
            user_id: request.user_id,
            statuses: statuses(request.statuses)?,
            since_ms: request.since_ms,
            until_ms: request.until_ms,
            page_size: request.page_size,
            page_token: Some(request.page_token).filter(|token| !token.is_empty()),
            level: read_level(request.level)?,
        })
    }
}

impl TryFrom<v1::ArchiveRequest> for ArchiveParams {
    type Error = Error;

    fn try_from(request: v1::ArchiveRequest) -> Result<ArchiveParams> {
        Ok(ArchiveParams {
            older_than: Duration::from_millis(request.older_than_ms),
            dry_run: request.dry_run,
            limit: request.limit,
            page_token: Some(request.page_token).filter(|token| !token.is_empty()),
        })
    }
}

macro_rules! read_params {
    ($($message:ident: $id:ident;)*) => {$(
        impl TryFrom<v1::$message> for ReadParams {
            type Error = Error;

            fn try_from(request: v1::$message) -> Result<ReadParams> {
                Ok(ReadParams { id: request.$id, level: read_level(request.level)? })
            }
        }
    )*};
}

read_params! {
    GetOrderRequest: order_id;
    GetProductRequest: product_id;
}

fn statuses(numbers: Vec<i32>) -> Result<Vec<Status>> {
    if numbers.len() > STATUSES_MAX {
        return Err(Error::invalid("the filter has too many statuses: list each status once"));
    }
    numbers.into_iter().map(|number| status("statuses", number)).collect()
}

fn token(bytes: Bytes) -> Option<Bytes> {
    Some(bytes).filter(|bytes| !bytes.is_empty())
}

impl TryFrom<v1::ListOrdersRequest> for PageParams {
    type Error = Error;

    fn try_from(request: v1::ListOrdersRequest) -> Result<PageParams> {
        Ok(PageParams {
            selection: selection(request.selection)?,
            page_size: request.page_size,
            page_token: token(request.page_token),
            oldest_first: request.oldest_first,
            level: read_level(request.level)?,
        })
    }
}

impl TryFrom<v1::CountOrdersRequest> for ScanParams {
    type Error = Error;

    fn try_from(request: v1::CountOrdersRequest) -> Result<ScanParams> {
        Ok(ScanParams { selection: selection(request.selection)?, page_token: token(request.page_token) })
    }
}

impl TryFrom<v1::ExportOrdersRequest> for ScanParams {
    type Error = Error;

    fn try_from(request: v1::ExportOrdersRequest) -> Result<ScanParams> {
        Ok(ScanParams { selection: selection(request.selection)?, page_token: token(request.page_token) })
    }
}

impl TryFrom<v1::EraseUserRequest> for EraseParams {
    type Error = Error;

    fn try_from(request: v1::EraseUserRequest) -> Result<EraseParams> {
        let v1::EraseUserRequest { user_id, dry_run, page_token, again } = request;
        Ok(EraseParams { user_id, dry_run, page_token: token(page_token), again })
    }
}

impl TryFrom<v1::SetStepsRequest> for Steps {
    type Error = Error;

    fn try_from(request: v1::SetStepsRequest) -> Result<Steps> {
        request.steps.try_into()
    }
}

impl TryFrom<v1::UserStatsRequest> for TotalsParams {
    type Error = Error;

    fn try_from(request: v1::UserStatsRequest) -> Result<TotalsParams> {
        let with_archived = archive_choice(request.with_archived, request.live_only)?;
        Ok(TotalsParams { user_id: request.user_id, level: read_level(request.level)?, with_archived })
    }
}

/// Whether a request wants the archived orders; `None` if it does not say.
fn archive_choice(with_archived: bool, live_only: bool) -> Result<Option<bool>> {
    if with_archived && live_only {
        return Err(Error::invalid("the request asks for archived orders and for only live ones: choose one"));
    }
    Ok((with_archived || live_only).then_some(with_archived))
}

fn selection(message: Option<v1::OrderSelection>) -> Result<Selection> {
    let message = message.unwrap_or_default();
    archive_choice(message.with_archived, message.live_only)?;

    Ok(Selection {
        statuses: statuses(message.statuses)?,
        since_ms: message.since_ms,
        until_ms: message.until_ms,
        user_id: message.user_id,
        with_archived: message.with_archived,
        live_only: message.live_only,
        step: message.step,
        filter: message.filter.into_iter().map(field_test).collect::<Result<_>>()?,
        changed_since_ms: message.changed_since_ms,
    })
}
