//! Serves the guests of the carriers on this node, and completes their departures.
//!
//! The log of a carrier changes only what is stored. [`settle`] then makes the running node agree with it: it registers
//! new guests in place of their former replicas, and creates the replicas of guests that have left. It works from the
//! stored state alone, so it continues after a crash at any point.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::future::try_join_all;
use trivet_base::runtime::spawn_blocking;
use trivet_base::types::{Error, Result};
use trivet_shard::{Departure, Shard};

use super::hosting::Host;
use super::removal;

/// Makes the registered guests and replicas agree with the carriers. After a failure, the reconciler calls it again.
pub async fn settle(host: &Arc<Host>) {
    let _one_at_a_time = host.succession.lock().await;
    host.guests_changed.store(false, Ordering::Relaxed);
    if let Err(error) = try_settle(host).await {
        host.guests_changed.store(true, Ordering::Relaxed);
        tracing::warn!(%error, "cannot complete a change of guests on this node; trying again");
    }
}

async fn try_settle(host: &Arc<Host>) -> Result<()> {
    if host.member.life().is_stopped() {
        return Ok(());
    }

    let replicas = host.replicas();
    // Read the departures first. Their guests have ended by then, so the next step removes them from the registry.
    let departures = Departure::load_all(&**host.member.engine())?;

    let carriers = replicas.groups();
    let guests: Vec<Arc<Shard>> =
        carriers.iter().flat_map(|carrier| carrier.new_guests(|id| replicas.get(id))).collect();
    guests.iter().for_each(|guest| host.follow_table(guest));
    guests.iter().for_each(|guest| host.member.damage().flag(guest));

    let former = guests.iter().filter_map(|guest| replicas.get(guest.id())).filter(|old| old.carrier().is_none());
    let former: Vec<Arc<Shard>> = former.collect();
    replicas.update_guests(&guests);

    // The former replicas stop together, so that they share one sync.
    try_join_all(former.iter().map(|old| async {
        old.stop().await;
        removal::remove_ended(host, old.id()).await
    }))
    .await?;

    try_join_all(departures.iter().map(|departure| removal::remove_ended(host, departure.shard))).await?;
    for departure in departures {
        complete(host, departure).await?;
    }
    Ok(())
}

/// Creates and starts the replica of a former guest, or removes its data. Its former replica must have stopped.
async fn complete(host: &Arc<Host>, departure: Departure) -> Result<()> {
    let engine = host.member.engine().clone();
    if let Some(record) = departure.create_replica(&*engine, &host.home())? {
        tracing::info!(shard = %record.shard, carrier = %departure.carrier, "a guest has left its carrier");
        let own = host.start(&record).await?;
        // The replica beside the carrier's leader campaigns at once. If that fails, the election timeout applies.
        if host.replicas().get(departure.carrier).is_some_and(|carrier| carrier.is_leader()) {
            let _ = own.group().campaign().await;
        }
        return Ok(());
    }

    // No replica may be created in the range, and no snapshot installed, until the files are removed.
    let Ok(_alone) = host.ranges.try_write() else {
        host.guests_changed.store(true, Ordering::Relaxed);
        return Ok(());
    };

    tracing::info!(shard = %departure.shard, carrier = %departure.carrier, "removing a former guest and its data");
    spawn_blocking(move || departure.erase(&*engine))
        .await
        .map_err(|_| Error::internal("removing the data of a guest was cancelled"))??;
    host.garbage.notify_one();
    Ok(())
}
