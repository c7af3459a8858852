//! The task of one link in one runner: it waits for the lease, runs the link as the operator wants, and saves.

use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, watch};
use trivet_base::runtime::{Backoff, random_u64, sleep, timeout};
use trivet_base::types::{Class, LINKS_TABLE, LinkRequests, Result};
use trivet_client::Client;
use trivet_client::queue::Acquired;

use super::pump::Pump;
use super::retention;
use super::stalls::StallTimer;
use super::successors::others;
use super::warnings::Warnings;
use crate::context::{Context, Failure};
use crate::feed;
use crate::progress::{Claim, Saver};
use crate::source::Sources;
use crate::systems::Systems;

/// How long the lease of a link lasts after its last renewal.
pub const LEASE: Duration = Duration::from_secs(5);
/// How often a worker without the lease checks whether it is free.
const STANDBY_EVERY: Duration = Duration::from_millis(500);
/// How long a worker that has given up a failing link leaves the lease to the others, at least.
const GIVE_WAY_MS: u64 = 2_000;
/// How often a worker saves its progress.
const SAVE_EVERY: Duration = Duration::from_secs(1);
/// First and longest pause before the link starts again.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
const PAUSE_LONGEST: Duration = Duration::from_secs(5);

/// The desired state of a link. Each change restarts the link. The worker ends when the sender is dropped.
#[derive(Clone, PartialEq)]
pub struct DesiredState {
    /// Whether an operator has paused the link.
    pub paused: bool,
    /// The requests of operators.
    pub requests: LinkRequests,
    /// The systems behind the link's connections.
    pub systems: Systems,
}

/// Why a worker does not run its link.
enum Standby {
    /// Another runner has the link, or its desired state has changed.
    Waiting,
    /// The link kept failing here, and another runner should try it.
    GivingWay,
}

/// Runs one link while it holds the link's lease.
pub struct Worker {
    /// The client of the runner.
    pub client: Client,
    /// The name of the runner.
    pub runner: String,
    /// The link. Each start gets a copy with a new token.
    pub context: Context,
    /// The state that operators have requested. The worker ends when the sender is dropped.
    pub desired: watch::Receiver<DesiredState>,
    /// Sources that replace those of the connections.
    pub sources: Option<Arc<dyn Sources>>,
}

impl Worker {
    /// Runs the link whenever no other runner does.
    pub async fn run(self) {
        let mut desired = self.desired.clone();
        let mut warnings = Warnings::for_link(&self.context.name);
        let mut stall = StallTimer::default();
        loop {
            let standby = self.run_if_free(&mut stall).await;
            let pause = match standby {
                // The random part keeps two failing runners from always passing the link to each other.
                Ok(Standby::GivingWay) => Duration::from_millis(GIVE_WAY_MS + random_u64() % GIVE_WAY_MS),
                Ok(Standby::Waiting) | Err(_) => STANDBY_EVERY,
            };
            warnings.note(standby.err().map(|error| error.message));

            // A change from the time with the lease must not end the pause.
            desired.mark_unchanged();
            timeout(pause, desired.changed()).await;
            if desired.has_changed().is_err() {
                break;
            }
        }

        if self.context.link.is_source() {
            let last = desired.borrow().clone();
            retention::remove_if_dropped(&self.client, self.sources(&last), &self.context).await;
        }
    }

    fn sources<'a>(&'a self, desired: &'a DesiredState) -> &'a dyn Sources {
        self.sources.as_deref().unwrap_or(&desired.systems)
    }

    async fn run_if_free(&self, stall: &mut StallTimer) -> Result<Standby> {
        // An overloaded cluster must not make runners take turns and repeat their work.
        let critical = self.client.class(Class::Critical);
        let leases = critical.leases_in(LINKS_TABLE);
        let name = format!("lease.{}", self.context.id);
        if leases.get(&name).await?.is_some() {
            return Ok(Standby::Waiting);
        }

        match leases.acquire(&name, &self.runner, LEASE, Duration::ZERO).await? {
            Acquired::Granted(lease) => {
                leases.hold(&lease, LEASE, Box::pin(self.lead(&critical, lease.token, stall))).await?
            }
            Acquired::Busy(_) => Ok(Standby::Waiting),
        }
    }

    /// Does the work of the holder of the lease.
    async fn lead(&self, critical: &Client, token: u64, stall: &mut StallTimer) -> Result<Standby> {
        // The former runner may have confirmed a pause that this one does not know yet.
        let links = self.client.admin().links().await?;
        let DesiredState { paused, requests, .. } = *self.desired.borrow();
        let known = (self.context.id, paused, requests);
        let Some(report) = links.iter().find(|link| (link.row.id, link.row.paused, link.row.requests) == known) else {
            return Ok(Standby::Waiting);
        };

        let claim = Claim::new(critical, self.context.id, token).await?;
        let progress = claim.load(report.row.created_ms, &self.context.clock).await?;
        let saver = Saver::new(claim, progress, &self.runner, &self.context);
        tracing::info!(link = self.context.name, "this runner has the link");

        let changed = Notify::new();
        let follow_requests = async {
            self.follow_requests(&saver, &changed).await;
            changed.notify_one();
            pending().await
        };
        tokio::select! {
            biased;
            never = follow_requests => never,
            ended = self.keep_saving(&saver, &changed, stall) => ended,
        }
    }

    /// Saves the progress regularly, after each change of the state, and at the end of the worker.
    async fn keep_saving(&self, saver: &Saver, changed: &Notify, stall: &mut StallTimer) -> Result<Standby> {
        let mut warnings = Warnings::for_link(&self.context.name);
        loop {
            timeout(SAVE_EVERY, changed.notified()).await;
            let is_last = self.desired.has_changed().is_err();
            let (_, status) = saver.store().await?;
            let has_stalled = stall.has_expired(&status, self.context.clock.now());
            warnings.note(status.error);
            if is_last {
                return Ok(Standby::Waiting);
            }

            if has_stalled && self.has_alternative().await {
                tracing::info!(link = self.context.name, "the link keeps failing here, so another runner may try it");
                stall.end_turn();
                return Ok(Standby::GivingWay);
            }
        }
    }

    /// Whether another runner is known to have the connections of the link.
    async fn has_alternative(&self) -> bool {
        let offers = others(&self.client, std::slice::from_ref(&self.runner)).await.unwrap_or_default();
        offers.iter().any(|offer| offer.permits(&self.context.link).is_ok())
    }

    /// Starts and stops the link, until the worker is to end.
    async fn follow_requests(&self, saver: &Saver, changed: &Notify) {
        let mut receiver = self.desired.clone();
        loop {
            let desired = receiver.borrow_and_update().clone();
            let is_active = saver.progress.lock().follow_requests(desired.paused, desired.requests);
            self.context.error.clear();
            changed.notify_one();

            let measure = retention::keep_measuring(self.sources(&desired), &self.context, saver);
            tokio::select! {
                biased;
                received = receiver.changed() => if received.is_err() { return },
                failure = self.work_until_stopped(&desired, saver, changed), if is_active => {
                    saver.progress.lock().stop(failure, desired.requests);
                }
                never = measure, if self.context.link.is_source() => match never {},
            }
        }
    }

    /// Returns why the link has stopped.
    async fn work_until_stopped(&self, desired: &DesiredState, saver: &Saver, changed: &Notify) -> Failure {
        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        loop {
            let began = self.context.clock.now();
            match self.work(desired, saver, changed).await {
                Err(failure) if failure.stops => return failure,
                Err(failure) => self.context.error.note(failure),
            }
            if self.context.clock.now() > began + PAUSE_LONGEST {
                pauses.reset();
            }
            sleep(pauses.next()).await;
        }
    }

    async fn work(&self, desired: &DesiredState, saver: &Saver, changed: &Notify) -> Result<Infallible, Failure> {
        // Only the runner with the claim can save. So the version of a save fences all earlier starts, also its own.
        let (version, _) = saver.store().await?;
        let client = &self.client;
        let context = &Context { token: version.0, ..self.context.clone() };
        if context.link.is_source() {
            return Box::pin(feed::run(client, self.sources(desired), context, saver, desired.requests)).await;
        }
        let sink = desired.systems.sink(context.clone())?;
        Pump { client, context, progress: &saver.progress, saver, changed, sink }.run(desired.requests).await
    }
}
