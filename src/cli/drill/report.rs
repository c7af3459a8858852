//! Formats the preview and the results of a drill. The columns have fixed widths, because each line appears as soon as
//! its phase ends.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::types::ZoneNode;

use super::phases::{DrillOutcome, DrillPlan};
use super::tally::{CallTally, mean_us, show_us};
use crate::common::text::count;
use crate::common::time::show_duration_ms;

fn millis(duration: Duration) -> u64 {
    duration.as_millis() as u64
}

/// What the drill will do.
pub fn preview(plan: &DrillPlan, target: &[ZoneNode]) -> String {
    let mut text = format!("drill: {} is out of service for {}\n", plan.site, show_duration_ms(millis(plan.duration)));
    for ZoneNode { id, leaders, replicas, .. } in target {
        text += &format!("  node {} leads {leaders} of its {}\n", id.0, count(*replicas, "shard"));
    }
    text += &format!("  every shard would keep its quorum without {}\n", plan.site);
    let errors = plan.limits.errors_percent;
    let latency = show_duration_ms(millis(plan.limits.latency));
    text + &format!("  the drill stops above {errors}% errors or {latency} latency, or if a node fails\n")
}

fn row(phase: &str, cells: [String; 8]) -> String {
    format!("{phase:<6}{}", cells.map(|cell| format!(" {cell:>10}")).concat())
}

/// The names of the columns of [`line()`].
pub fn header() -> String {
    row("PHASE", ["CALLS", "FAILED", "MEAN", "TO TARGET", "PROBES", "FAILED", "MEAN", "SLOWEST"].map(str::to_owned))
}

/// The measurements of one phase.
pub fn line(phase: &str, tally: &CallTally) -> String {
    let mean = |counts| mean_us(counts).map_or_else(|| "-".to_owned(), show_us);
    let cells = [
        tally.calls.calls.to_string(),
        tally.calls.faults.to_string(),
        mean(tally.calls),
        tally.calls_to_target.to_string(),
        tally.probes.calls.to_string(),
        tally.probes.faults.to_string(),
        mean(tally.probes),
        show_us(tally.slowest_probe_us),
    ];
    row(phase, cells)
}

/// The last line of a drill that stayed within its limits.
pub fn success(plan: &DrillPlan, outcome: &DrillOutcome) -> String {
    let seconds = outcome.handover.unwrap_or_default().as_secs_f64();
    format!("the drill passed: {} led no shard after {seconds:.1} s, and is back in service", plan.site)
}

/// The preview, and the outcome unless this is a dry run.
pub fn json(plan: &DrillPlan, target: &[ZoneNode], outcome: Option<&DrillOutcome>) -> Value {
    let node = |node: &ZoneNode| json!({"id": node.id.0, "replicas": node.replicas, "leaders": node.leaders});
    let mut document = json!({
        "target": plan.site.to_string(), "nodes": Value::from_iter(target.iter().map(node)),
        "for_ms": millis(plan.duration), "max_errors_percent": plan.limits.errors_percent,
        "max_latency_ms": millis(plan.limits.latency), "dry_run": outcome.is_none(),
    });

    let Some(DrillOutcome { phases, handover, stopped }) = outcome else { return document };
    document["passed"] = json!(stopped.is_none());
    document["stopped"] = json!(stopped.as_ref().map(|stop| &stop.message));
    document["handover_ms"] = json!(handover.map(millis));
    for &(phase, CallTally { calls, calls_to_target, probes, slowest_probe_us }) in phases {
        document[phase] = json!({
            "calls": calls.calls, "failed_calls": calls.faults, "mean_call_us": mean_us(calls),
            "calls_to_target": calls_to_target, "probes": probes.calls, "failed_probes": probes.faults,
            "mean_probe_us": mean_us(probes), "slowest_probe_us": slowest_probe_us,
        });
    }
    document
}
