//! Keeps a late or repeated request from taking a name away from a table that its sender never meant.
//!
//! A request is *issued at* a revision of the catalog: the one that its caller states, or else the one that the leader of
//! shard 0 had just before the first attempt. Like `conditions`, the revision belongs to the task that serves the request.
//! `writer` refuses to take a name from a table that has got it later. So a repeated truncation spares the table that
//! its first attempt has created, and a delayed drop spares the next table of that name.

use trivet_base::catalog::{Directory, RowKey};
use trivet_base::types::{Error, Reason, Result, Timestamp, Write};

tokio::task_local! {
    static ISSUED_AT: Option<Timestamp>;
}

/// Runs `work`. With a revision, its changes fail with `CONFLICT` if they concern a name that has changed hands since.
pub fn issued_at<F: Future>(revision: Option<Timestamp>, work: F) -> impl Future<Output = F::Output> {
    ISSUED_AT.scope(revision, work)
}

/// The revision at which the request of this task was issued, if that is known.
pub fn revision() -> Option<Timestamp> {
    ISSUED_AT.try_with(|revision| *revision).ok().flatten()
}

/// Checks a write of this task.
///
/// Errors: `CONFLICT`.
pub fn check(directory: &Directory, write: &Write) -> Result<()> {
    let Some(issued) = revision() else { return Ok(()) };
    for operation in &write.operations {
        if let Some(row) = RowKey::parse(&operation.key)?
            && let RowKey::TableName(name) = &row
            && directory.version(&row).is_some_and(|named| named > issued)
        {
            let text = format!("another table has got the name {name} since this request was issued");
            return Err(Error::new(Reason::Conflict, format!("{text}: send a new request if you mean that table")));
        }
    }
    Ok(())
}
