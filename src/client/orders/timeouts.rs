//! Runs, holds and releases the timeouts of checkouts.

use std::time::Duration;

use trivet_base::types::{Reason, Result};
use trivet_wire::orders::Expired;
use trivet_wire::proto::orders::v1;

use super::{OrderRequest, Orders};

/// Longest wait of one request for a timeout.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// The timeout of a request that goes through all timeouts. It is the longest that a node grants.
const SWEEP_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of such requests in one call. Each continues the work of the one before.
const SWEEPS_MAX: usize = 30;

impl Orders {
    /// Handles some of the checkouts whose time to pay has ended, and returns their order ids. Waits up to `wait`, but at
    /// most 20 seconds, for the first. The nodes do this by themselves: see [`Orders::expire_on_nodes`].
    ///
    /// After a restore, a promotion or a recovery, the earlier checkouts wait for `trivet order expire --release`.
    pub async fn expire(&self, wait: Duration) -> Result<Vec<(String, Expired)>> {
        let wait = wait.min(WAIT_MAX);
        let request = v1::ExpireOrdersRequest { wait_ms: wait.as_millis() as u64 };
        let response = self.within(wait + self.client.deadline()).call(request, None).await?;
        Ok(response.orders.into_iter().map(Into::into).collect())
    }

    /// Stops the nodes from running the timeouts of checkouts, or lets them do it again. They follow within a few seconds.
    ///
    /// Errors: `PRECONDITION_FAILED` if timeouts have long been overdue meanwhile.
    pub async fn expire_on_nodes(&self, on: bool) -> Result<()> {
        self.call(v1::ExpireOnNodesRequest { on: Some(on) }, None).await.map(drop)
    }

    /// Whether the nodes run the timeouts of checkouts.
    pub async fn expires_on_nodes(&self) -> Result<bool> {
        Ok(self.call(v1::ExpireOnNodesRequest { on: None }, None).await?.on)
    }

    /// Holds all timeouts that have not run. A cluster without their queue has none.
    #[doc(hidden)]
    pub async fn hold_timeouts(&self) -> Result<()> {
        self.sweep(v1::HoldTimeoutsRequest { only_missing: false }).await.map(drop)
    }

    /// Adds a held timeout for each unpaid checkout that has none.
    #[doc(hidden)]
    pub async fn add_missing_timeouts(&self) -> Result<()> {
        self.sweep(v1::HoldTimeoutsRequest { only_missing: true }).await.map(drop)
    }

    /// The sorted ids of the unpaid orders whose timeouts are held or missing.
    #[doc(hidden)]
    pub async fn unpaid_while_held(&self) -> Result<Vec<String>> {
        let request = v1::ReleaseTimeoutsRequest { dry_run: true };
        Ok(self.within(SWEEP_TIMEOUT).call(request, None).await?.unpaid_order_ids)
    }

    /// Lets all held timeouts run, and returns their number.
    #[doc(hidden)]
    pub async fn release_timeouts(&self) -> Result<u64> {
        Ok(self.sweep(v1::ReleaseTimeoutsRequest { dry_run: false }).await?.released)
    }

    /// Repeats a request while its time does not suffice.
    async fn sweep<Q: OrderRequest>(&self, request: Q) -> Result<Q::Response> {
        let patient = self.within(SWEEP_TIMEOUT);
        for _ in 1..SWEEPS_MAX {
            match patient.call(request.clone(), None).await {
                Err(error) if error.reason == Reason::ResultUndetermined => {}
                ended => return ended,
            }
        }
        patient.call(request, None).await
    }
}
