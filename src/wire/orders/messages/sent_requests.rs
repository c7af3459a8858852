//! Writes the requests that a client sends.

use std::time::Duration;

use super::order::{amount_text, fields_text, item_messages, status_number};
use crate::encode_field_test;
use crate::orders::own_fields::CURRENCY_FIELD;
use crate::orders::*;
use crate::proto::orders::v1;
use crate::questions::encode_level;

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros().div_ceil(1_000)).unwrap_or(u64::MAX)
}

impl From<&SetUp> for v1::SetUpRequest {
    fn from(options: &SetUp) -> v1::SetUpRequest {
        let SetUp { shards, dry_run, checkout, archived_stats, index, products, keep } = options.clone();
        let keep = keep.map(|paths| v1::KeptFields { paths });
        v1::SetUpRequest { shards, checkout, archived_stats, index, dry_run, products, keep }
    }
}

impl From<(&NewOrder, &OwnFields)> for v1::CreateOrderRequest {
    fn from((new, fields): (&NewOrder, &OwnFields)) -> v1::CreateOrderRequest {
        let Submission { business_key, user_id, amount, items, created_ms } = new.submission.clone();
        v1::CreateOrderRequest {
            request_id: new.request_id.clone(),
            business_key,
            user_id,
            amount: amount.to_string(),
            items: item_messages(items, fields),
            created_ms,
            fields: fields_text(fields),
            credit: String::new(),
            currency: fields.get(CURRENCY_FIELD).and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default(),
        }
    }
}

impl From<&Checkout> for v1::CheckoutRequest {
    fn from(checkout: &Checkout) -> v1::CheckoutRequest {
        let job = |job: &CheckoutJob| v1::CheckoutJob {
            queue: job.queue.clone(),
            body: job.body.clone(),
            delay_ms: millis(job.delay),
        };
        v1::CheckoutRequest {
            order: Some((&checkout.order, &checkout.fields).into()),
            debit: amount_text(Some(checkout.debit)),
            pay_within_ms: Some(millis(checkout.pay_within)),
            jobs: checkout.jobs.iter().map(job).collect(),
        }
    }
}

impl From<&TransitionParams> for v1::TransitionRequest {
    fn from(params: &TransitionParams) -> v1::TransitionRequest {
        let Move { to, who, note, request_id } = params.step.clone();
        v1::TransitionRequest {
            order_id: params.order_id.clone(),
            to: status_number(to),
            who,
            if_version: params.if_version.map(|version| version.0),
            note,
            request_id,
            if_revision: None,
        }
    }
}

impl From<&Update> for v1::UpdateOrderRequest {
    fn from(update: &Update) -> v1::UpdateOrderRequest {
        let Update {
            order_id, request_id, who, note, if_version, to, refund, fields, if_revision, user_id, jobs, ..
        } = update.clone();
        let job = |UpdateJob { queue, name, body, delay }| v1::UpdateJob {
            queue,
            body,
            delay_ms: millis(delay),
            name: name.unwrap_or_default(),
        };
        v1::UpdateOrderRequest {
            order_id,
            request_id,
            who,
            note,
            if_version: if_version.map(|version| version.0),
            to,
            refund: refund.map(|refund| refund.to_string()),
            fields: fields_text(&fields),
            if_revision,
            user_id,
            jobs: jobs.into_iter().map(job).collect(),
            returns: update.returns.iter().cloned().map(Into::into).collect(),
            reject_refund: update.rejects_refund,
        }
    }
}

impl From<&ListParams> for v1::ListUserOrdersRequest {
    fn from(params: &ListParams) -> v1::ListUserOrdersRequest {
        v1::ListUserOrdersRequest {
            user_id: params.user_id.clone(),
            statuses: params.statuses.iter().copied().map(status_number).collect(),
            page_size: params.page_size,
            page_token: params.page_token.clone().unwrap_or_default(),
            level: encode_level(params.level, false),
            since_ms: params.since_ms,
            until_ms: params.until_ms,
        }
    }
}

impl From<&TotalsParams> for v1::UserStatsRequest {
    fn from(params: &TotalsParams) -> v1::UserStatsRequest {
        v1::UserStatsRequest {
            user_id: params.user_id.clone(),
            level: encode_level(params.level, false),
            with_archived: params.with_archived == Some(true),
            live_only: params.with_archived == Some(false),
        }
    }
}

impl From<&Selection> for v1::OrderSelection {
    fn from(selection: &Selection) -> v1::OrderSelection {
        v1::OrderSelection {
            statuses: selection.statuses.iter().copied().map(status_number).collect(),
            since_ms: selection.since_ms,
            until_ms: selection.until_ms,
            user_id: selection.user_id.clone(),
            with_archived: selection.with_archived,
            live_only: selection.live_only,
            step: selection.step.clone(),
            filter: selection.filter.iter().map(encode_field_test).collect(),
            changed_since_ms: selection.changed_since_ms,
        }
    }
}

impl From<&PageParams> for v1::ListOrdersRequest {
    fn from(params: &PageParams) -> v1::ListOrdersRequest {
        v1::ListOrdersRequest {
            selection: Some((&params.selection).into()),
            page_size: params.page_size,
            page_token: params.page_token.clone().unwrap_or_default(),
            oldest_first: params.oldest_first,
            level: encode_level(params.level, false),
        }
    }
}

impl From<&ArchiveParams> for v1::ArchiveRequest {
    fn from(params: &ArchiveParams) -> v1::ArchiveRequest {
        v1::ArchiveRequest {
            older_than_ms: millis(params.older_than),
            dry_run: params.dry_run,
            limit: params.limit,
            page_token: params.page_token.clone().unwrap_or_default(),
        }
    }
}

impl From<&EraseParams> for v1::EraseUserRequest {
    fn from(params: &EraseParams) -> v1::EraseUserRequest {
        let page_token = params.page_token.clone().unwrap_or_default();
        v1::EraseUserRequest {
            user_id: params.user_id.clone(),
            dry_run: params.dry_run,
            page_token,
            again: params.again,
        }
    }
}
