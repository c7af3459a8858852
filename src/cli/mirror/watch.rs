//! Reads the report of a cluster on its pair, checks its role, and waits until the report shows a result.

use std::time::Duration;

use trivet_base::runtime::{Attempts, Clock, Instant};
use trivet_base::types::{
    Error, MirrorCause, MirrorChange, MirrorReport, MirrorRole, MirrorRow, MirrorState, MirrorStatus, Reason, no_mirror,
};
use trivet_client::Client;

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;

/// How often a waiting command reads the report.
pub const POLL_EVERY: Duration = Duration::from_millis(50);
/// A waiting command says why it waits after this time, and then at most this often.
const EXPLAIN_EVERY: Duration = Duration::from_secs(5);
/// A runner reports every second. After this many milliseconds without a status, it has probably ended.
const SILENT_MS: u64 = 2_500;
/// A command gives up before its timeout if it has waited this long without a runner.
const ABANDONED: Duration = Duration::from_secs(60);
/// Longest timeout: a week.
const TIMEOUT_MAX: Duration = Duration::from_secs(7 * 86_400);

/// A cluster that is part of a pair.
pub struct MirrorWatch {
    /// A client of the cluster that `--endpoints` names.
    pub client: Client,
    /// Measures the deadlines of the command.
    pub clock: Clock,
    /// The report at the start of the command.
    pub first: MirrorReport,
}

impl MirrorWatch {
    /// Connects to the cluster. Fails if it is not part of a pair.
    pub async fn connect(global: &Global) -> Ended<MirrorWatch> {
        MirrorWatch::new(global.connect().await?).await
    }

    /// Like [`MirrorWatch::connect`], with this client.
    pub async fn new(client: Client) -> Ended<MirrorWatch> {
        let first = client.admin().mirror().await?.ok_or_else(no_mirror)?;
        Ok(MirrorWatch { client, clock: Clock::system(), first })
    }

    /// Reads the newest report.
    pub async fn read(&self) -> Ended<MirrorReport> {
        Ok(self.client.admin().mirror().await?.ok_or_else(no_mirror)?)
    }

    /// Changes the row, unless the role has changed since the start of the command.
    pub async fn change(&self, change: MirrorChange) -> Ended<MirrorRow> {
        self.client.admin().change_mirror(&self.first.row, change).await.map_err(refusal)
    }

    /// Fails unless the cluster has one of these roles. `place` names the cluster on which the command belongs.
    pub fn require(&self, roles: &[MirrorRole], place: &str) -> Ended<()> {
        if roles.contains(&self.first.row.role) { Ok(()) } else { Err(wrong_cluster(&self.first.row, place)) }
    }

    /// Fails unless the caller may make this change, and may see the cuts that show its outcome.
    pub async fn require_rights(&self, change: MirrorChange) -> Ended<()> {
        let admin = self.client.admin();
        admin.check_mirror_rights(&change).await?;
        if admin.mirror_schema(None).await?.tables.is_none() {
            let text = "the command needs the right 'monitor': ask an administrator for a role that allows it";
            return Err(Error::new(Reason::PermissionDenied, text).into());
        }
        Ok(())
    }

    /// The end of a timeout that begins now.
    pub fn deadline(&self, timeout: Duration) -> Instant {
        self.clock.now() + timeout.min(TIMEOUT_MAX)
    }

    /// Whether the mirror follows its primary. Only new cuts prove that, because the status notices an outage late.
    pub async fn follows_within(&self, timeout: Duration) -> bool {
        let mut advances = later_cut(&self.first);
        let is_decided = |report: &MirrorReport| !follows(report) || advances(report);
        self.until("reached the primary", self.deadline(timeout), is_decided).await.is_ok_and(|it| follows(&it))
    }

    /// Like [`MirrorWatch::until`], but fails if the mirror stops first.
    pub async fn while_running(
        &self,
        goal: &str,
        deadline: Instant,
        mut is_reached: impl FnMut(&MirrorReport) -> bool,
    ) -> Ended<MirrorReport> {
        let report = self.until(goal, deadline, |report| is_reached(report) || has_stopped(report)).await?;
        if has_stopped(&report) {
            return Err(Stop::error(format!("the mirror has stopped: {}", report.status.error.unwrap_or_default())));
        }
        Ok(report)
    }

    /// Waits until the mirror has reached `goal`, also through an outage. Prints each lasting obstacle.
    pub async fn until(
        &self,
        goal: &str,
        deadline: Instant,
        mut is_reached: impl FnMut(&MirrorReport) -> bool,
    ) -> Ended<MirrorReport> {
        let mut attempts = Attempts::until(&self.clock, deadline, POLL_EVERY);
        let mut explained = String::new();
        let mut quiet_since = self.clock.now();
        let mut running = self.clock.now();
        loop {
            let obstacle = match self.read().await {
                Ok(MirrorReport { row, .. }) if row.rows_id() != self.first.row.rows_id() => {
                    let role = row.role.in_words();
                    return Err(Stop::error(format!("this cluster is {role} now: check `trivet mirror status`")));
                }
                Ok(report) if is_reached(&report) => return Ok(report),
                Ok(report) if report.status_age_ms > SILENT_MS => Some(no_runner(&report.row)),
                Ok(report) => {
                    running = self.clock.now();
                    report.status.error
                }
                Err(stop) if stop.exit == Exit::Unavailable => Some(stop.message),
                Err(stop) => return Err(stop),
            };

            let now = self.clock.now();
            let is_abandoned = now >= running + ABANDONED;
            if is_abandoned || !attempts.wait_for_next().await {
                let why = obstacle.unwrap_or_else(|| "try a longer --timeout".into());
                return Err(Stop { exit: Exit::Unavailable, message: format!("the mirror has not {goal}: {why}") });
            }

            // A brief obstacle is not worth a message, and a lasting one is printed once.
            match obstacle {
                None => quiet_since = now,
                Some(why) if why != explained && now >= quiet_since + EXPLAIN_EVERY => {
                    eprintln!("trivet: still waiting for the mirror: {why}");
                    explained = why;
                    quiet_since = now;
                }
                Some(_) => {}
            }
        }
    }
}

/// Recognises a cut that the runner has requested after this report, without comparing clocks. The round of the next cut
/// may have begun already, so only the one after it counts.
pub fn later_cut(than: &MirrorReport) -> impl FnMut(&MirrorReport) -> bool + use<> {
    let mut last = than.cut.clone();
    let mut changes = 0;
    move |report| {
        if report.cut != last {
            last = report.cut.clone();
            changes += 1;
        }
        changes >= 2
    }
}

/// Whether the pair is in its normal state.
pub fn follows(report: &MirrorReport) -> bool {
    report.state() == MirrorState::Following && report.status.error.is_none() && next_step(&report.row).is_none()
}

/// Whether the mirror does nothing until an operator acts.
pub fn has_stopped(report: &MirrorReport) -> bool {
    report.state() == MirrorState::Stopped && report.status.resumes >= report.row.resumes
}

/// Whether this cluster's runner reaches the peer, and finds that it has dropped the pair.
pub fn peer_has_left(report: &MirrorReport) -> bool {
    let says_so = |status: &MirrorStatus| status.cause() == Some(MirrorCause::PeerLeft);
    (has_stopped(report) && says_so(&report.status)) || report.standby.as_ref().is_some_and(says_so)
}

/// The advice for a fenced cluster that has no peer to rejoin.
pub fn without_peer(report: &MirrorReport) -> Option<&'static str> {
    let row = &report.row;
    (row.role == MirrorRole::Fenced && !row.rejoining && !row.discarding && peer_has_left(report)).then_some(
        "the other cluster has left the pair: keep the tables with `trivet mirror drop --force`, or add --discard to \
         delete them",
    )
}

/// The advice for a pair on which the mirror's runner does not report.
pub fn no_runner(row: &MirrorRow) -> String {
    match row.connection.as_ref().filter(|_| row.role.reads_at_cut()) {
        Some(connection) => format!("no runner reports; start one that has the connection {connection}"),
        None => "the mirror does not report; run `trivet mirror status` there".into(),
    }
}

/// The command that leads on from a role in which a cluster should not stay.
pub fn next_step(row: &MirrorRow) -> Option<&'static str> {
    Some(match row.role {
        MirrorRole::Primary | MirrorRole::Mirror => return None,
        MirrorRole::Promoting => "finish the promotion with `trivet mirror promote --accept-loss`",
        MirrorRole::HandingOver => "wait for the switch, or end it with `trivet mirror switch --cancel`",
        MirrorRole::Fenced if row.discarding => "finish the drop with `trivet mirror drop --discard`",
        MirrorRole::Fenced if row.superseded => "make it a mirror with `trivet mirror rejoin --save FILE`",
        MirrorRole::Fenced => {
            "promote the mirror and run `trivet mirror rejoin` here, or run `trivet mirror fence --undo`"
        }
    })
}

/// The error of a command that belongs on `place`.
pub fn wrong_cluster(row: &MirrorRow, place: &str) -> Stop {
    let step = next_step(row).map(|step| format!("; here, {step}")).unwrap_or_default();
    Stop::error(format!(
        "this cluster is {}: run the command with the --endpoints of {place}{step}",
        row.role.in_words()
    ))
}

/// Gives a refused step the exit code 1, because 3 means that the cluster is not part of a pair.
pub fn refusal(error: Error) -> Stop {
    if error.reason == Reason::PreconditionFailed { Stop::error(error.message) } else { error.into() }
}
