//! The task of one link in one runner: it waits for the lease, runs the pump as the operator wants, and saves.

use std::convert::Infallible;
use std::future::pending;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{Class, LINKS_TABLE, LinkRequests, Result};
use trivet_client::queue::Acquired;
use trivet_client::{Backoff, Client};

use super::claim::Claim;
use super::progress::Progress;
use super::pump::Pump;
use super::warnings::Warnings;
use crate::connections::Connection;
use crate::sink::{self, Context, Failure};

/// How long the lease of a link lasts after its last renewal.
const LEASE: Duration = Duration::from_secs(5);
/// How often a worker without the lease checks whether it is free.
const STANDBY_EVERY: Duration = Duration::from_millis(500);
/// How often a worker saves its progress.
const SAVE_EVERY: Duration = Duration::from_secs(1);
/// First and longest pause before the pump starts again.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
const PAUSE_LONGEST: Duration = Duration::from_secs(5);

/// The desired state of a link. Each change restarts the pump. The worker ends when the sender is dropped.
#[derive(Clone, PartialEq)]
pub struct Desired {
    /// Whether an operator has paused the link.
    pub paused: bool,
    /// The requests of operators.
    pub requests: LinkRequests,
    /// The link's connection.
    pub connection: Connection,
}

/// Runs one link.
pub struct Worker {
    /// The client of the runner.
    pub client: Client,
    /// The name of the runner.
    pub runner: String,
    /// The link.
    pub context: Context,
    /// Its desired state.
    pub desired: watch::Receiver<Desired>,
}

impl Worker {
    /// Runs the link whenever no other runner does.
    pub async fn run(self) {
        let (mut desired, mut warnings) = (self.desired.clone(), Warnings::of_link(&self.context.name));
        loop {
            warnings.note(self.run_if_free().await.err().map(|error| error.message));
            timeout(STANDBY_EVERY, desired.changed()).await;
            if desired.has_changed().is_err() {
                return;
            }
        }
    }

    async fn run_if_free(&self) -> Result<()> {
        // An overloaded cluster must not make runners take turns and repeat their work.
        let critical = self.client.class(Class::Critical);
        let (leases, name) = (critical.leases_in(LINKS_TABLE), format!("lease.{}", self.context.id));
        if leases.get(&name).await?.is_some() {
            return Ok(());
        }
        match leases.acquire(&name, &self.runner, LEASE, Duration::ZERO).await? {
            Acquired::Granted(lease) => leases.hold(&lease, LEASE, Box::pin(self.lead(&critical, lease.token))).await?,
            Acquired::Busy(_) => Ok(()),
        }
    }

    /// Does the work of the holder of the lease.
    async fn lead(&self, critical: &Client, token: u64) -> Result<()> {
        // The former runner may have confirmed a pause that this one does not know yet.
        let links = self.client.admin().links().await?;
        let Desired { paused, requests, .. } = *self.desired.borrow();
        let known = (self.context.id, paused, requests);
        let Some(report) = links.iter().find(|link| (link.row.id, link.row.paused, link.row.requests) == known) else {
            return Ok(());
        };
        let claim = Claim::new(critical, self.context.id, token).await?;
        let progress = Mutex::new(claim.load(report.row.created_ms, &self.context.clock).await?);
        tracing::info!(link = self.context.name, "this runner has the link");
        let changed = Notify::new();
        let obey = async {
            self.obey(&progress, &changed).await;
            changed.notify_one();
            pending().await
        };
        tokio::select! {
            biased;
            never = obey => never,
            ended = self.keep_saving(&claim, &progress, &changed) => ended,
        }
    }

    /// Saves the progress regularly, after each change of the state, and at the end of the worker.
    async fn keep_saving(&self, claim: &Claim, progress: &Mutex<Progress>, changed: &Notify) -> Result<()> {
        let mut warnings = Warnings::of_link(&self.context.name);
        loop {
            timeout(SAVE_EVERY, changed.notified()).await;
            let is_last = self.desired.has_changed().is_err();
            let (letters, position, status) = {
                let mut progress = progress.lock();
                (
                    progress.letters.take_unsaved(),
                    progress.position.clone(),
                    progress.status(&self.runner, &self.context),
                )
            };
            claim.save(&letters, &position, &status).await?;
            warnings.note(status.error);
            if is_last {
                return Ok(());
            }
        }
    }

    /// Starts and stops the pump, until the worker is to end.
    async fn obey(&self, progress: &Mutex<Progress>, changed: &Notify) {
        let mut receiver = self.desired.clone();
        loop {
            let desired = receiver.borrow_and_update().clone();
            let is_active = progress.lock().obey(desired.paused, desired.requests);
            self.context.error.clear();
            changed.notify_one();
            tokio::select! {
                biased;
                received = receiver.changed() => if received.is_err() { return },
                why = self.pump_until_stopped(&desired, progress, changed), if is_active => {
                    progress.lock().stop(why, desired.requests);
                }
            }
        }
    }

    /// Returns why the link has stopped.
    async fn pump_until_stopped(&self, desired: &Desired, progress: &Mutex<Progress>, changed: &Notify) -> String {
        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        loop {
            match self.pump(desired, progress, changed).await {
                Err(Failure::Stop(why)) => return why,
                Err(Failure::Restart(why)) => self.context.error.set(why),
            }
            sleep(pauses.next()).await;
        }
    }

    async fn pump(
        &self,
        desired: &Desired,
        progress: &Mutex<Progress>,
        changed: &Notify,
    ) -> Result<Infallible, Failure> {
        let sink = sink::open(&desired.connection, self.context.clone())?;
        Pump { client: &self.client, context: &self.context, progress, changed, sink }.run(desired.requests).await
    }
}
