//! The links with their status, for the page "Links".

use serde::Serialize;
use trivet_base::types::{LinkReport, LinkState, Result};

/// The response of `/api/v1/links`.
#[derive(Default, Serialize)]
pub(super) struct LinkList {
    links: Vec<Entry>,
    /// Why the links cannot be read.
    failure: Option<String>,
}

#[derive(Serialize)]
struct Entry {
    state: LinkState,
    lag_ms: u128,
    max_lag_ms: u128,
    name: String,
    table: String,
    connection: String,
    rows: u64,
    bad_rows: u64,
    runner: String,
    error: Option<String>,
}

impl LinkList {
    pub(super) fn of(read: Result<Vec<LinkReport>>) -> LinkList {
        match read {
            Ok(links) => LinkList { links: links.into_iter().map(Entry::of).collect(), failure: None },
            Err(error) => LinkList { links: Vec::new(), failure: Some(error.message) },
        }
    }
}

impl Entry {
    fn of(report: LinkReport) -> Entry {
        Entry {
            state: report.state(),
            lag_ms: report.lag().as_millis(),
            max_lag_ms: report.row.link.max_lag().as_millis(),
            name: report.name,
            table: report.row.link.from.table,
            connection: report.row.link.to.connection,
            rows: report.status.rows,
            bad_rows: report.status.bad_rows,
            runner: report.status.runner,
            error: report.status.error,
        }
    }
}
