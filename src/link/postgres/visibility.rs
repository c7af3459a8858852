//! Remembers the transactions that a sweep must see.
//!
//! A commit reaches the log before other sessions see it, and a synchronous standby can prolong that without limit. So
//! the link compares the ids of decoded transactions with the server's snapshots. It lacks these ids after a start, after
//! DDL and after an overflow. It then waits for all transactions that hold write locks on the swept table, because a
//! transaction keeps its locks until it is visible.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use parking_lot::Mutex;
use serde::Deserialize;

use super::errors::Error;
use super::session::PostgresSession;
use crate::source::Point;

/// The most decoded transactions that the link remembers. Each snapshot removes the visible ones.
pub const PENDING_MAX: usize = 1 << 16;

/// The transactions that were running at one time.
#[derive(Deserialize)]
pub struct Snapshot {
    /// No transaction from this id on had ended.
    pub xmax: u64,
    /// The running transactions before `xmax`.
    pub running: Vec<u64>,
    /// The end of the log, if all of it was durable.
    pub durable_end: Option<u64>,
}

impl Snapshot {
    /// The log has only the lower 32 bits of an id, which wrap around.
    fn sees(&self, xid: u32) -> bool {
        xid.wrapping_sub(self.xmax as u32).cast_signed() < 0
            && self.running.iter().all(|running| *running as u32 != xid)
    }
}

/// The transactions that may still be invisible.
#[derive(Default)]
pub struct Visibility(Mutex<PendingCommits>);

#[derive(Default)]
struct PendingCommits {
    /// The position of each decoded commit, and the id of its transaction.
    pending: Vec<(u64, u32)>,
    /// The transactions that have held a write lock, each with the index of the linked table.
    writers: BTreeSet<(u32, usize)>,
    /// Whether `pending` lacks transactions.
    has_overflowed: bool,
}

impl Visibility {
    /// Notes a transaction that has changed a linked table.
    pub fn decoded(&self, commit: u64, xid: u32) {
        let mut state = self.0.lock();
        if state.pending.len() >= PENDING_MAX {
            state.has_overflowed = true;
        } else if state.pending.last() != Some(&(commit, xid)) {
            state.pending.push((commit, xid));
        }
    }

    /// Whether a transaction was not noted since the last call.
    pub fn take_overflow(&self) -> bool {
        std::mem::take(&mut self.0.lock().has_overflowed)
    }

    /// Notes the transactions that are writing to these tables or partitions. Each id has the index of its linked table.
    pub async fn add_writers(&self, session: &mut PostgresSession, tables: &HashMap<u32, usize>) -> Result<(), Error> {
        let sql = "WITH locks AS MATERIALIZED (SELECT * FROM pg_locks WHERE granted)
            SELECT to_json(ARRAY(
                SELECT json_build_array(own.transactionid::text::int8, held.relation::int8)
                FROM locks own JOIN locks held USING (virtualtransaction)
                WHERE own.locktype = 'transactionid' AND own.mode = 'ExclusiveLock'
                    AND held.mode IN ('RowExclusiveLock', 'AccessExclusiveLock')
                    AND held.database = (SELECT oid FROM pg_database WHERE datname = current_database())
                    AND held.relation IN (SELECT json_array_elements_text($1)::oid)))";
        let oids = serde_json::json!(Vec::from_iter(tables.keys())).to_string();
        let locks: Vec<(u32, u32)> = session.query(sql, &[&oids]).await?;
        self.0.lock().writers.extend(locks.into_iter().filter_map(|(xid, oid)| Some((xid, *tables.get(&oid)?))));
        Ok(())
    }

    /// Takes a snapshot, and forgets the transactions that it sees.
    pub async fn refresh(&self, session: &mut PostgresSession) -> Result<Snapshot, Error> {
        let sql = "SELECT json_build_object(
                'xmax', pg_snapshot_xmax(s)::text::numeric, 'running', ARRAY(SELECT pg_snapshot_xip(s)::text::numeric),
                'durable_end', CASE WHEN inserted <= pg_current_wal_flush_lsn() THEN inserted - '0/0' END)
            FROM pg_current_snapshot() s, pg_current_wal_insert_lsn() inserted";
        session.query(sql, &[]).await.inspect(|snapshot| self.observe(snapshot))
    }

    /// Forgets the transactions that a snapshot sees.
    pub fn observe(&self, snapshot: &Snapshot) {
        let mut state = self.0.lock();
        state.pending.retain(|(_, xid)| !snapshot.sees(*xid));
        state.writers.retain(|(xid, _)| !snapshot.sees(*xid));
    }

    /// Whether all noted transactions that can have rows of these tables before a point are visible.
    pub fn is_visible(&self, tables: &Range<usize>, applied: Point) -> bool {
        let state = self.0.lock();
        let has_writer = state.writers.iter().any(|(_, table)| tables.contains(table));
        !has_writer && state.pending.iter().all(|(commit, _)| Point(*commit, 0) >= applied)
    }
}
