//! The one check of losses: a command that loses something names the loss, and runs only with `--yes`.

use std::fmt::Display;

use trivet_base::types::{Reason, ScanBounds};
use trivet_client::Table;

use super::exit::{Ended, Stop};

/// A command may delete or replace this many rows of a tag or a prefix without a confirmation.
const UNCONFIRMED_ROWS_MAX: u64 = 100;

/// Refuses a command that has any loss, unless the user has confirmed it.
pub fn confirm(losses: impl IntoIterator<Item = impl Display>, is_confirmed: bool) -> Ended<()> {
    let losses: Vec<String> = losses.into_iter().map(|loss| loss.to_string()).collect();
    if is_confirmed || losses.is_empty() {
        return Ok(());
    }
    Err(Stop::usage(format!("{}; add --yes to confirm", losses.join("; "))))
}

/// Whether it is a loss to delete or replace this many rows within the bounds. It is if they are many, or if the bounds
/// spare no row: an empty variable in a script gives such a prefix.
pub async fn is_wide(table: &Table, bounds: &ScanBounds, rows: u64) -> Ended<bool> {
    Ok(match bounds {
        _ if rows > UNCONFIRMED_ROWS_MAX => true,
        ScanBounds::Tag(_) => false,
        ScanBounds::Prefix(prefix) if !prefix.is_empty() => rows > 1 && !has_more_rows(table, rows).await?,
        _ => rows > 0,
    })
}

async fn has_more_rows(table: &Table, rows: u64) -> Ended<bool> {
    let mut scan = table.scan(ScanBounds::All);
    let mut seen = 0;
    while seen <= rows {
        match scan.next_page().await {
            Ok(Some(page)) => seen += page.body.rows.len() as u64,
            Ok(None) => return Ok(false),
            // The caller's rights end at a prefix, so the command cannot reach the whole table.
            Err(error) if error.reason == Reason::PermissionDenied => return Ok(true),
            Err(error) => return Err(error.into()),
        }
    }
    Ok(true)
}

/// How long a table or view keeps its data.
#[derive(Clone, Copy)]
pub struct Retention {
    /// How long replaced versions stay.
    pub history_ms: u64,
    /// The default time to live; `None` if rows stay.
    pub ttl_ms: Option<u64>,
}

impl Retention {
    /// The losses of a change to `new`.
    pub fn losses(self, new: Retention) -> Vec<&'static str> {
        let expires_sooner = new.ttl_ms.is_some_and(|new| self.ttl_ms.is_none_or(|old| new < old));
        let of_rows = expires_sooner.then_some("rows that are written from now on expire sooner");
        let of_versions = (new.history_ms < self.history_ms).then_some("older versions are deleted");
        of_rows.into_iter().chain(of_versions).collect()
    }
}
