//! Reads the table and the view at every level and from every node, and checks the source age of each answer.

use std::convert::Infallible;
use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{Header, Read, ReadLevel, Request, Response, Role, ScanBounds, ScanRequest, Timestamp, Token};
use trivet_client::Connection;

use super::databases::{MOVING, Shared, USERS, key_of};
use super::{BY_USER, ECHO, FED, LinkPlan, WHOLE, cuts, judge};
use crate::entropy::Random;
use crate::run::Report;

/// Maximum pause between two reads.
const THINK_MAX: Duration = Duration::from_millis(100);
/// Timeout of a read, and the greatest age that it allows.
const TIMEOUT: Duration = Duration::from_millis(500);
/// Number of keys of a read.
const KEYS: usize = 6;

/// A client that only reads.
pub struct Reader {
    /// A connection to each node.
    pub connections: Vec<Connection>,
    pub databases: Shared,
    pub random: Random,
    pub report: Report,
    /// The versions at which the table has answered.
    pub versions: Vec<Timestamp>,
    pub plan: LinkPlan,
}

impl Reader {
    /// Reads until the future is dropped.
    pub async fn run(mut self) -> Infallible {
        loop {
            sleep(self.random.span(Duration::ZERO, THINK_MAX)).await;
            let level = match (self.random.below(6), self.versions.last()) {
                (0, Some(&timestamp)) => ReadLevel::AtLeast(Token { timestamp }),
                (1, Some(_)) => ReadLevel::AsOf(*self.random.pick(&self.versions)),
                (2, _) => ReadLevel::Any,
                (3, _) => ReadLevel::Linearizable,
                _ => ReadLevel::MaxAge(self.random.span(Duration::ZERO, TIMEOUT)),
            };
            let judged = match self.random.below(2 + u64::from(self.plan.has_cuts)) {
                0 => self.read_keys(level).await,
                1 => self.read_view(level).await,
                _ => self.read_cut(level).await,
            };
            if let Err(violation) = judged {
                self.report.violation(format!("a read at {level:?} understates its source age: {violation}"));
            }
        }
    }

    async fn call(&mut self, table: &str, request: Request) -> Option<Response> {
        let connection = self.random.pick(&self.connections);
        connection.call(table, &request, Clock::system().now() + TIMEOUT, false).await.ok()
    }

    /// The time up to which an answer claims to have all commits.
    fn claimed(&self, sent_at: u64, header: &Header, counter: &str) -> Option<u64> {
        let age = header.source_age?;
        self.report.count(counter);
        if header.role != Role::Leader {
            self.report.count("source ages from non-leaders");
        }
        Some(sent_at.saturating_sub(age.as_nanos().div_ceil(1_000) as u64))
    }

    async fn read_keys(&mut self, level: ReadLevel) -> Result<(), String> {
        let (ids, sent_at) = ([(); KEYS].map(|()| self.random.below(MOVING.end)), self.report.micros());
        let read = Read { keys: ids.map(|id| key_of(id).into()).into(), level, any_replica: true };
        let (table, counter) = match self.plan.has_echo && self.random.per_mille(500) {
            true => (ECHO, "source ages of the second table judged"),
            false => (FED, "source ages of the table judged"),
        };
        let Some(Response::Values(answers)) = self.call(table, Request::Read(read)).await else { return Ok(()) };
        for (id, answer) in ids.into_iter().zip(answers) {
            self.versions.extend((table == FED).then_some(answer.header.as_of));
            if let Some(at) = self.claimed(sent_at, &answer.header, counter) {
                let judged = judge::row(&self.databases.lock(), id, answer.body.map(|row| row.value).as_ref(), at);
                judged.map_err(|why| format!("{why}; {:?}", answer.header))?;
            }
        }
        Ok(())
    }

    async fn read_cut(&mut self, level: ReadLevel) -> Result<(), String> {
        let sent_at = self.report.micros();
        let bounds = ScanBounds::Tag(cuts::TAG.into());
        let scan = ScanRequest { bounds, level, any_replica: true, ..ScanRequest::default() };
        let Some(Response::Page(page)) = self.call(WHOLE, Request::Scan(scan)).await else { return Ok(()) };
        let Some(at) = self.claimed(sent_at, &page.header, "source ages of cuts judged") else { return Ok(()) };

        let databases = self.databases.lock();
        if self.plan.is_whole {
            match cuts::judge_transactions(&databases, &page.body.rows) {
                Ok(()) => self.report.count("cuts with whole transactions"),
                Err(why) => self.report.violation(format!("a read at {level:?} shows a part of a transaction: {why}")),
            }
        }
        cuts::judge_age(&databases, &page.body.rows, at).map_err(|why| format!("{WHOLE}: {why}; {:?}", page.header))
    }

    async fn read_view(&mut self, level: ReadLevel) -> Result<(), String> {
        let (user, sent_at) = (self.random.below(USERS), self.report.micros());
        let bounds = ScanBounds::Tag(format!("u{user}").into());
        let scan = ScanRequest { bounds, level, any_replica: true, ..ScanRequest::default() };
        let Some(Response::Page(page)) = self.call(BY_USER, Request::Scan(scan)).await else { return Ok(()) };
        let Some(at) = self.claimed(sent_at, &page.header, "source ages of the view judged") else { return Ok(()) };
        judge::list(&self.databases.lock(), user, &judge::documents(&page.body.rows), at)
            .map_err(|why| format!("{why}; {:?}", page.header))
    }
}
