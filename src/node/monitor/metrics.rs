//! The metrics of problems, backups, slow calls and traces. `busiest` has the metrics by table.

use metrics::{describe_counter, describe_gauge, gauge};
use trivet_base::types::{Problem, ProblemCode};

/// Problems that this node sees, by code.
pub const PROBLEMS: &str = "trivet_problems";
/// The time of the data in the last complete backup.
pub const LAST_BACKUP: &str = "trivet_last_backup_timestamp_seconds";
/// Calls that took at least `log.slow_ms`.
pub const SLOW_CALLS: &str = "trivet_slow_calls_total";
/// Spans that the collector has accepted.
pub const SPANS_SENT: &str = "trivet_spans_sent_total";
/// Spans that were dropped.
pub const SPANS_DROPPED: &str = "trivet_spans_dropped_total";

/// Registers the metrics with their descriptions and labels.
pub fn describe() {
    describe_gauge!(PROBLEMS, "Problems that this node sees, by code");
    describe_gauge!(LAST_BACKUP, "Time of the data in the last complete backup, in seconds since 1970; 0 without one");
    describe_counter!(SLOW_CALLS, "Calls that took at least log.slow_ms, including those that the slow log omits");
    describe_counter!(SPANS_SENT, "Spans that the trace collector has accepted");
    describe_counter!(SPANS_DROPPED, "Spans dropped because the trace collector failed or was too slow");
    show_problems(&[]);
    show_last_backup(0);
}

/// Sets the time of the last backup, which is given in milliseconds since 1970.
pub fn show_last_backup(time_ms: u64) {
    gauge!(LAST_BACKUP).set((time_ms / 1_000) as f64);
}

/// Sets the gauge of every code to the number of such problems.
pub fn show_problems(problems: &[Problem]) {
    for code in ProblemCode::ALL {
        let count = problems.iter().filter(|problem| problem.code == code.as_str()).count();
        gauge!(PROBLEMS, "code" => code.as_str(), "severity" => code.severity().as_str()).set(count as f64);
    }
}
