//! Formats problems and slow calls.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use trivet_base::types::{NodeId, ProblemCode, Severity};
use trivet_wire::admin::{ClusterStatus, SlowCall};

use super::Table;
use crate::common::time::show_time_ms;

/// The table of slow calls omits waits below one part in this many of the call.
const WAIT_PART: u64 = 10;

/// The problems, warnings and notes of a status. Code and remedy follow the sentences that share them.
pub(super) fn findings(status: &ClusterStatus) -> String {
    let coded: BTreeSet<&String> = status.findings.iter().map(|problem| &problem.sentence).collect();
    let plain = |label: &str, sentences: &[String]| -> String {
        let uncoded = sentences.iter().filter(|sentence| !coded.contains(sentence));
        uncoded.map(|sentence| format!("  {label}: {sentence}\n")).collect()
    };
    // A node of an older release sends its problems without codes.
    let mut text = plain("problem", &status.problems);
    let mut shown = BTreeSet::new();
    for first in status.findings.iter().filter(|problem| shown.insert(&problem.code)) {
        let label = if first.severity == Severity::Error { "problem" } else { "warning" };
        for problem in status.findings.iter().filter(|problem| problem.code == first.code) {
            text.push_str(&format!("  {label}: {}\n", problem.sentence));
        }
        text.push_str(&format!("    {}: {}\n", first.code, first.remedy));
    }
    text + &plain("note", &status.notes)
}

/// A line for each node whose calls are missing in a report.
pub fn missing_nodes(nodes: &[NodeId]) -> String {
    let why = "it does not respond or runs an older build; see `trivet cluster status`";
    nodes.iter().map(|node| format!("trivet: the calls of node {} are missing: {why}\n", node.0)).collect()
}

/// Slow calls, followed by the remedies of their problems.
pub fn slow_calls(calls: &[SlowCall]) -> String {
    if calls.is_empty() {
        return "no slow calls\n".to_owned();
    }
    let mut table =
        Table::new(&["time", "took", "node", "method", "table", "shard", "waited for", "result", "problem", "trace"]);
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    for call in calls {
        let waits = call.waits.iter().filter(|(_, us)| *us >= call.took_us / WAIT_PART);
        table.row(vec![
            show_time_ms(call.time_ms),
            format!("{} ms", call.took_us / 1_000),
            call.node.to_string(),
            call.method.clone(),
            or_dash(call.table.clone()),
            or_dash(call.shard.map(|shard| shard.0.to_string())),
            waits.map(|(name, us)| format!("{name} {} ms", us / 1_000)).collect::<Vec<_>>().join(", "),
            call.failure.clone().unwrap_or_else(|| "ok".to_owned()),
            or_dash(call.problem.clone()),
            or_dash(call.trace.clone()),
        ]);
    }
    let codes: BTreeSet<ProblemCode> = calls.iter().filter_map(code_of).collect();
    table.render() + &codes.iter().map(|code| format!("\n{}: {}\n", code.as_str(), code.remedy())).collect::<String>()
}

/// A slow call as JSON.
pub fn slow_call_json(call: &SlowCall) -> Value {
    let waits: Map<String, Value> = call.waits.iter().map(|(name, us)| (name.clone(), (*us).into())).collect();
    json!({
        "time": show_time_ms(call.time_ms), "took_us": call.took_us, "node": call.node, "method": call.method,
        "table": call.table, "shard": call.shard, "forwarded": call.forwarded, "waits_us": waits,
        "failure": call.failure, "problem": call.problem, "remedy": code_of(call).map(ProblemCode::remedy),
        "trace": call.trace,
    })
}

fn code_of(call: &SlowCall) -> Option<ProblemCode> {
    ProblemCode::named(call.problem.as_ref()?)
}
