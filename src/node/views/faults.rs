//! Deliberate faults of test builds (`runtime::planted`) that are too long to write where they occur.

use trivet_base::catalog::TableEntry;
use trivet_base::types::Result;
use trivet_projection::{Effect, Projector};
use trivet_shard::{ViewCommand, ViewUpdate};

use super::shards::ViewShards;

/// Drops the effects on the partition that a document has left, so that its old row wrongly remains there.
pub fn forget_former_partition(
    projector: &Projector,
    source: usize,
    key: &[u8],
    now: &[u8],
    effects: &mut Vec<Effect>,
) {
    let tag = projector.tag_of(source, key, now).ok().flatten();
    effects.retain(|effect| tag.as_ref().is_none_or(|tag| effect.tag == *tag));
}

/// Wrongly advances the watermark before the rows are written. Returns whether the view's shard accepted the command.
pub async fn advance_first(shards: &ViewShards, entry: &TableEntry, update: &mut ViewUpdate) -> Result<bool> {
    let moved = ViewCommand::Update(ViewUpdate { effects: Vec::new(), ..update.clone() });
    let accepted = shards.send(entry, &update.view.0, &moved).await?;
    update.from = update.to.clone();
    Ok(accepted)
}
