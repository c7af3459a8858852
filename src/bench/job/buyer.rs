//! The calls of one buyer, and the checks of their answers.
//!
//! An order's content follows from its number. `cluster/measure/job.sql` gives PostgreSQL the same orders.

use trivet_base::keyspace::ending_in_slot;
use trivet_base::runtime::random_u64;
use trivet_base::types::Slot;
use trivet_client::orders::{key_for, new_request_id};
use trivet_wire::proto::orders::v1::{CreateOrderRequest, Item, OrderStatus, TransitionRequest};

use super::Args;
use super::service::{OrderConnection, OrderSummary, SubmittedOrder};
use trivet_cli::common::exit::{Ended, Exit, Stop};

/// The product of all checkouts.
pub const HOT_PRODUCT: &str = "bench-hot";
/// Number of other products.
const PRODUCTS: u64 = 10_007;
/// Number of orders in a full list.
const LIST_ORDERS: usize = 20;
/// The number of slots divided by the golden ratio. Any run of its multiples covers the slots evenly.
const SLOT_STEP: u16 = 40_503;

/// The buyer of one order.
pub struct Buyer<'a> {
    connection: &'a OrderConnection,
    number: u64,
    user: String,
    has_key_beside_user: bool,
}

impl<'a> Buyer<'a> {
    /// The buyer of the order with this number. The users take turns.
    pub fn new(connection: &'a OrderConnection, number: u64, args: &Args) -> Buyer<'a> {
        let user = user_name(number % args.users, args.even_users);
        Buyer { connection, number, user, has_key_beside_user: args.keys_beside_user }
    }

    /// Creates an order of two products.
    pub async fn create(&self) -> Ended<OrderSummary> {
        let products = [17, 101].map(|factor| format!("p-{}", self.number * factor % PRODUCTS));
        self.new_order(self.connection.create(self.submission(products)).await?)
    }

    /// Checks out one piece of the hot product.
    pub async fn check_out(&self) -> Ended<OrderSummary> {
        self.new_order(self.connection.check_out(self.submission([HOT_PRODUCT.to_owned()])).await?)
    }

    /// Pays an order.
    pub async fn pay(&self, order_id: &str) -> Ended<()> {
        let request = TransitionRequest {
            order_id: order_id.to_owned(),
            to: OrderStatus::Paid.into(),
            who: "bench".to_owned(),
            request_id: request_id(),
            ..Default::default()
        };
        Ok(self.connection.pay(request).await?)
    }

    /// Lists the user's latest orders.
    pub async fn list(&self) -> Ended<Vec<OrderSummary>> {
        Ok(self.connection.latest(&self.user, LIST_ORDERS).await?)
    }

    /// Creates an order, pays it, and returns the user's list. Fails if the list is stale.
    pub async fn whole_job(&self) -> Ended<Vec<OrderSummary>> {
        let order = self.create().await?;
        let id = String::from_utf8_lossy(&order.order_id);
        self.pay(&id).await?;

        let list = self.list().await?;
        if is_stale(&list, &order) {
            let user = &self.user;
            let message =
                format!("the list of {user} lacks the paid order {id}: run `trivet view verify orders_by_user`");
            return Err(Stop { exit: Exit::Mismatch, message });
        }
        Ok(list)
    }

    fn submission<const N: usize>(&self, products: [String; N]) -> CreateOrderRequest {
        let cents = 100 + self.number * 53 % 9_900;
        let item = |product_id| Item { product_id, quantity: 1, price: amount(cents), ..Default::default() };
        let cart = format!("bench-{}", self.number);
        let business_key = if self.has_key_beside_user { key_for(&self.user, &cart) } else { cart };

        CreateOrderRequest {
            request_id: new_request_id(&business_key),
            business_key,
            user_id: self.user.clone(),
            amount: amount(cents * N as u64),
            items: products.map(item).into(),
            ..Default::default()
        }
    }

    /// Rejects an answer without a new order, which would make the cluster look faster.
    fn new_order(&self, answer: SubmittedOrder) -> Ended<OrderSummary> {
        if answer.duplicate {
            return Err(Stop::error(format!("order number {} exists: raise --first, or leave it out", self.number)));
        }
        answer.order.ok_or_else(|| Stop::error(format!("another client has taken the stock of {HOT_PRODUCT}: stop it")))
    }
}

/// Without `is_even`, one of nine equal shards has a quarter more than its share of a thousand users.
fn user_name(number: u64, is_even: bool) -> String {
    let mut name = format!("bench-{number}");
    if is_even {
        name.push('-');
        name.extend(ending_in_slot(name.as_bytes(), Slot((number as u16).wrapping_mul(SLOT_STEP))));
    }
    name
}

/// Whether a list misses the payment of this order. Only a full list of newer orders may lack the order.
fn is_stale(list: &[OrderSummary], paid: &OrderSummary) -> bool {
    match list.iter().find(|listed| listed.order_id == paid.order_id) {
        Some(listed) => listed.status != i32::from(OrderStatus::Paid),
        None => list.len() < LIST_ORDERS || list.iter().any(|listed| listed.created_ms < paid.created_ms),
    }
}

fn amount(cents: u64) -> String {
    format!("{}.{:02}", cents / 100, cents % 100)
}

/// Random like a UUID, so that it compresses as badly as an application's id.
fn request_id() -> String {
    format!("{:016x}{:016x}", random_u64(), random_u64())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paid_at(created_ms: u64) -> OrderSummary {
        OrderSummary { order_id: format!("o-{created_ms}").into(), status: OrderStatus::Paid.into(), created_ms }
    }

    #[test]
    fn even_users_give_nine_shards_equal_shares() {
        let mut users_by_shard = [0; 9];
        for number in 0..9 * 128 {
            let slot = trivet_base::keyspace::slot_of_partition(&user_name(number, true));
            users_by_shard[usize::from(slot.0) * 9 / 65_536] += 1;
        }
        assert!(users_by_shard.iter().all(|users| (125..=131).contains(users)), "{users_by_shard:?}");
    }

    #[test]
    fn a_list_must_show_the_order_as_paid() {
        let unpaid = OrderSummary { status: OrderStatus::AwaitingPayment.into(), ..paid_at(5) };
        assert!(!is_stale(&[paid_at(6), paid_at(5)], &paid_at(5)));
        assert!(is_stale(&[unpaid], &paid_at(5)));
        assert!(is_stale(&[], &paid_at(5)));
    }

    #[test]
    fn only_a_full_list_of_newer_orders_may_lack_the_order() {
        let full: Vec<_> = (10..30).rev().map(paid_at).collect();
        assert!(!is_stale(&full, &paid_at(5)));
        assert!(is_stale(&full[1..], &paid_at(5)));
        assert!(is_stale(&full, &paid_at(30)));
    }
}
