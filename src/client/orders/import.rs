//! Imports existing orders as they are: with their ids, their statuses, and all fields of their documents.
//!
//! ```text
//! 1  orders_archive  ORDER ID       read        an archived order is not written again
//! 2  order_keys      key/BUSINESS   if absent   as for a submission (`create`), marked as imported
//! 3  orders          ORDER ID       if absent   the document, byte for byte, only if there is no fence
//! ```
//!
//! An import never changes an order that exists, so it can be repeated at any time. It reserves the business keys of
//! such orders too. If an order is archived between steps 1 and 3, its fence prevents the write.

use bytes::Bytes;
use futures::future::try_join_all;
use serde_json::Value;
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, ReadLevel, Reason, RequestId, Result, Test, Versioned};

use super::create::Reservation;
use super::document::{self, NewOrder, Order, Submission};
use super::schema::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use super::{Amount, Orders, archive, flaws, keys, setup_hint};

/// Maximum number of documents in one call.
pub const IMPORT_DOCUMENTS_MAX: usize = 128;
/// Maximum number of characters in the explanation of an invalid document, which may quote a value.
const WHY_CHARS_MAX: usize = 200;
/// The request id in the reservations of imported orders.
const IMPORT_REQUEST: &str = "import";

/// What an import has done with one document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Imported {
    /// The order was written.
    Written,
    /// A live or archived order has this id and this business key. It was left unchanged.
    Present,
    /// The document is not a valid order, or its id or business key belongs to another order. The text says which.
    Rejected(String),
}

/// A document that is a valid order.
#[derive(Clone, Debug)]
pub struct CheckedImport {
    document: Bytes,
    order: Order,
    /// The row that reserves the business key.
    reservation: Bytes,
}

impl CheckedImport {
    /// Checks a document as a submission is checked, without a cluster. The error says what is wrong.
    pub fn new(document: Bytes, now_ms: u64) -> std::result::Result<CheckedImport, String> {
        let order: Order = serde_json::from_slice(&document).map_err(|error| {
            let why = flaws::wrong_field(&document).unwrap_or_else(|| error.to_string());
            let why: String = why.chars().take(WHY_CHARS_MAX).collect();
            format!("not a valid order: {why}")
        })?;
        let reservation = document::encode(&reservation_of(&order, now_ms)?).map_err(|error| error.message)?;
        Ok(CheckedImport { document, order, reservation })
    }

    /// The document, as an import stores it.
    pub fn document(&self) -> &Bytes {
        &self.document
    }

    /// The order in the document.
    pub fn order(&self) -> &Order {
        &self.order
    }
}

/// The result for one [`CheckedImport`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ImportOutcome {
    /// The effect of the import.
    pub imported: Imported,
    /// For an order that was present: the fields of the document that have another value there.
    pub differences: Vec<String>,
}

impl ImportOutcome {
    fn without_differences(imported: Imported) -> ImportOutcome {
        ImportOutcome { imported, differences: Vec::new() }
    }
}

impl Orders {
    /// Imports orders from JSON documents, and reserves their business keys. Returns one result for each document.
    /// After an error, repeat the call.
    ///
    /// Errors: `INVALID_REQUEST` for more than [`IMPORT_DOCUMENTS_MAX`] documents.
    pub async fn import(&self, documents: &[Bytes]) -> Result<Vec<Imported>> {
        check_count(documents.len())?;

        let now_ms = self.clock.wall_ms();
        let mut valid = Vec::new();
        let mut rejected = Vec::new();
        for (index, document) in documents.iter().enumerate() {
            match CheckedImport::new(document.clone(), now_ms) {
                Ok(checked) => valid.push(checked),
                Err(why) => rejected.push((index, why)),
            }
        }

        let outcomes = self.import_checked(&valid).await?;
        let mut results: Vec<_> = outcomes.into_iter().map(|outcome| outcome.imported).collect();
        for (index, why) in rejected {
            results.insert(index, Imported::Rejected(why));
        }
        Ok(results)
    }

    /// Like [`Orders::import`], and also compares the orders that exist. The command line uses it.
    #[doc(hidden)]
    pub async fn import_checked(&self, orders: &[CheckedImport]) -> Result<Vec<ImportOutcome>> {
        check_count(orders.len())?;

        // The request ids contain the time before step 1, so shards reject a write that could outlive a fence.
        let client = random_u64();
        let issued_ms = self.clock.wall_ms();
        let ids: Vec<Bytes> = orders.iter().map(|checked| keys::order(&checked.order.order_id)).collect();
        let copies = self.table(ORDERS_ARCHIVE).batch_get(&ids).await.map_err(setup_hint)?;

        let mut imports = Vec::with_capacity(orders.len());
        for ((checked, copy), sequence) in orders.iter().zip(copies).zip(1..) {
            imports.push(self.import_one(checked, copy.body, RequestId { client, sequence, issued_ms }));
        }
        try_join_all(imports).await.map_err(setup_hint)
    }

    /// Makes steps 2 and 3. `copy` is the row of the order in the archive.
    async fn import_one(
        &self,
        checked: &CheckedImport,
        copy: Option<Versioned>,
        request: RequestId,
    ) -> Result<ImportOutcome> {
        match self.write_imported(checked, copy, request).await {
            // These errors concern only this order.
            Err(error) if matches!(error.reason, Reason::KeyTaken | Reason::PreconditionFailed) => {
                Ok(ImportOutcome::without_differences(Imported::Rejected(error.message)))
            }
            outcome => outcome,
        }
    }

    async fn write_imported(
        &self,
        checked: &CheckedImport,
        copy: Option<Versioned>,
        request: RequestId,
    ) -> Result<ImportOutcome> {
        let CheckedImport { document, order, reservation } = checked;
        let id = &order.order_id;
        let business_key = &order.business_key;
        let key = keys::reservation(business_key);
        let value = reservation.clone();
        if let Some(current) = self.put_key(key.clone(), value.clone(), None).await? {
            let taken: Reservation = document::decode(ORDER_KEYS, &current.value)?;
            if taken.order_id != *id {
                let text = format!("the business key of order {id} belongs to order {}", taken.order_id);
                return Err(Error::new(Reason::KeyTaken, text));
            }
        }

        let existing = match copy {
            Some(copy) => archive::read(&copy.value).map(|(order, _)| order),
            None => {
                let outcome = self.put_order(id, document.clone(), request).await?.body;
                match outcome.observed {
                    _ if outcome.applied => return Ok(ImportOutcome::without_differences(Imported::Written)),
                    Some(observed) if observed.condition == 0 => {
                        document::decode(ORDERS, &observed.current.map(|row| row.value).unwrap_or_default())
                    }
                    _ => Ok(self.existing(id, ReadLevel::Linearizable).await?.body.order),
                }
            }
        };

        // The order id is taken. With the same business key, it is the same order.
        if let Ok(existing) = &existing
            && existing.business_key == *business_key
        {
            return Ok(ImportOutcome { imported: Imported::Present, differences: differences(order, existing) });
        }

        // The reservation would lead submissions to an order that is not theirs.
        let _ = self.table(ORDER_KEYS).compare_and_swap(key, Test::Value(value), None).await?;
        existing?;
        Err(Error::new(Reason::KeyTaken, format!("order {id} exists with another business key")))
    }
}

fn check_count(documents: usize) -> Result<()> {
    if documents > IMPORT_DOCUMENTS_MAX {
        return Err(Error::invalid(format!("one call imports at most {IMPORT_DOCUMENTS_MAX} orders")));
    }
    Ok(())
}

/// The fields of `imported` that `existing` has with another value, unless a later step or update explains that.
fn differences(imported: &Order, existing: &Order) -> Vec<String> {
    if imported == existing || existing.is_erased() {
        return Vec::new();
    }
    let (Ok(Value::Object(new)), Ok(old)) = (serde_json::to_value(imported), serde_json::to_value(existing)) else {
        return vec!["its document".to_owned()];
    };

    let changes = existing.changes();
    let later_changes = changes.iter().skip(imported.changes().len());
    let is_its_status = |status| status == Some(imported.status);
    let had_status = existing.trace.iter().any(|step| is_its_status(step.from) || is_its_status(Some(step.to)));
    let is_explained = |field: &str| match field {
        "status" if !had_status => false,
        "status" | "updated_ms" | "trace" if existing.trace.len() > imported.trace.len() => true,
        "amount" | "updated_ms" => existing.refunded() > imported.refunded() && charged(existing) == charged(imported),
        "user_id" => later_changes.clone().any(|change| change.user_id.is_some()),
        _ => later_changes.clone().any(|change| change.fields.get(field).is_some()),
    };
    let changed = new.into_iter().filter(|(field, value)| old.get(field) != Some(value));
    changed.map(|(field, _)| field).filter(|field| !is_explained(field)).collect()
}

/// The amount before all partial refunds, in hundredths.
fn charged(order: &Order) -> u64 {
    order.amount.hundredths() + order.refunded().hundredths()
}

/// Returns the row that reserves the business key of an order, or what is wrong with the order.
fn reservation_of(order: &Order, now_ms: u64) -> std::result::Result<Reservation, String> {
    flaws::check_units(order)?;
    let fields = order.imported_fields()?;

    let Order { ref order_id, status, created_ms, ref trace, .. } = *order;
    let amount =
        Amount::of_hundredths(charged(order)).ok_or("the amount before the refunds is too large: correct it")?;
    let submission = Submission {
        business_key: order.business_key.clone(),
        user_id: order.user_id.clone(),
        amount,
        items: order.items.clone(),
        created_ms: Some(created_ms),
    };
    let new = NewOrder { request_id: IMPORT_REQUEST.to_owned(), submission };
    keys::check_order_id(order_id).and_then(|()| new.check(now_ms)).map_err(|error| error.message)?;
    if trace.last().is_some_and(|last| last.to != status) {
        return Err(format!("the last step in the trace of order {order_id} does not lead to its status {status}"));
    }

    let submission = Submission { created_ms: None, ..new.submission };
    let request_id = new.request_id;
    Ok(Reservation {
        order_id: order_id.clone(),
        request_id,
        request_owner: None,
        created_ms,
        submission,
        imported: true,
        fields,
        checkout: None,
        erased: false,
    })
}
