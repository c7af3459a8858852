//! Collects the status of a mirror, and writes it to both clusters while the rounds run.
//!
//! The primary gets only a status that the mirror has accepted. So a replaced runner soon stops to report there too.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use trivet_base::runtime::{Clock, Instant, timeout};
use trivet_base::types::{Class, MirrorCut, MirrorReport, MirrorRow, MirrorState, MirrorStatus, SwitchReview};
use trivet_client::Client;

use super::failure::MirrorFailure;
use super::store::MirrorStore;
use crate::progress::{put_row, to_json};

/// How often an unchanged status is written.
const REPORT_EVERY: Duration = Duration::from_secs(1);

/// The status of a mirror, and where it goes.
pub struct StatusReporter {
    /// The status, without its lag.
    pub status: Mutex<MirrorStatus>,
    /// The newest claim of the mirror's rows.
    pub store: Mutex<Arc<MirrorStore>>,
    /// The primary, while it has this mirror.
    pub primary: Mutex<Option<Client>>,
    /// The lag, and the time at which it was measured.
    lag: Mutex<Option<(Duration, Instant)>>,
    changed: Notify,
    clock: Clock,
}

impl StatusReporter {
    /// Continues the status of the previous runner.
    pub fn new(report: &MirrorReport, runner: &str, store: MirrorStore, clock: &Clock) -> StatusReporter {
        let source = report.cut.as_ref().map(|cut| cut.source).unwrap_or_default();
        StatusReporter {
            status: Mutex::new(MirrorStatus {
                runner: runner.to_owned(),
                source,
                review: Some(SwitchReview::default()),
                ..report.status.clone()
            }),
            store: Mutex::new(Arc::new(store)),
            primary: Mutex::new(None),
            lag: Mutex::new(report.lag().map(|lag| (lag, clock.now()))),
            changed: Notify::new(),
            clock: clock.clone(),
        }
    }

    /// Ends a stop if an operator has asked for that since the last call.
    pub fn note_resumes(&self, resumes: u64) {
        let mut status = self.status.lock();
        if std::mem::replace(&mut status.resumes, resumes) != resumes && status.state == MirrorState::Stopped {
            enter(&mut status, MirrorState::Starting);
        }
    }

    /// Notes that a copy has compared this many further rows.
    pub fn note_copied(&self, rows: u64) {
        let mut status = self.status.lock();
        enter(&mut status, MirrorState::Copying);
        status.rows = status.rows.saturating_add(rows);
    }

    /// Notes a stored cut, which completes these sweeps. Its snapshot was requested after `requested`.
    pub fn note_cut(&self, cut: &MirrorCut, sweeps: u64, requested: Instant) {
        *self.lag.lock() = Some((Duration::ZERO, requested));
        let mut status = self.status.lock();
        enter(&mut status, MirrorState::Following);
        status.source = cut.source;
        status.sweeps = sweeps;
        self.changed.notify_one();
    }

    /// Notes what a switch would meet.
    pub fn note_review(&self, review: SwitchReview) {
        self.status.lock().review = Some(review);
        self.changed.notify_one();
    }

    /// Notes why a round has failed.
    pub fn note_failure(&self, failure: MirrorFailure) {
        let mut status = self.status.lock();
        if failure.stops {
            status.state = MirrorState::Stopped;
        } else if status.state == MirrorState::Stopped && status.dropped.is_empty() {
            status.state = MirrorState::Starting;
        }

        status.cause = Some(failure.cause);
        let why = failure.text;
        if status.error.as_ref() != Some(&why) {
            tracing::warn!("the mirror does not follow: {why}");
            status.error = Some(why);
            self.changed.notify_one();
        }
    }

    /// Writes the status regularly. An unreachable primary does not delay the reports to the mirror.
    pub async fn keep_reporting(&self, row: &MirrorRow) -> Infallible {
        let (accepted, mut to_send) = watch::channel(());
        let here = async {
            loop {
                timeout(REPORT_EVERY, self.changed.notified()).await;
                let store = self.store.lock().clone();
                // The local write fails once the claim is lost, so a replaced runner stops reporting to the primary.
                if store.report(&self.current()).await.is_ok() {
                    accepted.send_replace(());
                }
            }
        };

        let there = async {
            loop {
                to_send.changed().await.expect("the sender lives as long as this loop");
                let Some(primary) = self.primary.lock().clone() else { continue };
                let primary = primary.class(Class::Critical);
                if let Err(error) = put_row(&primary, row.status_key(), to_json(&self.current()), None).await {
                    tracing::debug!(%error, "could not report to the primary");
                }
            }
        };

        tokio::select! {
            never = here => never,
            never = there => never,
        }
    }

    fn current(&self) -> MirrorStatus {
        let lag = self.lag.lock().map(|(lag, at)| lag + self.clock.now().saturating_duration_since(at));
        let lag_ms = lag.map(|lag| u64::try_from(lag.as_millis()).unwrap_or(u64::MAX));
        MirrorStatus { lag_ms, ..self.status.lock().clone() }
    }
}

/// Enters a state without an error.
fn enter(status: &mut MirrorStatus, state: MirrorState) {
    status.state = state;
    status.error = None;
    status.cause = None;
}
