//! Keeps a restore from bringing back the customers that the cluster has erased since the backup.

use trivet_base::text;
use trivet_base::types::{ERASURES_TABLE, Reason};
use trivet_client::orders::Orders;
use trivet_client::orders::schema::ORDERS;

use super::Restore;
use super::plan::RestorePlan;
use crate::error::{BackupError, Result};

impl Restore<'_> {
    /// Repeats the cluster's erasures, if the plan has brought back the orders. Returns a note if that has changed some.
    pub(super) async fn erase_again(&self, plan: &RestorePlan<'_>) -> Result<Option<String>> {
        let Some(orders) = plan.tables.iter().find(|table| table.names.name == ORDERS) else { return Ok(None) };

        // The call also ends the syncs that have followed the replaced orders. A new shop has neither syncs nor erasures.
        let record = self.client.admin().table(ERASURES_TABLE).await;
        if orders.names.former.is_none() && record.is_err_and(|error| error.reason == Reason::UnknownTable) {
            return Ok(None);
        }

        self.meter.set("repeating the erasures of customers".to_owned());
        let orders = Box::pin(Orders::new(self.client.clone()).erase_again()).await.map_err(|error| {
            let advice = "\nthe tables are restored, but may have erased customers: run `trivet order erase --again`";
            BackupError::from(error).advise(advice.to_owned())
        })?;
        Ok((orders > 0).then(|| format!("earlier erasures were repeated in {}", text::count(orders as u64, "order"))))
    }
}
