//! Converts between the protobuf messages of these calls and their plain values.

use bytes::Bytes;
use trivet_base::types::{Answer, Error, Result};
use trivet_wire::proto::orders::v1;
use trivet_wire::{Responds, encode_header, read_level};

use super::{Counted, EraseParams, Erased, OrderPage, PageParams, ScanParams, Selection};
use crate::orders::Found;
use crate::orders::convert::statuses;

fn selection(message: Option<v1::OrderSelection>) -> Result<Selection> {
    let v1::OrderSelection { statuses: numbers, since_ms, until_ms, user_id, with_archived } =
        message.unwrap_or_default();
    Ok(Selection { statuses: statuses(numbers)?, since_ms, until_ms, user_id, with_archived })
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
        Ok(EraseParams { user_id: request.user_id, dry_run: request.dry_run, page_token: token(request.page_token) })
    }
}

fn stored_order(Found { order, version, archived }: Found) -> v1::StoredOrder {
    v1::StoredOrder { order: Some(order.into()), version: version.0, archived }
}

impl Responds<v1::ListOrdersResponse> for OrderPage {
    fn respond(Answer { header, body }: Answer<OrderPage>) -> v1::ListOrdersResponse {
        v1::ListOrdersResponse {
            header: Some(encode_header(header)),
            orders: body.orders.into_iter().map(stored_order).collect(),
            page_token: body.page_token,
            previous_token: body.previous_token,
            unreadable: 0,
        }
    }
}

impl Responds<v1::ExportOrdersResponse> for OrderPage {
    fn respond(Answer { header, body }: Answer<OrderPage>) -> v1::ExportOrdersResponse {
        v1::ExportOrdersResponse {
            header: Some(encode_header(header)),
            orders: body.orders.into_iter().map(stored_order).collect(),
            page_token: body.page_token,
            unreadable: 0,
        }
    }
}

impl Responds<v1::CountOrdersResponse> for Counted {
    fn respond(Answer { header, body }: Answer<Counted>) -> v1::CountOrdersResponse {
        let header = Some(encode_header(header));
        match body {
            Counted::Complete(count) => v1::CountOrdersResponse { header, count: Some(count), page_token: None },
            Counted::Unfinished(token) => v1::CountOrdersResponse { header, count: None, page_token: Some(token) },
        }
    }
}

impl Responds<v1::EraseUserResponse> for Erased {
    fn respond(Answer { header, body }: Answer<Erased>) -> v1::EraseUserResponse {
        v1::EraseUserResponse {
            header: Some(encode_header(header)),
            order_ids: body.order_ids,
            open: body.open,
            new_user_id: body.new_user_id.unwrap_or_default(),
            page_token: body.page_token,
        }
    }
}
