//! Slow calls with their callers and keys, the filter that selects them, and their groups.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::runtime::Wait;
use trivet_base::types::{Error, NodeId, Result};

use super::SlowCall;
use crate::proto::v1;

/// Maximum number of calls, and of groups, in one report.
const REPORTED_MAX: usize = 1_000;

/// The sender and the key of a slow call. Only callers that may read its table see them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct SlowDetails {
    /// The name of the user or token, or `node`. `None` without an identity.
    pub caller: Option<String>,
    /// The IP address from which the call came.
    pub address: Option<String>,
    /// The end user that the call named.
    pub user: Option<String>,
    /// The first key of the call, or where its scan begins: text, or `0x` and hex digits. A shortened key ends with
    /// `…`.
    pub key: Option<String>,
    /// The number of keys that the call named; 0 for a scan.
    pub keys: u32,
}

/// An entry of the slow log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SlowEntry {
    /// The measurement.
    #[serde(flatten)]
    pub call: SlowCall,
    /// Empty if the details are hidden.
    #[serde(flatten)]
    pub details: SlowDetails,
    /// Whether the details were removed, because the reader lacks the right to see them.
    #[serde(default)]
    pub hidden: bool,
}

impl SlowEntry {
    /// An entry whose details are visible.
    pub fn new(call: SlowCall, details: SlowDetails) -> SlowEntry {
        SlowEntry { call, details, hidden: false }
    }

    /// The name of the call's longest wait.
    pub fn cause(&self) -> &str {
        self.call.waits.first().map_or(Wait::Other.as_str(), |(name, _)| name)
    }

    /// Removes the details for a reader without the right to see them.
    pub fn hide(&mut self) {
        self.details = SlowDetails::default();
        self.hidden = true;
    }
}

/// Selects slow calls. A call must fulfil all conditions that are set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SlowFilter {
    /// The call ended within this time. Zero means no restriction. The nodes apply this condition, by their own clocks.
    pub last: Duration,
    /// The maximum number of calls to list. Zero and numbers above 1,000 mean 1,000. Groups count all matching calls.
    pub limit: u32,
    /// The call took at least this long.
    pub at_least: Duration,
    /// The node that measured the call.
    pub node: Option<NodeId>,
    /// The method, such as `batch`.
    pub method: Option<String>,
    /// The table to which the call was routed.
    pub table: Option<String>,
    /// The longest wait, such as `disk`.
    pub cause: Option<String>,
    /// The name or the IP address of the caller.
    pub caller: Option<String>,
    /// The end user that the call named.
    pub user: Option<String>,
    /// The beginning of the key, as [`SlowDetails::key`] shows it.
    pub key: Option<String>,
}

impl SlowFilter {
    /// Refuses a cause that no call can have.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn check(&self) -> Result<()> {
        let causes = Wait::ALL.map(Wait::as_str);
        match self.cause.as_deref() {
            Some(cause) if !causes.contains(&cause) => {
                Err(Error::invalid(format!("the cause is unknown: use one of {}", causes.join(", "))))
            }
            _ => Ok(()),
        }
    }

    fn matches(&self, entry: &SlowEntry) -> bool {
        let call = &entry.call;
        let details = &entry.details;
        let is = |wanted: &Option<String>, found: Option<&str>| wanted.is_none() || wanted.as_deref() == found;

        Duration::from_micros(call.took_us) >= self.at_least
            && self.node.is_none_or(|node| node == call.node)
            && is(&self.method, Some(&call.method))
            && is(&self.table, call.table.as_deref())
            && is(&self.cause, Some(entry.cause()))
            && (is(&self.caller, details.caller.as_deref()) || is(&self.caller, details.address.as_deref()))
            && is(&self.user, details.user.as_deref())
            && self.key.as_ref().is_none_or(|start| details.key.as_ref().is_some_and(|key| key.starts_with(start)))
    }
}

/// The slow calls with the same method, table and cause.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct SlowGroup {
    /// The method, as in [`SlowCall::method`].
    pub method: String,
    /// The table, if it is known.
    pub table: Option<String>,
    /// The longest wait of each call.
    pub cause: String,
    /// The number of calls.
    pub count: u32,
    /// The number of calls that failed.
    pub failed: u32,
    /// The duration of the slowest call, in microseconds.
    pub worst_us: u64,
    /// The durations of all calls together, in microseconds.
    pub total_us: u64,
    /// When the newest call ended, in milliseconds since 1970.
    pub last_ms: u64,
    /// The problem of the newest call that names one.
    pub problem: Option<String>,
}

/// The slow calls of all nodes that match a filter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct SlowReport {
    /// The newest calls, up to the limit of the filter.
    pub calls: Vec<SlowEntry>,
    /// The groups of all matching calls, by falling total time; at most 1,000.
    pub groups: Vec<SlowGroup>,
    /// The number of matching calls.
    pub matching: u32,
    /// The nodes whose calls are missing, because they did not respond.
    pub missing: Vec<NodeId>,
}

impl SlowReport {
    /// Filters and groups entries. Hide their details first: otherwise a filter reveals them.
    pub fn of(mut calls: Vec<SlowEntry>, missing: Vec<NodeId>, filter: &SlowFilter) -> SlowReport {
        calls.retain(|entry| filter.matches(entry));
        calls.sort_by_key(|entry| Reverse(entry.call.time_ms));
        let groups = groups(&calls);
        let matching = u32::try_from(calls.len()).unwrap_or(u32::MAX);
        calls.truncate(if filter.limit == 0 { REPORTED_MAX } else { REPORTED_MAX.min(filter.limit as usize) });
        SlowReport { calls, groups, matching, missing }
    }
}

fn groups(newest_first: &[SlowEntry]) -> Vec<SlowGroup> {
    let mut groups = BTreeMap::new();
    for entry in newest_first {
        let call = &entry.call;
        let group = groups.entry((&call.method, &call.table, entry.cause())).or_insert_with(|| SlowGroup {
            method: call.method.clone(),
            table: call.table.clone(),
            cause: entry.cause().to_owned(),
            last_ms: call.time_ms,
            ..SlowGroup::default()
        });

        group.count += 1;
        group.failed += u32::from(call.failure.is_some());
        group.worst_us = group.worst_us.max(call.took_us);
        group.total_us = group.total_us.saturating_add(call.took_us);
        group.problem = group.problem.take().or_else(|| call.problem.clone());
    }

    let mut groups: Vec<SlowGroup> = groups.into_values().collect();
    groups.sort_by_key(|group| Reverse(group.total_us));
    groups.truncate(REPORTED_MAX);
    groups
}

impl From<SlowFilter> for v1::SlowCallsRequest {
    fn from(filter: SlowFilter) -> v1::SlowCallsRequest {
        let SlowFilter { last, limit, at_least, node, method, table, cause, caller, user, key } = filter;
        let [last_ms, at_least_ms] = [last, at_least].map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
        let node = node.map(|node| node.0);
        v1::SlowCallsRequest { last_ms, limit, at_least_ms, node, method, table, cause, caller, user, key }
    }
}

impl From<v1::SlowCallsRequest> for SlowFilter {
    fn from(request: v1::SlowCallsRequest) -> SlowFilter {
        let v1::SlowCallsRequest { last_ms, limit, at_least_ms, node, method, table, cause, caller, user, key } =
            request;
        let [last, at_least] = [last_ms, at_least_ms].map(Duration::from_millis);
        SlowFilter { last, limit, at_least, node: node.map(NodeId), method, table, cause, caller, user, key }
    }
}

impl From<SlowEntry> for v1::SlowCall {
    fn from(SlowEntry { call, details, hidden }: SlowEntry) -> v1::SlowCall {
        let SlowDetails { caller, address, user, key, keys } = details;
        v1::SlowCall { caller, address, user, key, keys, hidden, ..call.into() }
    }
}

impl From<v1::SlowCall> for SlowEntry {
    fn from(mut call: v1::SlowCall) -> SlowEntry {
        let caller = call.caller.take();
        let address = call.address.take();
        let user = call.user.take();
        let key = call.key.take();
        let details = SlowDetails { caller, address, user, key, keys: call.keys };
        SlowEntry { details, hidden: call.hidden, call: call.into() }
    }
}

impl From<SlowReport> for v1::SlowCallsResponse {
    fn from(SlowReport { calls, groups, matching, missing }: SlowReport) -> v1::SlowCallsResponse {
        let group = |SlowGroup { method, table, cause, count, failed, worst_us, total_us, last_ms, problem }| {
            v1::SlowGroup { method, table, cause, count, failed, worst_us, total_us, last_ms, problem }
        };
        v1::SlowCallsResponse {
            calls: calls.into_iter().map(Into::into).collect(),
            missing: missing.into_iter().map(|node| node.0).collect(),
            groups: groups.into_iter().map(group).collect(),
            matching: Some(matching),
        }
    }
}

impl From<v1::SlowCallsResponse> for SlowReport {
    fn from(v1::SlowCallsResponse { calls, missing, groups, matching }: v1::SlowCallsResponse) -> SlowReport {
        let group = |v1::SlowGroup { method, table, cause, count, failed, worst_us, total_us, last_ms, problem }| {
            SlowGroup { method, table, cause, count, failed, worst_us, total_us, last_ms, problem }
        };
        SlowReport {
            calls: calls.into_iter().map(Into::into).collect(),
            groups: groups.into_iter().map(group).collect(),
            matching: matching.unwrap_or_default(),
            missing: missing.into_iter().map(NodeId).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The call `number` ends at that time and takes as many milliseconds.
    fn entry(number: u64) -> SlowEntry {
        let of = |names: &[&str]| names[number as usize % names.len()].to_owned();
        let call = SlowCall {
            time_ms: number,
            node: NodeId(1 + number % 3),
            method: of(&["get", "put"]),
            table: Some(of(&["carts", "carts", "carts", "orders"])),
            took_us: 1_000 * number,
            waits: vec![(of(&["quorum", "disk"]), 900 * number), ("queue".to_owned(), 100 * number)],
            failure: (number == 4).then(|| "CANCELLED".to_owned()),
            problem: (number == 1).then(|| "DISK_SLOW".to_owned()),
            ..SlowCall::default()
        };
        let caller = Some(of(&["shop", "mailer"]));
        let address = Some(format!("10.0.0.{number}"));
        let user = Some(of(&["ana", "bo", "cy"]));
        let key = Some(format!("k-{number}"));
        SlowEntry::new(call, SlowDetails { caller, address, user, key, keys: 1 })
    }

    fn report(change: impl FnOnce(&mut SlowFilter)) -> SlowReport {
        let mut filter = SlowFilter::default();
        change(&mut filter);
        assert_eq!(SlowFilter::from(v1::SlowCallsRequest::from(filter.clone())), filter);
        let report = SlowReport::of((1..=10).map(entry).collect(), vec![NodeId(4)], &filter);
        assert_eq!(SlowReport::from(v1::SlowCallsResponse::from(report.clone())), report);
        report
    }

    #[test]
    fn each_condition_selects_its_calls() {
        let found = |change: fn(&mut SlowFilter)| -> Vec<u64> {
            report(change).calls.iter().map(|entry| entry.call.time_ms).collect()
        };
        assert_eq!(found(|filter| filter.at_least = Duration::from_millis(9)), [10, 9]);
        assert_eq!(found(|filter| filter.node = Some(NodeId(1))), [9, 6, 3]);
        assert_eq!(found(|filter| filter.method = Some("get".into())), [10, 8, 6, 4, 2]);
        assert_eq!(found(|filter| filter.table = Some("orders".into())), [7, 3]);
        assert_eq!(found(|filter| filter.cause = Some("disk".into())), [9, 7, 5, 3, 1]);
        assert!(found(|filter| filter.cause = Some("queue".into())).is_empty(), "only the longest wait is the cause");
        assert_eq!(found(|filter| filter.caller = Some("10.0.0.1".into())), [1]);
        assert_eq!(found(|filter| filter.key = Some("k-1".into())), [10, 1]);
        assert_eq!(found(|filter| (filter.caller, filter.user) = (Some("shop".into()), Some("bo".into()))), [10, 4]);
    }

    #[test]
    fn groups_count_the_calls_beyond_the_limit() {
        let report = report(|filter| filter.limit = 2);
        assert_eq!((report.calls.len(), report.matching), (2, 10));
        let line = |group: &SlowGroup| {
            let SlowGroup { method, table, cause, count, failed, worst_us, total_us, last_ms, problem } = group;
            format!("{method} {table:?} {cause} {count} {failed} {worst_us} {total_us} {last_ms} {problem:?}")
        };
        assert_eq!(
            report.groups.iter().map(line).collect::<Vec<_>>(),
            [
                r#"get Some("carts") quorum 5 1 10000 30000 10 None"#,
                r#"put Some("carts") disk 3 0 9000 15000 9 Some("DISK_SLOW")"#,
                r#"put Some("orders") disk 2 0 7000 10000 7 None"#,
            ]
        );
    }

    #[test]
    fn nodes_of_older_releases_exchange_entries_without_details() {
        let new = serde_json::json!(entry(1));
        let old = serde_json::json!(entry(1).call);
        assert_eq!(serde_json::from_value::<SlowEntry>(new.clone()).expect("an entry"), entry(1));
        assert_eq!(serde_json::from_value::<SlowCall>(new).expect("a call"), entry(1).call);
        let read: SlowEntry = serde_json::from_value(old).expect("an entry");
        assert_eq!(read, SlowEntry::new(entry(1).call, SlowDetails::default()));
    }
}
