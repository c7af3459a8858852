//! Seeded sequences of checkouts, payments, timeouts, cancellations, refunds, returns, moves, archiving, erasures and restores.
//! Each message arrives up to three times and in any order, while writes fail or meet other writes.
//!
//! After each step, the shop must agree with a naive `ledger`. `audit` compares them.

mod audit;
mod ledger;

use std::collections::BTreeSet;
use std::ops::Range;

use trivet_wire::orders::tables::{INDEX_BY_CHANGE, ORDERS};
use trivet_wire::orders::{ArchiveParams, Steps};

use self::audit::SyncedOrders;
use self::ledger::{Cart, Effect, Entry, Ledger, PRODUCTS, PSEUDONYM, Request, balance_key};
use super::store::Rows;
use super::*;

const STEPS: usize = 160;
const USERS: usize = 3;
const CURRENCIES: [Option<&str>; 3] = [None, Some("EUR"), Some("USD")];

#[derive(Clone, Debug)]
enum Letter {
    Checkout(Cart),
    Update { order_id: String, request_id: String, request: Request },
}

/// A shop, and the books that it must have.
struct Model {
    store: Store,
    ledger: Ledger,
    random: Box<dyn FnMut(u64) -> u64>,
    /// The number of names that were given out.
    names: usize,
    users: Vec<String>,
    /// The copies of messages that are still on their way.
    letters: Vec<Letter>,
    backup: Option<(Rows, Ledger)>,
    erased_users: Vec<String>,
    /// Each order id with a user that it has lost in an erasure.
    erasures: BTreeSet<(String, String)>,
    synced: SyncedOrders,
    /// The kinds of events that have happened.
    reached: BTreeSet<String>,
    context: String,
}

fn hundredths(hundredths: u64) -> Amount {
    Amount::of_hundredths(hundredths).expect("an amount")
}

fn checkout_of(cart: &Cart) -> Checkout {
    let mut new = checkout(&cart.key, &cart.key, &[0, 1].map(|at| (PRODUCTS[at], cart.pieces[at]))).order;
    new.submission.user_id.clone_from(&cart.buyer);
    new.submission.amount = hundredths(cart.amount);
    let own = fields(r#"{"vat": 19}"#).with_text("mail", &cart.buyer.replace("user", "mail"));
    let fields = cart.currency.into_iter().fold(own, OwnFields::with_currency);
    Checkout { fields, debit: hundredths(cart.debit), ..Checkout::of(new) }
}

fn update_of(order_id: &str, request_id: &str, request: &Request) -> Update {
    let mut update = Update::new(order_id, request_id, "shop");
    match request {
        Request::Pay => update.moving_to("paid"),
        Request::Cancel => update.moving_to("cancelled"),
        Request::Ship => update.moving_to("shipped"),
        Request::Complete => update.moving_to("completed"),
        Request::AskRefund => update.moving_to("refunding"),
        Request::Restock => update.moving_to("restocked"),
        Request::Grant => update.moving_to("refunded"),
        Request::Reject => update.rejecting_refund(),
        Request::MoveTo(user) => update.for_user(user),
        Request::Refund(part, pieces) => {
            update.refund = (*part > 0).then(|| hundredths(*part));
            let named = PRODUCTS.into_iter().zip(*pieces).filter(|(_, pieces)| *pieces > 0);
            named.fold(update, |update, (product, pieces)| update.returning(product, pieces))
        }
    }
}

fn is_interrupted<T>(result: &Result<T>) -> bool {
    result.as_ref().is_err_and(|error| error.reason == Reason::Internal)
}

impl Model {
    async fn new(seed: u64, index: bool) -> Model {
        let options = SetUp { checkout: true, index, keep: Some(vec!["vat".to_owned()]), ..SetUp::default() };
        let store = Store::set_up(Level::NEWEST, options).await;
        let steps = Steps::default()
            .with_step("restocked", Status::Refunding, &["refunding"])
            .returning_stock_at("restocked")
            .with_restriction(Status::Refunded, &["refunding", "restocked"])
            .returning_stock_at("refunded");
        store.orders.set_steps(steps).await.expect("valid");

        let mut model = Model {
            store,
            ledger: Ledger::default(),
            random: Box::new(numbers(seed)),
            names: 0,
            users: Vec::new(),
            letters: Vec::new(),
            backup: None,
            erased_users: Vec::new(),
            erasures: BTreeSet::new(),
            synced: SyncedOrders::default(),
            reached: BTreeSet::new(),
            context: String::new(),
        };
        (0..USERS).for_each(|_| model.add_user());
        (0..PRODUCTS.len()).for_each(|at| model.set_stock(at, 12));
        model
    }

    fn draw(&mut self, below: u64) -> u64 {
        (self.random)(below)
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.draw(choices.len() as u64) as usize].clone()
    }

    /// A name that is no part of any other.
    fn name(&mut self, kind: &str) -> String {
        self.names += 1;
        format!("{kind}-{:04}", self.names)
    }

    fn add_user(&mut self) {
        let user = self.name("user");
        self.users.push(user);
        self.fill_balances();
    }

    /// Gives the users the balances that they lack.
    fn fill_balances(&mut self) {
        for key in self.users.iter().flat_map(|user| CURRENCIES.map(|currency| balance_key(user, currency))) {
            let balance = *self.ledger.counters.balances.entry(key.clone()).or_insert(1_500);
            self.store.direct(|tables| tables.put(USER_BALANCES, key, balance.to_string()));
        }
    }

    fn set_stock(&mut self, at: usize, pieces: u32) {
        self.ledger.counters.stock[at] = pieces;
        self.store.direct(|tables| tables.put(PRODUCT_STOCK, PRODUCTS[at], pieces.to_string()));
    }

    /// Sometimes lets one of the next writes fail.
    fn risk_fault(&mut self, writes: u64) {
        if self.draw(4) == 0 {
            let nth = self.draw(writes) as usize;
            self.store.fail(nth, Fault::any(&mut self.random));
        }
    }

    async fn act(&mut self) {
        match self.draw(50) {
            _ if self.ledger.orders.values().filter(|entry| !entry.is_archived).count() < 2 => self.buy().await,
            0..6 => self.buy().await,
            6..28 => self.send_request().await,
            28..38 if !self.letters.is_empty() => {
                let at = self.draw(self.letters.len() as u64) as usize;
                let letter = self.letters.swap_remove(at);
                self.deliver(letter).await;
            }
            28..41 => self.time_out().await,
            41..45 => {
                let (at, pieces) = (self.pick(&[0, 1]), self.pick(&[0, 3, 12]));
                self.set_stock(at, pieces);
            }
            45 => self.archive().await,
            46..48 => self.erase().await,
            _ => self.back_up_or_restore().await,
        }
    }

    async fn buy(&mut self) {
        if self.ledger.counters.stock.contains(&0) && self.draw(2) == 0 {
            (0..PRODUCTS.len()).for_each(|at| self.set_stock(at, 6));
        }

        let buyer = self.pick(&self.users.clone());
        let amount = self.pick(&[600, 1_000]);
        let cart = Cart {
            key: self.name(&buyer),
            buyer,
            currency: self.pick(&CURRENCIES),
            amount,
            debit: self.pick(&[0, 0, 400, amount]),
            pieces: [self.pick(&[1, 2, 3]), self.pick(&[1, 2])],
        };
        self.post(Letter::Checkout(cart)).await;
    }

    /// Sends a request that mostly suits the status of its order.
    async fn send_request(&mut self) {
        let mut orders = Vec::from_iter(self.ledger.orders.clone());
        if self.draw(4) > 0 && orders.iter().any(|(_, entry)| !entry.is_archived && entry.status != Status::Refunded) {
            orders.retain(|(_, entry)| !entry.is_archived && entry.status != Status::Refunded);
        }
        let (order_id, entry) = self.pick(&orders);

        let pieces = self.pick(&[[0, 0], [0, 0], [1, 0], [1, 1], entry.cart.pieces]);
        let part = self.pick(&[0, 150, 150, entry.kept(), entry.kept() + 1]);
        let refund = Request::Refund(if pieces == [0, 0] { part.max(1) } else { part }, pieces);
        let moving = Request::MoveTo(self.pick(&self.users.clone()));
        let requests = match entry.status {
            _ if self.draw(4) == 0 => {
                vec![
                    Request::Pay,
                    Request::Cancel,
                    Request::Ship,
                    Request::Restock,
                    Request::Grant,
                    Request::Reject,
                    refund,
                    moving,
                ]
            }
            Status::AwaitingPayment => vec![Request::Pay, Request::Pay, Request::Cancel, moving],
            Status::Cancelled if !entry.is_late => vec![Request::Pay],
            Status::Paid => vec![Request::Ship, Request::AskRefund, refund],
            Status::Shipped => vec![Request::Complete, Request::AskRefund, refund],
            Status::Refunding => {
                vec![Request::Restock, Request::Restock, Request::Reject, Request::Reject, Request::Grant, refund]
            }
            _ => vec![Request::AskRefund, refund],
        };

        let letter = Letter::Update { order_id, request_id: self.name("request"), request: self.pick(&requests) };
        self.post(letter).await;
    }

    /// Delivers a message now, and up to two copies later. The copy of a payment can have another request id.
    async fn post(&mut self, letter: Letter) {
        for _ in 0..self.draw(3) {
            let mut copy = letter.clone();
            if let Letter::Update { request_id, request: Request::Pay, .. } = &mut copy
                && self.draw(2) == 0
            {
                *request_id = self.name("request");
            }
            self.letters.push(copy);
        }
        self.deliver(letter).await;
    }

    async fn deliver(&mut self, letter: Letter) {
        self.context.push_str(&format!(", {letter:?}"));
        self.risk_fault(2);
        match letter {
            Letter::Checkout(cart) => self.check_out(cart).await,
            Letter::Update { order_id, request_id, request } => self.update(&order_id, &request_id, &request).await,
        }
        self.store.heal();
    }

    async fn check_out(&mut self, cart: Cart) {
        let known = self.ledger.orders.iter().find(|(_, entry)| entry.cart.key == cart.key);
        if known.is_none() && self.erased_users.contains(&cart.buyer) {
            return;
        }
        let result = self.store.checkout(&checkout_of(&cart)).await;

        match known {
            _ if is_interrupted(&result) => {}
            Some((_, entry)) if entry.cart.buyer != cart.buyer => {
                refused(result, Reason::KeyTaken);
                self.reached.insert("checkout after its erasure".to_owned());
            }
            Some((id, _)) => assert_eq!(ordered(result).found.order.order_id, *id, "{}", self.context),
            None => {
                let is_ordered = matches!(result.expect(&self.context), CheckedOut::Ordered(_));
                assert_eq!(is_ordered, self.ledger.counters.suffice_for(&cart), "{}", self.context);
            }
        }

        if known.is_none()
            && let Ok(answer) = self.store.orders.get_by_key(&cart.key, ReadLevel::Linearizable).await
        {
            let entry = Entry::checked_out(cart, &mut self.ledger.counters);
            self.ledger.orders.insert(answer.body.order.order_id, entry);
        }
    }

    async fn update(&mut self, order_id: &str, request_id: &str, request: &Request) {
        // A restore has removed the order, or the request would enter an erased user again.
        let Some(mut entry) = self.ledger.orders.get(order_id).cloned() else { return };
        let is_known = entry.requests.contains_key(request_id);
        if !is_known && matches!(request, Request::MoveTo(user) if self.erased_users.contains(user)) {
            return;
        }

        let mut counters = self.ledger.counters.clone();
        let status = entry.status;
        let effect = entry.receive(request_id, request, &mut counters);
        let before = self.store.contents();
        let result = self.update_among_other_writes(&update_of(order_id, request_id, request)).await;
        let has_changed = self.store.contents() != before;

        let changes = matches!(effect, Effect::Made | Effect::Recorded);
        assert!(
            has_changed == changes || (changes && is_interrupted(&result)),
            "{}: {effect:?}, {result:?}",
            self.context
        );
        match (&result, effect) {
            _ if is_interrupted(&result) => {}
            (Ok(repeated), Effect::Made | Effect::Repeated) => assert_eq!(*repeated, is_known, "{}", self.context),
            (Err(error), Effect::Recorded | Effect::Refused) => {
                assert_eq!(
                    Found::of_refusal(error),
                    Some(self.store.found(order_id).await),
                    "{}: {error}",
                    self.context
                );
            }
            // An erasure has replaced the user that the first request named.
            (Err(error), Effect::Repeated) if matches!(request, Request::MoveTo(_)) && !self.erasures.is_empty() => {
                assert_eq!(error.reason, Reason::RequestMismatch, "{}", self.context);
            }
            _ => panic!("{}: {effect:?}, but {result:?}", self.context),
        }

        if has_changed {
            let kind = format!("{request:?}");
            let kind = kind.split('(').next().expect("a name");
            self.reached.insert(format!("{kind}: {status} to {}", entry.status));
            self.ledger.orders.insert(order_id.to_owned(), entry);
            self.ledger.counters = counters;
        }
    }

    /// Sometimes another write gives the order a new version after the call has read it. Returns whether it was a repeat.
    async fn update_among_other_writes(&mut self, update: &Update) -> Result<bool> {
        if self.draw(4) == 0 {
            let id = update.order_id.clone();
            let nth = self.draw(2) as usize;
            self.store.before_write(nth, move |tables| {
                if let Some(value) = tables.get(ORDERS, id.as_bytes()) {
                    tables.put(ORDERS, id, value);
                }
            });
        }

        let result = self.store.orders.update(update).await;
        self.store.before_write(0, |_| {});
        result.map(|answer| answer.body.repeated)
    }

    async fn time_out(&mut self) {
        self.store.pass_ms(2 * 3_600_000);
        self.risk_fault(32);
        drop(self.store.orders.expire(Duration::ZERO).await);
        self.store.heal();

        // After a fault, a timeout waits for its next attempt.
        for (id, entry) in self.ledger.orders.iter_mut().filter(|(_, entry)| entry.status == Status::AwaitingPayment) {
            if self.store.found(id).await.order.status == Status::Cancelled {
                entry.time_out(&mut self.ledger.counters);
            }
        }
    }

    async fn archive(&mut self) {
        self.risk_fault(3);
        let result = self.store.orders.archive(&ArchiveParams::default()).await;
        self.store.heal();

        for (id, entry) in self.ledger.orders.iter_mut().filter(|(_, entry)| entry.is_closed()) {
            entry.is_archived |= !is_interrupted(&result) || self.store.found(id).await.archived;
        }
    }

    async fn erase(&mut self) {
        let user = self.pick(&self.users.clone());
        self.context.push_str(&format!(", erasure of {user}"));
        let mut open = Vec::from_iter(self.ledger.orders.clone());
        open.retain(|(_, entry)| entry.names(&user) && !entry.is_closed());
        if !open.is_empty() {
            let before = self.store.contents();
            refused(self.store.erase(EraseParams::of(&user)).await, Reason::PreconditionFailed);
            assert_eq!(self.store.contents(), before, "{}", self.context);
        }

        for (id, entry) in open {
            let request = if entry.received == 0 { Request::Cancel } else { Request::Refund(entry.kept(), [0, 0]) };
            let request_id = self.name("request");
            self.update(&id, &request_id, &request).await;
        }
        self.erase_under_faults(EraseParams::of(&user)).await;

        for (id, entry) in self.ledger.orders.iter_mut().filter(|(_, entry)| entry.names(&user)) {
            self.erasures.extend(entry.erase(&user).into_iter().map(|user| (id.clone(), user)));
        }
        self.learn_pseudonyms().await;
        self.users.retain(|other| *other != user);
        self.erased_users.push(user);
        self.add_user();
    }

    /// Runs an erasure up to three times. The last run meets no fault.
    async fn erase_under_faults(&mut self, params: EraseParams) {
        for _ in 0..self.draw(3) {
            let nth = self.draw(3) as usize;
            self.store.fail(nth, Fault::any(&mut self.random));
            let result = self.store.erase(params.clone()).await;
            assert!(result.is_ok() || is_interrupted(&result), "{}: {result:?}", self.context);
        }
        self.store.heal();
        self.store.erase(params).await.expect(&self.context);
    }

    /// Copies the random ids that erasures have given into the ledger.
    async fn learn_pseudonyms(&mut self) {
        for (id, entry) in &mut self.ledger.orders {
            let order = self.store.found(id).await.order;
            for (name, stored) in [(&mut entry.user, &order.user_id), (&mut entry.cart.buyer, &order.trace[0].who)] {
                assert_eq!(name.starts_with(PSEUDONYM), stored.starts_with(PSEUDONYM), "{}: {order:?}", self.context);
                if name.starts_with(PSEUDONYM) {
                    name.clone_from(stored);
                }
            }
        }
    }

    async fn back_up_or_restore(&mut self) {
        let Some((rows, ledger)) = self.backup.take() else {
            self.backup = Some((self.store.backup(), self.ledger.clone()));
            return;
        };
        self.context.push_str(", restore");
        self.store.restore(&rows);
        self.ledger = ledger;
        self.fill_balances();

        self.erase_under_faults(EraseParams::again()).await;
        self.synced.restart(&self.store).await;
        for (id, user) in &self.erasures {
            if let Some(entry) = self.ledger.orders.get_mut(id).filter(|entry| entry.names(user)) {
                entry.erase(user);
                self.reached.insert("erasure after a restore".to_owned());
            }
        }
        self.learn_pseudonyms().await;
    }

    async fn audit(&mut self) {
        let by_pages = self.draw(2) == 0;
        self.synced.catch_up(&self.store, by_pages).await;

        let Model { store, ledger, context, .. } = &*self;
        audit::check_counters(store, ledger, context);
        audit::check_orders(store, ledger, &self.synced, context).await;
        audit::check_totals(store, ledger, context).await;
        for user in &self.erased_users {
            assert_eq!(store.rows_with(user), [], "{context}");
        }
    }
}

/// Runs a sequence for each seed, every second one with the index. Returns the kinds of events that have happened.
async fn run(seeds: Range<u64>) -> BTreeSet<String> {
    let mut reached = BTreeSet::new();
    for seed in seeds {
        let _seeded = seed_service(seed);
        let index = seed % 2 == 0;
        let mut model = Model::new(seed, index).await;
        for number in 0..STEPS {
            model.context = format!("seed {seed}, step {number}");
            let pause_ms = model.draw(3);
            model.store.pass_ms(pause_ms);
            if model.draw(6) == 0 {
                model.store.freeze_replica();
            }
            model.act().await;
            model.audit().await;
        }

        model.store.time_out().await;
        for entry in model.ledger.orders.values_mut().filter(|entry| entry.status == Status::AwaitingPayment) {
            entry.time_out(&mut model.ledger.counters);
        }
        model.audit().await;
        audit::check_import(&model.store, &model.ledger, &model.context).await;
        assert_eq!(model.store.seen().iter().any(|call| call.table == INDEX_BY_CHANGE), index);
        reached.append(&mut model.reached);
    }
    reached
}

#[track_caller]
fn assert_reached(reached: &BTreeSet<String>, events: &[&str]) {
    for event in events {
        assert!(reached.contains(*event), "no sequence has reached {event:?}, only {reached:#?}");
    }
}

#[tokio::test(start_paused = true)]
async fn money_and_pieces_are_conserved_after_each_step_of_the_first_sequences() {
    let reached = run(0..4).await;
    let of_payments = ["Pay: cancelled to paid", "Pay: cancelled to cancelled"];
    assert_reached(&reached, &of_payments);
    assert_reached(&reached, &["Refund: paid to paid", "Reject: refunding to paid", "erasure after a restore"]);
}

#[tokio::test(start_paused = true)]
#[ignore = "slice models"]
async fn money_and_pieces_are_conserved_after_each_step_of_any_sequence() {
    let events = [
        "Pay: cancelled to paid",
        "Pay: cancelled to cancelled",
        "Refund: paid to refunded",
        "Refund: cancelled to refunded",
        "Refund: refunded to refunded",
        "Restock: refunding to refunding",
        "Grant: refunding to refunded",
        "Reject: refunding to paid",
        "Reject: refunding to shipped",
        "Reject: refunding to cancelled",
        "checkout after its erasure",
        "erasure after a restore",
    ];
    assert_reached(&run(4..28).await, &events);
}
