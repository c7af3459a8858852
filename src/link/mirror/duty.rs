//! The work of the runner that holds the lease, for each role of its cluster.
//!
//! The runner of a mirror pairs the clusters, and then runs rounds. A stop does not end them: each one checks whether the
//! cause still exists. In all other roles, the runner completes takeovers, and reports whether it could follow the peer.

use std::convert::Infallible;
use std::time::Duration;

use tokio::sync::{Mutex, watch};
use trivet_base::runtime::{Clock, sleep, sleep_until, timeout};
use trivet_base::types::{
    Class, Error, MirrorChange, MirrorRole, MirrorRow, MirrorStatus, Reason, Result, SwitchReview, no_mirror,
};
use trivet_client::Client;

use super::failure::MirrorFailure;
use super::own_tables::OwnTables;
use super::peer::{Peers, check_primary, reach, refusal};
use super::review;
use super::round::Follower;
use super::schema::ClusterSchema;
use super::status::StatusReporter;
use super::store::MirrorStore;
use super::takeover::{self, Rounds};
use super::verify;
use crate::progress::{put_row, to_json};

/// The time between the starts of two rounds.
const ROUND_EVERY: Duration = Duration::from_millis(500);
/// The pause after a round that has found a cause to stop.
const STOPPED_PAUSE: Duration = Duration::from_secs(1);
/// The pause between two reviews, each of which first carries the leases and daily counts.
const REVIEW_PAUSE: Duration = Duration::from_secs(1);
/// How long a round waits for the leases and daily counts of a fenced primary. Their outage must not hold the rows back.
const LAST_CARRY_MAX: Duration = Duration::from_secs(10);
/// How often the runner of a cluster that is no mirror checks the peer.
const STANDBY_EVERY: Duration = Duration::from_secs(1);

/// The work for a pair of clusters.
pub struct MirrorDuty<'a> {
    /// A client of the runner's cluster.
    pub local: &'a Client,
    /// The name of the runner.
    pub runner: &'a str,
    /// Paces the rounds, and measures the lag.
    pub clock: &'a Clock,
    /// The runner's connections to other clusters.
    pub peers: &'a watch::Receiver<Peers>,
    /// The token of the runner's lease.
    pub lease: u64,
}

impl MirrorDuty<'_> {
    /// Does the work of this row's role. The caller drops the future when the role has ended.
    pub async fn run(&self, row: &MirrorRow) -> Result<()> {
        if row.role != MirrorRole::Mirror {
            match Box::pin(self.keep_attending(row.clone())).await {}
        }

        let MirrorDuty { local, clock, lease, .. } = *self;
        let store = MirrorStore::claim(local, row, lease).await?;
        let Some(report) = local.admin().mirror().await?.filter(|it| it.row.link == row.link) else { return Ok(()) };
        let reporter = &StatusReporter::new(&report, self.runner, store, clock);
        let follower = Follower {
            local,
            clock,
            reporter,
            lease,
            row: row.clone(),
            ours: ClusterSchema::default(),
            theirs: ClusterSchema::default(),
            session: None,
        };
        let own_tables = &Mutex::new(OwnTables::new(local, row.link, lease));

        tokio::select! {
            () = Box::pin(self.follow(follower, own_tables)) => Ok(()),
            never = Box::pin(self.keep_reviewing(row, reporter, own_tables)) => match never {},
            never = reporter.keep_reporting(row) => match never {},
            never = Box::pin(self.keep_verifying(reporter)) => match never {},
        }
    }

    /// Runs rounds until the role has ended.
    async fn follow(&self, mut follower: Follower<'_>, own_tables: &Mutex<OwnTables>) {
        loop {
            let mut next = self.clock.now() + ROUND_EVERY;
            let result = match follower.refresh().await {
                Ok(true) => self.follow_once(&mut follower, own_tables).await,
                Ok(false) => return,
                Err(failure) => Err(failure),
            };
            if let Err(failure) = result {
                if failure.stops {
                    next = self.clock.now() + STOPPED_PAUSE;
                }
                follower.reporter.note_failure(failure);
            }
            sleep_until(next).await;
        }
    }

    async fn follow_once(
        &self,
        follower: &mut Follower<'_>,
        own_tables: &Mutex<OwnTables>,
    ) -> Result<(), MirrorFailure> {
        follower.reporter.note_resumes(follower.row.resumes);
        let (name, primary) = reach(&self.peers.borrow(), &follower.row)?;
        let refused = |error| refusal(error).at(&name);

        if follower.row.peer.is_none() {
            primary.admin().accept_mirror(self.local.cluster(), &follower.row).await.map_err(refused)?;
            let paired = MirrorChange::Paired(primary.cluster());
            follower.row = self.local.admin().change_mirror(&follower.row, paired).await?;
        }

        follower.theirs.refresh(&primary).await.map_err(refused)?;
        let ours = follower.row.clone();
        let theirs = follower.theirs.row.clone().filter(|theirs| theirs.pair == ours.pair);
        *follower.reporter.primary.lock() = theirs.is_some().then(|| primary.clone());
        if let Some(theirs) = theirs {
            let mut rounds = RoundsFrom { primary: &primary, follower, own_tables };
            if takeover::advance_switch(self.local, &primary, self.clock, &ours, &theirs, &mut rounds).await? {
                return Ok(());
            }

            // An operator promotes after the next cuts, and expects to lose nothing.
            if theirs.role == MirrorRole::Fenced {
                check_primary(&ours, Some(&theirs))?;
                carry_last_changes(own_tables, &primary, &follower.theirs, &follower.ours).await;
            }
        }
        follower.round(&primary).await
    }

    async fn keep_reviewing(
        &self,
        row: &MirrorRow,
        reporter: &StatusReporter,
        own_tables: &Mutex<OwnTables>,
    ) -> Infallible {
        let mut theirs = ClusterSchema::default();
        let mut ours = ClusterSchema::default();
        loop {
            sleep(REVIEW_PAUSE).await;
            let Some(primary) = reporter.primary.lock().clone() else { continue };
            let reviewed = async {
                ours.refresh(self.local).await?;
                theirs.refresh(&primary).await?;
                check_primary(row, theirs.row.as_ref())?;
                own_tables.lock().await.catch_up(&primary, &theirs, &ours).await?;

                let report = primary.admin().mirror().await?.ok_or_else(no_mirror)?;
                let obstacle = review::primary_obstacle(&report).or_else(|| review::schema_obstacle(&theirs, &ours));
                Ok::<_, MirrorFailure>((obstacle, review::differences(&primary, self.local, &theirs, &ours).await?))
            };
            let (obstacle, differences) = reviewed.await.unwrap_or_else(|failure| (Some(failure.text), Vec::new()));
            reporter.note_review(SwitchReview::new(ours.now_ms, obstacle, differences));
        }
    }

    async fn keep_verifying(&self, reporter: &StatusReporter) -> Infallible {
        loop {
            sleep(ROUND_EVERY).await;
            let Some(primary) = reporter.primary.lock().clone() else { continue };
            verify::serve(self.local, &primary, reporter).await;
        }
    }

    async fn keep_attending(&self, mut row: MirrorRow) -> Infallible {
        let mut status = MirrorStatus { runner: self.runner.to_owned(), ..MirrorStatus::default() };
        loop {
            let (cause, error) = self.attend(&mut row).await.err().map(|failure| (failure.cause, failure.text)).unzip();
            if let Some(why) = error.as_ref().filter(|_| error != status.error) {
                tracing::warn!("the runner could not follow the other cluster: {why}");
            }
            status.cause = cause;
            status.error = error;
            let critical = self.local.class(Class::Critical);
            if let Err(error) = put_row(&critical, row.standby_key(), to_json(&status), None).await {
                tracing::debug!(%error, "could not report the status of the runner");
            }
            sleep(STANDBY_EVERY).await;
        }
    }

    async fn attend(&self, row: &mut MirrorRow) -> Result<(), MirrorFailure> {
        let reached = reach(&self.peers.borrow(), row);
        if let (Ok((name, _)), None) = (&reached, &row.connection) {
            *row = self.local.admin().change_mirror(row, MirrorChange::Connect(name.clone())).await?;
        }
        takeover::attend(self.local, reached.as_ref().ok().map(|(_, peer)| peer), self.clock).await?;
        reached.map(drop)
    }
}

/// Carries the leases and daily counts of a fenced primary, unless their tables are unavailable.
async fn carry_last_changes(
    own_tables: &Mutex<OwnTables>,
    primary: &Client,
    theirs: &ClusterSchema,
    ours: &ClusterSchema,
) {
    let carried = Box::pin(async { own_tables.lock().await.catch_up(primary, theirs, ours).await });
    let cause = match timeout(LAST_CARRY_MAX, carried).await {
        Some(Ok(())) => return,
        Some(Err(error)) => error.message,
        None => "their tables do not answer in time".to_owned(),
    };
    tracing::warn!("a promotion may lose the last leases and daily counts of the fenced primary: {cause}");
}

/// The rounds that a switch runs.
struct RoundsFrom<'a, 'f> {
    primary: &'a Client,
    follower: &'a mut Follower<'f>,
    own_tables: &'a Mutex<OwnTables>,
}

impl Rounds for RoundsFrom<'_, '_> {
    async fn round(&mut self) -> Result<()> {
        let result = self.follower.round(self.primary).await;
        result.map_err(|failure| Error::new(Reason::PreconditionFailed, failure.text))?;

        let Follower { theirs, ours, .. } = &*self.follower;
        if let Some(obstacle) = review::schema_obstacle(theirs, ours) {
            return Err(Error::new(Reason::PreconditionFailed, obstacle));
        }
        self.own_tables.lock().await.catch_up(self.primary, theirs, ours).await
    }
}
