//! The state that a source shares with its log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use tokio::sync::{Mutex, watch};

use super::charset::Charset;
use super::description::Description;
use super::errors::Error;
use super::session::PostgresSession;
use super::slot;
use super::timelines::Timelines;
use super::visibility::Visibility;
use crate::connections::Database;
use crate::source::Scope;

/// Maximum number of renewals that wait for the log. Beyond that, the link starts again, which needs only one.
const RENEWALS_MAX: usize = 256;
/// The first request for descriptions finds a new partition, and the second shows that the runner has noted it.
const REQUESTS_UNTIL_PLANNED: usize = 2;

/// One server, as long as the link stays connected to it.
pub struct SourceState {
    /// Its address and login.
    pub database: Database,
    /// The link, and the tables that it reads on this server.
    pub scope: Scope,
    /// The major version, such as 16.
    pub version: u32,
    /// The conversion of its texts.
    pub charset: Arc<Charset>,
    /// The present timeline, and the former ones from which it descends.
    pub timelines: Timelines,
    /// The session for queries that wait for no lock.
    pub control: Mutex<PostgresSession>,
    /// The last description of each table, if it exists.
    pub described: parking_lot::Mutex<Arc<[Option<Description>]>>,
    /// The descriptions that the runner has brought into its plan. It has done so when it requests the next ones.
    pub planned: watch::Sender<Arc<[Option<Description>]>>,
    /// The positions at which the log needs a new session.
    pub renewals: parking_lot::Mutex<BTreeSet<u64>>,
    /// The transactions that sweeps wait for.
    pub visibility: Arc<Visibility>,
    /// The position that the slot follows, unless it is zero.
    pub confirmed: AtomicU64,
}

impl SourceState {
    /// A position after all commits that any reader could see. The log reaches it without further writes.
    ///
    /// The server sends only its durable log, but readers see asynchronous commits earlier. The commit of a marker makes
    /// them durable. An idle server needs no marker, so the link writes nothing there.
    pub async fn end(&self) -> Result<u64, Error> {
        let mut control = self.control.lock().await;
        match self.visibility.refresh(&mut control).await?.durable_end {
            Some(position) => Ok(position),
            None => commit_marker(&mut control).await,
        }
    }

    /// Notes the transactions that are writing to the linked tables.
    pub async fn add_writers(&self, control: &mut PostgresSession) -> Result<(), Error> {
        let described = self.described.lock().clone();
        let present = described.iter().enumerate().filter_map(|(index, table)| Some((index, table.as_ref()?)));
        let tables = present.flat_map(|(index, table)| table.parts.iter().map(move |oid| (*oid, index))).collect();
        self.visibility.add_writers(control, &tables).await
    }

    /// Notes that DDL may have made the log incomplete, up to its present end.
    ///
    /// A session for replication can keep the name of a table, and its decision not to publish one, after DDL has
    /// changed them. So a new session must read the log from there on. A copy begins later and covers the part before.
    pub async fn distrust_log(&self) -> Result<(), Error> {
        let mut control = self.control.lock().await;
        let end = inserted_end(&mut control).await?;
        {
            let mut renewals = self.renewals.lock();
            if renewals.len() >= RENEWALS_MAX {
                return Err(Error::Broken(
                    "the tables change faster than the link reads the log: it starts again".into(),
                ));
            }
            renewals.insert(end);
        }

        // An open transaction may have written to a table before the publication had it.
        self.add_writers(&mut control).await
    }

    /// Waits until the runner's fingerprint of a table covers a partition. Returns false if the partition is gone.
    ///
    /// The runner stores that fingerprint with the partition's rows. So any later runner notices if they are dropped.
    pub async fn wait_until_planned(&self, table: usize, partition: u32) -> bool {
        let has_partition = |tables: &[Option<Description>]| {
            tables.get(table).and_then(Option::as_ref).is_some_and(|table| table.parts.contains(&partition))
        };
        let is_planned = || {
            let described = self.described.lock().clone();
            has_partition(&described) && has_partition(&self.planned.borrow())
        };

        let mut requests = self.planned.subscribe();
        for _ in 0..REQUESTS_UNTIL_PLANNED {
            if is_planned() {
                break;
            }
            requests.changed().await.expect("the source owns the sender");
        }
        is_planned()
    }

    /// Opens a further session to this server.
    pub async fn open(&self, replicates: bool) -> Result<PostgresSession, Error> {
        let mut session = PostgresSession::open(&self.database, &slot::session_name(&self.scope), replicates).await?;
        if session.started != self.control.lock().await.started {
            return Err(Error::other_server());
        }
        session.use_charset(&self.charset).await?;
        Ok(session)
    }
}

/// The end of the log, including the part that is not durable yet.
pub async fn inserted_end(session: &mut PostgresSession) -> Result<u64, Error> {
    session.query("SELECT pg_current_wal_insert_lsn() - '0/0'", &[]).await
}

/// Commits an empty logical message, and returns its position.
pub async fn commit_marker(session: &mut PostgresSession) -> Result<u64, Error> {
    session.query("SELECT pg_logical_emit_message(true, 'trivet', '') - '0/0'", &[]).await
}
