//! Views in the simulated cluster: clients write and reassign orders while views of them are maintained.
//!
//! One seed in three has two tables besides the main table, orders and profiles, and three views of them: the orders of
//! each user, totals of each user's orders, and a page of each user that merges both tables. The views are created
//! before the first write or while clients write. These clients, the clerks ([`clerk`]), write orders and profiles,
//! assign them to other users and delete them. They read the lists, totals and pages of users at every level. The
//! nemesis splits, merges and moves shards of all these tables.
//! Two thirds of these seeds have a fourth view ([`extra`]).
//!
//! Meanwhile, no watermark may move back ([`marks`]). After the last write every replica of a view must hold exactly
//! the rows that a naive evaluation of its sources gives, including the hidden rows that only view maintenance uses
//! ([`naive`] shares no code with Trivet). [`judge`] checks the responses that the clients got against the history of
//! the sources: every row was correct at some time, and none is older than allowed or stated.

pub mod clerk;
mod damage;
pub mod extra;
pub mod judge;
pub mod marks;
pub mod naive;
pub mod stage;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::types::{ReadLevel, Reason, Timestamp};

use self::extra::{EXTRA, Extra};
use super::entropy::Random;

/// The source table with orders.
pub const ORDERS: &str = "orders";
/// The source table with profiles.
pub const PROFILES: &str = "profiles";
/// The view with each user's orders, newest first.
pub const BY_USER: &str = "orders_by_user";
/// The view with each user's totals: number of orders, amount spent and last order.
pub const STATS: &str = "user_stats";
/// The view with a page of each user: the first profile and the first order.
pub const PAGES: &str = "user_pages";
/// The source table with counters. Only seeds with [`Extra::Stock`] have it.
pub const STOCK: &str = "stock";

/// All sources and views that a seed can have.
pub const TABLES: [&str; 7] = [ORDERS, PROFILES, BY_USER, STATS, PAGES, EXTRA, STOCK];

/// The choices about views that the seed determines.
#[derive(Clone, Debug)]
pub struct ViewPlan {
    /// Number of users.
    pub users: u64,
    /// Number of keys for orders.
    pub orders: u64,
    /// Number of shards of the orders table, and of each view.
    pub shards: (u32, u32),
    /// Number of clients that write orders and read the views ([`clerk::Clerk`]).
    pub clerks: u64,
    /// Time from the first writes until the views are created; `None` if the views are created before them.
    pub created_after: Option<Duration>,
    /// Whether views stop at bad documents until these are changed or deleted. Otherwise they skip bad documents.
    pub stops: bool,
    /// Whether the user is the owner of an order. All orders are then foreign rows.
    pub has_owner: bool,
}

impl ViewPlan {
    /// Draws the plan of a seed. One seed in three has views.
    pub fn draw(random: &mut Random) -> Option<ViewPlan> {
        let small = |number: u64| u32::try_from(number).expect("small");
        random.per_mille(333).then(|| ViewPlan {
            users: random.within(2, 4),
            orders: random.within(4, 12),
            shards: (small(random.within(1, 2)), small(random.within(1, 2))),
            clerks: 2,
            created_after: random.per_mille(500).then(|| random.span(Duration::ZERO, Duration::from_secs(5))),
            stops: random.per_mille(250),
            has_owner: random.per_mille(300),
        })
    }

    /// The kind of the fourth view, if there is one. It follows from the numbers of orders and users.
    pub fn extra(&self) -> Option<Extra> {
        let distinct = self.users == 3;
        match self.orders % 4 {
            1 => Some(Extra::Items { distinct }),
            2 => Some(Extra::Sales { distinct }),
            3 => Some(Extra::Stock),
            _ => None,
        }
    }

    /// Whether there is a table with counters.
    pub fn has_stock(&self) -> bool {
        self.extra() == Some(Extra::Stock)
    }

    /// The sources and views of this seed.
    pub fn tables(&self) -> Vec<&'static str> {
        let further = self.extra().map(|_| EXTRA).into_iter().chain(self.has_stock().then_some(STOCK));
        [ORDERS, PROFILES, BY_USER, STATS, PAGES].into_iter().chain(further).collect()
    }

    /// The keys of all orders, profiles and counters.
    pub fn keys(&self) -> impl Iterator<Item = Bytes> {
        let counts = [('o', self.orders), ('p', self.users), ('s', if self.has_stock() { self.users } else { 0 })];
        counts
            .into_iter()
            .flat_map(|(sign, count)| (0..count).map(move |number| Bytes::from(format!("{sign}{number}"))))
    }

    /// Names and definitions of the views.
    pub fn definitions(&self) -> Vec<(&'static str, String)> {
        let shards = self.shards.1;
        let policy = if self.stops { "stop" } else { "skip" };
        let by_user = format!(
            r#"{{"name":"{BY_USER}","kind":"rekeyed","shards":{shards},"on_bad_document":"{policy}","sources":[{{"table":"{ORDERS}",
                "where":"doc.state != 'test'","partition_by":"user","order_by":["-placed"],
                "include":["amount","w"]}}]}}"#
        );
        let stats = format!(
            "name = \"{STATS}\"\nkind = \"aggregate\"\nshards = {shards}\non_bad_document = \"{policy}\"\n[[sources]]\ntable = \"{ORDERS}\"\n\
             where = \"doc.state != 'test'\"\npartition_by = \"user\"\n[aggregates]\norders = \"count\"\n\
             spent = \"sum(amount)\"\nlast = \"max(placed)\"\n"
        );
        let pages = format!(
            r#"{{"name":"{PAGES}","kind":"merged","shards":{shards},"on_bad_document":"{policy}","sources":[
                {{"table":"{PROFILES}","as":"who","partition_by":"user","include":["level","w"]}},
                {{"table":"{ORDERS}","as":"first","where":"doc.state != 'test'","partition_by":"user",
                "include":["placed","w"]}}]}}"#
        );
        let head = format!("name = '{EXTRA}'\nshards = {shards}\non_bad_document = '{policy}'\n");
        let extra = self.extra().map(|extra| (EXTRA, head + &extra.definition()));

        // These runs test the workers.
        let without_cuts = |(name, text): (_, String)| match text.strip_prefix('{') {
            Some(fields) => (name, format!(r#"{{"whole_transactions":false,{fields}"#)),
            None => (name, format!("whole_transactions = false\n{text}")),
        };
        [(BY_USER, by_user), (STATS, stats), (PAGES, pages)].into_iter().chain(extra).map(without_cuts).collect()
    }
}

/// The key of a user's totals and of a user's page.
pub fn user_key(user: &str) -> Bytes {
    format!("{{{user}}}").into()
}

/// The source table of a key from [`ViewPlan::keys`].
pub fn table_of(key: &Bytes) -> &'static str {
    match key.first() {
        Some(b'p') => PROFILES,
        Some(b's') => STOCK,
        _ => ORDERS,
    }
}

/// Outcome of a write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The write was acknowledged at this time, with this version.
    Acked(u64, Timestamp),
    /// The write failed, without effect.
    Failed(Reason),
    /// The write may or may not have taken effect.
    Unknown,
}

/// A write of an order or a profile.
#[derive(Clone, Debug)]
pub struct Writing {
    /// When the write was sent.
    pub from: u64,
    /// The write's key.
    pub key: Bytes,
    /// The document written; `None` for a deletion. Each document contains its index in the list of writes, so no two
    /// are equal.
    pub document: Option<Bytes>,
    /// The write's outcome.
    pub fate: Fate,
}

/// The result of a read of a view.
#[derive(Clone, Debug)]
pub enum Seen {
    /// The orders of a user: keys and values.
    Rows(Vec<(Bytes, Bytes)>),
    /// The totals of a user.
    Totals(Option<Bytes>),
    /// The page of a user.
    Page(Option<Bytes>),
}

/// A read of one user's data in a view.
#[derive(Clone, Debug)]
pub struct ViewRead {
    /// When the read was sent.
    pub from: u64,
    /// When the read was answered.
    pub at: u64,
    /// The user.
    pub user: String,
    /// The requested freshness.
    pub level: ReadLevel,
    /// The versions that the read's token covers, by key.
    pub least: BTreeMap<Bytes, Timestamp>,
    /// Maximum age that the response stated, in microseconds.
    pub age: Option<u64>,
    /// The read's result.
    pub seen: Seen,
}

/// Everything that the clients of the views ([`clerk::Clerk`]) did.
#[derive(Default)]
pub struct ClerkHistory {
    /// Writes of all these clients.
    pub writes: Vec<Writing>,
    /// Answered reads of all these clients.
    pub looks: Vec<ViewRead>,
}

/// The history, which all clients of the views share.
pub type Shared = Arc<Mutex<ClerkHistory>>;

/// All versions of all orders and profiles.
pub type Versions = BTreeMap<Bytes, BTreeMap<Timestamp, Option<Bytes>>>;
