//! Remembers the clients whose clocks are ahead, for the cluster that takes over from this one.
//!
//! That cluster refuses the request ids that this one may have applied. If it knew only the newest date, one wrong clock
//! would make it refuse the new requests of all clients. So the dates of punctual requests count as a whole, and the later
//! ones count only for their client.

use trivet_base::catalog::SeenRequests;
use trivet_base::runtime::{Instant, spawn_blocking};
use trivet_base::types::{RequestId, Result, Timestamp};

use crate::applying::outcomes::{self, CARRIED_EARLY_MS};
use crate::applying::redating;
use crate::handle::Shard;

/// Whether a request is dated ahead of this time of the shard. Such a request always has an outcome record.
pub fn is_ahead(request: &RequestId, time: Timestamp) -> bool {
    request.issued_ms > punctual_until_ms(time)
}

fn punctual_until_ms(time: Timestamp) -> u64 {
    time.millis().saturating_add(CARRIED_EARLY_MS)
}

impl Shard {
    /// A summary of all requests that the shard has applied. It holds as long as the shard keeps its epoch.
    ///
    /// Errors: as for [`Shard::confirm`].
    pub async fn seen_requests(&self, deadline: Instant) -> Result<SeenRequests> {
        let term = self.line.status.borrow().term;
        self.confirm(deadline).await?;
        let state = self.state();

        // The shard's own time is wrong, so no client has given the dates that it has stored.
        let now_ms = self.clock.wall_ms();
        if state.last_timestamp.millis() > now_ms.saturating_add(redating::AHEAD_MS) {
            return Ok(SeenRequests::all_before(now_ms + 1));
        }

        let all_dates = SeenRequests::all_before(state.issued_max_ms.saturating_add(1));
        let punctual_until_ms = punctual_until_ms(state.last_timestamp);
        if state.issued_max_ms <= punctual_until_ms {
            return Ok(all_dates);
        }

        let mut seen = SeenRequests::all_before(punctual_until_ms + 1);

        // The replica notes the clients of the entries that it applies. A start, a snapshot or a merge can add others,
        // so the leader reads the stored records once in each term and epoch.
        let leadership = Some((term, state.epoch));
        if self.shared.clients_ahead.lock().complete_for != leadership {
            let engine = self.engine.clone();
            let mut stored = seen.clone();
            let read = spawn_blocking(move || {
                let is_complete = outcomes::visit_stored(&*engine, &state, |request| stored.insert_client(request));
                matches!(is_complete, Ok(true)).then_some(stored)
            });
            let stored = read.await.ok().flatten().unwrap_or(all_dates);

            let mut clients = self.shared.clients_ahead.lock();
            clients.seen.merge(&stored);
            clients.complete_for = leadership;
        }
        seen.merge(&self.shared.clients_ahead.lock().seen);

        // As a follower, the replica may have installed a snapshot meanwhile.
        if self.line.status.borrow().term != term {
            return Err(self.not_leader());
        }
        Ok(seen)
    }
}
