//! Records since when a name stands for its table.
//!
//! Clients name a moment by a table's name and a version. If `prices_new` is renamed to `prices`, a snapshot of the
//! former `prices` would show the rows of the new one, and a follower of changes would miss them. So the history of a
//! name begins again when the name passes to another table. A table that gets an unused name, or its own name back, keeps
//! its whole history.

use super::fences::{Fenced, delete_rows};
use super::{Draft, Write};
use crate::catalog::Directory;
use crate::catalog::rows::{NameHistoryRow, RowKey, decode_row};
use crate::types::{Action, Result, TableId, Timestamp};

/// Adds a row for each name that a fenced write frees or gives to a table.
pub(super) fn record_names(draft: &mut Draft<'_>, write: &Write, fenced: &Fenced) -> Result<()> {
    let directory = draft.directory;
    let restarts_history = |table: TableId| {
        let key = RowKey::History(table).encode();
        write.operations.iter().any(|operation| operation.key == key)
    };
    for operation in &write.operations {
        let Some(RowKey::TableName(name)) = RowKey::parse(&operation.key)? else { continue };
        let (table, is_new_holder) = match (&operation.action, directory.named(&name)) {
            (Action::Put { value, .. }, _) => {
                let table = decode_row(&RowKey::TableName(name.clone()), value)?;
                (table, restarts_history(table) || had_other_table(directory, &name, table))
            }
            (_, Some(former)) => (former, false),
            (_, None) => continue,
        };

        let since = if is_new_holder {
            fenced.passed.get(&table).copied()
        } else {
            directory.name_history(&name).filter(|row| row.table == table).map(|row| row.since)
        };
        draft.put(&RowKey::NameHistory(name), &NameHistoryRow { table, since: since.unwrap_or(Timestamp::ZERO) });
    }
    Ok(())
}

/// Whether a name has stood for another table since `table` was created.
fn had_other_table(directory: &Directory, name: &str, table: TableId) -> bool {
    if let Some(holder) = directory.named(name) {
        return holder != table;
    }

    let released = directory.version(&RowKey::NameHistory(name.to_owned())).unwrap_or_default();
    directory.name_history(name).is_some_and(|row| row.table != table) && released > directory.created(table)
}

/// Deletes the rows of the names that were given up before this time. `None` if there is none.
pub fn forget_names(directory: &Directory, time_ms: u64) -> Result<Option<Write>> {
    let names = directory.names_released_before(time_ms);
    delete_rows(directory, names.map(|name| RowKey::NameHistory(name.to_owned())))
}
