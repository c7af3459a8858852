//! Finds the problems of links. All are warnings, so they hold up no restart and no upgrade.

use trivet_base::types::{LINKS_TABLE, LinkCause, LinkReport, LinkState, Problem, ProblemCode, show_duration_ms};
use trivet_node::Node;

use super::reports::reports;
use crate::printable::printable;

/// The problems of all links.
pub async fn problems(node: &Node) -> Vec<Problem> {
    // A suspended link cannot follow, but its database still keeps the log for it.
    let is_suspended = node.directory().passive_mirror().is_some();
    let counts = |problem: &Problem| !is_suspended || problem.code == ProblemCode::LinkRetainsLog.as_str();
    let cause = match reports(node).await {
        Ok(reports) => return reports.iter().flat_map(of_link).filter(counts).collect(),
        Err(error) => error.message,
    };

    let unknown = |name: &str| Problem {
        remedy: format!("Start the nodes that hold the table {LINKS_TABLE}, or recover it. Links then continue."),
        ..Problem::new(ProblemCode::LinkNotRunning, format!("the link {name} has no status, because {cause}"))
    };
    node.directory().links().map(|(name, _)| unknown(name)).collect()
}

fn of_link(report: &LinkReport) -> Vec<Problem> {
    let LinkReport { name, row, status, status_age_ms } = report;
    let seconds = |seconds: u64| show_duration_ms(seconds.saturating_mul(1_000));
    let error = status.error.as_ref().map(|error| printable(&error.replace('\n', " ")));
    let error = error.map(|error| format!("; its last error: {error}")).unwrap_or_default();

    // Report only the first cause: a link without a runner, or a stopped one, also lags.
    let progress = match report.state() {
        LinkState::NotRunning => {
            let age = seconds(status_age_ms / 1_000);
            let connection = row.link.connections().join(" and ");
            Some((ProblemCode::LinkNotRunning, format!("has had no runner with the connection {connection} for {age}")))
        }
        LinkState::Stopped => Some((ProblemCode::LinkStopped, "has stopped".to_owned())),
        _ if status.cause() == Some(LinkCause::PositionLost) => {
            Some((ProblemCode::LinkStopped, "cannot continue at its position".to_owned()))
        }
        _ if report.lag() > row.link.max_lag() => {
            let paused = if row.paused { "paused, and " } else { "" };
            let lag = seconds(report.lag().as_secs());
            let [source, _] = row.link.ends();
            Some((ProblemCode::LinkLags, format!("is {paused}{lag} behind {source}")))
        }
        _ => {
            let waiting = status.copies.iter().find(|copy| copy.error.is_some()).filter(|_| !row.paused);
            waiting.map(|copy| (ProblemCode::LinkLags, format!("cannot keep the table {} up to date", copy.table)))
        }
    };

    let letters = match status.bad_rows {
        0 => None,
        1 => Some("1 dead letter".to_owned()),
        several => Some(format!("{several} dead letters")),
    };

    let progress = progress.map(|(code, text)| Problem::new(code, format!("the link {name} {text}{error}")));
    let letters = letters.map(|text| Problem::new(ProblemCode::LinkBadRows, format!("the link {name} has {text}")));
    let log = status.retained.filter(|log| log.is_high()).map(|log| {
        let kept = log.bytes >> 20;
        let limit = log.bytes_max >> 20;
        let text = format!("the link {name} makes its database keep {kept} MiB of log, of at most {limit} MiB");
        Problem::new(ProblemCode::LinkRetainsLog, text)
    });

    progress.into_iter().chain(letters).chain(log).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use trivet_base::types::{Severity, Timestamp, Versioned};

    use super::*;
    use crate::links::reports::report;

    const NOW_MS: u64 = 3_600_000;

    fn found(status: &Value, written_ms: u64, paused: bool) -> Vec<Problem> {
        let link = json!({ "from": { "table": "t" }, "to": { "connection": "c" }, "max_lag": "1m" });
        let row = json!({
            "id": 1, "link": link, "table": 1, "created_ms": 0, "paused": paused, "requests": {}, "keep_from": 0,
        });
        let timestamp = Timestamp::from_millis(written_ms);
        let value = status.to_string().into();
        let stored = Versioned { timestamp, value, expires_ms: None };
        of_link(&report("out", &serde_json::from_value(row).expect("a row"), Some(stored), NOW_MS))
    }

    #[test]
    fn a_link_has_at_most_one_warning_besides_those_about_dead_letters_and_log() {
        for (status, written_ms, paused, expected) in [
            (json!({ "state": "following", "lag_ms": 60_000 }), NOW_MS, false, ""),
            (json!({ "state": "following", "lag_ms": 60_000 }), NOW_MS - 1, false, "LINK_LAGS"),
            (json!({ "state": "following", "lag_ms": u64::MAX }), u64::MAX, false, "LINK_LAGS"),
            (json!({ "state": "following" }), 0, false, "LINK_NOT_RUNNING"),
            (json!({ "state": "sweeping", "copies": [{ "table": "t" }] }), NOW_MS, false, ""),
            (json!({ "state": "sweeping", "copies": [{ "table": "t", "error": "gone" }] }), NOW_MS, false, "LINK_LAGS"),
            (json!({ "state": "paused" }), NOW_MS - 30_000, true, ""),
            (json!({ "state": "paused" }), 0, true, "LINK_LAGS"),
            (
                json!({ "state": "stopped", "lag_ms": NOW_MS, "bad_rows": 1 }),
                NOW_MS,
                false,
                "LINK_STOPPED LINK_BAD_ROWS",
            ),
            (json!({ "retained": { "bytes": 49, "bytes_max": 100 } }), NOW_MS, false, ""),
            (json!({ "retained": { "bytes": 50, "bytes_max": 100 } }), NOW_MS, true, "LINK_RETAINS_LOG"),
            (json!({ "retained": { "bytes": 50, "bytes_max": 0 } }), NOW_MS, false, ""),
            (json!({ "state": 7 }), NOW_MS, false, "LINK_NOT_RUNNING"),
        ] {
            let problems = found(&status, written_ms, paused);
            let codes: Vec<&str> = problems.iter().map(|problem| problem.code.as_str()).collect();
            assert_eq!(codes.join(" "), expected, "{status}");
            assert!(problems.iter().all(|problem| problem.severity == Severity::Warning));
        }
    }

    #[test]
    fn the_error_of_a_runner_is_escaped_and_shortened() {
        let status = json!({ "lag_ms": 90_500, "error": format!("503\n\x1b{}", "é".repeat(10_000)) });
        let sentence = found(&status, NOW_MS, true).remove(0).sentence;
        let start = r"the link out is paused, and 1m30s behind t; its last error: 503 \u{1b}é";
        assert!(sentence.starts_with(start) && sentence.ends_with('…') && sentence.len() < 1_200, "{sentence}");
    }
}
