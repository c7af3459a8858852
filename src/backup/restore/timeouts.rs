//! Keeps the timeouts of checkouts from cancelling restored orders, whose payments may be newer than the backup.

use bytes::Bytes;
use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Reason, Row};
use trivet_client::orders::Orders;
use trivet_client::orders::schema::{ORDERS, TIMEOUTS_TABLE};
use trivet_client::queue;

use super::Restore;
use super::plan::{PlannedTable, RestorePlan};
use super::state::StateAtMoment;
use crate::error::Result;

const HELD: &str = "the timeouts of the present and the restored checkouts will wait: enter the payments that the backup \
                    lacks, then run `trivet order expire --release`";

/// Whether a table is the queue of the timeouts. Under another name, it may get its own one later.
pub fn has_timeouts(table: &PlannedTable<'_>) -> bool {
    table.names.name == TIMEOUTS_TABLE || table.names.original == TIMEOUTS_TABLE
}

/// Replaces a row that schedules a timeout by the row that holds it.
pub fn hold(row: &mut Row) {
    if let Some(key) = queue::held_key(&row.key) {
        row.key = key;
        row.value = Some(Bytes::new());
    }
}

fn restores(plan: &RestorePlan<'_>, name: &str) -> bool {
    plan.tables.iter().any(|table| table.names.name == name)
}

/// Whether the restored orders will meet the timeouts that the cluster has now.
fn keeps_timeouts(plan: &RestorePlan<'_>) -> bool {
    restores(plan, ORDERS) && !restores(plan, TIMEOUTS_TABLE)
}

impl Restore<'_> {
    /// Notes which timeouts will wait. If the caller may not hold them, the restore needs a confirmation.
    pub(super) async fn plan_timeouts(&self, plan: &mut RestorePlan<'_>, state: &StateAtMoment<'_>) -> Result<()> {
        if !keeps_timeouts(plan) {
            let restores_some = plan.tables.iter().any(|table| table.names.name == TIMEOUTS_TABLE && table.rows > 0);
            plan.notes.extend(restores_some.then(|| HELD.to_owned()));
            return Ok(());
        }

        let admin = self.client.admin();
        let exists = match admin.table(TIMEOUTS_TABLE).await {
            Ok(_) => true,
            Err(error) if error.reason == Reason::UnknownTable => false,
            Err(error) if error.reason == Reason::PermissionDenied => state.table(TIMEOUTS_TABLE).is_some(),
            Err(error) => return Err(error.into()),
        };
        if !exists {
            return Ok(());
        }

        let rights = admin.rights().await?;
        let has = |right| rights.require(Need::Table(right, TIMEOUTS_TABLE, Keys::ALL)).is_ok();
        if has(Right::Read) && has(Right::Write) {
            plan.notes.push(HELD.to_owned());
            return Ok(());
        }
        plan.gaps.push(format!(
            "timeouts can cancel restored orders that were paid since the backup: to hold them, the restore needs the \
             rights read and write on {TIMEOUTS_TABLE}"
        ));
        Ok(())
    }

    /// Holds the timeouts of the cluster's own queue, if the restore brings older orders and leaves that queue.
    pub(super) async fn hold_present_timeouts(&self, plan: &RestorePlan<'_>) -> Result<()> {
        if !keeps_timeouts(plan) {
            return Ok(());
        }

        self.meter.set("holding the timeouts of checkouts".to_owned());
        let orders = Orders::new(self.client.clone());
        match Box::pin(orders.hold_timeouts()).await {
            // The user has accepted this gap of the plan.
            Err(error) if error.reason == Reason::PermissionDenied => Ok(()),
            held => Ok(held?),
        }
    }

    /// Gives the unpaid checkouts held timeouts, if the restore has replaced only the orders or only the queue.
    pub(super) async fn add_missing_timeouts(&self, plan: &RestorePlan<'_>) {
        if restores(plan, ORDERS) == restores(plan, TIMEOUTS_TABLE) {
            return;
        }

        self.meter.set("looking for checkouts without a timeout".to_owned());
        let orders = Orders::new(self.client.clone());
        if let Err(error) = Box::pin(orders.add_missing_timeouts()).await {
            self.meter.note(&format!(
                "unpaid checkouts may lack their timeouts until you run `trivet order expire --release` ({error})"
            ));
        }
    }
}
