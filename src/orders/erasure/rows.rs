//! Erases a user from one order: removes own fields and notes, replaces the user's id with a random one, and replaces the
//! business key with its digest. The reservation moves to that digest, so a repeated submission still creates nothing.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Action, Error, Reason, Result, Test, Transaction, Versioned};
use trivet_wire::orders::own_fields::{CHANGES_FIELD, ERASED_FIELD};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{Change, Erased, Order};

use super::fields::KeptFields;
use super::record;
use crate::archive::found_in;
use crate::changes::stock;
use crate::rows::digest::digest_of;
use crate::rows::reservation::{Reservation, erased_key, is_erased_key};
use crate::rows::{document, keys};
use crate::{Shop, archive};

/// Maximum number of transactions for one order, while other writes keep changing it.
const ATTEMPTS_MAX: usize = 8;
/// Maximum number of fields that a refusal names.
const FIELDS_SHOWN_MAX: usize = 12;

/// What an erasure does with the orders that it finds.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Pass {
    /// Reports them.
    DryRun,
    /// Refuses if one cannot be erased.
    Check,
    /// Erases them, with the same check.
    Write,
    /// Erases them in any state, because a restore has brought them back.
    Repeat,
}

/// The erasure of one user.
pub struct Erasure<'a> {
    pub shop: &'a Shop,
    pub user_id: &'a str,
    pub new_user_id: &'a str,
    /// `None` if the shop has not said which fields stay.
    pub kept: Option<&'a KeptFields>,
    pub pass: Pass,
}

/// What an erasure does with one order.
pub struct ErasedOrder {
    next: Order,
    /// False if the order has moved from the user to another one, and so loses only the id.
    pub belongs_to_user: bool,
    /// The user ids that the order loses.
    ids: BTreeSet<String>,
    removed_fields: BTreeSet<String>,
}

impl ErasedOrder {
    pub fn add_to(self, erased: &mut Erased) {
        erased.removed_fields.extend(self.removed_fields);
        // The record has a row for each user of an order.
        if !erased.order_ids.contains(&self.next.order_id) {
            erased.open += u32::from(!self.next.is_closed());
            erased.order_ids.push(self.next.order_id);
        }
    }
}

/// The users that an order has or has had.
pub fn users_of(order: &Order) -> BTreeSet<String> {
    order.changes().into_iter().filter_map(|change| change.former_user_id).chain([order.user_id.clone()]).collect()
}

impl Erasure<'_> {
    /// Erases the user from a live or archived order. `None` if it does not name the user.
    pub async fn erase_order(&self, order_id: &str) -> Result<Option<ErasedOrder>> {
        for _ in 0..ATTEMPTS_MAX {
            let Some((table, row)) = self.shop.row_of_order(order_id).await? else { return Ok(None) };
            let order = found_in(table, &row.value, row.timestamp)?.0.order;
            if !users_of(&order).contains(self.user_id) {
                return Ok(None);
            }

            let erased = self.erased(&order)?;
            if matches!(self.pass, Pass::Check | Pass::Write) {
                self.check(&erased)?;
            }
            if matches!(self.pass, Pass::DryRun | Pass::Check) {
                return Ok(Some(erased));
            }
            if self.shop.commit(self.erasing(table, &row, &order, &erased).await?, &[]).await?.body.applied {
                return Ok(Some(erased));
            }
        }
        Err(Error::new(Reason::Conflict, "other writes keep changing an order of the user: repeat the erasure"))
    }

    /// An open order needs its address, and its debit must find the way back to its payer.
    fn check(&self, ErasedOrder { next, removed_fields, .. }: &ErasedOrder) -> Result<()> {
        let text = if next.status.is_closed() && !next.is_closed() {
            "it has a late payment: refund that, then erase".to_owned()
        } else if !next.is_closed() {
            format!("it is {}: complete, cancel or refund it, then erase", next.status)
        } else if self.kept.is_none() && !removed_fields.is_empty() {
            let shown = Vec::from_iter(removed_fields.iter().take(FIELDS_SHOWN_MAX).map(String::as_str)).join(", ");
            format!(
                "it would lose the own fields {shown} for good: first name those that your books need, as in `trivet \
                 order setup --keep vat,items.vat_rate`, or keep none with `--keep ''`"
            )
        } else {
            return Ok(());
        };
        Err(Error::new(Reason::PreconditionFailed, text))
    }

    /// An order without the user. If it belongs to the user, it also loses its own fields and notes.
    fn erased(&self, order: &Order) -> Result<ErasedOrder> {
        // A former user of the order is often the same person, as a guest. So the order loses those ids too.
        let belongs_to_user = order.user_id == self.user_id;
        let ids = if belongs_to_user { users_of(order) } else { BTreeSet::from([self.user_id.to_owned()]) };
        let mut next = order.clone();
        let mut changes: Vec<Change> = order.service_field(CHANGES_FIELD)?;

        let mut removed_fields = BTreeSet::new();
        if belongs_to_user {
            let kept = self.kept.cloned().unwrap_or_default();
            next.fields = kept.of_order(&order.fields, order.items.len(), &mut removed_fields);
            next.fields.set(ERASED_FIELD, &true)?;
            next.trace.iter_mut().for_each(|step| step.note.clear());
            for change in &mut changes {
                change.note.clear();
                change.fields = kept.of_order(&change.fields, 0, &mut BTreeSet::new());
            }
        }

        // Programs often build the business key and the request id of a submission from the buyer's id.
        if ids.contains(&stock::buyer_of(order)) && !is_erased_key(&order.business_key) {
            next.business_key = erased_key(&order.business_key);
            if let Some(first) = next.trace.first_mut().filter(|step| step.from.is_none()) {
                first.request_id = digest_of(&[&first.request_id]);
            }
        }

        let rename = |id: &mut String| {
            if ids.contains(id) {
                self.new_user_id.clone_into(id);
            }
        };
        rename(&mut next.user_id);
        next.trace.iter_mut().for_each(|step| rename(&mut step.who));
        for Change { who, user_id, former_user_id, .. } in &mut changes {
            [who].into_iter().chain(user_id).chain(former_user_id).for_each(rename);
        }

        if !changes.is_empty() {
            next.fields.set(CHANGES_FIELD, &changes)?;
        }
        Ok(ErasedOrder { next, belongs_to_user, ids, removed_fields })
    }

    /// The transaction that replaces the `row` of an order, and changes the other rows that describe it.
    async fn erasing(
        &self,
        table: &'static str,
        row: &Versioned,
        order: &Order,
        erased: &ErasedOrder,
    ) -> Result<Transaction> {
        let id = &order.order_id;
        let json = document::encode(&erased.next)?;
        let value = if table == ORDERS { json } else { archive::with_document(&row.value, &json)? };
        let transaction = Transaction::default().when(table, keys::order(id), Test::Version(row.timestamp));
        let mut transaction = transaction.then(table, keys::order(id), document::put(value));

        let former: BTreeSet<String> = order.changes().into_iter().filter_map(|change| change.former_user_id).collect();
        for user_id in erased.ids.intersection(&former) {
            transaction = transaction.then(ORDER_KEYS, keys::moved(user_id, id), Action::Delete);
        }
        for user_id in erased.ids.iter().filter(|_| self.pass == Pass::Write) {
            transaction = record::noting(transaction, id, user_id, self)?;
        }

        if erased.next.business_key == order.business_key {
            return Ok(transaction);
        }
        self.moving_reservation(transaction, order, &erased.next.business_key).await
    }

    /// Extends a transaction, so that the reservation of an order moves to a new key, and the claim of its request id goes.
    async fn moving_reservation(&self, transaction: Transaction, order: &Order, new_key: &str) -> Result<Transaction> {
        let Some((reservation, version)) = self.shop.reservation_of(order).await? else { return Ok(transaction) };
        let reservation = Reservation { digest: None, ..reservation };
        let key: Bytes = keys::reservation(&order.business_key);
        let transaction = transaction
            .when(ORDER_KEYS, key.clone(), Test::Version(version))
            .then(ORDER_KEYS, key, Action::Delete)
            .then(ORDER_KEYS, keys::reservation(new_key), document::put(document::encode(&reservation)?));

        let Some(first) = order.trace.first().filter(|_| !reservation.imported) else { return Ok(transaction) };
        let claim = keys::claim(reservation.request_owner.as_deref(), &first.request_id);
        Ok(transaction.then(ORDER_KEYS, claim, Action::Delete))
    }
}

impl Shop {
    /// The row of an order, with its table. An order moves only from the first table to the second.
    pub(super) async fn row_of_order(&self, order_id: &str) -> Result<Option<(&'static str, Versioned)>> {
        for table in [ORDERS, ORDERS_ARCHIVE] {
            if let Some(row) = self.row(table, keys::order(order_id)).await? {
                return Ok(Some((table, row)));
            }
        }
        Ok(None)
    }
}
