//! Reads this node's whole store, one piece at a time, so that the storage engine verifies the checksums of its blocks.
//!
//! This needs no other node. So it also covers logs, shards with one replica, and replicas that have stopped at a
//! damaged block.

use trivet_base::runtime::spawn_blocking;
use trivet_shard::PieceBounds;
use trivet_storage::{self as storage, Engine, Family};

use super::pace::PIECE_WEIGHT_MAX;
use super::{CheckOptions, Checks, IDLE_WAIT, metrics};

/// A key after all keys of every family.
const END: [u8; 32] = [0xFF; 32];

/// Reads the store again and again.
pub(super) async fn run(checks: &Checks) {
    let clock = checks.member.clock();
    let damage = checks.member.damage();
    let mut waits_since = clock.now();
    loop {
        checks.pause(IDLE_WAIT).await;
        let CheckOptions { percent, every } = checks.options();
        if percent == 0 || clock.now() < waits_since + every || damage.of_store().is_some() {
            continue;
        }

        match pass(checks).await {
            Ok(()) => ::metrics::counter!(metrics::STORE_PASSES).increment(1),
            Err(storage::Error::Corruption(error)) => {
                tracing::error!(error, "a file of the store is damaged; check the disk of this machine");
                damage.note_store("a file does not match its checksum".to_owned());
                ::metrics::counter!(metrics::DAMAGE_FOUND).increment(1);
            }
            Err(storage::Error::Stopped) => {}
            Err(error) => tracing::warn!(%error, "cannot check the files of the store"),
        }
        waits_since = clock.now();
    }
}

/// Reads all families. Fails with `Stopped` if the checks are turned off meanwhile.
async fn pass(checks: &Checks) -> storage::Result<()> {
    for family in [Family::Data, Family::Raft, Family::Log] {
        let mut next = Some(Vec::new());
        while let Some(from) = next {
            if checks.options().percent == 0 {
                return Err(storage::Error::Stopped);
            }

            let engine = checks.member.engine().clone();
            let clock = checks.member.clock().clone();
            let reading = spawn_blocking(move || {
                let began = clock.now();
                // An error that does not repeat is no damage in a file.
                let read = read(&*engine, family, &from).or_else(|_| read(&*engine, family, &from));
                (read, clock.now() - began)
            });

            let (read, took) = reading.await.map_err(|_| storage::Error::Stopped)?;
            next = read?;
            checks.pause(checks.charge(took)).await;
        }
    }
    Ok(())
}

/// Reads one piece. Returns the first key of the next one.
fn read(engine: &dyn Engine, family: Family, from: &[u8]) -> storage::Result<Option<Vec<u8>>> {
    let mut cursor = engine.bulk_cursor(family, from, &END);
    let mut weight = 0;
    cursor.seek_first();

    while let Some((key, value)) = cursor.entry() {
        if weight >= PIECE_WEIGHT_MAX {
            return Ok(Some(key.to_vec()));
        }
        weight += PieceBounds::weight_of(key, value);
        cursor.next();
    }
    cursor.status().map(|()| None)
}
