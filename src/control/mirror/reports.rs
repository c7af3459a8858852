//! Combines the mirror row with the cut and the statuses that the runners have written.

use futures::future::BoxFuture;
use trivet_base::types::{Error, LINKS_TABLE, MirrorReport, MirrorSchema, MirrorStatus, Reason, Result, Versioned};
use trivet_node::Node;

use crate::catalog_writes::revisions::wait_for_newest;
use crate::handle::Control;
use crate::links::table;
use crate::printable::printable;

/// Maximum number of texts in a list of a status.
const TEXTS_MAX: usize = 1_024;

impl Control {
    /// The report on the mirror row in this node's catalog cache. `None` if the cluster is not part of a pair.
    pub fn mirror(&self) -> BoxFuture<'_, Result<Option<MirrorReport>>> {
        Box::pin(report(&self.node))
    }

    /// Like [`Control::mirror`], with every change of the row that was acknowledged before the call.
    pub fn newest_mirror(&self) -> BoxFuture<'_, Result<Option<MirrorReport>>> {
        Box::pin(async {
            wait_for_newest(&self.node).await?;
            self.mirror().await
        })
    }

    /// The newest mirror row, and the mirrored tables and views unless their fingerprint is `known`.
    pub fn mirror_schema(&self, known: Option<u64>) -> BoxFuture<'_, Result<MirrorSchema>> {
        Box::pin(async move {
            wait_for_newest(&self.node).await?;
            let mut schema = self.node.directory().mirror_schema(known, self.node.clock().wall_ms());

            // Shards can serve before the catalog has recorded their recovery.
            if let Some(recovery) = self.node.member().recovery() {
                schema.recovered_ms = schema.recovered_ms.max(recovery.made_ms);
            }
            Ok(schema)
        })
    }
}

/// The report on the mirror row in this node's catalog cache. Without a row, it reads nothing.
pub async fn report(node: &Node) -> Result<Option<MirrorReport>> {
    let directory = node.directory();
    let (Some(cluster), Some(row)) = (directory.cluster(), directory.mirror()) else { return Ok(None) };

    // A primary has no such table until a runner reports to it.
    let keys = directory.name_is_taken(LINKS_TABLE).then(|| vec![row.cut_key(), row.status_key(), row.standby_key()]);
    let mut stored = table::read(node, keys.unwrap_or_default()).await?.into_iter();
    let [cut, status, standby] = std::array::from_fn(|_| stored.next().flatten());

    let now_ms = node.clock().wall_ms();
    let age_ms = |stored: &Versioned| now_ms.saturating_sub(stored.timestamp.millis());
    let cut = match cut {
        _ if !row.role.reads_at_cut() => None,
        None => row.cut.clone(),
        Some(cut) => Some(serde_json::from_slice(&cut.value).map_err(|_| unreadable("cut"))?),
    };

    Ok(Some(MirrorReport {
        cluster,
        now_ms,
        row: row.clone(),
        cut,
        status_age_ms: status.as_ref().map_or(now_ms.saturating_sub(row.since_ms), age_ms),
        status: status.as_ref().map(read_status).unwrap_or_default(),
        standby: standby.as_ref().filter(|stored| MirrorReport::is_recent(age_ms(stored))).map(read_status),
    }))
}

/// Runners are ordinary clients, so a status may contain anything.
fn read_status(stored: &Versioned) -> MirrorStatus {
    let mut status = serde_json::from_slice::<MirrorStatus>(&stored.value)
        .unwrap_or_else(|_| MirrorStatus { error: Some(unreadable("status").message), ..MirrorStatus::default() });

    let escape = |text: &mut String| *text = printable(text);
    let escape_list = |list: &mut Vec<String>| {
        list.truncate(TEXTS_MAX);
        list.iter_mut().for_each(escape);
    };

    escape(&mut status.runner);
    status.error.iter_mut().for_each(escape);
    escape_list(&mut status.copying);
    escape_list(&mut status.dropped);
    escape_list(&mut status.dropped_empty);
    if let Some(verification) = &mut status.verification {
        escape_list(&mut verification.examples);
        verification.error.iter_mut().for_each(escape);
    }
    if let Some(review) = &mut status.review {
        escape_list(&mut review.differences);
        review.obstacle.iter_mut().for_each(escape);
    }
    status
}

fn unreadable(row: &str) -> Error {
    let text = format!("the mirror's {row} in {LINKS_TABLE} cannot be read: run the same release on runners and nodes");
    Error::new(Reason::PreconditionFailed, text)
}
