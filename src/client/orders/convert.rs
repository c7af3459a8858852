//! Converts between the service's protobuf messages and the plain values of this module. An error names the field that
//! cannot be converted. Most limits are checked later, by `Orders`.

use std::time::Duration;

use trivet_base::types::{Answer, Error, Result, Timestamp};
use trivet_wire::proto::orders::v1::{self, OrderStatus};
use trivet_wire::{Responds, encode_header, read_level};

use super::archive::{ArchiveParams, Archived};
use super::checkout::{CheckedOut, Checkout, CheckoutJob, PAY_WITHIN_DEFAULT};
use super::create::Created;
use super::document::{Item, Move, NewOrder, Order, Step, Submission};
use super::own_fields::CHANGES_FIELD;
use super::read::{Found, ListParams, Listed, ListedOrder, Product, ReadParams, UserStats};
use super::schema::SetUp;
use super::state::Status;
use super::transition::{Moved, TransitionParams};
use super::{
    Amount, Change, CurrencyTotals, ITEMS_MAX, OwnFields, StepRule, Steps, Totals, Update, UpdateJob, Updated,
};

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
        let mut fields = own_fields(&request.fields)?;
        for (index, item) in request.items.iter().enumerate().take(ITEMS_MAX) {
            let about_item = |error: Error| Error::invalid(format!("item {}: {}", index + 1, error.message));
            fields = fields.with_item(index, own_fields(&item.fields).map_err(about_item)?);
            if item.no_stock {
                fields = fields.without_stock(index);
            }
        }
        Ok(if request.currency.is_empty() { fields } else { fields.with_currency(&request.currency) })
    }
}

fn own_fields(object: &str) -> Result<OwnFields> {
    if object.is_empty() { Ok(OwnFields::default()) } else { OwnFields::parse(object) }
}

fn fields_text(fields: &OwnFields) -> String {
    if fields.is_empty() { String::new() } else { fields.to_string() }
}

fn amount_text(amount: Option<Amount>) -> String {
    amount.map(|amount| amount.to_string()).unwrap_or_default()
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

fn item(request: v1::Item) -> Result<Item> {
    let price = Some(request.price).filter(|price| !price.is_empty());
    let price = price.map(|price| Amount::parse(&price)).transpose()?;
    Ok(Item { product_id: request.product_id, quantity: request.quantity, price })
}

impl TryFrom<v1::TransitionRequest> for TransitionParams {
    type Error = Error;

    fn try_from(request: v1::TransitionRequest) -> Result<TransitionParams> {
        let to = status("to", request.to)?;
        let step = Move { to, who: request.who, note: request.note, request_id: request.request_id };
        Ok(TransitionParams { order_id: request.order_id, step, if_version: request.if_version.map(Timestamp) })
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
        })
    }
}

fn update_job(job: v1::UpdateJob) -> UpdateJob {
    let name = Some(job.name).filter(|name| !name.is_empty());
    UpdateJob { queue: job.queue, name, body: job.body, delay: Duration::from_millis(job.delay_ms) }
}

impl From<v1::SetUpRequest> for SetUp {
    fn from(request: v1::SetUpRequest) -> SetUp {
        let v1::SetUpRequest { shards, checkout, archived_stats, index, dry_run } = request;
        SetUp { shards, dry_run, checkout, archived_stats, index }
    }
}

impl TryFrom<v1::SetStepsRequest> for Steps {
    type Error = Error;

    fn try_from(request: v1::SetStepsRequest) -> Result<Steps> {
        let mut steps = Steps::default();
        for step in request.steps {
            let status = (step.status != 0).then(|| status("status", step.status)).transpose()?;
            let after = step.after.into_iter().collect();
            let rule = StepRule { status, after, ends_timeout: step.ends_timeout, returns_stock: step.returns_stock };
            if steps.0.insert(step.name, rule).is_some() {
                return Err(Error::invalid("two steps have the same name: list each step once"));
            }
        }
        Ok(steps)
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
    UserStatsRequest: user_id;
    GetProductRequest: product_id;
}

pub(super) fn statuses(numbers: Vec<i32>) -> Result<Vec<Status>> {
    if numbers.len() > STATUSES_MAX {
        return Err(Error::invalid("the filter has too many statuses: list each status once"));
    }
    numbers.into_iter().map(|number| status("statuses", number)).collect()
}

fn status(field: &str, number: i32) -> Result<Status> {
    let known = OrderStatus::try_from(number).ok().and_then(|status| match status {
        OrderStatus::Unspecified => None,
        OrderStatus::AwaitingPayment => Some(Status::AwaitingPayment),
        OrderStatus::Paid => Some(Status::Paid),
        OrderStatus::Shipped => Some(Status::Shipped),
        OrderStatus::Completed => Some(Status::Completed),
        OrderStatus::Cancelled => Some(Status::Cancelled),
        OrderStatus::Refunding => Some(Status::Refunding),
        OrderStatus::Refunded => Some(Status::Refunded),
    });
    known.ok_or_else(|| {
        Error::invalid(format!(
            "`{field}` has the unknown status number {number}: use a value of OrderStatus other than 0"
        ))
    })
}

pub(super) fn status_number(status: Status) -> i32 {
    let status = match status {
        Status::AwaitingPayment => OrderStatus::AwaitingPayment,
        Status::Paid => OrderStatus::Paid,
        Status::Shipped => OrderStatus::Shipped,
        Status::Completed => OrderStatus::Completed,
        Status::Cancelled => OrderStatus::Cancelled,
        Status::Refunding => OrderStatus::Refunding,
        Status::Refunded => OrderStatus::Refunded,
    };
    status.into()
}

impl From<Step> for v1::Step {
    fn from(step: Step) -> v1::Step {
        v1::Step {
            from: step.from.map_or(OrderStatus::Unspecified.into(), status_number),
            to: status_number(step.to),
            at_ms: step.at_ms,
            who: step.who,
            note: step.note,
            request_id: step.request_id,
        }
    }
}

impl From<Change> for v1::OrderChange {
    fn from(change: Change) -> v1::OrderChange {
        v1::OrderChange {
            at_ms: change.at_ms,
            who: change.who,
            note: change.note,
            request_id: change.request_id,
            to: change.to.unwrap_or_default(),
            refund: amount_text(change.refund),
            fields: fields_text(&change.fields),
            user_id: change.user_id.unwrap_or_default(),
            former_user_id: change.former_user_id.unwrap_or_default(),
            jobs: change.jobs,
        }
    }
}

impl From<Order> for v1::Order {
    fn from(mut order: Order) -> v1::Order {
        let credit = order.credit();
        let refunded = order.refunded();
        let step = order.step();
        let changes = order.changes();
        let revision = order.revision();
        let currency = order.currency();
        let erased = order.is_erased();
        order.fields.remove(CHANGES_FIELD);

        let items = order.items.into_iter().enumerate().map(|(index, item)| v1::Item {
            product_id: item.product_id,
            quantity: item.quantity,
            price: amount_text(item.price),
            fields: fields_text(order.fields.of_item(index)),
            no_stock: !order.fields.has_stock(index),
        });
        v1::Order {
            order_id: order.order_id,
            business_key: order.business_key,
            user_id: order.user_id,
            status: status_number(order.status),
            amount: order.amount.to_string(),
            items: items.collect(),
            created_ms: order.created_ms,
            updated_ms: order.updated_ms,
            trace: order.trace.into_iter().map(Into::into).collect(),
            fields: fields_text(&order.fields),
            credit: amount_text(credit),
            refunded: amount_text(Some(refunded).filter(|sum| *sum != Amount::default())),
            step: step.unwrap_or_default(),
            changes: changes.into_iter().map(Into::into).collect(),
            revision,
            currency: currency.unwrap_or_default(),
            erased,
        }
    }
}

impl Responds<v1::CreateOrderResponse> for Created {
    fn respond(Answer { header, body: Created { found, duplicate } }: Answer<Created>) -> v1::CreateOrderResponse {
        v1::CreateOrderResponse {
            header: Some(encode_header(header)),
            order: Some(found.order.into()),
            version: found.version.0,
            duplicate,
            archived: found.archived,
        }
    }
}

impl Responds<v1::CheckoutResponse> for CheckedOut {
    fn respond(Answer { header, body }: Answer<CheckedOut>) -> v1::CheckoutResponse {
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

impl Responds<v1::TransitionResponse> for Moved {
    fn respond(Answer { header, body }: Answer<Moved>) -> v1::TransitionResponse {
        v1::TransitionResponse {
            header: Some(encode_header(header)),
            order: Some(body.found.order.into()),
            version: body.found.version.0,
            step: Some(body.step.into()),
            repeated: body.repeated,
        }
    }
}

impl Responds<v1::UpdateOrderResponse> for Updated {
    fn respond(Answer { header, body }: Answer<Updated>) -> v1::UpdateOrderResponse {
        v1::UpdateOrderResponse {
            header: Some(encode_header(header)),
            order: Some(body.found.order.into()),
            version: body.found.version.0,
            repeated: body.repeated,
            archived: body.found.archived,
        }
    }
}

impl Responds<v1::StepsResponse> for Steps {
    fn respond(Answer { header, body }: Answer<Steps>) -> v1::StepsResponse {
        let steps = body.0.into_iter().map(|(name, rule)| v1::StepRule {
            name,
            status: rule.status.map_or(OrderStatus::Unspecified.into(), status_number),
            after: rule.after.into_iter().collect(),
            ends_timeout: rule.ends_timeout,
            returns_stock: rule.returns_stock,
        });
        v1::StepsResponse { header: Some(encode_header(header)), steps: steps.collect() }
    }
}

impl Responds<v1::GetOrderResponse> for Found {
    fn respond(Answer { header, body }: Answer<Found>) -> v1::GetOrderResponse {
        v1::GetOrderResponse {
            header: Some(encode_header(header)),
            order: Some(body.order.into()),
            version: body.version.0,
            archived: body.archived,
        }
    }
}

impl Responds<v1::ListUserOrdersResponse> for Listed {
    fn respond(Answer { header, body }: Answer<Listed>) -> v1::ListUserOrdersResponse {
        let listed = |ListedOrder { order, version }| v1::ListedOrder { order: Some(order.into()), version: version.0 };
        v1::ListUserOrdersResponse {
            header: Some(encode_header(header)),
            orders: body.orders.into_iter().map(listed).collect(),
            page_token: body.page_token,
            unreadable: 0,
        }
    }
}

impl Responds<v1::UserStatsResponse> for UserStats {
    fn respond(Answer { header, body }: Answer<UserStats>) -> v1::UserStatsResponse {
        v1::UserStatsResponse {
            header: Some(encode_header(header)),
            user_id: body.user_id,
            orders: body.orders,
            spent: body.spent,
            first_ms: body.first_ms,
            last_ms: body.last_ms,
            version: body.version.map(|version| version.0),
            ..Default::default()
        }
    }
}

impl Responds<v1::UserStatsResponse> for Totals {
    fn respond(Answer { header, body }: Answer<Totals>) -> v1::UserStatsResponse {
        let net = body.net();
        let stats = UserStats::respond(Answer { header, body: body.stats });
        let currency = body.currency.unwrap_or_default();
        let currencies = body.currencies.into_iter().map(currency_totals).collect();
        v1::UserStatsResponse { credited: body.credited, net, currency, currencies, ..stats }
    }
}

fn currency_totals(totals: CurrencyTotals) -> v1::CurrencyTotals {
    let CurrencyTotals { currency, orders, spent, credited, net } = totals;
    v1::CurrencyTotals { currency: currency.unwrap_or_default(), orders, spent, credited, net }
}

impl Responds<v1::ArchiveResponse> for Archived {
    fn respond(Answer { header, body }: Answer<Archived>) -> v1::ArchiveResponse {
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

impl Responds<v1::GetProductResponse> for Product {
    fn respond(Answer { header, body }: Answer<Product>) -> v1::GetProductResponse {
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

#[cfg(test)]
mod tests {
    use trivet_base::types::{ReadLevel, Reason};
    use trivet_wire::proto::v1::{ReadLevel as Level, read_level::Level as Kind};

    use super::*;

    fn asked() -> v1::CreateOrderRequest {
        v1::CreateOrderRequest {
            request_id: "r-1".into(),
            business_key: "cart-17".into(),
            user_id: "42".into(),
            amount: "12.5".into(),
            items: vec![v1::Item { product_id: "p-1".into(), quantity: 2, price: "6.25".into(), ..Default::default() }],
            ..Default::default()
        }
    }

    #[test]
    fn order_statuses_map_to_protobuf_statuses_of_the_same_name() {
        for status in Status::ALL {
            let number = status_number(status);
            let proto = OrderStatus::try_from(number).expect("known");
            assert_eq!(proto.as_str_name(), format!("ORDER_STATUS_{}", status.as_str().to_uppercase()));
            assert_eq!(super::status("to", number), Ok(status));
        }
        for number in [0, 8, -1] {
            let refused = super::status("to", number).expect_err("unknown");
            assert_eq!(
                refused.message,
                format!("`to` has the unknown status number {number}: use a value of OrderStatus other than 0")
            );
        }
    }

    #[test]
    fn valid_order_submissions_are_decoded_and_invalid_ones_are_rejected() {
        let new = NewOrder::try_from(asked()).expect("a submission");
        assert_eq!((new.request_id.as_str(), new.submission.amount.to_string()), ("r-1", "12.50".into()));
        assert_eq!(new.submission.items[0].price.map(Amount::hundredths), Some(625));
        assert_eq!(new.check(1), Ok(()));
        let refused = |change: fn(&mut v1::CreateOrderRequest)| {
            let mut asked = asked();
            change(&mut asked);
            let error = NewOrder::try_from(asked).and_then(|new| new.check(1)).expect_err("refused");
            assert_eq!(error.reason, Reason::InvalidRequest);
            error.message
        };
        assert_eq!(refused(|asked| asked.user_id.clear()), "the user id is missing");
        assert_eq!(refused(|asked| asked.business_key.clear()), "the business key is missing");
        assert_eq!(refused(|asked| asked.request_id.clear()), "the request id is missing");
        assert_eq!(
            refused(|asked| asked.user_id = "u".repeat(300)),
            "the user id has 300 bytes; at most 256 are allowed"
        );
        assert!(refused(|asked| asked.amount.clear()).starts_with("the amount is missing"));
        assert!(refused(|asked| asked.amount = "-1".into()).starts_with("an amount cannot be negative"));
        assert!(refused(|asked| asked.amount = "1.999".into()).contains("at most two decimal places"));
        assert!(refused(|asked| asked.items[0].price = "free".into()).contains("at most two decimal places"));
        assert!(refused(|asked| asked.items[0].quantity = 0).starts_with("item 1 has a quantity of 0"));
        assert_eq!(refused(|asked| asked.items[0].product_id.clear()), "the product id of item 1 is missing");
        assert!(
            refused(|asked| asked.items = vec![asked.items[0].clone(); 1_001]).contains("1001 items; at most 1000")
        );
        assert!(refused(|asked| asked.credit = "1".into()).contains("only one of them"));
        assert!(refused(|asked| asked.created_ms = Some(0)).starts_with("created_ms is 0"));
        assert!(refused(|asked| asked.created_ms = Some(86_400_002)).contains("more than a day in the future"));
    }

    #[test]
    fn valid_transition_and_list_requests_are_decoded_and_invalid_ones_are_rejected() {
        let step = v1::TransitionRequest {
            order_id: "o-1".into(),
            to: OrderStatus::Paid.into(),
            who: "shop".into(),
            request_id: "r".into(),
            if_version: Some(7),
            ..Default::default()
        };
        let params = TransitionParams::try_from(step.clone()).expect("a valid request");
        assert_eq!((params.step.to, params.if_version), (Status::Paid, Some(Timestamp(7))));
        assert!(TransitionParams::try_from(v1::TransitionRequest { to: 99, ..step }).is_err());

        let level = Some(Level { level: Some(Kind::MaxAgeMs(5)), ..Default::default() });
        let list = v1::ListUserOrdersRequest { user_id: "42".into(), level, ..Default::default() };
        let params = ListParams::try_from(list.clone()).expect("a valid request");
        assert_eq!((params.level, params.page_token), (ReadLevel::MaxAge(Duration::from_millis(5)), None));
        let unknown = v1::ListUserOrdersRequest { statuses: vec![2, 0], ..list.clone() };
        assert!(ListParams::try_from(unknown).is_err());
        let many = v1::ListUserOrdersRequest { statuses: vec![2; STATUSES_MAX + 1], ..list };
        assert!(ListParams::try_from(many).is_err());
    }
}
