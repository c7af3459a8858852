//! The links with their status, for the page "Links".

use serde::Serialize;
use trivet_base::types::{LinkReport, LinkState, Result, RetainedLog};

/// The response of `/api/v1/links`.
#[derive(Default, Serialize)]
pub(super) struct LinkList {
    links: Vec<LinkSummary>,
    /// Why the links cannot be read.
    failure: Option<String>,
}

#[derive(Serialize)]
struct LinkSummary {
    state: LinkState,
    lag_ms: u128,
    max_lag_ms: u128,
    name: String,
    is_source: bool,
    from: String,
    to: String,
    rows: u64,
    bad_rows: u64,
    mismatches: u64,
    /// The differences that the last verification has found.
    differences: Option<u64>,
    /// The log that the database keeps, if it has reached half of its limit.
    high_log: Option<RetainedLog>,
    runner: String,
    error: Option<String>,
}

impl LinkList {
    pub(super) fn from_reports(read: Result<Vec<LinkReport>>) -> LinkList {
        match read {
            Ok(links) => LinkList { links: links.into_iter().map(LinkSummary::from_report).collect(), failure: None },
            Err(error) => LinkList { links: Vec::new(), failure: Some(error.message) },
        }
    }
}

impl LinkSummary {
    fn from_report(report: LinkReport) -> LinkSummary {
        let [from, to] = report.row.link.ends();
        LinkSummary {
            state: report.state(),
            lag_ms: report.lag().as_millis(),
            max_lag_ms: report.row.link.max_lag().as_millis(),
            name: report.name,
            is_source: report.row.link.is_source(),
            from,
            to,
            rows: report.status.rows,
            bad_rows: report.status.bad_rows,
            mismatches: report.status.mismatches,
            differences: report.status.verification.map(|found| found.differences()),
            high_log: report.status.retained.filter(|log| log.is_high()),
            runner: report.status.runner,
            error: report.status.error,
        }
    }
}
