//! Gives the tables and views of a mirror the marks that they have on the primary.

use trivet_base::types::{CutSchema, Level, Result};
use trivet_client::MirroredSchema;

use super::schema::ClusterSchema;

/// Changes the marks that differ. The tables and views must have their wanted names.
pub async fn align(change: &MirroredSchema, ours: &ClusterSchema, cut: &CutSchema) -> Result<()> {
    // A new level changes the fingerprint of the schema, so the marks follow then.
    if ours.level < Level::TABLE_SETS {
        return Ok(());
    }

    let mut marks = Vec::new();
    for table in ours.all.iter().map(|it| &it.table) {
        let wanted = cut.sets.get(&table.name);
        if table.set.as_ref() != wanted {
            marks.push((table.name.clone(), wanted.cloned()));
        }
    }
    if marks.is_empty() { Ok(()) } else { change.copy_marks(marks).await }
}
