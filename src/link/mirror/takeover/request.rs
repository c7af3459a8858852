//! Requests and cancels a switch. The runner makes it (`handover`), so a killed command leaves no pause.

use std::time::Duration;

use serde::Serialize;
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{Error, MirrorChange, MirrorReport, MirrorRole, MirrorState, Reason, Result};
use trivet_client::Client;

use super::handover::{END_MAX, end_switch, request_age};
use super::steps::{read_report, read_row, refused, role_changed};

/// A mirror with a greater lag refuses the request.
const LAG_MAX: Duration = Duration::from_secs(15);
/// How often a command looks for the outcome.
const POLL_EVERY: Duration = Duration::from_millis(50);
/// How long the withdrawal of a request waits for the runner's reaction.
const WITHDRAWAL_WAIT_MAX: Duration = Duration::from_secs(3);

/// The outcome of a switch.
#[derive(Clone, Debug, Serialize)]
pub struct Switched {
    /// The term in which the cluster is the primary.
    pub term: u64,
    /// Whether it was the primary before the call.
    pub already: bool,
}

/// Checks that the cluster with this report may request a switch. The runner checks the primary later.
pub fn check_switch(report: &MirrorReport) -> Result<()> {
    let role = report.row.role;
    let cause = report.status.error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
    Err(refused(match (report.state(), report.cut.as_ref().and(report.lag())) {
        _ if role != MirrorRole::Mirror => format!("this cluster is {}: request a switch on a mirror", role.in_words()),
        (MirrorState::NotRunning, _) => {
            "the mirror has no runner: start `trivet link run`; if the primary is lost, run `trivet \
             mirror promote`"
                .to_owned()
        }
        (MirrorState::Stopped, _) => format!("the mirror has stopped{cause}: correct that before a switch"),
        (_, None) => "the mirror has no cut yet: wait with `trivet mirror wait`".to_owned(),
        (_, Some(lag)) if lag > LAG_MAX => format!(
            "the mirror lags by {} s{cause}: wait with `trivet mirror wait`; if the primary is lost, run `trivet \
             mirror promote`",
            lag.as_secs()
        ),
        _ => return Ok(()),
    }))
}

/// Requests that a mirror and its primary exchange their roles, or joins an open request, and waits for the outcome.
///
/// Errors: `PRECONDITION_FAILED` if the switch was refused or cancelled; `DEADLINE_EXCEEDED` if no runner has reported
/// an outcome when the request expires.
pub async fn switch(local: &Client) -> Result<Switched> {
    let admin = local.admin();
    let report = read_report(local).await?;
    let mut requested = report.row.clone();
    if requested.is_primary() {
        return Ok(Switched { term: requested.term, already: true });
    }

    if request_age(&report).is_none_or(|age| age > END_MAX) {
        check_switch(&report)?;
        withdraw(local, &report, "the request has expired").await?;
        requested = admin.change_mirror(&requested, MirrorChange::RequestSwitch(requested.switches + 1)).await?;
    }

    loop {
        sleep(POLL_EVERY).await;
        let report = read_report(local).await?;
        let row = &report.row;
        // A promotion can lose writes, so it is no success of a switch.
        if row.is_primary() && row.previous_link == Some(requested.link) {
            return Ok(Switched { term: row.term, already: false });
        }
        if row.link != requested.link {
            return Err(role_changed());
        }

        let Some(age) = request_age(&report) else {
            return Err(refused(format!("the switch did not happen: {}", row.switch_error.as_deref().unwrap_or("?"))));
        };
        if age > END_MAX {
            let text = "no runner has completed the switch in time: check `trivet mirror status` on both clusters; if \
                        the primary is still handing over, run `trivet mirror switch --cancel` there; if it is lost, \
                        run `trivet mirror promote` here";
            withdraw(local, &report, text).await?;
            return Err(Error::new(Reason::DeadlineExceeded, text));
        }
    }
}

/// Lets a cluster that is handing over accept writes again, or withdraws the request of a mirror. Returns false if
/// there is nothing to cancel.
///
/// Only the primary decides about a switch. If it has become a mirror already, a runner completes the switch even
/// though the request is withdrawn.
///
/// Errors: `PRECONDITION_FAILED` if the switch was faster.
pub async fn cancel_switch(local: &Client) -> Result<bool> {
    let row = read_row(local).await?;
    if row.role == MirrorRole::HandingOver {
        return local.admin().change_mirror(&row, MirrorChange::Cancel).await.map(|_| true);
    }
    if !withdraw(local, &read_report(local).await?, "it was cancelled on the mirror").await? {
        return Ok(false);
    }

    // A runner reads the request again between its last round and the decision.
    let next_round = async {
        let withdrawn_ms = read_report(local).await?.now_ms;
        loop {
            let report = read_report(local).await?;
            if report.row.link != row.link {
                return Err(role_changed());
            }
            if report.state() == MirrorState::NotRunning || report.cut.is_none_or(|it| it.requested_ms > withdrawn_ms) {
                return Ok(true);
            }
            sleep(POLL_EVERY).await;
        }
    };
    timeout(WITHDRAWAL_WAIT_MAX, next_round).await.unwrap_or(Ok(true))
}

/// Ends the open request of this report. Returns false if there is none.
async fn withdraw(local: &Client, MirrorReport { row, .. }: &MirrorReport, why: &str) -> Result<bool> {
    if row.switch_requested_ms.is_none() {
        return Ok(false);
    }
    let end = end_switch(row, why);
    local.admin().change_mirror(row, end).await.map(|_| true)
}
