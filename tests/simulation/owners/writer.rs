//! Changes orders in every way. A write is usually followed by a read for the buyer who gains or loses the order.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{
    Action, Answer, FieldChange, FieldEdit, Kind, Operation, Outcome, Reason, Result, Transaction, Write,
};

use super::journal::OrderWrite;
use super::schema::{BUYER, ORDERS, PAYMENTS, PEOPLE, Person, SELLER, foreign_keys};
use super::stage::OwnerActor;
use crate::view_admin::RETRY_PAUSE;
use crate::views::Fate;

/// Longest time to live, in milliseconds. Some orders outlive the notice of their put.
const TTL_MS_MAX: u64 = 4_000;
/// A time to live for which the writer waits, so that its read finds the expired order before the leader does.
const SHORT_TTL_MS: u64 = 50;
/// Amounts are so many that their sum identifies them.
const AMOUNT_MAX: u64 = 1_000_000_000;
/// Shortest and longest stall. A notice is due for removal within most of them.
const STALL_MIN: Duration = Duration::from_secs(1);
const STALL_MAX: Duration = Duration::from_secs(5);

/// A way to change orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteKind {
    Put,
    /// A put with a time to live.
    Expiring,
    /// Sets the buyer, or adds to the amount.
    Patch,
    Delete,
    /// Returns to an acknowledged version.
    Rollback,
    /// Changes two orders with one tag.
    Batch,
    /// Changes one or two orders and a payment.
    Transaction,
}

impl WriteKind {
    /// All kinds, the common ones twice.
    pub const ALL: [WriteKind; 9] = [
        WriteKind::Put,
        WriteKind::Put,
        WriteKind::Expiring,
        WriteKind::Patch,
        WriteKind::Delete,
        WriteKind::Rollback,
        WriteKind::Batch,
        WriteKind::Transaction,
        WriteKind::Transaction,
    ];
}

/// The operations of one call by key, and the buyers whose rows they probably change.
#[derive(Default)]
struct DrawnWrite {
    actions: BTreeMap<String, Action>,
    buyers: Vec<Person>,
}

impl OwnerActor {
    /// Writes until the clients must stop.
    pub async fn keep_writing(mut self) {
        while !self.stop.is_cancelled() {
            sleep(self.random.span(Duration::ZERO, self.plan.think)).await;
            let kind = *self.random.pick(&self.plan.writes);
            let DrawnWrite { actions, buyers } = self.draw_write(kind);
            let is_acknowledged = self.write(kind, &actions).await;

            // Only a read can show that an order has expired, or that a write without an answer has taken effect.
            if kind == WriteKind::Expiring || !is_acknowledged {
                sleep(Duration::from_millis(SHORT_TTL_MS)).await;
                self.read_order(actions.keys().next().expect("a write has an operation")).await;
            }

            // The judge orders two calls only if their times differ.
            sleep(Duration::from_micros(1)).await;
            let buyer = *self.random.pick(&buyers);
            self.read_some_view(buyer).await;
        }
    }

    /// Stops the workers of one shard after the other with a bad document, until the clients must stop. The views then
    /// lag behind this shard while all groups are healthy, which no fault of a node achieves for long.
    pub async fn keep_stalling(mut self) {
        let table = self.client.table(ORDERS);
        while !self.stop.is_cancelled() {
            let key = format!("{{{}}}bad", self.random.pick(&PEOPLE).tag);
            // The time to live also ends the stall of a put that arrives after its deletion.
            if table.put_ttl(key.clone(), "{}", STALL_MAX).await.is_ok() {
                self.report.event(format_args!("{key} stalls its workers"));
                self.report.count("stalls of workers");
                timeout(self.random.span(STALL_MIN, STALL_MAX), self.stop.cancelled()).await;
            }

            while table.delete(key.clone()).await.is_err() {
                sleep(RETRY_PAUSE).await;
            }
            self.report.event(format_args!("{key} is deleted"));
            timeout(self.random.span(STALL_MIN, STALL_MAX) / 2, self.stop.cancelled()).await;
        }
    }

    /// Puts two orders in the slot of each person. Some of them are foreign.
    pub async fn fill_orders(&mut self) {
        let mut drawn = DrawnWrite::default();
        for person in PEOPLE {
            for key in person.home_keys().into_iter().skip(1) {
                let buyer = if self.random.per_mille(500) { person } else { *self.random.pick(&PEOPLE) };
                self.add_operation(&mut drawn, WriteKind::Put, key, buyer);
            }
        }
        while !self.write(WriteKind::Transaction, &drawn.actions).await {
            sleep(RETRY_PAUSE).await;
        }
    }

    fn draw_write(&mut self, kind: WriteKind) -> DrawnWrite {
        let mut drawn = DrawnWrite::default();
        let slots = if kind == WriteKind::Transaction { self.random.within(1, 2) } else { 1 };
        for _ in 0..slots {
            let buyer = *self.random.pick(&PEOPLE);
            let keys = match self.random.per_mille(self.plan.foreign_per_mille) {
                false => buyer.home_keys(),
                true if self.random.per_mille(400) => foreign_keys(),
                true => self.random.pick(&PEOPLE).home_keys(),
            };

            let keys =
                if kind == WriteKind::Batch { &keys[..2] } else { std::slice::from_ref(self.random.pick(&keys)) };
            for key in keys {
                self.add_operation(&mut drawn, kind, key.clone(), buyer);
            }
        }
        drawn
    }

    fn add_operation(&mut self, drawn: &mut DrawnWrite, kind: WriteKind, key: String, buyer: Person) {
        use WriteKind::{Batch, Delete, Expiring, Patch, Put, Rollback};
        let has_parts = matches!(kind, Batch | WriteKind::Transaction);
        let kind = if has_parts { *self.random.pick(&[Put, Put, Put, Put, Patch, Delete, Rollback]) } else { kind };

        let mut journal = self.journal.lock();
        let calls = journal.orders.entry(key.clone()).or_default();
        drawn.buyers.extend(calls.buyer);
        let is_known = !calls.writes.is_empty();
        let earlier = is_known.then(|| self.random.pick(&calls.writes).fate.clone());

        let patch = |path: &str, edit| Action::Patch { changes: vec![FieldChange { path: path.to_owned(), edit }] };
        let action = match (kind, earlier) {
            (Delete, Some(_)) => Action::Delete,
            (Rollback, Some(Fate::Acked(_, to))) => Action::Rollback { to },
            (Patch, Some(_)) if self.random.per_mille(400) => patch("amount", FieldEdit::Add("1".to_owned())),
            (Patch, Some(_)) => {
                calls.buyer = Some(buyer);
                patch(BUYER, FieldEdit::Set(buyer.value().to_string().into()))
            }
            _ => {
                calls.buyer = Some(buyer);
                let seller = self.random.pick(&PEOPLE).value();
                let amount = self.random.within(1, AMOUNT_MAX);
                let order = json!({ "id": key, BUYER: buyer.value(), SELLER: seller, "amount": amount });
                let ttl_ms_max = *self.random.pick(&[SHORT_TTL_MS, TTL_MS_MAX]);
                let ttl_ms = (kind == Expiring).then(|| self.random.within(1, ttl_ms_max));
                Action::Put { value: order.to_string().into(), ttl_ms }
            }
        };

        drawn.buyers.extend(calls.buyer);
        drawn.actions.insert(key, action);
    }

    /// Sends and records one call. Returns whether it was acknowledged.
    async fn write(&mut self, kind: WriteKind, actions: &BTreeMap<String, Action>) -> bool {
        let sent = self.report.micros();
        let answer = self.send(kind, actions).await;
        let fate = match &answer {
            Ok(answer) => Fate::Acked(self.report.micros(), answer.body.timestamp),
            Err(error) if error.kind().leaves_open() => Fate::Unknown,
            Err(error) => Fate::Failed(error.reason),
        };
        self.report.event(format_args!("{kind:?} {actions:?}, sent at {sent}: {fate:?}"));

        let mut journal = self.journal.lock();
        for (key, action) in actions {
            let write = OrderWrite { sent, action: action.clone(), fate: fate.clone() };
            journal.orders.entry(key.clone()).or_default().writes.push(write);
        }

        let has_rollback = actions.values().any(|action| matches!(action, Action::Rollback { .. }));
        match &answer {
            Ok(answer) => {
                journal.token = Some(answer.body.timestamp);
                self.report.count(&format!("orders changed by {kind:?}"));
            }
            Err(error) if error.reason == Reason::NotADocument => {}
            Err(error) if error.reason == Reason::HistoryTrimmed && has_rollback => {}
            Err(error) if matches!(error.kind(), Kind::Invalid | Kind::Corrupt | Kind::Internal) => {
                self.report.violation(format!("a write got an unexpected error: {error}"));
            }
            Err(_) => self.report.count("failed writes of orders"),
        }
        answer.is_ok()
    }

    async fn send(&mut self, kind: WriteKind, actions: &BTreeMap<String, Action>) -> Result<Answer<Outcome>> {
        let operations = actions.clone().into_iter().map(|(key, action)| Operation { key: key.into(), action });
        if kind != WriteKind::Transaction && !self.plan.trims_history() && !self.plan.has_payments_apart {
            return self
                .client
                .table(ORDERS)
                .batch(Write { operations: operations.collect(), ..Write::default() })
                .await;
        }

        let payment = Operation { key: self.random.pick(&PEOPLE).tag.into(), action: Action::Increment { delta: 1 } };
        let mut operations: Vec<_> = operations.map(|operation| (ORDERS.to_owned(), operation)).collect();
        // The first key chooses the coordinator, which takes no locks.
        let is_payment_first = self.random.per_mille(if self.plan.has_payments_apart { 20 } else { 700 });
        let place = if is_payment_first { 0 } else { operations.len() };
        operations.insert(place, (PAYMENTS.to_owned(), payment));
        self.client.commit(Transaction { operations, ..Transaction::default() }).await
    }
}
