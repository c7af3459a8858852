//! An order, as its JSON document describes it.
//!
//! Views add `amount`, and readers take the last entry of the trace for the last change of status. So all else that
//! the service records stands in fields of its own, which a plain order lacks:
//!
//! | field | content |
//! |---|---|
//! | `trivet_credit` | the amount of a credit note. Its `amount` is 0, so no sum takes it for a sale |
//! | `trivet_refunded` | the sum of the refunds by amount. Each also lowers `amount`, so every sum of amounts is right |
//! | `trivet_returned` | the number of pieces that refunds have named, by product id |
//! | `trivet_late_payment` | the money that has arrived after the cancellation |
//! | `trivet_steps` | the last named step in each status. So a change of the status alone ends the current step |
//! | `trivet_changes` | the list of [`Change`]s, whose request ids make repeats harmless |
//! | `trivet_currency` | the currency of all amounts |
//! | `trivet_stock` | what a named step has done with the stock of the checkout |
//! | `trivet_erased` | `true` once the user was erased |

use std::collections::BTreeMap;

use serde::de::{DeserializeOwned, IgnoredAny};
use serde::ser::{Error as _, SerializeMap};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::value::RawValue;
use trivet_base::types::{Error, Reason, Result, Timestamp};

use super::amount::Amount;
use super::money::ReturnedItem;
use super::own_fields::{
    CHANGES_FIELD, CREDIT_FIELD, CURRENCY_FIELD, ERASED_FIELD, OwnFields, REFUNDED_FIELD, SERVICE_FIELDS, STEPS_FIELD,
};
use super::status::Status;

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
    /// The ordered products, at most 1,000. The list may be empty.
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

/// The last named step of an order in each status.
type LastSteps = BTreeMap<Status, String>;

/// An [update](super::Update) that has done more than change the status, as the order records it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Change {
    /// The time in milliseconds since 1970. Never less than the time of an earlier step or change.
    pub at_ms: u64,
    /// The person or program that made the change.
    pub who: String,
    /// The reason, as free text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// The id of the request that made the change.
    pub request_id: String,
    /// The status or named step that the order moved to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The amount of a partial refund; `None` for other changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund: Option<Amount>,
    /// The own fields that were set. A null has removed its field.
    #[serde(default, skip_serializing_if = "OwnFields::is_empty")]
    pub fields: OwnFields,
    /// The user that the order moved to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// The user that the order had before that move.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_user_id: Option<String>,
    /// The jobs that were put, each as its queue, or as `QUEUE/NAME`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub jobs: Vec<String>,
    /// The pieces that left the order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<ReturnedItem>,
    /// Whether the change has rejected a refund.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rejects_refund: bool,
    /// The amount of a payment that arrived after the cancellation; `None` for other changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late_payment: Option<Amount>,
    /// The caller that the request id belongs to, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub request_owner: Option<String>,
}

impl Order {
    /// The amount of a credit note; `None` for any other order.
    pub fn credit(&self) -> Option<Amount> {
        self.service_field(CREDIT_FIELD).unwrap_or_default()
    }

    /// The sum of the refunds by amount, which have lowered [`Order::amount`]. [`Order::money`] has that of all refunds.
    pub fn refunded(&self) -> Amount {
        self.service_field(REFUNDED_FIELD).unwrap_or_default()
    }

    /// The currency of all amounts of the order, if it names one.
    pub fn currency(&self) -> Option<String> {
        self.service_field(CURRENCY_FIELD).unwrap_or_default()
    }

    /// Whether the user of the order was erased.
    pub fn is_erased(&self) -> bool {
        self.fields.get(ERASED_FIELD).is_some()
    }

    /// A number that grows with each change of the order. Unlike the version, it is the same in a list, so a listed order
    /// can be updated [conditionally](super::Update::if_revision).
    pub fn revision(&self) -> u32 {
        revision_after(
            self.trace.len()
                + self.change_count()
                + self.fields.unstored.omitted_records
                + usize::from(self.is_erased()),
        )
    }

    fn change_count(&self) -> usize {
        self.service_field::<Vec<IgnoredAny>>(CHANGES_FIELD).map_or(0, |changes| changes.len())
    }

    /// The named step within the current status, if any.
    pub fn step(&self) -> Option<String> {
        let step = self.service_field::<LastSteps>(STEPS_FIELD).ok()?.remove(&self.status)?;
        if self.status != Status::Refunding {
            return Some(step);
        }

        // A stored order can still have the step of a rejected refund, also during a later refund.
        let made = self.changes().into_iter().rfind(|change| change.to.as_ref() == Some(&step));
        made.is_none_or(|change| change.at_ms >= self.updated_ms).then_some(step)
    }

    /// The updates that have done more than change the status, oldest first. Empty in the list of a user.
    pub fn changes(&self) -> Vec<Change> {
        self.service_field(CHANGES_FIELD).unwrap_or_default()
    }

    /// [`Order::fields`] without those that the service writes.
    pub fn own_fields(&self) -> OwnFields {
        let mut fields = self.fields.clone();
        SERVICE_FIELDS.iter().for_each(|name| fields.remove(name));
        fields
    }

    /// The value of a field of the service, or its default if the order lacks it.
    #[doc(hidden)]
    pub fn service_field<T: DeserializeOwned + Default>(&self, name: &str) -> Result<T> {
        let Some(json) = self.fields.get(name) else { return Ok(T::default()) };
        serde_json::from_str(json).map_err(|_| {
            let text =
                format!("the field `{name}` does not have the form that the service writes: correct or remove it");
            Error::new(Reason::PreconditionFailed, text)
        })
    }

    /// When the order was last written in any way, in milliseconds since 1970 by the time of the cluster. An import, an
    /// erasure, archiving and a restore count too. `None` in the list of a user.
    pub fn changed_ms(&self) -> Option<u64> {
        Some(self.fields.unstored.changed_ms).filter(|ms| *ms != 0)
    }

    /// The order as it is in the row with this version.
    #[doc(hidden)]
    pub fn written_at(mut self, version: Timestamp) -> Order {
        self.fields.unstored.changed_ms = version.millis();
        self
    }

    /// The time of its last step or change, in milliseconds since 1970.
    #[doc(hidden)]
    pub fn last_record_ms(&self) -> u64 {
        self.changes().last().map_or(self.updated_ms, |change| change.at_ms.max(self.updated_ms))
    }

    /// The order as a list shows it: without its trace and its changes.
    #[doc(hidden)]
    pub fn into_listed(mut self) -> Result<Order> {
        if self.status == Status::Refunding && self.step().is_none() {
            self.set_step(Status::Refunding, None)?;
        }
        self.fields.unstored.omitted_records += self.trace.len() + self.change_count();
        self.fields.unstored.is_listed = true;
        self.fields.remove(CHANGES_FIELD);
        Ok(Order { trace: Vec::new(), ..self })
    }

    /// Sets or removes the named step of a status.
    #[doc(hidden)]
    pub fn set_step(&mut self, status: Status, name: Option<&str>) -> Result<()> {
        let mut steps: LastSteps = self.service_field(STEPS_FIELD)?;
        match name {
            Some(name) => steps.insert(status, name.to_owned()),
            None => steps.remove(&status),
        };

        self.fields.remove(STEPS_FIELD);
        if steps.is_empty() { Ok(()) } else { self.fields.set(STEPS_FIELD, &steps) }
    }

    /// The status in which the current refund was requested; `None` if no refund is in progress.
    pub fn refund_origin(&self) -> Option<Status> {
        let last = self.trace.last()?;
        if last.to == Status::Refunding { last.from } else { None }
    }
}

/// The revision of an order with this many steps and changes. It is never 0, which protobuf could not tell from none.
#[doc(hidden)]
pub fn revision_after(records: usize) -> u32 {
    u32::try_from(records + 1).unwrap_or(u32::MAX)
}
