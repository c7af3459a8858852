//! Renames any number of tables or views, although one change of the catalog has a limited size.

use trivet_base::types::Result;
use trivet_client::MirroredSchema;
use trivet_wire::admin::Renaming;

/// Maximum number of tables that get their new names together. As many others may have to give up these names.
const BATCH_MAX: usize = 50;

/// Applies renamings, among which names may be swapped.
pub async fn rename(change: &MirroredSchema, mut rest: Vec<Renaming>) -> Result<()> {
    while !rest.is_empty() {
        change.rename_tables(take_batch(&mut rest)).await?;
    }
    Ok(())
}

/// Takes the next renamings. A later table that has one of their new names gets a temporary name with them.
fn take_batch(rest: &mut Vec<Renaming>) -> Vec<Renaming> {
    let mut batch: Vec<Renaming> = rest.drain(..rest.len().min(BATCH_MAX)).collect();
    for later in rest {
        if batch.iter().any(|renaming| renaming.new_name == later.name) {
            let new_name = format!("mirror.renaming-{}", later.id.0);
            let name = std::mem::replace(&mut later.name, new_name.clone());
            batch.push(Renaming { name, id: later.id, new_name, restart_history: false, set: None });
        }
    }
    batch
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trivet_base::types::TableId;

    use super::*;

    #[test]
    fn many_tables_rotate_their_names_in_small_batches_without_a_conflict() {
        for shift in [1, 50, 150, 299] {
            let renaming = |id: u32| {
                let name = id.to_string();
                let new_name = ((id + shift) % 300).to_string();
                Renaming { name, id: TableId(id), new_name, restart_history: false, set: None }
            };
            let mut rest: Vec<_> = (0..300).map(renaming).collect();
            let mut names: BTreeMap<_, _> = rest.iter().map(|it| (it.name.clone(), it.id)).collect();
            let wanted: BTreeMap<_, _> = rest.iter().map(|it| (it.new_name.clone(), it.id)).collect();
            while !rest.is_empty() {
                let batch = take_batch(&mut rest);
                assert!(batch.len() <= 2 * BATCH_MAX);
                assert!(batch.iter().all(|it| names.remove(&it.name) == Some(it.id)));
                assert!(batch.into_iter().all(|it| names.insert(it.new_name, it.id).is_none()));
            }
            assert_eq!(names, wanted);
        }
    }
}
