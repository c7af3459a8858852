//! Leases: named locks that end unless their holder renews them.
//!
//! A lease is a row with a time to live, so the shard's clock ends it and the clocks of clients do not matter. Its token
//! is the version of the write that acquired it, so each holder has a greater token than the one before. A holder can
//! pause and continue after its lease has ended. A resource that must never see two holders therefore refuses tokens
//! below the greatest that it has seen.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use trivet_base::runtime::{Attempts, sleep, timeout_at};
use trivet_base::types::{Action, Error, Operation, Reason, Result, Row, Versioned, Write};

use super::expiry::{self, Expiry};
use super::job::{LEASE_MAX, check_name, lease_ms};
use super::rows;
use super::table::{CONFLICTS_MAX, OwnTable, RETRY_AFTER, contended, is_temporary};
use crate::Client;

/// The table of all leases.
pub const LEASES_TABLE: &str = trivet_base::types::LEASES_TABLE;
/// How often a waiting caller looks at a lease. The change stream cannot wake it, because an expiry is not a change.
const POLL_EVERY: Duration = Duration::from_millis(100);
/// [`Leases::hold`] renews a lease this many times within its length.
const RENEWALS: u32 = 4;

/// The leases of a cluster. Cheap to clone.
#[derive(Clone)]
pub struct Leases {
    rows: OwnTable,
}

/// A lease that has a holder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The name of the lease.
    pub name: String,
    /// Describes the holder for people, for example by its host name.
    pub holder: String,
    /// The fencing token. Each holder of the lease gets a greater one than the holder before.
    pub token: u64,
    /// When the lease ends, by the cluster's clock, in milliseconds since 1970.
    pub expires_ms: u64,
}

/// The result of [`Leases::acquire`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "another caller may hold the lease"]
pub enum Acquired {
    /// The caller holds the lease.
    Granted(Lease),
    /// Another caller holds the lease.
    Busy(Lease),
}

/// The value of a lease's row.
#[derive(Serialize, Deserialize)]
struct LeaseRow {
    holder: String,
    /// Missing until the first renewal, because the version of the row is the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    token: Option<u64>,
}

impl Client {
    /// Returns a handle to the leases. The first acquisition creates their table.
    pub fn leases(&self) -> Leases {
        self.leases_in(LEASES_TABLE)
    }

    /// Like [`Client::leases`], in another table. Only callers with rights on that table can take these leases.
    pub fn leases_in(&self, table: &str) -> Leases {
        Leases { rows: OwnTable::new(self, table) }
    }
}

impl Leases {
    /// Returns a handle with this timeout for each table operation.
    pub fn within(&self, timeout: Duration) -> Leases {
        Leases { rows: self.rows.within(timeout) }
    }

    /// Acquires a lease for the time `lasts`. If another caller holds it, waits up to `wait`, at most a day. After an
    /// unknown outcome, the lease may be busy until that time has passed.
    pub async fn acquire(&self, name: &str, holder: &str, lasts: Duration, wait: Duration) -> Result<Acquired> {
        let key = key_of(name)?;
        let ttl_ms = lease_ms(lasts)?;
        check_name("the name of a holder", holder)?;

        let mut polls = Attempts::within(self.rows.clock(), wait.min(LEASE_MAX), POLL_EVERY);
        let value = rows::to_json(&LeaseRow { holder: holder.to_owned(), token: None });
        let write = replace(&key, None, Action::Put { value, ttl_ms: Some(ttl_ms) });
        loop {
            let outcome = self.rows.creating(|| self.rows.write(write.clone())).await?;
            if outcome.applied {
                let token = outcome.timestamp.0;
                let expires_ms = outcome.timestamp.millis() + ttl_ms;
                return Ok(Acquired::Granted(Lease { name: name.into(), holder: holder.into(), token, expires_ms }));
            }

            // While another caller holds the lease, this one only reads. It writes again once the row is gone.
            let mut held = outcome.observed.and_then(|observed| observed.current);
            while let Some(row) = held {
                if !polls.wait_for_next().await {
                    return decode(name, &row).map(Acquired::Busy);
                }
                held = self.rows.get(key.clone()).await?;
            }
        }
    }

    /// Reads a lease. `None` if it is free.
    pub async fn get(&self, name: &str) -> Result<Option<Lease>> {
        match self.rows.get(key_of(name)?).await {
            Err(error) if error.reason == Reason::UnknownTable => Ok(None),
            found => found?.map(|row| decode(name, &row)).transpose(),
        }
    }

    /// Lets a lease end after the time `lasts` from now. The token stays the same.
    ///
    /// Errors: `PRECONDITION_FAILED` if the lease with this token has ended.
    pub async fn renew(&self, name: &str, token: u64, lasts: Duration) -> Result<Lease> {
        self.extend(name, token, lease_ms(lasts)?).await?.ok_or_else(lost)
    }

    /// Ends a lease. Returns false if the lease with this token had already ended.
    pub async fn release(&self, name: &str, token: u64) -> Result<bool> {
        Ok(self.extend(name, token, 0).await?.is_some())
    }

    /// Runs `work` and renews the lease meanwhile, each time for the time `lasts`. Releases the lease afterwards.
    ///
    /// Errors: `PRECONDITION_FAILED` if no renewal succeeds in time. `work` is then dropped before the lease ends.
    pub async fn hold<T>(&self, lease: &Lease, lasts: Duration, work: impl Future<Output = T>) -> Result<T> {
        self.hold_with_expiry(lease, lasts, |_| work).await
    }

    /// Like [`Leases::hold`], for work that needs to know by when it must have stopped.
    pub async fn hold_with_expiry<F: Future>(
        &self,
        lease: &Lease,
        lasts: Duration,
        work: impl FnOnce(Expiry) -> F,
    ) -> Result<F::Output> {
        let clock = self.rows.clock();
        // The lease lasts from the commit of a renewal, so also from the time at which the renewal was sent.
        let renew = async || {
            let sent = clock.now();
            self.renew(&lease.name, lease.token, lasts).await.map(|_| expiry::limit(sent, lasts, lasts))
        };

        let mut safe_until = renew().await?;
        let (renewals, receiver) = watch::channel(safe_until);

        let keep = async {
            let mut pause = lasts / RENEWALS;
            while clock.now() < safe_until {
                let renewed = timeout_at(safe_until, async {
                    sleep(pause).await;
                    renew().await
                })
                .await;
                match renewed {
                    Some(Ok(until)) => {
                        safe_until = until;
                        pause = lasts / RENEWALS;
                        renewals.send_replace(until);
                    }
                    Some(Err(error)) if !is_temporary(&error) => return error,
                    _ => pause = pause.min(RETRY_AFTER),
                }
            }
            lost()
        };

        let output = tokio::select! {
            biased;
            error = keep => return Err(error),
            output = work(Expiry(receiver)) => output,
        };

        // If this fails, the lease ends with its time.
        let _ = self.release(&lease.name, lease.token).await;
        Ok(output)
    }

    /// Gives a lease this much time from now; 0 ends it. `None` if the lease with this token has ended.
    async fn extend(&self, name: &str, token: u64, ttl_ms: u64) -> Result<Option<Lease>> {
        let key = key_of(name)?;
        let mut current = self.rows.get(key.clone()).await?;
        for _ in 0..CONFLICTS_MAX {
            let lease = current.as_ref().map(|row| decode(name, row)).transpose()?;
            let Some(lease) = lease.filter(|lease| lease.token == token) else { return Ok(None) };

            let value = rows::to_json(&LeaseRow { holder: lease.holder.clone(), token: Some(token) });
            let action = if ttl_ms == 0 { Action::Delete } else { Action::Put { value, ttl_ms: Some(ttl_ms) } };
            let outcome = self.rows.write(replace(&key, current.as_ref(), action)).await?;
            match outcome.observed {
                None => return Ok(Some(Lease { expires_ms: outcome.timestamp.millis() + ttl_ms, ..lease })),
                Some(observed) => current = observed.current,
            }
        }
        Err(contended())
    }
}

/// The row of a lease in a form that keeps its token under another version, as in another cluster.
pub fn portable_lease(row: Row) -> Row {
    match row.value.as_deref().map(serde_json::from_slice::<LeaseRow>) {
        Some(Ok(LeaseRow { holder, token: None })) => {
            Row { value: Some(rows::to_json(&LeaseRow { holder, token: Some(row.timestamp.0) })), ..row }
        }
        _ => row,
    }
}

fn key_of(name: &str) -> Result<Bytes> {
    check_name("the name of a lease", name).map(|()| name.to_owned().into())
}

/// A write that applies only if the key still has the row `old`.
fn replace(key: &Bytes, old: Option<&Versioned>, action: Action) -> Write {
    let conditions = vec![rows::unchanged(key.clone(), old)];
    let operations = vec![Operation { key: key.clone(), action }];
    Write { request: None, conditions, operations }
}

fn decode(name: &str, row: &Versioned) -> Result<Lease> {
    let LeaseRow { holder, token } = rows::from_json(name.as_bytes(), &row.value)?;
    let expires_ms = row.expires_ms.ok_or_else(|| rows::foreign(name.as_bytes()))?;
    Ok(Lease { name: name.to_owned(), holder, token: token.unwrap_or(row.timestamp.0), expires_ms })
}

fn lost() -> Error {
    Error::new(Reason::PreconditionFailed, "the lease was released or not renewed in time: acquire it again")
}
