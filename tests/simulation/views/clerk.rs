//! Clerks: clients that write orders and profiles, and read the views of them.
//!
//! A clerk makes one call after the other with its routing client. It creates orders, changes them, assigns them to
//! other users and deletes them. Some orders are tests, which the views leave out, and some documents are bad. Between
//! the writes the clerk reads a user's data in a view, mostly of a user affected by its last write. It reads with the
//! token of its own writes, with a maximum age, linearizably or at any age, through the client or from any single node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Answer, Error, Header, Kind, Page, Read, ReadLevel, Reason, Request, Response, Result, Role, ScanBounds,
    ScanRequest, Timestamp, Token, Versioned,
};
use trivet_client::{Client, Connection};

use super::extra::{self, Extra};
use super::naive::Order;
use super::{
    BY_USER, Fate, PAGES, PROFILES, STATS, STOCK, Seen, Shared, ViewPlan, ViewRead, Writing, table_of, user_key,
};
use crate::entropy::Random;
use crate::run::Report;

/// One of this many orders has a time to live.
const EXPIRING_ONE_IN: usize = 6;
/// Of a thousand writes that replace an order, this many keep its user.
const KEEPS_USER_PER_MILLE: u64 = 500;
/// Of a thousand writes that keep the user, this many keep the amount. Independently, half of them keep the time.
const KEEPS_AMOUNT_PER_MILLE: u64 = 750;
/// Shortest time to live.
const TTL_MIN: Duration = Duration::from_millis(5);
/// Longest time to live.
const TTL_MAX: Duration = Duration::from_secs(2);

/// A running client that writes orders and profiles, and reads their views.
pub struct Clerk {
    /// The routing client, for most calls.
    pub client: Client,
    /// Direct connections to the nodes, one for each.
    pub connections: Vec<Connection>,
    /// The plan for views.
    pub plan: ViewPlan,
    /// Maximum pause between two calls.
    pub think: Duration,
    /// The history in which all clerks record their calls.
    pub book: Shared,
    /// Report of the run.
    pub report: Report,
    /// Source of the client's random choices.
    pub random: Random,
    /// Set when the client must stop.
    pub stop: Arc<AtomicBool>,
    /// The keys that this client has written, with the versions.
    pub own: Vec<(Bytes, Timestamp)>,
    /// The users affected by this client's last write.
    pub concerned: Vec<String>,
}

impl Clerk {
    /// Makes calls until `stop` is set.
    pub async fn run(mut self) {
        while !self.stop.load(Ordering::Relaxed) {
            let think = self.random.span(Duration::ZERO, self.think);
            sleep(think).await;
            match self.random.below(100) {
                0..45 => self.write().await,
                45..70 => self.look_at_orders().await,
                70..85 => self.look_at_row(STATS, Seen::Totals).await,
                _ => self.look_at_row(PAGES, Seen::Page).await,
            }
        }
    }

    fn user(&mut self) -> String {
        format!("u{}", self.random.below(self.plan.users))
    }

    /// The order that the last write of this key has sent, unless the views leave it out.
    fn last_order(&self, key: &Bytes) -> Option<Order> {
        let book = self.book.lock();
        super::naive::order(book.writes.iter().rfind(|writing| writing.key == *key)?.document.as_ref()?)
    }

    /// Composes the document with number `w`.
    fn compose(&mut self, key: &Bytes, w: usize) -> String {
        if table_of(key) == STOCK {
            return w.to_string();
        }
        // An order that keeps some fields leaves some rows and groups of the views unchanged.
        let kept = self.last_order(key).filter(|_| self.random.per_mille(KEEPS_USER_PER_MILLE));
        let user = kept.as_ref().map_or_else(|| self.user(), |order| order.user.clone());
        self.concerned.push(user.clone());
        if table_of(key) == PROFILES {
            let level = self.random.below(100);
            return match self.random.below(25) {
                0 => format!(r#"{{"level":{level},"w":{w}}}"#),
                _ => format!(r#"{{"user":"{user}","level":{level},"w":{w}}}"#),
            };
        }
        let placed = match &kept {
            Some(order) if self.random.per_mille(500) => order.placed,
            _ => self.random.within(1, 9_999),
        };
        let cents = match &kept {
            Some(order) if self.random.per_mille(KEEPS_AMOUNT_PER_MILLE) => order.cents,
            _ => self.random.within(1, 9_999_999),
        };
        let state = *self.random.pick(&["awaiting_payment", "paid", "paid", "shipped", "shipped", "test"]);
        let items = match self.plan.extra() {
            Some(Extra::Items { .. } | Extra::Sales { .. }) => format!(r#","items":{}"#, extra::items(placed, cents)),
            _ => String::new(),
        };
        match self.random.below(25) {
            0 => format!(r#"{{"placed":{placed},"state":"{state}","w":{w}}}"#),
            _ => format!(
                r#"{{"user":"{user}","placed":{placed},"amount":{}.{:02},"state":"{state}","w":{w}{items}}}"#,
                cents / 100,
                cents % 100
            ),
        }
    }

    async fn write(&mut self) {
        let key = Bytes::from(match self.random.below(5) {
            0 => format!("p{}", self.random.below(self.plan.users)),
            1 if self.plan.has_stock() => format!("s{}", self.random.below(self.plan.users)),
            _ => format!("o{}", self.random.below(self.plan.orders)),
        });
        let deletes = self.random.per_mille(200);
        self.concerned.clear();
        let (place, document) = {
            let place = self.book.lock().writes.len();
            let document = (!deletes).then(|| Bytes::from(self.compose(&key, place)));
            let mut book = self.book.lock();
            // The write also affects the user of the replaced document.
            let before = book.writes.iter().rev().find(|writing| writing.key == key);
            let before = before.and_then(|writing| super::naive::part(&key, writing.document.as_ref()?));
            self.concerned.extend(before.map(|(user, ..)| user));
            let (from, key, document) = (self.report.micros(), key.clone(), document);
            book.writes.push(Writing { from, key, document: document.clone(), fate: Fate::Unknown });
            (place, document)
        };
        let table = self.client.table(table_of(&key));
        let answer = match document {
            Some(document) if self.expires(&key, place) => {
                self.report.count("orders written with a time to live");
                table.put_ttl(key.clone(), document, self.random.span(TTL_MIN, TTL_MAX)).await
            }
            Some(document) => table.put(key.clone(), document).await,
            None => table.delete(key.clone()).await,
        };
        let fate = match answer {
            Ok(answer) => {
                self.own.push((key, answer.body.timestamp));
                self.report.count("orders and profiles written");
                Fate::Acked(self.report.micros(), answer.body.timestamp)
            }
            Err(error) if error.kind().leaves_open() => Fate::Unknown,
            Err(error) => Fate::Failed(error.reason),
        };
        self.report.event(format_args!("document {place} -> {fate:?}"));
        self.book.lock().writes[place].fate = fate;
    }

    /// Whether write number `w` gets a time to live. A row that expires before the views begin is never deleted, so
    /// none gets one until a view has answered a read with a guarantee.
    fn expires(&self, key: &Bytes, w: usize) -> bool {
        let is_built = || self.book.lock().looks.iter().any(|look| look.level != ReadLevel::Any);
        let may_expire = match table_of(key) {
            PROFILES => false,
            // No clerk reads the only view of the stock. If it is created under load, it may begin long after the others.
            STOCK => self.plan.created_after.is_none(),
            _ => true,
        };
        w.is_multiple_of(EXPIRING_ONE_IN) && may_expire && is_built()
    }

    /// Chooses the user whose data to read.
    fn chosen(&mut self) -> String {
        if self.concerned.is_empty() || self.random.per_mille(200) {
            return self.user();
        }
        self.random.pick(&self.concerned).clone()
    }

    /// Chooses the freshness of a read, and returns the versions that its token covers.
    fn level(&mut self) -> (ReadLevel, BTreeMap<Bytes, Timestamp>) {
        let newest = self.own.iter().map(|(_, version)| *version).max();
        let last = self.own.last().map(|(_, version)| *version);
        let token = if self.random.per_mille(500) { last } else { newest };
        let level = match (self.random.below(20), token) {
            (0..9, Some(timestamp)) => ReadLevel::AtLeast(Token { timestamp }),
            (9..14, _) => ReadLevel::MaxAge(self.random.span(Duration::ZERO, Duration::from_secs(2))),
            (14..17, _) => ReadLevel::Any,
            _ => ReadLevel::Linearizable,
        };
        let mut least: BTreeMap<Bytes, Timestamp> = BTreeMap::new();
        if let ReadLevel::AtLeast(token) = level {
            for (key, version) in self.own.iter().filter(|(_, version)| *version <= token.timestamp) {
                let known = least.entry(key.clone()).or_default();
                *known = (*known).max(*version);
            }
        }
        (level, least)
    }

    async fn look_at_orders(&mut self) {
        let (user, (level, least), from) = (self.chosen(), self.level(), self.report.micros());
        let request = ScanRequest { bounds: ScanBounds::Tag(user.clone().into()), level, ..ScanRequest::default() };
        let answer = match self.random.per_mille(300) {
            true => self.page_of_one_node(request).await,
            false => self.client.table(BY_USER).scan_page(request).await,
        };
        let Some(Answer { header, body }) = self.answered(answer, level) else { return };
        if body.cursor.is_some() {
            return self.report.violation(format!("a scan of the few orders of {user} has a second page"));
        }
        let rows = body.rows.into_iter().map(|row| (row.key, row.value.unwrap_or_default()));
        self.note(from, user, (level, least), &header, Seen::Rows(rows.collect()));
    }

    /// Reads the only row of a user in a view.
    async fn look_at_row(&mut self, view: &'static str, seen: fn(Option<Bytes>) -> Seen) {
        let (user, (level, least), from) = (self.chosen(), self.level(), self.report.micros());
        let answer = match self.random.per_mille(300) {
            true => self.value_of_one_node(view, user_key(&user), level).await,
            false => self.client.table(view).get_with(user_key(&user), level).await,
        };
        let Some(Answer { header, body }) = self.answered(answer, level) else { return };
        self.note(from, user, (level, least), &header, seen(body.map(|found| found.value)));
    }

    fn answered<T>(&self, answer: Result<Answer<T>>, level: ReadLevel) -> Option<Answer<T>> {
        match answer {
            Ok(answer) => {
                self.report.count(match level {
                    ReadLevel::AtLeast(_) => "reads of views with a token",
                    ReadLevel::MaxAge(_) => "reads of views with a maximum age",
                    ReadLevel::Linearizable => "linearizable reads of views",
                    _ => "reads of views of any age",
                });
                if answer.header.role != Role::Leader {
                    self.report.count("reads of views from non-leaders");
                }
                Some(answer)
            }
            Err(error) => {
                let passes = !matches!(error.kind(), Kind::Invalid | Kind::Corrupt | Kind::Internal);
                // The view may not exist yet.
                if !passes && error.reason != Reason::UnknownTable {
                    self.report.violation(format!("a read of a view got an unexpected error: {error}"));
                }
                self.report.count("failed reads of views");
                None
            }
        }
    }

    fn note(
        &self,
        from: u64,
        user: String,
        (level, least): (ReadLevel, BTreeMap<Bytes, Timestamp>),
        header: &Header,
        seen: Seen,
    ) {
        let at = self.report.micros();
        // Rounded up, so the data is not older than this.
        let age = header.age.map(|age| u64::try_from(age.as_nanos().div_ceil(1_000)).expect("a run is short"));
        self.report.event(format_args!("{user} {level:?} -> {seen:?} by {} ({age:?} us)", header.node));
        self.book.lock().looks.push(ViewRead { from, at, user, level, least, age, seen });
    }

    fn one_node(&mut self) -> (Connection, trivet_base::runtime::Instant, bool) {
        let connection = self.random.pick(&self.connections).clone();
        let timeout = self.random.span(Duration::from_millis(200), Duration::from_secs(3));
        (connection, Clock::system().now() + timeout, self.random.per_mille(400))
    }

    async fn page_of_one_node(&mut self, request: ScanRequest) -> Result<Answer<Page>> {
        let (connection, deadline, alone) = self.one_node();
        let request = Request::Scan(ScanRequest { any_replica: true, ..request });
        match connection.call(BY_USER, &request, deadline, alone).await? {
            Response::Page(page) => Ok(page),
            other => Err(Error::internal(format!("a scan got the response {other:?}"))),
        }
    }

    async fn value_of_one_node(
        &mut self,
        view: &str,
        key: Bytes,
        level: ReadLevel,
    ) -> Result<Answer<Option<Versioned>>> {
        let (connection, deadline, alone) = self.one_node();
        let read = Read { keys: vec![key], level, any_replica: true };
        match connection.call(view, &Request::Read(read), deadline, alone).await? {
            Response::Values(mut values) if values.len() == 1 => Ok(values.remove(0)),
            other => Err(Error::internal(format!("a read got the response {other:?}"))),
        }
    }
}
