//! The shop of the flash sale: an example of how an application uses classes, the near cache, switches and queues.
//!
//! 1. One batch lowers the stock, never below zero, and stores the buyer's reservation. The buyer waits only for this.
//! 2. A relay follows the changes of the table, and puts a job for each reservation, once per key.
//! 3. Workers create an order for each job, once per business key.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Action, BoundedIncrement, Class, Condition, Error, Operation, ReadLevel, Reason, Result, ScanBounds, Test,
    Timestamp,
};
use trivet_client::orders::schema::{SetUp, set_up};
use trivet_client::orders::{Amount, Item, NewOrder, Orders, Submission};
use trivet_client::queue::{Job, NewJob, Queue, Work};
use trivet_client::{Client, Table};

use super::board::Board;
use crate::bench::queue::insist;
use crate::common::exit::Ended;

/// The name of the table and of the queue.
const NAME: &str = "sale";
/// How old the stock on the product page may be, normally and during an outage.
const PAGE_AGE: Duration = Duration::from_millis(500);
const OUTAGE_AGE: Duration = Duration::from_secs(600);
/// How long the product page waits for its parts.
const PAGE_WITHIN: Duration = Duration::from_millis(500);
/// Number of products that the page recommends.
const RECOMMENDED: u64 = 10;
/// Number of reservations that the relay and the workers each handle at the same time.
const CONCURRENCY: usize = 256;

/// One sale of one item.
pub struct Shop {
    pub client: Client,
    pub table: Table,
    pub queue: Queue,
    pub board: Board,
    /// The id of the item. Each sale has its own.
    pub item: String,
    /// A version before the first reservation.
    opened: Timestamp,
}

impl Shop {
    /// Creates the missing tables, and stores the stock.
    pub async fn open(client: Client, items: u32) -> Ended<Shop> {
        set_up(&client, &SetUp::default()).await?;
        crate::bench::table(&client, NAME, 0).await?;
        let (table, item) = (client.table(NAME), format!("sale-{}", Clock::system().wall_ms()));
        try_join_all((0..RECOMMENDED).map(|number| table.put(format!("{{recommended}}{number}"), "a product"))).await?;
        let opened = table.put(stock_key(&item), items.to_string()).await?.body.timestamp;
        let queue = client.class(Class::Critical).queue(NAME)?;
        Ok(Shop { client, table, queue, board: Board::new(), item, opened })
    }

    /// The prefix of the reservations. They have the tag of the stock, so one batch can change both.
    pub fn reservations(&self) -> String {
        format!("{{{}}}reserved/", self.item)
    }

    /// A buyer opens the product page, and tries to buy whatever the page says.
    pub async fn visit(&self, buyer: u32) -> Result<()> {
        let user = format!("buyer-{buyer}");
        let table = self.table.on_behalf_of(&*user);
        let page = table.within(PAGE_WITHIN).at(ReadLevel::MaxAge(PAGE_AGE));
        match page.or_older(OUTAGE_AGE).get(stock_key(&self.item)).await {
            Ok(stock) => self.board.note_page(&stock.header),
            Err(_) => self.board.note_refusal(Class::Normal),
        }
        if self.client.is_on("recommendations") {
            let scan = page.class(Class::Bulk).scan(ScanBounds::Tag("recommended".into())).limit(RECOMMENDED);
            if scan.collect().await.is_err() {
                self.board.note_refusal(Class::Bulk);
            }
        }
        let checkout = table.class(Class::Critical);
        let has_item = insist(|| self.reserve(&checkout, &user)).await?;
        self.board.note_buyer(has_item.then_some(user));
        Ok(())
    }

    /// Returns whether the buyer has an item. The condition makes a repeat harmless.
    async fn reserve(&self, table: &Table, user: &str) -> Result<bool> {
        let key = Bytes::from(self.reservations() + user);
        let mut write = BoundedIncrement { key: stock_key(&self.item), delta: -1, min: 0 }.write(None);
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
        let changes = self.table.class(Class::Critical).changes(ScanBounds::Prefix(self.reservations().into()));
        let mut followed = changes.after(self.opened).page(CONCURRENCY).follow();
        loop {
            let users = followed.next_page().await?.body.changes.into_iter().filter_map(|change| change.value);
            let jobs = users.map(|user| NewJob::new(format!("{}/{}", self.item, user.escape_ascii()), ""));
            try_join_all(jobs.map(|job| insist(move || self.queue.put(job.clone())))).await?;
        }
    }

    /// Creates an order for each job. Ends only with an error.
    pub async fn fulfil(&self) -> Result<()> {
        self.queue.work(&Work { concurrency: CONCURRENCY, ..Work::default() }, |job| self.order(job)).await
    }

    async fn order(&self, job: Job) -> Result<()> {
        let (item, user) = job.key.split_once('/').ok_or_else(|| Error::invalid("the job is not from a sale"))?;
        let submission = Submission {
            business_key: job.key.clone(),
            user_id: user.to_owned(),
            amount: Amount::parse("9.99")?,
            items: vec![Item { product_id: item.to_owned(), quantity: 1, price: None }],
            created_ms: None,
        };
        let created =
            Orders::new(self.client.clone()).create(&NewOrder { request_id: job.key.clone(), submission }).await;
        created.inspect_err(|_| self.board.note_refusal(Class::Critical))?;
        // The queue can still have jobs of an interrupted sale.
        if item == self.item {
            self.board.note_order(user);
        }
        Ok(())
    }
}

/// The key of the number of items that are left.
pub fn stock_key(item: &str) -> Bytes {
    format!("{{{item}}}stock").into()
}
