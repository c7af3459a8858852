//! Workloads of transactions over shards and tables: a [`bank`], lists to [`append`] to, [`orders`] with their
//! lines, and changing [`names`].
//!
//! A transaction commits in one log entry if its shards are guests of one carrier, and otherwise in two phases. In a
//! calm cluster of three nodes, all shards would be guests. So the first three each make one of their shards leave its carrier
//! every few seconds ([`unsettle`]). The shard joins again by itself.

pub(super) mod append;
mod backups;
pub(super) mod bank;
pub(super) mod names;
pub(super) mod orders;

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::Value;
use trivet_base::types::{Error, ReadLevel, Reason, Timestamp, Token};
use trivet_client::{Admin, Client};

use super::Context;
use super::access::{Access, TIMEOUT};
use super::worker::{Worker, pace, random};

/// Mean time between two departures from a carrier, for each workload.
const LEAVE_EVERY: Duration = Duration::from_secs(4);
/// The numbers that select the random numbers of [`unsettle`]. They differ from those of all clients.
const LEAVE_PARTS: (u64, u64) = (1_000, 1_001);

/// Makes guests of these tables leave their carriers, until the stop signal.
async fn unsettle(context: &Context, client: &Client, tables: &[&str]) {
    let admin = client.admin().within(TIMEOUT);
    let (mut pace, mut random) = (pace(context, LEAVE_PARTS.0, LEAVE_EVERY), random(context, LEAVE_PARTS.1));
    while pace.turn().await {
        let table = *tables.choose(&mut random).expect("a workload has tables");
        // Faults prevent some departures. The run fails if too few transactions have run in two phases.
        let _ = unless_stopped(context, leave(&admin, table, &mut random)).await;
    }
}

/// Transfers the leadership of a random guest of a table, which therefore leaves its carrier.
async fn leave(admin: &Admin, table: &str, random: &mut StdRng) -> Result<(), Error> {
    let mut moves = Vec::new();
    for shard in admin.table(table).await?.shards.iter().filter(|shard| shard.carrier.is_some()) {
        let followers = shard.replicas.iter().filter(|replica| replica.voter && shard.leader != Some(replica.node));
        moves.extend(followers.map(|replica| (shard.id, replica.node)));
    }
    let Some(&(shard, to)) = moves.choose(random) else { return Ok(()) };
    admin.transfer_leader(shard, to).await
}

/// Chooses the replicas and the level for a read of a view. `written` is the version of a recent transaction.
fn draw_view_read(worker: &mut Worker, view: &str, written: Option<Timestamp>) -> (Access, ReadLevel) {
    let level = match (worker.random.random_range(0..6), written) {
        (0, _) => ReadLevel::Linearizable,
        (1, Some(timestamp)) => ReadLevel::AtLeast(Token { timestamp }),
        (2, Some(timestamp)) => ReadLevel::AsOf(timestamp),
        (3, _) => ReadLevel::MaxAge(Duration::from_secs(1)),
        _ => ReadLevel::Any,
    };
    let access = worker.access.of_table(view);
    (if worker.random.random_bool(0.5) { access.of_any_replica() } else { access }, level)
}

/// A row of a view as a history shows it. Anything but JSON becomes a text, which no checker accepts.
fn document(value: &[u8]) -> Value {
    serde_json::from_slice(value).unwrap_or_else(|_| String::from_utf8_lossy(value).into())
}

/// Runs `work` to its end. Returns `None` if the stop signal comes first.
pub(super) async fn unless_stopped<T>(context: &Context, work: impl Future<Output = T>) -> Option<T> {
    let mut stop = context.stop.clone();
    let stopped = async move { drop(stop.wait_for(|stop| *stop).await) };
    tokio::select! {
        biased;
        () = stopped => None,
        done = work => Some(done),
    }
}

/// Takes a snapshot of these tables, within the deadline of other calls.
pub(super) async fn snapshot(client: &Client, tables: &[&str]) -> Result<Timestamp, Error> {
    let taken = tokio::time::timeout(TIMEOUT, client.snapshot(tables)).await;
    taken.unwrap_or_else(|_| Err(Error::new(Reason::DeadlineExceeded, "no snapshot was taken in time")))
}
