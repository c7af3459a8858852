//! Orders as JSON documents: the submission, the stored order and its steps.
//!
//! An order is one JSON document in one row. The document contains the trace, which is the list of all steps. So a step
//! and the status that it leads to are written together: no reader sees one without the other, and archiving an order
//! moves a single row. In return, the number of steps must be limited ([`REFUNDS_MAX`]). Only rejected refunds make a
//! trace long, because a refund can be requested again; without them, an order has at most six steps.
//!
//! A document may have further fields, also within its items and steps. A step keeps them as they are written
//! ([`rewritten`]).

use std::borrow::Cow;
use std::fmt;

use bytes::Bytes;
use serde::de::{MapAccess, Visitor};
use serde::ser::{Error as _, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};
use trivet_base::types::{Error, Reason, Result};

use super::amount::Amount;
use super::keys::{self, ID_BYTES_MAX, NAME_BYTES_MAX, NOTE_BYTES_MAX};
use super::own_fields::OwnFields;
use super::schema::ORDERS;
use super::state::{self, Status};

/// Maximum number of items in an order.
pub const ITEMS_MAX: usize = 1_000;
/// Maximum quantity of one item.
pub const QUANTITY_MAX: u32 = 1_000_000;
/// Maximum number of refund requests for one order. It limits the length of the trace but never blocks an order: a
/// refund in progress can always be granted or rejected, and after a rejection the order can still move forward.
pub const REFUNDS_MAX: usize = 16;
/// How far in the future `created_ms` may be. Lists are sorted by it, newest first, so an order from the far future
/// would stay on top.
const CREATED_AHEAD_MAX_MS: u64 = 86_400_000;
/// The memory that is reserved for a new row. It holds an order with a few items.
const ROW_BYTES_USUAL: usize = 512;
/// Number of fields for which a document reserves memory at once.
const FIELDS_USUAL: usize = 16;

/// One item of an order. Its own fields are in those of the order: see [`OwnFields::of_item`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    /// Names the product. A checkout takes the stock under this key.
    pub product_id: String,
    /// The number of pieces.
    pub quantity: u32,
    /// The price of one piece, if given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<Amount>,
}

/// One change of an order's status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The status before the step; `None` for the step that created the order.
    pub from: Option<Status>,
    /// The status after the step.
    pub to: Status,
    /// The time of the step in milliseconds since 1970, by the clock of the process that wrote it. Never less than the
    /// time of the step before.
    pub at_ms: u64,
    /// The person or program that made the step.
    pub who: String,
    /// The reason, as free text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// The id of the request that made the step.
    pub request_id: String,
}

/// An order, as its JSON document in the table `orders` describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The key of the order's row. A submission gets a random id; an import keeps that of its document.
    pub order_id: String,
    /// The submitter's own unique name for the order, such as the number of a cart.
    pub business_key: String,
    /// The buyer. The views of lists and totals group the orders by this field.
    pub user_id: String,
    /// The status that the last step has led to.
    pub status: Status,
    /// The total amount, less [`Order::refunded`]. It is 0 for a credit note: see [`Order::credit`].
    pub amount: Amount,
    /// The ordered products, at most [`ITEMS_MAX`]. The list may be empty.
    pub items: Vec<Item>,
    /// When the order was placed, in milliseconds since 1970.
    pub created_ms: u64,
    /// When the order got its current status, in milliseconds since 1970.
    pub updated_ms: u64,
    /// The order's steps, oldest first. Empty in a list.
    pub trace: Vec<Step>,
    /// All other fields of the document and of its items. [`Order::own_fields`] omits those of the service.
    pub fields: OwnFields,
}

impl Serialize for Order {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let items = self.items.iter().zip(0..).map(|(item, at)| WholeItem { item, fields: self.fields.of_item(at) });

        let mut object = serializer.serialize_map(None)?;
        object.serialize_entry("order_id", &self.order_id)?;
        object.serialize_entry("business_key", &self.business_key)?;
        object.serialize_entry("user_id", &self.user_id)?;
        object.serialize_entry("status", &self.status)?;
        object.serialize_entry("amount", &self.amount)?;
        object.serialize_entry("items", &items.collect::<Vec<_>>())?;
        object.serialize_entry("created_ms", &self.created_ms)?;
        object.serialize_entry("updated_ms", &self.updated_ms)?;

        if !self.trace.is_empty() {
            object.serialize_entry("trace", &self.trace)?;
        }
        for (name, value) in self.fields.iter() {
            object.serialize_entry(name, serde_json::from_str::<&RawValue>(value).map_err(S::Error::custom)?)?;
        }
        object.end()
    }
}

/// An item with its own fields, as a document has it.
#[derive(Serialize)]
struct WholeItem<'a> {
    #[serde(flatten)]
    item: &'a Item,
    #[serde(flatten)]
    fields: &'a OwnFields,
}

impl Order {
    /// The status in which the current refund was requested; `None` if no refund is in progress.
    pub fn refund_origin(&self) -> Option<Status> {
        let last = self.trace.last()?;
        if last.to == Status::Refunding { last.from } else { None }
    }

    /// Returns the order after one more step, or an error if the step is not allowed.
    pub fn moved(&self, request: &Move, now_ms: u64) -> Result<Order> {
        state::check(self.status, self.refund_origin(), request.to)?;
        self.stepped(request, now_ms)
    }

    /// Like [`Order::moved`], for a step that the rules of the shop have allowed.
    pub(super) fn stepped(&self, request: &Move, now_ms: u64) -> Result<Order> {
        let refunds = self.trace.iter().filter(|step| step.to == Status::Refunding).count();
        if request.to == Status::Refunding && refunds >= REFUNDS_MAX {
            let text = format!("{REFUNDS_MAX} refunds of this order were requested and rejected: no more are allowed");
            return Err(Error::new(Reason::PreconditionFailed, text));
        }

        // Clocks of different nodes differ, but times in the trace must not decrease.
        let at_ms = self.trace.last().map_or(now_ms, |last| now_ms.max(last.at_ms));
        let mut next = self.clone();
        next.trace.push(Step {
            from: Some(self.status),
            to: request.to,
            at_ms,
            who: request.who.clone(),
            note: request.note.clone(),
            request_id: request.request_id.clone(),
        });
        next.status = request.to;
        next.updated_ms = at_ms;
        Ok(next)
    }
}

/// The content of a submission, without the request id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// The submitter's own unique name for the order, such as the number of a cart.
    pub business_key: String,
    /// The buyer, in 1 to [`ID_BYTES_MAX`] bytes.
    pub user_id: String,
    /// The total amount. It need not be the sum of the prices of the items.
    pub amount: Amount,
    /// The ordered products, at most [`ITEMS_MAX`]. Only a checkout needs at least one.
    pub items: Vec<Item>,
    /// When the order was placed, in milliseconds since 1970; `None` means now.
    pub created_ms: Option<u64>,
}

/// A submission and its request id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewOrder {
    /// Identifies the request when it is repeated.
    pub request_id: String,
    /// The content of the order.
    pub submission: Submission,
}

impl NewOrder {
    /// Rejects a submission with missing or invalid fields.
    pub fn check(&self, now_ms: u64) -> Result<()> {
        keys::check_text("the request id", &self.request_id, NAME_BYTES_MAX)?;
        let submission = &self.submission;
        keys::check_text("the business key", &submission.business_key, ID_BYTES_MAX)?;
        keys::check_text("the user id", &submission.user_id, ID_BYTES_MAX)?;

        if submission.items.len() > ITEMS_MAX {
            let text = format!("the order has {} items; at most {ITEMS_MAX} are allowed", submission.items.len());
            return Err(Error::invalid(text));
        }
        for (item, number) in submission.items.iter().zip(1..) {
            keys::check_text(format_args!("the product id of item {number}"), &item.product_id, ID_BYTES_MAX)?;
            if !(1..=QUANTITY_MAX).contains(&item.quantity) {
                let text =
                    format!("item {number} has a quantity of {}: it must be from 1 to {QUANTITY_MAX}", item.quantity);
                return Err(Error::invalid(text));
            }
        }

        match submission.created_ms {
            Some(0) => Err(Error::invalid("created_ms is 0: omit it, or set the time when the order was placed")),
            Some(at) if at > now_ms.saturating_add(CREATED_AHEAD_MAX_MS) => {
                Err(Error::invalid("created_ms is more than a day in the future: use milliseconds since 1970"))
            }
            _ => Ok(()),
        }
    }
}

/// A request for one change of status. The trace records it as a [`Step`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// The status after the step. The current status must allow it.
    pub to: Status,
    /// The person or program that makes the step.
    pub who: String,
    /// The reason, as free text.
    pub note: String,
    /// Identifies the request when it is repeated.
    pub request_id: String,
}

impl Move {
    /// Rejects a request with missing or invalid fields.
    pub fn check(&self) -> Result<()> {
        check_request(&self.request_id, &self.who, &self.note)
    }

    /// Whether `step`, which was recorded under the same request id, is the requested one. If it is, this request is a
    /// repeat.
    pub fn made(&self, step: &Step) -> bool {
        (step.to, &step.who, &step.note) == (self.to, &self.who, &self.note)
    }
}

/// Checks the texts that an order records about a request.
pub(super) fn check_request(request_id: &str, who: &str, note: &str) -> Result<()> {
    keys::check_text("the request id", request_id, NAME_BYTES_MAX)?;
    keys::check_text("the name in `who`", who, NAME_BYTES_MAX)?;
    keys::check_length("the note", note, NOTE_BYTES_MAX)
}

/// The fields of a JSON object in their order, with their values as text. So numbers keep all their digits.
struct RawFields<'a>(Vec<(FieldName<'a>, Cow<'a, RawValue>)>);

/// The name of a field. It is copied only if it contains an escape sequence.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct FieldName<'a>(#[serde(borrow)] Cow<'a, str>);

impl RawFields<'_> {
    fn get(&self, name: &str) -> Option<&RawValue> {
        self.0.iter().find(|(field, _)| field.0 == name).map(|(_, value)| &**value)
    }

    fn set(&mut self, name: &'static str, value: Box<RawValue>) {
        match self.0.iter_mut().find(|(field, _)| field.0 == name) {
            Some((_, old)) => *old = Cow::Owned(value),
            None => self.0.push((FieldName(Cow::Borrowed(name)), Cow::Owned(value))),
        }
    }
}

impl Serialize for RawFields<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for RawFields<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<RawFields<'de>, D::Error> {
        deserializer.deserialize_map(RawFields(Vec::with_capacity(FIELDS_USUAL)))
    }
}

impl<'de> Visitor<'de> for RawFields<'de> {
    type Value = RawFields<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<RawFields<'de>, A::Error> {
        while let Some((name, value)) = entries.next_entry::<FieldName<'de>, &'de RawValue>()? {
            self.0.push((name, Cow::Borrowed(value)));
        }
        Ok(self)
    }
}

/// A step as the trace stores it.
#[derive(Serialize)]
struct StoredStep<'a> {
    #[serde(flatten)]
    step: &'a Step,
    #[serde(skip_serializing_if = "Option::is_none")]
    request_owner: Option<&'a str>,
}

/// For each step of a live order's document: the caller that its request id belongs to, if any.
pub(super) fn request_owners(stored: &[u8]) -> Result<Vec<Option<String>>> {
    let fields: RawFields = decode(ORDERS, stored)?;
    let trace: Vec<RawFields> = decode(ORDERS, fields.get("trace").map_or("[]", RawValue::get).as_bytes())?;
    Ok(trace.iter().map(|step| serde_json::from_str(step.get("request_owner")?.get()).ok()).collect())
}

/// The stored document of the order `before`, changed into that of `after`. All else stays as it is written.
pub(super) fn rewritten(stored: &[u8], before: &Order, after: &Order, request_owner: Option<&str>) -> Result<Bytes> {
    fn raw(value: &impl Serialize) -> Result<Box<RawValue>> {
        to_raw_value(value).map_err(|_| Error::internal("a step cannot be encoded as JSON"))
    }

    let mut fields: RawFields = decode(ORDERS, stored)?;

    if let Some(step) = after.trace.get(before.trace.len()) {
        let added = raw(&StoredStep { step, request_owner })?;
        let mut steps: Vec<&RawValue> = decode(ORDERS, fields.get("trace").map_or("[]", RawValue::get).as_bytes())?;
        steps.push(&added);
        let trace = raw(&steps)?;

        fields.set("status", raw(&step.to)?);
        fields.set("updated_ms", raw(&step.at_ms)?);
        fields.set("trace", trace);
    }
    if after.user_id != before.user_id {
        fields.set("user_id", raw(&after.user_id)?);
    }
    if after.amount != before.amount {
        fields.set("amount", raw(&after.amount)?);
    }

    let is_changed = |name: &str| before.fields.get(name) != after.fields.get(name);
    fields.0.retain(|(name, _)| !is_changed(&name.0));
    for (name, value) in after.fields.iter().filter(|(name, _)| is_changed(name)) {
        let value: &RawValue = decode(ORDERS, value.as_bytes())?;
        fields.0.push((FieldName(Cow::Borrowed(name)), Cow::Borrowed(value)));
    }
    encode(&fields)
}

/// Encodes a row as JSON.
pub fn encode(row: &impl Serialize) -> Result<Bytes> {
    let mut text: Vec<u8> = Vec::with_capacity(ROW_BYTES_USUAL);
    serde_json::to_writer(&mut text, row).map_err(|_| Error::internal("a document cannot be encoded as JSON"))?;
    Ok(text.into())
}

/// The error of a list or an export that would have to leave out the row with this key.
pub(super) fn no_order(table: &str, key: &[u8]) -> Error {
    let key = trivet_base::text::show(key);
    let text = format!("the row {key} of {table} is not a valid order: correct or delete its document, and read again");
    Error::new(Reason::PreconditionFailed, text)
}

/// Decodes a row of `table` from JSON. Users can write to the table, so a row may be anything. The error gives the
/// position of the problem but none of the content.
pub fn decode<'a, T: Deserialize<'a>>(table: &str, text: &'a [u8]) -> Result<T> {
    // One check of the whole row is faster than one for each of its texts. Only the parser reports a position.
    let decoded: serde_json::Result<T> = match std::str::from_utf8(text) {
        Ok(checked) => serde_json::from_str(checked),
        Err(_) => serde_json::from_slice(text),
    };

    decoded.map_err(|error| {
        let text = format!(
            "a row of table {table} is not a valid document (line {}, column {}): repair or remove the row",
            error.line(),
            error.column()
        );
        Error::new(Reason::PreconditionFailed, text)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn order() -> Order {
        Order {
            order_id: "o-1".into(),
            business_key: "cart-17".into(),
            user_id: "42".into(),
            status: Status::AwaitingPayment,
            amount: Amount::parse("12.5").expect("an amount"),
            items: vec![Item { product_id: "p-1".into(), quantity: 2, price: None }],
            created_ms: 1_000,
            updated_ms: 1_000,
            trace: vec![Step {
                from: None,
                to: Status::AwaitingPayment,
                at_ms: 1_000,
                who: "42".into(),
                note: String::new(),
                request_id: "r-1".into(),
            }],
            fields: OwnFields::default(),
        }
    }

    fn request(to: Status) -> Move {
        Move { to, who: "shop".into(), note: String::new(), request_id: "r".into() }
    }

    /// The definitions of the views use these field names.
    #[test]
    fn order_documents_have_the_fields_that_views_use() {
        let text = encode(&order()).expect("written");
        let expected = concat!(
            r#"{"order_id":"o-1","business_key":"cart-17","user_id":"42","status":"awaiting_payment","amount":12.50,"#,
            r#""items":[{"product_id":"p-1","quantity":2}],"created_ms":1000,"updated_ms":1000,"#,
            r#""trace":[{"from":null,"to":"awaiting_payment","at_ms":1000,"who":"42","request_id":"r-1"}]}"#
        );
        assert_eq!(text, expected);
        assert_eq!(decode::<Order>("orders", &text), Ok(order()));
        let wrong = decode::<Order>("orders", br#"{"order_id":"secret""#).expect_err("cut off");
        assert!(wrong.message.contains("table orders") && !wrong.message.contains("secret"), "{wrong}");
    }

    #[test]
    fn a_step_borrows_the_other_fields_and_keeps_their_values_as_written() {
        let stored: &[u8] = br#"{"a": [1.50, 2], "st\u0061tus":"awaiting_payment", "trace":[ {"b": 1} ]}"#;
        let fields: RawFields = decode(ORDERS, stored).expect("an object");
        assert!(matches!(fields.0[0], (FieldName(Cow::Borrowed("a")), Cow::Borrowed(_))));

        let paid = order().moved(&request(Status::Paid), 2_000).expect("allowed");
        let expected = concat!(
            r#"{"a":[1.50, 2],"status":"paid","trace":[{"b": 1},"#,
            r#"{"from":"awaiting_payment","to":"paid","at_ms":2000,"who":"shop","request_id":"r"}],"updated_ms":2000}"#
        );
        assert_eq!(rewritten(stored, &order(), &paid, None).expect("rewritten"), expected);
    }

    #[test]
    fn timestamps_in_an_order_trace_never_decrease_even_if_clocks_differ() {
        let paid = order().moved(&request(Status::Paid), 2_000).expect("allowed");
        let shipped = paid.moved(&request(Status::Shipped), 500).expect("allowed");
        assert_eq!((shipped.status, shipped.updated_ms), (Status::Shipped, 2_000));
        let times: Vec<u64> = shipped.trace.iter().map(|step| step.at_ms).collect();
        assert_eq!(times, [1_000, 2_000, 2_000]);
        let refunding = shipped.moved(&request(Status::Refunding), 3_000).expect("allowed");
        assert_eq!(refunding.refund_origin(), Some(Status::Shipped));
        assert!(refunding.moved(&request(Status::Paid), 3_000).is_err(), "the refund was not requested in this status");
        assert_eq!(refunding.moved(&request(Status::Shipped), 3_000).expect("rejected").refund_origin(), None);
    }

    #[test]
    fn an_order_at_the_refund_limit_accepts_no_more_refund_requests_but_can_be_completed() {
        let mut order = order().moved(&request(Status::Paid), 1).expect("allowed");
        for _ in 0..REFUNDS_MAX {
            order = order.moved(&request(Status::Refunding), 1).expect("requested");
            order = order.moved(&request(Status::Paid), 1).expect("rejected");
        }
        let refused = order.moved(&request(Status::Refunding), 1).expect_err("the limit is reached");
        assert_eq!(refused.reason, Reason::PreconditionFailed);
        for to in [Status::Shipped, Status::Completed] {
            order = order.moved(&request(to), 1).expect("forward steps stay allowed");
        }
        assert_eq!(order.trace.len(), 2 + 2 * REFUNDS_MAX + 2);
    }
}
