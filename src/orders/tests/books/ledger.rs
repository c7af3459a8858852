//! The books of a shop, kept by hand. Pieces and debits only move between a counter and an order, so none get lost.

use std::collections::{BTreeMap, BTreeSet};

use trivet_wire::orders::Status::{self, AwaitingPayment, Cancelled, Completed, Paid, Refunded, Refunding, Shipped};

pub const PRODUCTS: [&str; 2] = ["a", "b"];
/// The beginning of the id that an erasure gives.
pub const PSEUDONYM: &str = "erased-";

/// The number of pieces of each product.
pub type Pieces = [u32; 2];

/// What a buyer checks out. Amounts are in hundredths.
#[derive(Clone, Debug)]
pub struct Cart {
    pub key: String,
    pub buyer: String,
    pub currency: Option<&'static str>,
    pub amount: u64,
    pub debit: u64,
    pub pieces: Pieces,
}

/// What a message asks of an order.
#[derive(Clone, Debug)]
pub enum Request {
    Pay,
    Cancel,
    Ship,
    Complete,
    AskRefund,
    /// The named step within `refunding` that returns the stock.
    Restock,
    Grant,
    Reject,
    Refund(u64, Pieces),
    MoveTo(String),
}

/// What a message does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Made,
    Repeated,
    /// The order records a late payment, and the call fails.
    Recorded,
    Refused,
}

/// One order.
#[derive(Clone, Debug)]
pub struct Entry {
    pub cart: Cart,
    pub user: String,
    pub former_users: BTreeSet<String>,
    pub status: Status,
    before_refund: Status,
    pub received: u64,
    pub refunded: u64,
    /// The pieces that are out of stock for this order.
    held: Pieces,
    /// The pieces that refunds have named.
    pub returned: Pieces,
    has_timed_out: bool,
    is_restocked: bool,
    pub is_late: bool,
    pub is_archived: bool,
    pub is_erased: bool,
    /// The effect that a repeat of each request has.
    pub requests: BTreeMap<String, Effect>,
}

#[derive(Clone, Default)]
pub struct Ledger {
    /// By order id.
    pub orders: BTreeMap<String, Entry>,
    pub counters: Counters,
}

#[derive(Clone, Default)]
pub struct Counters {
    pub stock: Pieces,
    /// By key.
    pub balances: BTreeMap<String, u64>,
}

pub fn balance_key(user: &str, currency: Option<&str>) -> String {
    currency.map_or_else(|| user.to_owned(), |currency| format!("{{{user}}}/{currency}"))
}

fn plus(one: Pieces, other: Pieces) -> Pieces {
    [one[0] + other[0], one[1] + other[1]]
}

fn minus(one: Pieces, other: Pieces) -> Pieces {
    [one[0] - other[0], one[1] - other[1]]
}

fn covers(one: Pieces, other: Pieces) -> bool {
    one[0] >= other[0] && one[1] >= other[1]
}

impl Counters {
    pub fn suffice_for(&self, cart: &Cart) -> bool {
        let balance = self.balances.get(&balance_key(&cart.buyer, cart.currency)).copied().unwrap_or(0);
        covers(self.stock, cart.pieces) && balance >= cart.debit
    }

    fn balance_of(&mut self, cart: &Cart) -> &mut u64 {
        self.balances.entry(balance_key(&cart.buyer, cart.currency)).or_default()
    }
}

impl Entry {
    pub fn checked_out(cart: Cart, counters: &mut Counters) -> Entry {
        let mut entry = Entry {
            user: cart.buyer.clone(),
            cart,
            former_users: BTreeSet::new(),
            status: AwaitingPayment,
            before_refund: AwaitingPayment,
            received: 0,
            refunded: 0,
            held: [0; 2],
            returned: [0; 2],
            has_timed_out: false,
            is_restocked: false,
            is_late: false,
            is_archived: false,
            is_erased: false,
            requests: BTreeMap::new(),
        };
        entry.take_cart(counters);
        entry
    }

    pub fn kept(&self) -> u64 {
        self.received - self.refunded
    }

    pub fn is_closed(&self) -> bool {
        matches!(self.status, Completed | Refunded) || (self.status == Cancelled && self.kept() == 0)
    }

    pub fn names(&self, user: &str) -> bool {
        self.user == user || self.former_users.contains(user)
    }

    /// Removes a user. An order of that user loses its former ones too. Returns the ids that it has lost.
    pub fn erase(&mut self, user: &str) -> BTreeSet<String> {
        let mut ids = BTreeSet::from([user.to_owned()]);
        self.former_users.remove(user);
        if self.user == user {
            ids.append(&mut self.former_users);
            self.user = PSEUDONYM.to_owned();
            self.is_erased = true;
        }
        if ids.contains(&self.cart.buyer) {
            self.cart.buyer = PSEUDONYM.to_owned();
        }
        ids
    }

    pub fn time_out(&mut self, counters: &mut Counters) {
        self.has_timed_out = true;
        self.status = self.cancel(counters);
    }

    pub fn receive(&mut self, request_id: &str, request: &Request, counters: &mut Counters) -> Effect {
        if let Some(effect) = self.requests.get(request_id) {
            return *effect;
        }
        let is_late_money = matches!(request, Request::Pay | Request::Refund(1.., _)) && self.status == Cancelled;
        if self.is_archived && !is_late_money {
            return Effect::Refused;
        }

        let was_late = self.is_late;
        let Some(status) = self.fulfil(request, counters) else { return Effect::Refused };
        self.status = status;
        self.is_restocked &= status == Refunding;

        let (effect, of_repeat) = if self.is_late == was_late {
            (Effect::Made, Effect::Repeated)
        } else {
            (Effect::Recorded, Effect::Refused)
        };
        self.requests.insert(request_id.to_owned(), of_repeat);
        effect
    }

    /// Returns the next status. `None` if nothing changes.
    fn fulfil(&mut self, request: &Request, counters: &mut Counters) -> Option<Status> {
        let left = minus(self.cart.pieces, self.returned);
        Some(match (request, self.status) {
            (Request::Pay, AwaitingPayment) => {
                self.received = self.cart.amount;
                Paid
            }
            (Request::Pay, Cancelled) if !self.is_late => self.pay_late(counters)?,
            (Request::Cancel, AwaitingPayment) => self.cancel(counters),
            (Request::Ship, Paid) if left != [0; 2] => Shipped,
            (Request::Complete, Shipped) => Completed,

            (Request::AskRefund, Paid | Shipped | Completed | Cancelled) | (Request::Restock, Cancelled)
                if self.kept() > 0 =>
            {
                self.before_refund = self.status;
                self.is_restocked = matches!(request, Request::Restock);
                Refunding
            }
            (Request::Restock, Refunding) if !self.is_restocked => {
                self.is_restocked = true;
                self.hold([0; 2], counters);
                Refunding
            }
            (Request::Grant, Refunding) => self.refund(self.kept(), counters),
            (Request::Reject, Refunding) if self.before_refund != Paid => self.before_refund,
            (Request::Reject, Refunding) if covers(plus(counters.stock, self.held), left) => {
                self.hold(left, counters);
                Paid
            }
            (&Request::Refund(part, pieces), _) if self.received > 0 && part <= self.kept() && covers(left, pieces) => {
                self.returned = plus(self.returned, pieces);
                self.hold([0, 1].map(|at| self.held[at].saturating_sub(pieces[at])), counters);
                if part == 0 { self.status } else { self.refund(part, counters) }
            }

            (Request::MoveTo(user), status) => {
                self.former_users.insert(std::mem::replace(&mut self.user, user.clone()));
                status
            }
            _ => return None,
        })
    }

    fn pay_late(&mut self, counters: &mut Counters) -> Option<Status> {
        if self.has_timed_out && !self.is_erased && !self.is_archived && counters.suffice_for(&self.cart) {
            self.take_cart(counters);
            self.received = self.cart.amount;
            return Some(Paid);
        }

        self.received = self.cart.amount - self.cart.debit;
        self.is_late = self.received > 0;
        self.is_late.then_some(Cancelled)
    }

    fn refund(&mut self, part: u64, counters: &mut Counters) -> Status {
        self.refunded += part;
        if self.kept() > 0 {
            return self.status;
        }
        self.hold([0; 2], counters);
        Refunded
    }

    fn take_cart(&mut self, counters: &mut Counters) {
        self.hold(self.cart.pieces, counters);
        *counters.balance_of(&self.cart) -= self.cart.debit;
    }

    fn cancel(&mut self, counters: &mut Counters) -> Status {
        self.hold([0; 2], counters);
        *counters.balance_of(&self.cart) += self.cart.debit;
        Cancelled
    }

    fn hold(&mut self, pieces: Pieces, counters: &mut Counters) {
        counters.stock = minus(plus(counters.stock, self.held), pieces);
        self.held = pieces;
    }
}
