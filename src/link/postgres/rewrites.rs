//! Recognizes a rewrite that has kept all values, although the catalog shows a change of a column.
//!
//! `VACUUM FULL` and `CLUSTER` store the default of an added column in each row, and note that in the catalog. That looks
//! like `ALTER COLUMN … USING`. But `ALTER TABLE` writes all rows anew, while these two keep the transaction of each row.
//! So one row from before the last description proves that no statement has converted the values since.

use super::description::Description;
use super::errors::{DENIED, Error, LOCKED, REMOVED};
use super::session::PostgresSession;

/// How many rows are examined. After a rewrite, the first rows of a table are usually its oldest.
const ROWS_MAX: usize = 100;
/// How long the query waits for a lock, in milliseconds. All marks of the link wait meanwhile.
const LOCK_TIMEOUT_MS: u32 = 200;

/// Gives a table its former storage, unless a rewrite may have changed its values.
pub async fn keep_storage(
    control: &mut PostgresSession,
    former: &Description,
    present: &mut Description,
) -> Result<(), Error> {
    if former.parts != present.parts || present.parts.len() != 1 {
        return Ok(());
    }

    let has_same_columns = former.schema.layout.fields == present.schema.layout.fields;
    if former.files == present.files || (!has_same_columns && has_older_row(control, former, &present.name).await?) {
        present.schema.layout.storage.clone_from(&former.schema.layout.storage);
    }
    Ok(())
}

/// Whether a table has a row that was written before a description. False if the table cannot be read now.
async fn has_older_row(control: &mut PostgresSession, description: &Description, table: &str) -> Result<bool, Error> {
    // The rows have only the lower half of a transaction's id.
    let transaction = description.oldest_running as u32;
    let sql = format!(
        "SET LOCAL lock_timeout = {LOCK_TIMEOUT_MS};
         SELECT EXISTS(SELECT FROM (SELECT xmin AS writer FROM ONLY {table} LIMIT {ROWS_MAX}) first_rows
                       WHERE age(writer) > age('{transaction}'::xid))"
    );

    match control.command(&sql).await {
        Ok([answer]) => Ok(answer == "t"),
        Err(error) if [LOCKED, DENIED].iter().chain(&REMOVED).any(|code| error.is(code)) => Ok(false),
        Err(error) => Err(error),
    }
}
