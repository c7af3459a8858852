//! Makes the calls of the job through the Rust library, as a program would. The library repeats failed calls by itself.

use trivet_base::types::Result;
use trivet_client::orders::{
    CheckedOut, Created, ListParams, Move, Order, Orders, Status, TransitionParams, status_number,
};
use trivet_wire::proto::orders::v1::{CheckoutRequest, CreateOrderRequest, TransitionRequest};

use super::service::{OrderSummary, SubmittedOrder};

pub async fn create(orders: &Orders, order: CreateOrderRequest) -> Result<SubmittedOrder> {
    Ok(submitted(Some(orders.create(&order.try_into()?).await?.body)))
}

pub async fn check_out(orders: &Orders, request: CheckoutRequest) -> Result<SubmittedOrder> {
    Ok(match orders.checkout(&request.try_into()?).await?.body {
        CheckedOut::Ordered(created) => submitted(Some(*created)),
        _ => submitted(None),
    })
}

pub async fn pay(orders: &Orders, request: TransitionRequest) -> Result<()> {
    let TransitionRequest { order_id, who, note, request_id, .. } = request;
    let step = Move { to: Status::Paid, who, note, request_id };
    orders.transition(&TransitionParams { order_id, step, if_version: None }).await.map(drop)
}

pub async fn latest(orders: &Orders, user: &str, count: usize) -> Result<Vec<OrderSummary>> {
    let mut listed = Vec::with_capacity(count);
    let mut params = ListParams { user_id: user.to_owned(), ..ListParams::default() };
    loop {
        params.page_size = (count - listed.len()) as u32;
        let page = orders.list(&params).await?.body;
        listed.extend(page.orders.into_iter().map(|listed| summary(listed.order)));

        params.page_token = page.page_token;
        if params.page_token.is_none() || listed.len() >= count {
            return Ok(listed);
        }
    }
}

fn submitted(created: Option<Created>) -> SubmittedOrder {
    let duplicate = created.as_ref().is_some_and(|created| created.duplicate);
    SubmittedOrder { header: None, order: created.map(|created| summary(created.found.order)), duplicate }
}

fn summary(order: Order) -> OrderSummary {
    OrderSummary { order_id: order.order_id.into(), status: status_number(order.status), created_ms: order.created_ms }
}
