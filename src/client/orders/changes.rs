//! What an order records besides its status: a credit, partial refunds, named steps, and fields that were set later.
//!
//! Views add `amount`, and readers take the last entry of the trace for the last change of status. So all of this
//! stands in fields of its own, which a plain order lacks:
//!
//! | field | content |
//! |---|---|
//! | `trivet_credit` | the amount of a credit note. Its `amount` is 0, so no sum takes it for a sale |
//! | `trivet_refunded` | the sum of the partial refunds. Each also lowers `amount`, so every sum of amounts is right |
//! | `trivet_steps` | the last named step in each status. So a change of the status alone ends the current step |
//! | `trivet_changes` | the list of [`Change`]s, whose request ids make repeats harmless |
//! | `trivet_currency` | the currency of all amounts |
//! | `trivet_stock` | what a named step has done with the stock of the checkout (`stock`) |
//! | `trivet_erased` | `true` once the user was erased (`erasure`) |

use std::collections::BTreeMap;

use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use trivet_base::types::{Error, Reason, Result};

use super::amount::Amount;
use super::document::{self, Order};
use super::own_fields::{
    CHANGES_FIELD, CREDIT_FIELD, CURRENCY_FIELD, ERASED_FIELD, OwnFields, REFUNDED_FIELD, SERVICE_FIELDS, STEPS_FIELD,
};
use super::schema::ORDERS;
use super::state::Status;

/// Maximum number of bytes of the recorded changes of one order. A change without note and fields has about 100.
pub const CHANGES_BYTES_MAX: usize = 256 << 10;

/// The last named step of an order in each status.
type LastSteps = BTreeMap<Status, String>;

/// An [update](super::Update) that has done more than change the status, as the order records it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
    /// The caller that the request id belongs to, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) request_owner: Option<String>,
}

impl Order {
    /// The amount of a credit note; `None` for any other order.
    pub fn credit(&self) -> Option<Amount> {
        self.service_field(CREDIT_FIELD).unwrap_or_default()
    }

    /// The sum of the partial refunds. The order was placed over this sum plus [`Order::amount`].
    pub fn refunded(&self) -> Amount {
        self.service_field(REFUNDED_FIELD).unwrap_or_default()
    }

    /// The currency of all amounts of the order, if it names one.
    pub fn currency(&self) -> Option<String> {
        self.service_field(CURRENCY_FIELD).unwrap_or_default()
    }

    /// Whether the user of the order was [erased](super::Orders::erase).
    pub fn is_erased(&self) -> bool {
        self.fields.get(ERASED_FIELD).is_some()
    }

    /// A number that grows with each change of the order. Unlike the version, it is the same in a list, so a listed order
    /// can be updated [conditionally](super::Update::if_revision).
    pub fn revision(&self) -> u32 {
        revision_after(self.trace.len() + self.change_count() + self.fields.omitted.0 + usize::from(self.is_erased()))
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
    pub(super) fn service_field<T: DeserializeOwned + Default>(&self, name: &str) -> Result<T> {
        let Some(json) = self.fields.get(name) else { return Ok(T::default()) };
        serde_json::from_str(json).map_err(|_| {
            refusal(format!("the field `{name}` does not have the form that the service writes: correct or remove it"))
        })
    }

    /// Checks the fields of the service in an imported order. Returns those that its reservation keeps.
    pub(super) fn imported_fields(&self) -> Result<OwnFields, String> {
        let checked = || {
            self.service_field::<Amount>(REFUNDED_FIELD)?;
            self.service_field::<LastSteps>(STEPS_FIELD)?;
            self.service_field::<Vec<Change>>(CHANGES_FIELD)?;
            self.fields.check_currency()?;

            let mut kept = OwnFields::default();
            if let Some(credit) = self.service_field::<Option<Amount>>(CREDIT_FIELD)? {
                if self.amount != Amount::default() {
                    return Err(refusal(format!(
                        "a credit note has its amount in `{CREDIT_FIELD}`: set `amount` to 0"
                    )));
                }
                kept.set(CREDIT_FIELD, &credit)?;
            }
            Ok(kept)
        };
        checked().map_err(|error| error.message)
    }

    /// When the order last changed in any way, in milliseconds since 1970.
    pub(super) fn changed_ms(&self) -> u64 {
        self.changes().last().map_or(self.updated_ms, |change| change.at_ms.max(self.updated_ms))
    }

    /// The order as a list shows it: without its trace and its changes.
    pub(super) fn into_listed(mut self) -> Result<Order> {
        if self.status == Status::Refunding && self.step().is_none() {
            self.set_step(Status::Refunding, None)?;
        }
        self.fields.omitted.0 += self.trace.len() + self.change_count();
        self.fields.remove(CHANGES_FIELD);
        Ok(Order { trace: Vec::new(), ..self })
    }

    /// Sets or removes the named step of a status.
    pub(super) fn set_step(&mut self, status: Status, name: Option<&str>) -> Result<()> {
        let mut steps: LastSteps = self.service_field(STEPS_FIELD)?;
        match name {
            Some(name) => steps.insert(status, name.to_owned()),
            None => steps.remove(&status),
        };

        self.fields.remove(STEPS_FIELD);
        if steps.is_empty() { Ok(()) } else { self.fields.set(STEPS_FIELD, &steps) }
    }

    /// Moves a part of the amount to the sum of the refunds.
    pub(super) fn refund(&mut self, part: Amount) -> Result<()> {
        if self.credit().is_some() {
            return Err(refusal("the order is a credit note, so it has nothing to refund".to_owned()));
        }
        if matches!(self.status, Status::AwaitingPayment | Status::Cancelled | Status::Refunded) {
            return Err(refusal(format!("the order is {}, so it has no payment to refund", self.status)));
        }

        let refunded: Amount = self.service_field(REFUNDED_FIELD)?;
        let left = self.amount.hundredths().checked_sub(part.hundredths()).and_then(Amount::of_hundredths);
        let sum = Amount::of_hundredths(refunded.hundredths() + part.hundredths());
        let Some((left, sum)) = left.zip(sum) else {
            let left = self.amount;
            return Err(refusal(format!("cannot refund {part}: {refunded} are refunded, and only {left} are left")));
        };

        self.amount = left;
        self.fields.set(REFUNDED_FIELD, &sum)
    }

    /// Adds a change to the list. The others stay as they are written.
    pub(super) fn record(&mut self, change: &Change) -> Result<()> {
        let encoded = document::encode(change)?;
        if self.fields.get(CHANGES_FIELD).map_or(0, str::len) + encoded.len() >= CHANGES_BYTES_MAX {
            return Err(refusal(format!(
                "an order records at most {CHANGES_BYTES_MAX} bytes of changes: keep data that changes often in a \
                 table of your own"
            )));
        }

        let mut changes: Vec<Box<RawValue>> = self.service_field(CHANGES_FIELD)?;
        changes.push(document::decode(ORDERS, &encoded)?);
        self.fields.set(CHANGES_FIELD, &changes)
    }
}

/// The revision of an order with this many steps and changes. It is never 0, which protobuf could not tell from none.
pub(super) fn revision_after(records: usize) -> u32 {
    u32::try_from(records + 1).unwrap_or(u32::MAX)
}

fn refusal(text: String) -> Error {
    Error::new(Reason::PreconditionFailed, text)
}
