//! The table of a queue or of the leases, which the first use creates.

use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use trivet_base::runtime::sleep;
use trivet_base::types::{Answer, Class, Error, Kind, Outcome, Page, Reason, Result, ScanRequest, Versioned, Write};
use trivet_wire::admin::NewTable;

use crate::{Client, Table};

/// How often a step is repeated because other clients have changed its rows.
pub(super) const CONFLICTS_MAX: usize = 16;
/// Pause while another client creates the table.
const CREATED_STEP: Duration = Duration::from_millis(50);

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
        OwnTable { client: self.client.clone(), table: self.table.within(timeout), timeout }
    }

    pub(super) fn called_by(&self, class: Option<Class>, user: Option<&str>) -> OwnTable {
        OwnTable::new(&self.client.called_by(class, user), self.table.name()).within(self.timeout)
    }

    pub(super) fn clock(&self) -> &trivet_base::runtime::Clock {
        self.client.clock()
    }

    pub(super) fn get(&self, key: Bytes) -> BoxFuture<'_, Result<Option<Versioned>>> {
        async move { Ok(self.table.get(key).await?.body) }.boxed()
    }

    pub(super) fn get_all(&self, keys: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Versioned>>>> {
        async move { Ok(self.table.batch_get(&keys).await?.into_iter().map(|answer| answer.body).collect()) }.boxed()
    }

    pub(super) fn page(&self, request: ScanRequest) -> BoxFuture<'_, Result<Answer<Page>>> {
        self.table.scan_page(request).boxed()
    }

    pub(super) fn write(&self, write: Write) -> BoxFuture<'_, Result<Outcome>> {
        async move { Ok(self.table.batch(write).await?.body) }.boxed()
    }

    /// Makes a call. If the table does not exist, creates it and repeats the call.
    pub(super) async fn creating<'a, T>(&self, call: impl Fn() -> BoxFuture<'a, Result<T>>) -> Result<T> {
        let deadline = self.clock().now() + self.timeout;
        loop {
            match call().await {
                Err(error) if error.reason == Reason::UnknownTable => {}
                result => return result,
            }
            let left = deadline.saturating_duration_since(self.clock().now());
            if left.is_zero() {
                let text = format!("the table {} is not ready yet: retry the call", self.table.name());
                return Err(Error::new(Reason::NotReady, text));
            }
            self.create(left).boxed().await?;
        }
    }

    /// Tries once to create the table. Returns an error only if another try cannot help.
    async fn create(&self, timeout: Duration) -> Result<()> {
        match self.client.admin().within(timeout).create_table(NewTable::hash(self.table.name(), 0)).await {
            Ok(_) => {}
            Err(error) if error.kind() == Kind::Invalid && !is_passing(error.reason) => return Err(error),
            Err(_) => sleep(CREATED_STEP).await,
        }
        Ok(())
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
