//! Keeps a restore from bringing back the customers that the cluster has erased since the backup.

use trivet_base::text;
use trivet_client::orders::Orders;
use trivet_client::orders::schema::ORDERS;

use super::Restore;
use super::plan::RestorePlan;
use crate::error::{BackupError, Result};

impl Restore<'_> {
    /// Repeats the cluster's erasures, if the plan has brought back the orders. Returns a note if that has changed some.
    pub(super) async fn erase_again(&self, plan: &RestorePlan<'_>) -> Result<Option<String>> {
        if !plan.tables.iter().any(|table| table.names.name == ORDERS) {
            return Ok(None);
        }

        // Also without erasures, the call ends the syncs that have followed the former orders, here or in another cluster.
        self.meter.set("repeating the erasures of customers".to_owned());
        let orders = Box::pin(Orders::new(self.client.clone()).erase_again()).await.map_err(|error| {
            let advice = "\nthe tables are restored, but may have erased customers: run `trivet order erase --again`";
            BackupError::from(error).advise(advice.to_owned())
        })?;
        Ok((orders > 0).then(|| format!("earlier erasures were repeated in {}", text::count(orders as u64, "order"))))
    }
}
