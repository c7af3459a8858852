//! The table of a queue or of the leases, which the first use creates.

use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use trivet_base::runtime::sleep;
use trivet_base::types::{
    Answer, Class, Error, Kind, Outcome, Page, ReadLevel, Reason, Result, ScanRequest, Versioned, Write,
};
use trivet_wire::admin::NewTable;

use crate::{Client, Table};

/// The name of a queue's table is this prefix and the name of the queue.
pub(super) const PREFIX: &str = trivet_base::types::QUEUE_TABLE_PREFIX;
/// How often a step is repeated because other clients have changed its rows.
pub(super) const CONFLICTS_MAX: usize = 16;
/// Pause before a renewal or a report is repeated during an outage.
pub(super) const RETRY_AFTER: Duration = Duration::from_millis(200);
/// Pause while another client creates the table.
const CREATION_PAUSE: Duration = Duration::from_millis(50);
/// The request for the rules may take one part in this many of the time that is left to create a queue.
const RULES_TIME_PART: u32 = 4;

/// The kind of the call that finds a table missing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FirstUse {
    NewJob,
    Other,
}

/// A table, and the client that can create it. The calls are boxed, which keeps the futures of all steps small.
#[derive(Clone)]
pub(super) struct OwnTable {
    client: Client,
    pub(super) table: Table,
    timeout: Duration,
}

impl OwnTable {
    pub(super) fn new(client: &Client, name: &str) -> OwnTable {
        OwnTable { client: client.clone(), table: client.table(name), timeout: client.deadline() }
    }

    pub(super) fn within(&self, timeout: Duration) -> OwnTable {
        let client = self.client.within(timeout);
        OwnTable { table: self.table.within(timeout), timeout: client.deadline(), client }
    }

    pub(super) fn called_by(&self, class: Option<Class>, user: Option<&str>) -> OwnTable {
        OwnTable::new(&self.client.called_by(class, user), self.table.name()).within(self.timeout)
    }

    pub(super) fn called_from(mut self, address: Option<IpAddr>) -> OwnTable {
        self.client.origin.address = address;
        self.table.origin.address = address;
        self
    }

    pub(super) fn clock(&self) -> &trivet_base::runtime::Clock {
        self.client.clock()
    }

    pub(super) fn get(&self, key: Bytes) -> BoxFuture<'_, Result<Option<Versioned>>> {
        async move { Ok(self.table.get(key).await.map_err(|error| self.explained(error))?.body) }.boxed()
    }

    pub(super) fn get_all(&self, keys: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Versioned>>>> {
        async move {
            let answers = self.table.batch_get(&keys).await.map_err(|error| self.explained(error))?;
            Ok(answers.into_iter().map(|answer| answer.body).collect())
        }
        .boxed()
    }

    pub(super) fn page(&self, request: ScanRequest) -> BoxFuture<'_, Result<Answer<Page>>> {
        self.table.scan_page(request).boxed()
    }

    pub(super) fn write(&self, write: Write) -> BoxFuture<'_, Result<Outcome>> {
        async move { Ok(self.table.batch(write).await.map_err(|error| self.explained(error))?.body) }.boxed()
    }

    /// Returns a handle that reads all rows at one version, which includes every acknowledged write.
    pub(super) fn at_snapshot(&self) -> BoxFuture<'_, Result<OwnTable>> {
        async move {
            let version = self.client.snapshot(&[self.table.name()]).await.map_err(|error| self.explained(error))?;
            Ok(OwnTable { table: self.table.at(ReadLevel::AsOf(version)), ..self.clone() })
        }
        .boxed()
    }

    /// Names the queue instead of its table in an error that says that the table is missing.
    pub(super) fn explained(&self, mut error: Error) -> Error {
        if let (Reason::UnknownTable, Some(queue)) = (error.reason, self.table.name().strip_prefix(PREFIX)) {
            error.message = format!("there is no queue {queue}: check the name, or put the first job");
        }
        error
    }

    /// Makes a call. If the table does not exist, creates it and repeats the call.
    pub(super) async fn creating<'a, T>(&self, call: impl Fn() -> BoxFuture<'a, Result<T>>) -> Result<T> {
        self.creating_for(FirstUse::Other, call).await
    }

    /// Like [`OwnTable::creating`], for a call that adds a job. It creates no queue that a quota would keep empty.
    pub(super) async fn creating_for_job<'a, T>(&self, call: impl Fn() -> BoxFuture<'a, Result<T>>) -> Result<T> {
        self.creating_for(FirstUse::NewJob, call).await
    }

    async fn creating_for<'a, T>(&self, first_use: FirstUse, call: impl Fn() -> BoxFuture<'a, Result<T>>) -> Result<T> {
        let deadline = self.clock().now() + self.timeout;
        let mut cause: Option<Error> = None;
        loop {
            match call().await {
                Err(error) if error.reason == Reason::UnknownTable => {}
                result => return result,
            }

            let left = deadline.saturating_duration_since(self.clock().now());
            if left.is_zero() {
                let text = match cause {
                    Some(cause) => format!("the table {} was not created: {}", self.table.name(), cause.message),
                    None => format!("the table {} is not ready yet: retry the call", self.table.name()),
                };
                return Err(Error::new(Reason::NotReady, text));
            }

            if first_use == FirstUse::NewJob && cause.is_none() {
                self.check_quotas(left / RULES_TIME_PART).boxed().await?;
            }

            // The last try has little time, so its timeout says less than the refusal of an earlier one.
            let is_timeout =
                |error: &Error| matches!(error.reason, Reason::DeadlineExceeded | Reason::ResultUndetermined);
            match self.create(left).boxed().await? {
                Some(error) if cause.is_some() && is_timeout(&error) => {}
                obstacle => cause = obstacle,
            }
        }
    }

    /// Fails if a full quota counts the table. If no node sends the rules in time, the write itself finds that out.
    async fn check_quotas(&self, timeout: Duration) -> Result<()> {
        let rules = self.client.admin().within(timeout).rules().await.unwrap_or_default();
        let refusal = rules.quota_refusal(self.table.name(), self.clock().wall_ms());
        refusal.map_or(Ok(()), Err)
    }

    /// Tries once to create the table. Fails only if another try cannot help. Otherwise returns the obstacle, if any.
    async fn create(&self, timeout: Duration) -> Result<Option<Error>> {
        match self.client.admin().within(timeout).create_table(NewTable::hash(self.table.name(), 0)).await {
            Ok(_) => Ok(None),
            Err(error) if error.kind() == Kind::Invalid && !is_passing(error.reason) => Err(error),
            Err(error) => {
                sleep(CREATION_PAUSE).await;
                Ok(Some(error).filter(|error| error.reason != Reason::TableExists))
            }
        }
    }
}

/// Whether a refused table may soon exist nevertheless.
fn is_passing(reason: Reason) -> bool {
    matches!(reason, Reason::TableExists | Reason::NotEnoughNodes)
}

/// Whether a later call may succeed. Rules end too, and a request expires if its process was suspended.
pub(super) fn is_temporary(error: &Error) -> bool {
    !matches!(error.kind(), Kind::Invalid | Kind::NotFound)
        || matches!(error.reason, Reason::RefusedByRule | Reason::RequestExpired)
}

/// The error after [`CONFLICTS_MAX`] conflicts.
pub(super) fn contended() -> Error {
    Error::new(Reason::Conflict, "other clients keep changing the same rows: retry the call")
}
