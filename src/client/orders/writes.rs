//! Creates and changes orders.

use trivet_base::types::{Answer, Level, Reason, Result};
use trivet_wire::orders::tables::{ORDERS, PRODUCT_STOCK};
use trivet_wire::orders::*;
use trivet_wire::proto::orders::v1;

use super::{Orders, leader_of};
use crate::Decided;

impl Orders {
    /// Submits an order. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: `INVALID_REQUEST`; `REQUEST_MISMATCH` if the request id was used for a different submission; `KEY_TAKEN`
    /// if the business key belongs to an order with different content.
    pub async fn create(&self, new: &NewOrder) -> Result<Answer<Created>> {
        self.create_with(new, &OwnFields::default()).await
    }

    /// Like [`Orders::create`], for an order with own fields. They are part of its content.
    pub async fn create_with(&self, new: &NewOrder, fields: &OwnFields) -> Result<Answer<Created>> {
        self.submit(request_for(new, fields)?).await
    }

    /// Like [`Orders::create_with`], for a credit note: the shop owes the amount of the submission to the user, and the
    /// items are those that came back. The order has this amount as its [`Order::credit`].
    pub async fn create_credit_note(&self, new: &NewOrder, fields: &OwnFields) -> Result<Answer<Created>> {
        let mut request = request_for(new, fields)?;
        request.credit = std::mem::take(&mut request.amount);
        self.submit(request).await
    }

    async fn submit(&self, request: v1::CreateOrderRequest) -> Result<Answer<Created>> {
        let user = ids::view_row(&request.user_id);
        self.ask(request, leader_of(ORDERS, &user)).await
    }

    /// Takes the stock of all items, debits the balance, creates the order and puts its jobs, together or not at all.
    /// This happens once for each business key. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: those of [`Orders::create`]; `KEY_TAKEN` also if the business key has an order without a checkout or with
    /// another debit; `NOT_AN_INTEGER` if a stock or the balance is no integer.
    pub async fn checkout(&self, checkout: &Checkout) -> Result<Decided<CheckedOut>> {
        let items = &checkout.order.submission.items;
        checkout.fields.check_items(items.len())?;
        let place = items.first().and_then(|item| leader_of(PRODUCT_STOCK, item.product_id.as_bytes()));
        let ask = || self.ask(v1::CheckoutRequest::from(checkout), place);

        // If the map has missed an upgrade, the call is unary, and a shortage is an error without the numbers.
        let level = self.client.level();
        let may_be_shortage = |reason| reason == Reason::PreconditionFailed && level < Level::SERVICE_CALLS;
        match ask().await {
            Err(error) if may_be_shortage(error.reason) && self.client.finds_level_above(level).await => {
                Box::pin(ask()).await
            }
            answered => answered,
        }
        .map(Decided::from)
    }

    /// Changes the status of an order. If the outcome is unknown, repeat the call with the same request id.
    /// A cancellation also returns what the order's checkout has taken. A payment revives an order that has timed out, if
    /// its stock and its debit are still there. Any other cancelled order records the payment, and the call fails.
    /// [`Found::of_refusal`] gives the order that has refused a change.
    ///
    /// Errors: `INVALID_REQUEST`; `UNKNOWN_DOCUMENT`; `PRECONDITION_FAILED` if the current status does not allow the
    /// step, the order's version differs from `if_version`, or the order is archived; `REQUEST_MISMATCH` if the request
    /// id was used for a different step of the order; `CONFLICT` if other writes kept changing the order.
    pub async fn transition(&self, params: &TransitionParams) -> Result<Answer<Moved>> {
        self.transition_if(params, None).await
    }

    /// Like [`Orders::transition`], and only if the order has this [revision](Order::revision).
    #[doc(hidden)]
    pub async fn transition_if(&self, params: &TransitionParams, if_revision: Option<u32>) -> Result<Answer<Moved>> {
        let request = v1::TransitionRequest { if_revision, ..params.into() };
        self.ask(request, leader_of(ORDERS, params.order_id.as_bytes())).await
    }

    /// Moves an order to a status, a named step or another user, refunds money, takes items back, rejects a refund, sets
    /// own fields, and puts jobs, together or not at all. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: those of [`Orders::transition`]; `PRECONDITION_FAILED` also if the order is not paid, it has less
    /// money or fewer pieces left than the refund names, or a queue knows the key of a job.
    pub async fn update(&self, params: &Update) -> Result<Answer<Updated>> {
        params.fields.check_items(0)?;
        // A node of the previous release would refund the money, and overlook the items.
        if !params.returns.is_empty() {
            self.require(Level::ORDER_BOOKS, "returned items").await?;
        }
        // It refuses a bare rejection, but would make the other changes of one.
        let has_extras = !params.fields.is_empty() || !params.jobs.is_empty() || params.user_id.is_some();
        let is_bare = params.to.is_none() && params.refund.is_none() && !has_extras;
        if params.rejects_refund && !is_bare {
            self.require(Level::ORDER_BOOKS, "rejections with further changes").await?;
        }
        self.ask(v1::UpdateOrderRequest::from(params), leader_of(ORDERS, params.order_id.as_bytes())).await
    }

    /// Returns the shop's named steps.
    pub async fn steps(&self) -> Result<Answer<Steps>> {
        self.ask(v1::GetStepsRequest {}, None).await
    }

    /// Replaces the shop's named steps, and returns them. They hold for all later calls. Only if the shop had none, other
    /// nodes can take a second to notice a restricted status.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub async fn set_steps(&self, steps: &Steps) -> Result<Answer<Steps>> {
        self.ask(v1::SetStepsRequest { steps: steps.clone().into() }, None).await
    }
}

/// The message has no place for the own fields of an item that the order lacks.
fn request_for(new: &NewOrder, fields: &OwnFields) -> Result<v1::CreateOrderRequest> {
    fields.check_items(new.submission.items.len()).map(|()| (new, fields).into())
}
