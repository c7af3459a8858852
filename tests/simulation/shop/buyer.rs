//! A buyer sends purchases and their repeats to single nodes of all clusters, whatever their roles are.

use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Action, Condition, Operation, Read, ReadLevel, Reason, Request, RequestId, Response, Result as Answered, Test,
    Transaction,
};
use trivet_client::Connection;

use super::auditor::number;
use super::journal::{Purchase, PurchaseId, Region};
use super::stage::{Shop, now_ms};
use super::{HEAD, SALES, STOCK};
use crate::entropy::Random;
use crate::names::CARTS;

const ITEMS: u64 = 12;
/// Only repeats follow this many purchases, so that a run that hangs stays cheap.
const PURCHASES_MAX: usize = 700;
/// Some requests come from a clock that is this far ahead. The others are ahead of no node's clock.
const AHEAD_MS: u64 = 2_000;
const CALL_TIMEOUT: Duration = Duration::from_millis(900);
/// A buyer repeats one of this many newest purchases.
const REPEATED_MAX: usize = 40;

/// One buyer.
pub struct Buyer {
    shop: Shop,
    random: Random,
    /// The connections to the nodes of each region.
    connections: Vec<Vec<Connection>>,
    /// The region that has last accepted a purchase.
    home: Region,
}

impl Buyer {
    /// Buys until the shop closes.
    pub async fn run(shop: Shop, random: Random) {
        let connect =
            |nodes: &Vec<String>| nodes.iter().map(|it| Connection::new(it.clone(), Clock::system())).collect();
        let connections = shop.addresses.iter().map(connect).collect();
        let mut buyer = Buyer { shop, random, connections, home: 0 };
        while !buyer.shop.closed.is_cancelled() {
            sleep(buyer.random.span(Duration::ZERO, buyer.shop.plan.think)).await;
            buyer.step().await;
        }
    }

    async fn step(&mut self) {
        let region = (self.home + usize::from(self.random.per_mille(250))) % self.connections.len();
        let count = self.shop.journal.lock().purchases.len();
        if count >= PURCHASES_MAX || (count > 0 && self.random.per_mille(250)) {
            let back = self.random.below(count.min(REPEATED_MAX) as u64);
            return self.send(region, count - 1 - usize::try_from(back).expect("small")).await;
        }

        let purchase = self.draw(region).await;
        let id = self.shop.journal.lock().purchases.len();
        self.shop.journal.lock().purchases.push(purchase);
        self.send(region, id).await;
    }

    async fn draw(&mut self, region: Region) -> Purchase {
        let (mut has_cart, mut follows) = (false, None);
        let read = Request::Read(Read { keys: vec![HEAD.into()], level: ReadLevel::Any, any_replica: true });
        if self.random.per_mille(600)
            && let Ok(Response::Values(values)) = self.call(region, CARTS, &read).await
        {
            has_cart = true;
            follows = values[0].body.as_ref().map(|head| number(&head.value));
        }

        let issued_ms = if self.random.per_mille(100) { now_ms() + AHEAD_MS } else { now_ms() - self.shop.skew_ms };
        Purchase {
            request: RequestId { client: self.random.next(), sequence: 1, issued_ms },
            region,
            item: format!("item{}", self.random.below(ITEMS)),
            deletes: self.random.per_mille(300),
            has_cart,
            follows,
            sent_ms: now_ms(),
            acknowledged_ms: None,
            is_exclusive: false,
            may_have_taken_effect: false,
            version: None,
        }
    }

    async fn send(&mut self, preferred: Region, id: PurchaseId) {
        let purchase = self.shop.journal.lock().purchases[id].clone();
        let region =
            if self.shop.journal.lock().must_refuse_elsewhere(&purchase) { preferred } else { purchase.region };
        let transaction = transaction(id, &purchase);
        let first_table = transaction.operations[0].0.clone();
        let answer = self.call(region, &first_table, &Request::Transact(transaction)).await;

        let Shop { journal, report, .. } = &self.shop;
        let has_one_primary = !journal.lock().may_have_two_primaries;
        let purchase = &mut journal.lock().purchases[id];
        match answer {
            Ok(Response::Written(answer)) if answer.body.applied => {
                let version = answer.body.timestamp;
                report.event(format_args!("purchase {id} has the version {version} in region {region}"));
                if *purchase.version.get_or_insert(version) != version {
                    report.violation(format!("a repeat of purchase {id} took effect again: {purchase:?}"));
                } else if purchase.acknowledged_ms.is_some() {
                    report.count("purchases repeated");
                } else {
                    purchase.acknowledged_ms = Some(now_ms());
                    purchase.is_exclusive = has_one_primary;
                    purchase.may_have_taken_effect = true;
                    self.home = region;
                }
            }
            Ok(_) => report.count("purchases refused by their condition"),
            Err(error) if error.reason == Reason::RequestExpired && region != purchase.region => {
                report.count("repeats refused by the other cluster");
            }
            Err(error) => purchase.may_have_taken_effect |= error.kind().leaves_open(),
        }
    }

    async fn call(&mut self, region: Region, table: &str, request: &Request) -> Answered<Response> {
        let connection = self.random.pick(&self.connections[region]);
        connection.call(table, request, Clock::system().now() + CALL_TIMEOUT, false).await
    }
}

fn transaction(id: PurchaseId, purchase: &Purchase) -> Transaction {
    let operation =
        |table: &str, key: &str, action| (table.to_owned(), Operation { key: key.to_owned().into(), action });
    let put = || Action::Put { value: id.to_string().into(), ttl_ms: None };
    let item = |table| operation(table, &purchase.item, if purchase.deletes { Action::Delete } else { put() });

    let mut operations = vec![operation(SALES, &id.to_string(), Action::Increment { delta: 1 }), item(STOCK)];
    let mut conditions = Vec::new();
    if purchase.has_cart {
        let test = purchase.follows.map_or(Test::Absent, |head| Test::Value(head.to_string().into()));
        conditions.push((CARTS.to_owned(), Condition { key: HEAD.into(), test }));
        operations.extend([item(CARTS), operation(CARTS, HEAD, put())]);
    }

    // The first key chooses the coordinator.
    let first = id % operations.len();
    operations.rotate_left(first);
    Transaction { request: Some(purchase.request), conditions, operations }
}
