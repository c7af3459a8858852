//! `trivet mirror status`, and the output that all commands share.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::types::{MirrorReport, MirrorRole, MirrorState, MirrorVerification, Timestamp};

use super::watch::{MirrorWatch, follows, next_step, no_runner, without_peer};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::{text, time};
use crate::render::Table;

/// The warning for a promoted cluster whose old primary is not known to be fenced.
pub const TWO_PRIMARIES: &str = "both clusters may accept writes until a runner reaches the old primary, or you run \
                                 `trivet mirror fence` there";
/// A lag of at least this many milliseconds is shown in whole seconds.
const COARSE_MS: u64 = 10_000;

/// Shows the role of this cluster, and the state and the lag of the mirror.
///
/// The exit code is 3 if the cluster has no mirror and is none.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror status\n  trivet mirror status --check -o json")]
pub struct Args {
    /// Exit with 5 unless the mirror follows its primary without an error
    #[arg(long)]
    check: bool,
}

/// Runs `mirror status`.
pub async fn status(Args { check }: Args, global: &Global) -> Ended {
    let report = MirrorWatch::connect(global).await?.first;
    let mut table = Table::new(&[]);
    lines(&report).for_each(|(label, text)| table.row(vec![label.to_owned(), text]));
    print(&report, table.render().trim_end(), &[], global)?;
    Ok(if check && !follows(&report) { Exit::Unhealthy } else { Exit::Ok })
}

/// The state of the runner. It counts as following only while its rounds succeed.
fn state(report: &MirrorReport) -> &'static str {
    match report.state() {
        MirrorState::Following | MirrorState::Copying if report.status.error.is_some() => "retrying",
        state => state.as_str(),
    }
}

fn lines(report: &MirrorReport) -> impl Iterator<Item = (&'static str, String)> {
    let MirrorReport { row, status, .. } = report;
    let connection = row.connection.as_ref().map(|name| format!(", connection {name}")).unwrap_or_default();
    let peer = row.peer.map_or("not paired yet".into(), |peer| format!("cluster {peer}"));
    // After a promotion, the pair has no mirror until the old primary has rejoined.
    let has_mirror = !row.superseded && !row.peer_may_write;
    let is_silent = has_mirror && report.state() == MirrorState::NotRunning;
    let copied = || format!("{}; {} so far", status.copying.join(", "), text::count(status.rows, "row"));

    let lines = [
        ("role", Some(format!("{}, term {}", row.role.as_str(), row.term))),
        ("writes", Some(if row.is_primary() { "accepted" } else { "refused" }.to_owned())),
        ("peer", Some(peer + &connection)),
        ("state", has_mirror.then(|| state(report).to_owned())),
        ("copying", (!status.copying.is_empty()).then(copied)),
        ("cut", cut_source(report).map(moment)),
        ("lag", report.lag().map(lag)),
        ("runner", Some(status.runner.clone()).filter(|name| !name.is_empty())),
        ("last verify", status.verification.as_ref().map(verification)),
        ("switch", row.switch_requested_ms.map(|ms| format!("requested at {}", time::show_time_ms(ms)))),
        ("last switch", row.switch_error.as_ref().map(|why| format!("failed: {why}"))),
        ("error", if is_silent { Some(no_runner(row)) } else { status.error.clone() }),
        ("own runner", report.standby.as_ref().and_then(|standby| standby.error.clone())),
        ("warning", row.peer_may_write.then(|| TWO_PRIMARIES.to_owned())),
        ("next step", without_peer(report).or(next_step(row)).map(str::to_owned)),
    ];
    lines.into_iter().filter_map(|(label, text)| Some((label, text?)))
}

/// The primary's version at the newest cut that this cluster knows.
fn cut_source(report: &MirrorReport) -> Option<Timestamp> {
    let reported = Some(report.status.source).filter(|source| *source != Timestamp::ZERO);
    report.cut.as_ref().map(|cut| cut.source).or(reported)
}

/// Formats the time of a version in UTC, without its counter.
pub fn moment(version: Timestamp) -> String {
    time::show_time_ms(version.millis())
}

/// Converts to whole milliseconds, and saturates.
pub fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The age of a cut.
pub fn lag(lag: Duration) -> String {
    match millis(lag) {
        ms if ms < COARSE_MS => format!("{ms}ms"),
        ms => time::show_duration_ms(ms / 1_000 * 1_000),
    }
}

/// The result of a comparison in one line.
pub fn verification(found: &MirrorVerification) -> String {
    let result = match (&found.error, found.differences) {
        (Some(error), _) => return format!("failed: {error}"),
        (None, 0) => "no differences".to_owned(),
        (None, differences) => text::count(differences, "difference"),
    };
    let rows = text::count(found.rows, "row");
    let tables = text::count(found.tables, "table");
    format!("compared {rows} of {tables} as of {}: {result}", moment(found.source))
}

/// Prints the result of a command: the text, or the status with further fields as JSON.
pub fn print(report: &MirrorReport, text: &str, fields: &[(&str, Value)], global: &Global) -> Ended {
    if global.json() {
        let mut object = to_json(report);
        for (name, value) in fields {
            object[*name] = value.clone();
        }
        say!("{object}");
    } else {
        say!("{text}");
    }
    Ok(Exit::Ok)
}

fn to_json(report: &MirrorReport) -> Value {
    let MirrorReport { row, status, .. } = report;
    let cut = |source: Timestamp, local: Option<Timestamp>| {
        let local = local.map(|local| local.to_string());
        json!({"source": source.to_string(), "local": local, "time": moment(source)})
    };
    let took_over = row.cut.as_ref().filter(|_| matches!(row.role, MirrorRole::Primary | MirrorRole::HandingOver));

    json!({
        "role": row.role, "term": row.term, "accepts_writes": row.is_primary(),
        "cluster": report.cluster.to_string(), "peer": row.peer.map(|peer| peer.to_string()),
        "connection": row.connection, "state": state(report), "error": status.error, "cause": status.cause(),
        "runner": status.runner, "rows": status.rows, "copying": status.copying, "dropped": status.dropped,
        "lag_ms": report.lag().map(millis),
        "cut": cut_source(report).map(|source| cut(source, report.cut.as_ref().map(|it| it.local))),
        "took_over": took_over.map(|it| cut(it.source, Some(it.local))),
        "peer_may_write": row.peer_may_write, "superseded": row.superseded,
        "switch_requested": row.switch_requested_ms.is_some(), "switch_error": row.switch_error,
        "verification": status.verification.as_ref().map(verification_json),
    })
}

/// The result of a comparison as JSON.
pub fn verification_json(found: &MirrorVerification) -> Value {
    json!({
        "source": found.source.to_string(), "local": found.local.to_string(), "tables": found.tables,
        "rows": found.rows, "differences": found.differences, "examples": found.examples, "error": found.error,
    })
}
