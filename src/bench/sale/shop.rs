//! The shop of the flash sale: an example of how an application uses classes, the near cache and switches.
//!
//! A buyer's checkout takes an item and creates the order in one transaction.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::TryFutureExt;
use futures::future::try_join_all;
use tokio::sync::Semaphore;
use trivet_base::runtime::Clock;
use trivet_base::types::{Class, ReadLevel, Result, ScanBounds};
use trivet_client::orders::schema::{PRODUCT_STOCK, SetUp, set_up};
use trivet_client::orders::{Amount, CheckedOut, Checkout, Item, NewOrder, Orders, Submission};
use trivet_client::{Client, Table};

use super::board::Board;
use crate::retry::retry_during_outage;
use trivet_cli::common::exit::Ended;

/// The name of the table.
const NAME: &str = "sale";
/// How old the stock on the product page may be, normally and during an outage.
const PAGE_AGE: Duration = Duration::from_millis(500);
const OUTAGE_AGE: Duration = Duration::from_secs(600);
/// How long the product page waits for its parts.
const PAGE_WITHIN: Duration = Duration::from_millis(500);
/// Number of products that the page recommends.
const RECOMMENDED: u64 = 10;
/// Number of checkouts at the same time.
const CONCURRENCY: usize = 256;

/// One sale of one item.
pub struct Shop {
    pub client: Client,
    table: Table,
    /// The table that has the number of items that are left, under the id of the item.
    pub stock: Table,
    orders: Orders,
    checkouts: Semaphore,
    is_sold_out: AtomicBool,
    pub board: Board,
    /// The id of the item. Each sale has its own.
    pub item: String,
}

impl Shop {
    /// Creates the missing tables, and stores the stock.
    pub async fn open(client: Client, items: u32) -> Ended<Shop> {
        let orders = Orders::new(client.clone());
        set_up(&client, &SetUp { checkout: true, ..SetUp::default() }).await?;
        crate::table(&client, NAME, 0, true).await?;

        let table = client.table(NAME);
        let item = format!("sale-{}", Clock::system().wall_ms());
        try_join_all((0..RECOMMENDED).map(|number| table.put(format!("{{recommended}}{number}"), "a product"))).await?;

        let stock = client.table(PRODUCT_STOCK);
        stock.put(item.clone(), items.to_string()).await?;

        let checkouts = Semaphore::new(CONCURRENCY);
        let is_sold_out = AtomicBool::new(false);
        Ok(Shop { client, table, stock, orders, checkouts, is_sold_out, board: Board::new(), item })
    }

    /// A buyer opens the product page, and tries to buy whatever the page says.
    pub async fn visit(&self, buyer: u32) -> Result<()> {
        let user = format!("buyer-{buyer}");
        let page = |table: &Table| table.on_behalf_of(&*user).within(PAGE_WITHIN).at(ReadLevel::MaxAge(PAGE_AGE));
        let stock = page(&self.stock).or_older(OUTAGE_AGE);
        match stock.get(self.item.clone()).await {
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

        let has_item = self.check_out(&user).await?;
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
}

/// The order of a buyer.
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
