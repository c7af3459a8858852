//! The shop of the flash sale: an example of how an application uses classes, the near cache, switches and queues.
//!
//! A buyer's checkout takes an item and creates the order in one transaction. On a cluster below the feature level of
//! transactions, the shop needs three steps:
//!
//! 1. One batch lowers the stock, never below zero, and stores the buyer's reservation. The buyer waits only for this.
//! 2. A relay follows the changes of the table, and puts a job for each reservation, once per key.
//! 3. Workers create an order for each job, once per business key.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::TryFutureExt;
use futures::future::try_join_all;
use tokio::sync::Semaphore;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Action, BoundedIncrement, Class, Condition, Error, Operation, ReadLevel, Reason, Result, ScanBounds, Test,
    Timestamp,
};
use trivet_client::orders::schema::{PRODUCT_STOCK, SetUp, set_up};
use trivet_client::orders::{Amount, CheckedOut, Checkout, Item, NewOrder, Orders, Submission};
use trivet_client::queue::{Job, NewJob, Queue, Work};
use trivet_client::{Client, Table};

use super::board::Board;
use crate::retry::retry_during_outage;
use trivet_cli::common::exit::Ended;

/// The name of the table and of the queue.
const NAME: &str = "sale";
/// How old the stock on the product page may be, normally and during an outage.
const PAGE_AGE: Duration = Duration::from_millis(500);
const OUTAGE_AGE: Duration = Duration::from_secs(600);
/// How long the product page waits for its parts.
const PAGE_WITHIN: Duration = Duration::from_millis(500);
/// Number of products that the page recommends.
const RECOMMENDED: u64 = 10;
/// Number of checkouts at the same time, and of reservations that the relay and the workers each handle.
const CONCURRENCY: usize = 256;

/// One sale of one item.
pub struct Shop {
    pub client: Client,
    pub table: Table,
    /// The table and the key of the number of items that are left.
    pub stock: (Table, Bytes),
    /// The queue of the three steps. `None` if the shop uses checkouts.
    pub queue: Option<Queue>,
    orders: Orders,
    checkouts: Semaphore,
    is_sold_out: AtomicBool,
    pub board: Board,
    /// The id of the item. Each sale has its own.
    pub item: String,
    /// A version before the first reservation.
    opened: Timestamp,
}

impl Shop {
    /// Creates the missing tables, and stores the stock.
    pub async fn open(client: Client, items: u32) -> Ended<Shop> {
        let orders = Orders::new(client.clone());
        let checkout = orders.can_check_out();
        set_up(&client, &SetUp { checkout, ..SetUp::default() }).await?;
        crate::table(&client, NAME, 0).await?;

        let table = client.table(NAME);
        let item = format!("sale-{}", Clock::system().wall_ms());
        try_join_all((0..RECOMMENDED).map(|number| table.put(format!("{{recommended}}{number}"), "a product"))).await?;

        let (stock, queue): ((Table, Bytes), _) = match checkout {
            true => ((client.table(PRODUCT_STOCK), item.clone().into()), None),
            false => {
                ((table.clone(), format!("{{{item}}}stock").into()), Some(client.class(Class::Critical).queue(NAME)?))
            }
        };
        let opened = stock.0.put(stock.1.clone(), items.to_string()).await?.body.timestamp;

        let checkouts = Semaphore::new(CONCURRENCY);
        let is_sold_out = AtomicBool::new(false);
        Ok(Shop { client, table, stock, queue, orders, checkouts, is_sold_out, board: Board::new(), item, opened })
    }

    /// The prefix of the reservations. They have the tag of the stock, so one batch can change both.
    pub fn reservations(&self) -> String {
        format!("{{{}}}reserved/", self.item)
    }

    /// A buyer opens the product page, and tries to buy whatever the page says.
    pub async fn visit(&self, buyer: u32) -> Result<()> {
        let user = format!("buyer-{buyer}");
        let page = |table: &Table| table.on_behalf_of(&*user).within(PAGE_WITHIN).at(ReadLevel::MaxAge(PAGE_AGE));
        let stock = page(&self.stock.0).or_older(OUTAGE_AGE);
        match stock.get(self.stock.1.clone()).await {
            Ok(stock) => self.board.note_page(&stock.header),
            Err(_) => self.board.note_refusal(Class::Normal),
        }

        if self.client.is_on("recommendations") {
            let scan =
                page(&self.table).class(Class::Bulk).scan(ScanBounds::Tag("recommended".into())).limit(RECOMMENDED);
            if scan.collect().await.is_err() {
                self.board.note_refusal(Class::Bulk);
            }
        }

        let has_item = if self.queue.is_some() {
            let table = self.table.on_behalf_of(&*user).class(Class::Critical);
            retry_during_outage(|| self.reserve(&table, &user)).await?
        } else {
            self.check_out(&user).await?
        };
        self.board.note_buyer(has_item.then_some(user));
        Ok(())
    }

    /// Returns whether the buyer has an item. The business key makes a repeat harmless.
    async fn check_out(&self, user: &str) -> Result<bool> {
        let _turn = self.checkouts.acquire().await;
        // No stock returns during the sale, so the buyers after the last item need no transaction.
        if self.is_sold_out.load(Ordering::Relaxed) {
            return Ok(false);
        }

        let checkout = Checkout::of(new_order(&self.item, user)?);
        let attempt = || self.orders.checkout(&checkout).inspect_err(|_| self.board.note_refusal(Class::Critical));
        let has_item = matches!(retry_during_outage(attempt).await?.body, CheckedOut::Ordered(_));

        match has_item {
            true => self.board.note_order(user),
            false => self.is_sold_out.store(true, Ordering::Relaxed),
        }
        Ok(has_item)
    }

    /// Returns whether the buyer has an item. The condition makes a repeat harmless.
    async fn reserve(&self, table: &Table, user: &str) -> Result<bool> {
        let key = Bytes::from(self.reservations() + user);
        let mut write = BoundedIncrement { key: self.stock.1.clone(), delta: -1, min: 0 }.write(None);
        write.conditions.push(Condition { key: key.clone(), test: Test::Absent });
        write.operations.push(Operation { key, action: Action::Put { value: user.to_owned().into(), ttl_ms: None } });

        match table.batch(write).await {
            Ok(_) => Ok(true),
            // A shard refuses a bounded increment with this reason if too little is left.
            Err(error) if error.reason == Reason::NotAnInteger => Ok(false),
            Err(error) => {
                self.board.note_refusal(Class::Critical);
                Err(error)
            }
        }
    }

    /// Puts a job for each reservation. Ends only with an error.
    pub async fn relay(&self) -> Result<()> {
        let Some(queue) = &self.queue else { return std::future::pending().await };
        let changes = self.table.class(Class::Critical).changes(ScanBounds::Prefix(self.reservations().into()));
        let mut followed = changes.after(self.opened).page(CONCURRENCY).follow();

        loop {
            let users = followed.next_page().await?.body.changes.into_iter().filter_map(|change| change.value);
            let jobs = users.map(|user| NewJob::new(format!("{}/{}", self.item, user.escape_ascii()), ""));
            try_join_all(jobs.map(|job| retry_during_outage(move || queue.put(job.clone())))).await?;
        }
    }

    /// Creates an order for each job. Ends only with an error.
    pub async fn fulfil(&self) -> Result<()> {
        let Some(queue) = &self.queue else { return std::future::pending().await };
        queue.work(&Work { concurrency: CONCURRENCY, ..Work::default() }, |job| self.order(job)).await
    }

    async fn order(&self, job: Job) -> Result<()> {
        let (item, user) = job.key.split_once('/').ok_or_else(|| Error::invalid("the job is not from a sale"))?;
        let created = self.orders.create(&new_order(item, user)?).await;
        created.inspect_err(|_| self.board.note_refusal(Class::Critical))?;
        // The queue can still have jobs of an interrupted sale.
        if item == self.item {
            self.board.note_order(user);
        }
        Ok(())
    }
}

/// The order of a buyer. Its business key is the key of its job.
fn new_order(item: &str, user: &str) -> Result<NewOrder> {
    let submission = Submission {
        business_key: format!("{item}/{user}"),
        user_id: user.to_owned(),
        amount: Amount::parse("9.99")?,
        items: vec![Item { product_id: item.to_owned(), quantity: 1, price: None }],
        created_ms: None,
    };
    Ok(NewOrder { request_id: submission.business_key.clone(), submission })
}
