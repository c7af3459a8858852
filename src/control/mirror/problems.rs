//! Finds the problems of a pair. The mirror's runner reports to both clusters, so both show the same ones about it.
//!
//! All are warnings, so they hold up no restart and no upgrade.

use std::time::Duration;

use trivet_base::types::{MirrorReport, MirrorRole, MirrorRow, MirrorState, Problem, ProblemCode, show_duration_ms};
use trivet_node::Node;

use super::reports::report;

/// The lag above which the mirror has a problem.
const LAG_MAX: Duration = Duration::from_secs(30);

/// The problems of the pair, and a note with the cluster's role. A cluster outside a pair has neither.
pub async fn findings(node: &Node) -> (Vec<Problem>, Option<String>) {
    let (row, lag, of_runner) = match report(node).await {
        Ok(None) => return (Vec::new(), None),
        Ok(Some(report)) => (report.row.clone(), report.lag(), of_runner(&report)),
        Err(error) => {
            let Some(row) = node.directory().mirror().cloned() else { return (Vec::new(), None) };
            let text = format!("the mirror has no status, because {}", error.message);
            (row, None, Some(Problem::new(ProblemCode::MirrorNotRunning, text)))
        }
    };

    let lag = lag.map(|lag| format!("; the mirror is {:.1} s behind", lag.as_secs_f64())).unwrap_or_default();
    let note = format!("this cluster is {}{lag}", row.role.in_words());
    let has_runner = matches!(row.role, MirrorRole::Primary | MirrorRole::Mirror | MirrorRole::HandingOver);
    (of_role(&row).into_iter().chain(of_runner.filter(|_| has_runner)).collect(), Some(note))
}

fn of_role(row: &MirrorRow) -> Option<Problem> {
    let refuses = |code| Problem::new(code, format!("this cluster is {}, and refuses writes", row.role.in_words()));
    match row.role {
        MirrorRole::Primary if row.peer_may_write => Some(Problem::new(
            ProblemCode::MirrorPeerNotFenced,
            "the old primary is not known to be fenced, so both clusters may accept writes",
        )),
        MirrorRole::Primary | MirrorRole::Mirror => None,
        MirrorRole::Promoting | MirrorRole::HandingOver => Some(refuses(ProblemCode::MirrorSwitching)),
        MirrorRole::Fenced => Some(refuses(ProblemCode::MirrorFenced)),
    }
}

fn of_runner(report: &MirrorReport) -> Option<Problem> {
    let shown = |time: Duration| show_duration_ms(time.as_secs().saturating_mul(1_000));
    let in_role = Duration::from_millis(report.now_ms.saturating_sub(report.row.since_ms));
    let (code, text) = match (report.state(), report.lag()) {
        (MirrorState::NotRunning, _) => {
            let age = shown(Duration::from_millis(report.status_age_ms));
            (ProblemCode::MirrorNotRunning, format!("has not reported for {age}"))
        }
        (MirrorState::Stopped, _) => (ProblemCode::MirrorStopped, "has stopped".to_owned()),
        (_, Some(lag)) if lag > LAG_MAX => (ProblemCode::MirrorLags, format!("is {} behind its primary", shown(lag))),
        (_, None) if in_role > LAG_MAX => (ProblemCode::MirrorLags, "has no complete copy yet".to_owned()),
        _ => return None,
    };

    let error = report.status.error.as_ref().map(|error| format!("; its last error: {error}")).unwrap_or_default();
    Some(Problem::new(code, format!("the mirror {text}{error}")))
}
