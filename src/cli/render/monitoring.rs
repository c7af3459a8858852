//! Formats problems and slow calls.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use trivet_base::types::{NodeId, ProblemCode, Severity};
use trivet_wire::admin::{ClusterStatus, SlowEntry, SlowGroup, SlowReport};

use super::Table;
use crate::common::time::show_time_ms;

/// The table of slow calls omits waits below one part in this many of the call.
const WAIT_PART: u64 = 10;
const NO_SLOW_CALLS: &str = "no slow calls\n";

/// The problems, warnings and notes of a status. Code and remedy follow the sentences that share them.
pub(super) fn findings(status: &ClusterStatus) -> String {
    let mut text = String::new();
    let mut shown = BTreeSet::new();
    for first in status.findings.iter().filter(|problem| shown.insert(&problem.code)) {
        let label = if first.severity == Severity::Error { "problem" } else { "warning" };
        for problem in status.findings.iter().filter(|problem| problem.code == first.code) {
            text.push_str(&format!("  {label}: {}\n", problem.sentence));
        }
        text.push_str(&format!("    {}: {}\n", first.code, first.remedy));
    }

    let notes = status.notes.iter().filter(|note| status.findings.iter().all(|problem| problem.sentence != **note));
    text.extend(notes.map(|note| format!("  note: {note}\n")));
    text
}

/// A line for each node whose calls are missing in a report.
pub fn missing_nodes(nodes: &[NodeId]) -> String {
    let why = "it does not respond; see `trivet cluster status`";
    nodes.iter().map(|node| format!("trivet: the calls of node {} are missing: {why}\n", node.0)).collect()
}

/// Slow calls, followed by the remedies of their problems.
pub fn slow_calls(report: &SlowReport) -> String {
    if report.calls.is_empty() {
        return NO_SLOW_CALLS.to_owned();
    }

    let measured = ["time", "took", "node", "method", "table", "shard", "waited for", "result", "problem", "trace"];
    let mut table = Table::new(&[&measured[..], &["caller", "user", "key"]].concat());
    for SlowEntry { call, details, hidden, .. } in &report.calls {
        let waits = call.waits.iter().filter(|(_, us)| *us >= call.took_us / WAIT_PART);
        let detail = |text: Option<String>| if *hidden { "(hidden)".to_owned() } else { or_dash(text) };
        let more = if details.keys > 1 { format!(" and {} more", details.keys - 1) } else { String::new() };
        table.row(vec![
            show_time_ms(call.time_ms),
            milliseconds(call.took_us),
            call.node.to_string(),
            call.method.clone(),
            or_dash(call.table.clone()),
            or_dash(call.shard.map(|shard| shard.0.to_string())),
            waits.map(|(name, us)| format!("{name} {}", milliseconds(*us))).collect::<Vec<_>>().join(", "),
            call.failure.clone().unwrap_or_else(|| "ok".to_owned()),
            or_dash(call.problem.clone()),
            or_dash(call.trace.clone()),
            detail(details.caller.clone().or_else(|| details.address.clone())),
            detail(details.user.clone()),
            detail(details.key.clone().map(|key| key + &more)),
        ]);
    }

    let mut text = table.render();
    if report.matching as usize > report.calls.len() {
        text += &format!("\nthe newest {} of {} calls; --group counts all\n", report.calls.len(), report.matching);
    }
    if report.calls.iter().any(|entry| entry.hidden) {
        text += "\n(hidden): you need the right to read the whole table\n";
    }
    text + &remedies(report.calls.iter().map(|entry| &entry.call.problem))
}

/// Groups of slow calls, followed by the remedies of their problems.
pub fn slow_groups(groups: &[SlowGroup]) -> String {
    if groups.is_empty() {
        return NO_SLOW_CALLS.to_owned();
    }

    let mut table = Table::new(&["method", "table", "cause", "calls", "failed", "worst", "mean", "last", "problem"]);
    for group in groups {
        table.row(vec![
            group.method.clone(),
            or_dash(group.table.clone()),
            group.cause.clone(),
            group.count.to_string(),
            group.failed.to_string(),
            milliseconds(group.worst_us),
            milliseconds(group.total_us / u64::from(group.count.max(1))),
            show_time_ms(group.last_ms),
            or_dash(group.problem.clone()),
        ]);
    }
    table.render() + &remedies(groups.iter().map(|group| &group.problem))
}

/// A slow call as JSON.
pub fn slow_call_json(entry: &SlowEntry) -> Value {
    let SlowEntry { call, details, hidden, .. } = entry;
    let waits: Map<String, Value> = call.waits.iter().map(|(name, us)| (name.clone(), (*us).into())).collect();
    json!({
        "time": show_time_ms(call.time_ms), "took_us": call.took_us, "node": call.node, "method": call.method,
        "table": call.table, "shard": call.shard, "forwarded": call.forwarded, "waits_us": waits,
        "failure": call.failure, "problem": call.problem, "remedy": code_of(&call.problem).map(ProblemCode::remedy),
        "trace": call.trace, "cause": entry.cause(), "caller": details.caller, "address": details.address,
        "user": details.user, "key": details.key, "keys": details.keys, "hidden": hidden,
    })
}

/// A group of slow calls as JSON.
pub fn slow_group_json(group: &SlowGroup) -> Value {
    json!({
        "method": group.method, "table": group.table, "cause": group.cause, "count": group.count,
        "failed": group.failed, "worst_us": group.worst_us, "total_us": group.total_us,
        "last": show_time_ms(group.last_ms), "problem": group.problem,
        "remedy": code_of(&group.problem).map(ProblemCode::remedy),
    })
}

fn remedies<'a>(problems: impl Iterator<Item = &'a Option<String>>) -> String {
    let codes: BTreeSet<ProblemCode> = problems.filter_map(code_of).collect();
    codes.iter().map(|code| format!("\n{}: {}\n", code.as_str(), code.remedy())).collect()
}

fn code_of(problem: &Option<String>) -> Option<ProblemCode> {
    ProblemCode::named(problem.as_ref()?)
}

fn or_dash(text: Option<String>) -> String {
    text.unwrap_or_else(|| "-".to_owned())
}

fn milliseconds(us: u64) -> String {
    format!("{} ms", us / 1_000)
}
