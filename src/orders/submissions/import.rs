//! Imports existing orders as they are: with their ids, their statuses, and all fields of their documents.
//!
//! One transaction writes several documents, byte for byte, with the reservations of their business keys. The first round
//! assumes that all are new. If a transaction fails, the next round reads what its orders find.
//!
//! An import never changes an order that exists, so it can be repeated at any time. It reserves the business keys of such
//! orders too, and replaces a row that is no order.

use std::collections::{BTreeMap, HashSet};

use bytes::Bytes;
use futures::future::try_join_all;
use serde_json::Value;
use trivet_base::types::{Action, Error, Reason, Result, Test, Transaction, Versioned};
use trivet_wire::orders::checks::{check_document_count, check_order_id, check_readable_document};
use trivet_wire::orders::own_fields::{
    CHANGED_FIELD, CHANGES_FIELD, CREDIT_FIELD, LATE_PAYMENT_FIELD, MONEY_FIELD, REFUNDED_FIELD, RETURNED_FIELD,
    STEPS_FIELD,
};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{Amount, Change, ImportOutcome, Imported, NewOrder, Order, OwnFields, Status, Submission};

use crate::rows::reservation::{Reservation, Submitted, erased_key};
use crate::rows::{document, keys};
use crate::submissions::flaws;
use crate::{Shop, archive, setup_hint};

/// Maximum number of characters in the explanation of an invalid document, which may quote a value.
const WHY_CHARS_MAX: usize = 200;
/// The request id in the reservations of imported orders.
const IMPORT_REQUEST: &str = "import";
/// A transaction takes no further order once it has this many conditions and operations, or this many bytes.
const PARTS_MAX: usize = 192;
const BYTES_MAX: usize = 512 << 10;
/// Maximum number of rounds in one call. Each settles at least one document, unless other writes interfere.
const ROUNDS_MAX: usize = 2 * trivet_wire::orders::checks::IMPORT_DOCUMENTS_MAX;

/// A document that is a valid order.
#[derive(Clone, Debug)]
pub struct CheckedImport {
    document: Bytes,
    order: Order,
    new: NewOrder,
    fields: OwnFields,
}

impl CheckedImport {
    /// Checks a document as a submission is checked, without a cluster. The error says what is wrong.
    pub fn new(mut document: Bytes, now_ms: u64) -> std::result::Result<CheckedImport, String> {
        let mut order: Order = serde_json::from_slice(&document).map_err(|error| {
            let why = flaws::wrong_field(&document).unwrap_or_else(|| error.to_string());
            let why: String = why.chars().take(WHY_CHARS_MAX).collect();
            format!("not a valid order: {why}")
        })?;
        // The parser does not look into the fields that it skips.
        let text = std::str::from_utf8(&document).map_err(|_| "a field is not in UTF-8: convert the document")?;
        check_readable_document(text).map_err(|why| format!("a field {why}"))?;

        // An export has added these fields, and they would go out of date.
        if order.fields.get(MONEY_FIELD).or(order.fields.get(CHANGED_FIELD)).is_some() {
            let exported = order.clone();
            order.fields.remove(MONEY_FIELD);
            order.fields.remove(CHANGED_FIELD);
            document = document::rewritten(&document, &exported, &order, None).map_err(|error| error.message)?;
        }

        let (new, fields) = submission_of(&order, now_ms)?;
        Ok(CheckedImport { document, order, new, fields })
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

/// The rows that an imported order finds under its id and its business key.
#[derive(Default)]
struct PresentRows {
    live: Option<Versioned>,
    archived: Option<Versioned>,
    reservation: Option<Versioned>,
    /// The reservation under the digest of the business key.
    erased: Option<Versioned>,
}

/// What one document needs: a transaction, which can be empty, and the outcome once that is applied.
struct ImportPlan {
    place: usize,
    transaction: Transaction,
    outcome: ImportOutcome,
}

impl Shop {
    /// Imports orders from JSON documents. Returns one result for each. After an error, repeat the call.
    pub async fn import(&self, documents: Vec<Bytes>) -> Result<Vec<ImportOutcome>> {
        check_document_count(documents.len())?;

        let mut outcomes = Vec::from_iter(documents.iter().map(|_| None));
        let mut waiting = Vec::new();
        for (place, document) in documents.into_iter().enumerate() {
            match CheckedImport::new(document, self.now_ms()) {
                Ok(checked) => waiting.push((place, checked)),
                Err(why) => outcomes[place] = Some(rejected(why)),
            }
        }

        for round in 0..ROUNDS_MAX {
            if waiting.is_empty() {
                return Ok(outcomes.into_iter().flatten().collect());
            }
            let plans = self.plan_round(&waiting, round > 0).await.map_err(setup_hint)?;
            let written = try_join_all(in_transactions(plans).into_iter().map(|plans| self.write_imports(plans))).await;
            for ImportPlan { place, outcome, .. } in written.map_err(setup_hint)?.into_iter().flatten() {
                outcomes[place] = Some(outcome);
            }
            waiting.retain(|(place, _)| outcomes[*place].is_none());
        }
        Err(Error::new(Reason::Conflict, "other writes keep changing the imported orders: repeat the import"))
    }

    /// Plans the documents whose id and business key no earlier one has.
    async fn plan_round(&self, waiting: &[(usize, CheckedImport)], reads: bool) -> Result<Vec<ImportPlan>> {
        let mut ids = HashSet::new();
        let mut business_keys = HashSet::new();
        let mut first = Vec::from_iter(waiting);
        first.retain(|(_, it)| ids.insert(&it.order.order_id) & business_keys.insert(&it.order.business_key));

        let orders = Vec::from_iter(first.iter().map(|(_, checked)| &checked.order));
        let mut present = if reads { self.present_rows(&orders).await? } else { Vec::new() }.into_iter();
        first
            .into_iter()
            .map(|(place, checked)| self.plan_import(*place, checked, present.next().unwrap_or_default()))
            .collect()
    }

    async fn present_rows(&self, orders: &[&Order]) -> Result<Vec<PresentRows>> {
        let ids = Vec::from_iter(orders.iter().map(|order| keys::order(&order.order_id)));
        let business_keys = Vec::from_iter(orders.iter().map(|order| keys::reservation(&order.business_key)));

        // An order moves only from the live ones to the archive.
        let live = self.table(ORDERS).batch_get(&ids).await?;
        let archived = self.table(ORDERS_ARCHIVE).batch_get(&ids).await?;
        let reservations = self.table(ORDER_KEYS).batch_get(&business_keys).await?;
        let erased_keys =
            Vec::from_iter(orders.iter().map(|order| keys::reservation(&erased_key(&order.business_key))));
        let erased = self.table(ORDER_KEYS).batch_get(&erased_keys).await?;

        let all = live.into_iter().zip(archived).zip(reservations).zip(erased);
        Ok(all
            .map(|(((live, archived), key), erased)| PresentRows {
                live: live.body,
                archived: archived.body,
                reservation: key.body,
                erased: erased.body,
            })
            .collect())
    }

    fn plan_import(&self, place: usize, checked: &CheckedImport, present: PresentRows) -> Result<ImportPlan> {
        let CheckedImport { document, order, new, fields } = checked;
        let id = &order.order_id;
        let plan = |transaction, outcome| Ok(ImportPlan { place, transaction, outcome });

        let reserved = present.reservation.as_ref().or(present.erased.as_ref());
        let reserved = reserved.and_then(|row| Reservation::decode(&row.value).ok());
        if let Some(other) = reserved.as_ref().map(|reserved| &reserved.order_id).filter(|other| *other != id) {
            return plan(
                Transaction::default(),
                rejected(format!("the business key of order {id} belongs to order {other}")),
            );
        }
        if present.erased.is_some() {
            return plan(Transaction::default(), ImportOutcome::of(Imported::Present));
        }

        let live = present.live.as_ref().and_then(|row| document::decode::<Order>(ORDERS, &row.value).ok());
        let existing = live.or_else(|| Some(archive::read(&present.archived.as_ref()?.value).ok()?.order));
        if existing.as_ref().is_some_and(|existing| existing.business_key != order.business_key) {
            return plan(Transaction::default(), rejected(format!("order {id} exists with another business key")));
        }

        let unchanged = |row: &Option<Versioned>| row.as_ref().map_or(Test::Absent, |row| Test::Version(row.timestamp));
        let key = keys::reservation(&order.business_key);
        let mut transaction = Transaction::default().when(ORDER_KEYS, key.clone(), unchanged(&present.reservation));
        transaction = transaction.when(ORDER_KEYS, keys::reservation(&erased_key(&order.business_key)), Test::Absent);
        let mut outcome = ImportOutcome::of(Imported::Written);
        if let Some(existing) = existing {
            outcome.imported = Imported::Present;
            outcome.differences = differences(order, &existing);
        } else {
            transaction = self.noting_moves(
                transaction.then(ORDERS, keys::order(id), document::put(document.clone())),
                id,
                &order.changes(),
            );
            transaction = transaction.when(ORDERS, keys::order(id), unchanged(&present.live));
            transaction = transaction.when(ORDERS_ARCHIVE, keys::order(id), unchanged(&present.archived));
            if present.archived.is_some() {
                transaction = transaction.then(ORDERS_ARCHIVE, keys::order(id), Action::Delete);
            }
        }

        if reserved.is_none() {
            let submitted =
                Submitted { new, fields, request_owner: None, imported: true, debit: None, balance_currency: None };
            transaction = transaction.then(ORDER_KEYS, key, document::put(self.reservation_row(submitted, order)?));
        }
        plan(if transaction.operations.is_empty() { Transaction::default() } else { transaction }, outcome)
    }

    /// Commits the transactions of these plans as one. Returns the plans that are settled.
    async fn write_imports(&self, mut plans: Vec<ImportPlan>) -> Result<Vec<ImportPlan>> {
        let mut joint = Transaction::default();
        for plan in &mut plans {
            joint.conditions.append(&mut plan.transaction.conditions);
            joint.operations.append(&mut plan.transaction.operations);
        }

        let is_settled = joint.operations.is_empty() || self.commit(joint, &[]).await?.body.applied;
        Ok(if is_settled { plans } else { Vec::new() })
    }
}

/// Divides plans into groups that fit into one transaction. The first group has those that write nothing.
fn in_transactions(plans: Vec<ImportPlan>) -> Vec<Vec<ImportPlan>> {
    let (without_writes, writing): (Vec<_>, Vec<_>) =
        plans.into_iter().partition(|plan| plan.transaction.operations.is_empty());
    let mut groups = vec![without_writes];
    let mut parts = PARTS_MAX;
    let mut bytes = 0;

    for plan in writing {
        if parts >= PARTS_MAX || bytes >= BYTES_MAX {
            groups.push(Vec::new());
            parts = 0;
            bytes = 0;
        }
        let Transaction { conditions, operations, .. } = &plan.transaction;
        parts += conditions.len() + operations.len();
        bytes += operations.iter().map(|(_, operation)| operation.action.bytes()).sum::<usize>();
        groups.last_mut().expect("a group was begun").push(plan);
    }
    groups
}

fn rejected(why: String) -> ImportOutcome {
    ImportOutcome::of(Imported::Rejected(why))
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

/// Returns the submission and the own fields that the reservation of an order covers, or what is wrong with the order.
fn submission_of(order: &Order, now_ms: u64) -> std::result::Result<(NewOrder, OwnFields), String> {
    flaws::check_units(order)?;
    let fields = imported_fields(order)?;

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
    check_order_id(order_id).and_then(|()| new.check(now_ms)).map_err(|error| error.message)?;
    if trace.last().is_some_and(|last| last.to != status) {
        return Err(format!("the last step in the trace of order {order_id} does not lead to its status {status}"));
    }

    Ok((NewOrder { submission: Submission { created_ms: None, ..new.submission }, ..new }, fields))
}

/// Checks the fields of the service in an imported order. Returns those that its reservation keeps.
fn imported_fields(order: &Order) -> Result<OwnFields, String> {
    let checked = || {
        order.service_field::<Amount>(REFUNDED_FIELD)?;
        order.service_field::<BTreeMap<Status, String>>(STEPS_FIELD)?;
        order.service_field::<Vec<Change>>(CHANGES_FIELD)?;
        order.service_field::<BTreeMap<String, u64>>(RETURNED_FIELD)?;
        order.service_field::<Amount>(LATE_PAYMENT_FIELD)?;
        order.fields.check_currency()?;

        let mut kept = OwnFields::default();
        if let Some(credit) = order.service_field::<Option<Amount>>(CREDIT_FIELD)? {
            if order.amount != Amount::default() {
                return Err(Error::invalid(format!(
                    "a credit note has its amount in `{CREDIT_FIELD}`: set `amount` to 0"
                )));
            }
            kept.set(CREDIT_FIELD, &credit)?;
        }
        Ok(kept)
    };
    checked().map_err(|error| error.message)
}
