//! Seeded sequences of submissions, changes, archiving and erasures. Totals, pages, counts and exports must equal those of a
//! naive list: with and without the index, in each format, and during an upgrade.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::runtime::yield_now;
use trivet_base::types::{Comparison, FieldTest, ReadLevel};
use trivet_wire::orders::tables::{INDEX_BY_STATUS, INDEX_BY_TIME, INDEX_OF_ARCHIVE, ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{
    ArchiveParams, Counted, EraseParams, Found, PageParams, ScanParams, Selection, SetUp, Totals, TotalsParams, Update,
    sum_of_hundredths,
};

use super::*;
use crate::upgrade::Format;

const SEEDS: u64 = 4;
const STEPS: usize = 90;
const USERS: [&str; 3] = ["user-ana", "user-{b}/ü", "user-42"];
const CURRENCIES: [Option<&str>; 3] = [None, Some("EUR"), Some("USD")];
/// The number of different times of creation. Many orders share each.
const TIMES: u64 = 12;
const FIRST_MS: u64 = NOW_MS - TIMES;
/// The filter selects the orders above this amount, in hundredths.
const LARGE: u64 = 2_000;

struct NaiveOrder {
    id: String,
    user: String,
    former_users: BTreeSet<String>,
    status: Status,
    created_ms: u64,
    currency: Option<&'static str>,
    amount: u64,
    /// The sum of all refunds.
    refunded: u64,
    credit: u64,
    is_archived: bool,
}

impl NaiveOrder {
    fn names(&self, user: &str) -> bool {
        self.user == user || self.former_users.contains(user)
    }

    fn refund(&mut self, part: u64) {
        self.amount -= part;
        self.refunded += part;
        if self.amount == 0 {
            self.status = Status::Refunded;
        }
    }

    fn enter(&mut self, status: Status) {
        self.status = status;
        if status == Status::Refunded {
            self.refunded += self.amount;
        }
    }
}

/// A shop, and the orders that it must have.
struct Model<R> {
    store: Store,
    orders: Vec<NaiveOrder>,
    random: R,
    context: String,
}

impl<R: FnMut(u64) -> u64> Model<R> {
    fn draw(&mut self, below: u64) -> u64 {
        (self.random)(below)
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.draw(choices.len() as u64) as usize]
    }

    async fn act(&mut self, number: usize) {
        let request = format!("r-{number}");
        match self.draw(24) {
            _ if self.orders.is_empty() => self.create(&request).await,
            0..8 => self.create(&request).await,
            8..20 => self.update(&request).await,
            20..23 => self.archive_during_totals().await,
            _ => self.erase().await,
        }
    }

    async fn create(&mut self, request: &str) {
        let user = self.pick(&USERS).to_owned();
        let created_ms = FIRST_MS + self.draw(TIMES);
        let hundredths = 1 + self.draw(2 * LARGE);
        let currency = self.pick(&CURRENCIES);
        let is_credit = self.draw(4) == 0;

        let mut new = new_order(request, request);
        new.submission.user_id.clone_from(&user);
        new.submission.created_ms = Some(created_ms);
        new.submission.amount = Amount::of_hundredths(hundredths).expect("an amount");
        let fields = currency.into_iter().fold(OwnFields::default(), OwnFields::with_currency);
        let id = self.store.orders.create(new, fields, is_credit).await.expect(&self.context).body.found.order.order_id;

        let way = [Status::Paid, Status::Shipped, Status::Completed];
        let mut status = Status::AwaitingPayment;
        for to in &way[..self.pick(&[0, 1, 3, 3])] {
            status = self.store.transition(&step(&id, *to, to.as_str())).await.expect(&self.context).step.to;
        }

        let (amount, credit) = if is_credit { (0, hundredths) } else { (hundredths, 0) };
        let former_users = BTreeSet::new();
        let is_archived = false;
        self.orders.push(NaiveOrder {
            id,
            user,
            former_users,
            status,
            created_ms,
            currency,
            amount,
            refunded: 0,
            credit,
            is_archived,
        });
    }

    /// Tries a change. Other tests check which ones an order allows.
    async fn update(&mut self, request: &str) {
        let place = self.draw(self.orders.len() as u64) as usize;
        let kind = self.draw(5);
        let user = self.pick(&USERS);
        let order = &mut self.orders[place];
        let to = match order.status {
            Status::AwaitingPayment => Status::Cancelled,
            Status::Refunding => Status::Refunded,
            _ => Status::Refunding,
        };

        let update = Update::new(&order.id, request, "shop");
        let update = match kind {
            0 => update.for_user(user),
            1 => update.refunding(Amount::of_hundredths(150).expect("an amount")),
            _ => update.moving_to(to.as_str()),
        };
        match (self.store.orders.update(&update).await, kind) {
            (Err(error), _) => assert_eq!(error.reason, Reason::PreconditionFailed, "{error}"),
            (Ok(_), 0) => order.former_users.extend([std::mem::replace(&mut order.user, user.to_owned())]),
            (Ok(_), 1) => order.refund(150),
            (Ok(_), _) => order.enter(to),
        }
    }

    /// Leads the orders of a user to a closed status.
    async fn close_orders_of(&mut self, user: &str) {
        for order in self.orders.iter_mut().filter(|order| order.names(user)) {
            while !order.status.is_closed() {
                let to = match order.status {
                    Status::AwaitingPayment => Status::Cancelled,
                    Status::Paid => Status::Shipped,
                    Status::Shipped => Status::Completed,
                    _ => Status::Refunded,
                };
                self.store.lead(&order.id, &[to.as_str()]).await;
                order.enter(to);
            }
        }
    }

    /// Archives some orders. Meanwhile it reads the totals of all users, which must not change.
    async fn archive_during_totals(&mut self) {
        let params = ArchiveParams { limit: self.pick(&[1, 3, 0]), ..ArchiveParams::default() };
        let delay = self.draw(4);
        let reading = USERS.map(async |user| {
            for _ in 0..delay {
                yield_now().await;
            }
            for _ in 0..3 {
                self.check_totals(user, true).await;
            }
        });

        let (archived, _) = futures::join!(self.store.orders.archive(&params), futures::future::join_all(reading));
        let ids = archived.expect(&self.context).body.order_ids;
        for order in self.orders.iter_mut().filter(|order| ids.contains(&order.id)) {
            assert!(order.status.is_closed() && !order.is_archived, "{}", self.context);
            order.is_archived = true;
        }
    }

    async fn erase(&mut self) {
        let user = self.pick(&USERS);
        let before = self.store.contents();
        if self.store.orders.format().await != Ok(Format::Current) {
            self.store.erase(EraseParams::of(user)).await.expect_err("the previous release would miss the erased keys");
            return assert_eq!(self.store.contents(), before, "{}", self.context);
        }

        let named = || self.orders.iter().filter(|order| order.names(user));
        let expected = sorted(named().map(|order| order.id.clone()));
        let open = named().filter(|order| !order.status.is_closed()).count();
        let planned = self.store.erase(EraseParams::of(user).dry_run()).await.expect(&self.context);
        assert_eq!((&sorted(planned.order_ids), planned.open as usize), (&expected, open), "{}", self.context);
        if open > 0 {
            refused(self.store.erase(EraseParams::of(user)).await, Reason::PreconditionFailed);
        }
        assert_eq!(self.store.contents(), before, "{}", self.context);

        self.close_orders_of(user).await;
        let erased = self.store.erase(EraseParams::of(user)).await.expect(&self.context);
        assert_eq!(sorted(erased.order_ids), expected, "{}", self.context);
        let new_user = erased.new_user_id;

        for order in &mut self.orders {
            order.former_users.remove(user);
            if order.user == user {
                order.user = new_user.clone().expect("a random id");
                order.former_users.clear();
            }
        }
        let tag = String::from_utf8_lossy(&keys::user_tag(user)).into_owned();
        for table in [ORDERS, ORDERS_ARCHIVE, ORDER_KEYS] {
            for key in self.store.keys(table) {
                let value = self.store.text(table, &key);
                assert!(!key.contains(&tag) && !value.contains(user), "{}: {key} {value}", self.context);
            }
        }
    }

    async fn check_totals(&self, user: &str, with_archived: bool) {
        let mut params = TotalsParams::of(user, ReadLevel::Linearizable);
        params.with_archived = Some(with_archived);
        let Totals { stats, credited, currency, currencies, total_refunded, .. } =
            self.store.orders.totals(&params).await.expect(&self.context).body;

        let mut counted = Vec::from_iter(self.orders.iter().filter(|order| order.user == user));
        counted.retain(|it| (with_archived || !it.is_archived) && it.status != Status::Cancelled);
        let mut sums: BTreeMap<Option<&str>, (u64, i128, i128, i128)> = BTreeMap::new();
        for order in &counted {
            sums.entry(order.currency).or_default().3 += i128::from(order.refunded);
        }

        counted.retain(|order| order.status != Status::Refunded);
        let times = || counted.iter().map(|order| order.created_ms);
        let expected = (counted.len() as u64, times().min(), times().max());
        assert_eq!((stats.orders, stats.first_ms, stats.last_ms), expected, "{}", self.context);

        for order in &counted {
            let (orders, spent, credit, _) = sums.entry(order.currency).or_default();
            *orders += 1;
            *spent += i128::from(order.amount);
            *credit += i128::from(order.credit);
        }
        let is_newest = |it: &&NaiveOrder| Some(it.created_ms) == stats.last_ms && it.currency == currency.as_deref();
        assert!(counted.is_empty() || counted.iter().any(is_newest), "{}", self.context);
        let (_, spent, credit, refunded) = sums.get(&currency.as_deref()).copied().unwrap_or_default();
        assert_eq!(
            [Some(stats.spent), credited, total_refunded],
            [spent, credit, refunded].map(|sum| Some(sum_of_hundredths(sum))),
            "{}",
            self.context
        );

        let has_currencies = sums.keys().any(Option::is_some);
        let expected =
            sums.into_iter().filter(|_| has_currencies).map(|(currency, (orders, spent, credit, refunded))| {
                (currency.map(str::to_owned), orders, [spent, credit, spent - credit, refunded].map(sum_of_hundredths))
            });
        let found = currencies
            .into_iter()
            .map(|it| (it.currency, it.orders, [it.spent, it.credited, it.net, it.total_refunded]));
        assert_eq!(Vec::from_iter(found), Vec::from_iter(expected), "{}", self.context);
    }

    fn any_selection(&mut self) -> Selection {
        let mut selection = Selection::all();
        for _ in 0..self.pick(&[0, 0, 1, 3]) {
            selection.statuses.push(self.pick(&Status::ALL));
        }
        selection.since_ms = (self.draw(2) == 0).then(|| FIRST_MS + self.draw(TIMES / 2));
        selection.until_ms = (self.draw(3) == 0).then(|| NOW_MS - self.draw(TIMES / 2));
        selection.user_id = (self.draw(3) == 0).then(|| self.pick(&USERS).to_owned());
        if self.draw(4) == 0 {
            selection.filter.push(FieldTest::compare("amount", Comparison::Greater, LARGE / 100));
        }

        match self.draw(3) {
            0 => selection.with_archived(),
            1 => selection.live_only(),
            _ => selection,
        }
    }

    /// The ids of the selected orders, oldest first, each with whether it is archived.
    fn selected(&self, selection: &Selection, with_archived: bool) -> Vec<(String, bool)> {
        let mut orders = Vec::from_iter(&self.orders);
        orders.retain(|order| {
            (with_archived || !order.is_archived)
                && (selection.statuses.is_empty() || selection.statuses.contains(&order.status))
                && (selection.since_ms.unwrap_or(0)..selection.until_ms.unwrap_or(u64::MAX)).contains(&order.created_ms)
                && selection.user_id.as_ref().is_none_or(|user| *user == order.user)
                && (selection.filter.is_empty() || order.amount > LARGE)
        });
        orders.sort_by_key(|order| (order.created_ms, &order.id));
        orders.into_iter().map(|order| (order.id.clone(), order.is_archived)).collect()
    }

    /// Reads all pages, and from each of them the one before.
    async fn check_pages(&mut self, selection: &Selection) {
        let mut params = PageParams::of(selection.clone());
        params.page_size = self.pick(&[2, 5, 50]);
        params.oldest_first = self.draw(2) == 0;
        let context = format!("{}: {params:?}", self.context);

        let mut pages: Vec<Vec<(String, bool)>> = Vec::new();
        loop {
            let page = self.store.orders.page(&params).await.expect(&context).body;
            assert_eq!(page.previous_token.is_some(), !pages.is_empty(), "{context}");
            if let Some(token) = page.previous_token {
                let before = self.store.orders.page(&params.at(token)).await.expect(&context).body;
                assert_eq!(Some(&places(before.orders)), pages.last(), "{context}");
            }

            pages.push(places(page.orders));
            let Some(token) = page.page_token else { break };
            params = params.at(token);
        }

        let mut expected = self.selected(selection, selection.with_archived);
        if !params.oldest_first {
            expected.reverse();
        }
        assert_eq!(pages.concat(), expected, "{context}");
    }

    async fn check_count_and_export(&self, selection: &Selection) {
        let expected = sorted(self.selected(selection, !selection.live_only));
        let context = format!("{}: {selection:?}", self.context);
        let mut params = ScanParams::default();
        params.selection = selection.clone();

        let mut exported = Vec::new();
        loop {
            let page = self.store.orders.export(&params).await.expect(&context).body;
            exported.extend(places(page.orders));
            params.page_token = page.page_token;
            if params.page_token.is_none() {
                break;
            }
        }
        assert_eq!(sorted(exported), expected, "{context}");

        loop {
            match self.store.orders.count(&params).await.expect(&context).body {
                Counted::Unfinished(token) => params.page_token = Some(token),
                Counted::Complete(count) => return assert_eq!(count, expected.len() as u64, "{context}"),
            }
        }
    }
}

fn places(orders: Vec<Found>) -> Vec<(String, bool)> {
    orders.into_iter().map(|found| (found.order.order_id, found.archived)).collect()
}

fn sorted<T: Ord>(values: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut values = Vec::from_iter(values);
    values.sort_unstable();
    values
}

async fn run(index: bool) {
    for course in Course::all(SEEDS, STEPS) {
        let store = Store::set_up(course.level, SetUp { index, archived_stats: true, ..SetUp::default() }).await;
        // Short pages make counts, exports and erasures need several calls.
        store.examine_at_most([1, 1_000][course.seed as usize % 2]);
        let mut model = Model { store, orders: Vec::new(), random: numbers(course.seed), context: String::new() };

        for number in 0..STEPS {
            model.context = format!("{course:?}, step {number}");
            course.before_step(&model.store, number).await;
            model.act(number).await;

            let user = model.pick(&USERS);
            model.check_totals(user, number % 4 != 0).await;
            if number % 3 == 0 {
                let selection = model.any_selection();
                model.check_pages(&selection).await;
                model.check_count_and_export(&selection).await;
            }
        }

        course.finish(&model.store).await;
        model.check_count_and_export(&Selection::all()).await;
        model.erase().await;
        assert!(model.orders.iter().any(|order| order.is_archived), "{course:?}");
        let read = BTreeSet::from_iter(model.store.seen().into_iter().map(|call| call.table));
        for view in [INDEX_BY_TIME, INDEX_BY_STATUS, INDEX_OF_ARCHIVE] {
            assert_eq!(read.contains(view), index, "{course:?}: {view}");
        }
    }
}

#[tokio::test(start_paused = true)]
#[ignore = "slice models"]
async fn totals_pages_counts_exports_and_erasures_equal_those_of_a_naive_list_without_the_index() {
    run(false).await;
}

#[tokio::test(start_paused = true)]
#[ignore = "slice models"]
async fn totals_pages_counts_exports_and_erasures_equal_those_of_a_naive_list_with_the_index() {
    run(true).await;
}
