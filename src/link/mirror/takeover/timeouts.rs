//! Holds the timeouts of checkouts during a promotion, because the cut may lack the payments of their orders.
//!
//! Several processes can work on one promotion, and one may still roll back while another one finishes. So the rollback
//! of a promotion neither schedules a timeout nor ends a hold, and no write can undo the hold.

use bytes::Bytes;
use trivet_base::types::{MirrorCut, Result, Row, TableDescriptor, Timestamp};
use trivet_client::orders::schema::TIMEOUTS_TABLE;
use trivet_client::{Client, queue};

use crate::mirror::writer::MirrorWriter;

/// Whether this table is the queue of the timeouts at the cut.
pub fn has_timeouts(cut: &MirrorCut, table: &TableDescriptor) -> bool {
    cut.schema.names.get(&table.id).is_some_and(|name| name == TIMEOUTS_TABLE)
}

/// The write that a promotion makes in place of this write of a rollback.
pub fn keeping_held(row: Row) -> Option<Row> {
    match &row.value {
        Some(_) => Some(queue::held_key(&row.key).map_or(row, holding)),
        None => (!queue::is_held_key(&row.key)).then_some(row),
    }
}

/// Holds all timeouts that the schedules of a claimed queue have.
pub async fn hold_all(client: &Client, table: &TableDescriptor, writer: &mut MirrorWriter) -> Result<()> {
    let rows = client.beyond_cut().table_with_id(&table.name, table.id).await?;
    let mut scheduled: Vec<Row> = Vec::new();
    for bounds in queue::schedule_bounds() {
        scheduled.extend(Box::pin(rows.scan(bounds).collect()).await?);
    }

    // The holds come first, so that an interruption loses no timeout.
    writer.write(scheduled.iter().filter_map(|row| queue::held_key(&row.key)).map(holding).collect()).await?;
    writer.write(scheduled.into_iter().map(|row| Row { value: None, ..row }).collect()).await
}

fn holding(key: Bytes) -> Row {
    Row { key, timestamp: Timestamp::ZERO, value: Some(Bytes::new()), expires_ms: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rollback_of_a_promotion_schedules_no_timeout_and_ends_no_hold() {
        let row = |key: &'static str, is_put: bool| Row { value: is_put.then(Bytes::new), ..holding(key.into()) };
        let due = "due/{6}001700000000000/123456789";
        let held = "held/{6}123456789";

        assert_eq!(keeping_held(row(due, true)), Some(row(held, true)));
        assert_eq!(keeping_held(row(held, false)), None);
        for kept in [row(due, false), row(held, true), row("job/{6}123456789", true), row("job/{6}123456789", false)] {
            assert_eq!(keeping_held(kept.clone()), Some(kept));
        }
    }
}
