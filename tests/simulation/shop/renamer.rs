//! Empties, drops and renames the carts of the last known primary, without regard to the operator's commands.

use std::time::Duration;

use trivet_base::runtime::timeout;
use trivet_base::types::Reason;
use trivet_wire::admin::NewTable;

use super::stage::{Shop, now_ms};
use crate::entropy::Random;
use crate::names::{CARTS, set_aside};

/// Changes names until the shop closes.
pub async fn run(shop: Shop, mut random: Random) {
    while timeout(random.span(Duration::ZERO, shop.plan.rename_pause), shop.closed.cancelled()).await.is_none() {
        let (_, region) = shop.journal.lock().primary();
        let admin = shop.clients[region].admin();
        let at = shop.journal.lock().begin_name_change(region, None, now_ms());
        let (verb, result) = match random.below(4) {
            0 => ("drop", admin.drop_table(CARTS, false).await),
            1 => ("rename", set_aside(&admin).await),
            _ => ("truncate", admin.truncate_table(CARTS, false).await.map(drop)),
        };
        shop.report.event(format_args!("a change of a name ({verb}) in region {region} has ended: {result:?}"));

        match result.map_err(|error| error.reason) {
            Ok(()) => {
                shop.journal.lock().name_changes[at].ended_ms = Some(now_ms());
                shop.report.count("carts that lost their name");
            }
            Err(Reason::ReadOnlyTable | Reason::NotEnoughNodes) => {
                shop.journal.lock().name_changes[at].is_refused = true
            }
            Err(_) => {}
        }

        // This fails if the table exists. After another failure, the next round tries again.
        let _ = admin.create_table(NewTable::hash(CARTS, 1)).await;
    }
}
