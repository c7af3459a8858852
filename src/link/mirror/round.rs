//! One round of a mirror: from the last cut to the next one.
//!
//! 1. Take a snapshot T of the primary. If its schema is the same before and after that, it is the schema at T.
//! 2. Create and claim the local tables, and bring their rows to T (`transfer`). Readers still see the last cut.
//! 3. Align names, settings and views, take a local snapshot L, and store the cut (T, L).
//!
//! A round may fail or be dropped at any point. The next one then claims all again, which voids the writes that are
//! still under way. It repeats the changes since the stored cut, and these include every key that the failed round wrote.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join;
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Error, MirrorCause, MirrorCut, MirrorRow, Reason, ShardSurvey, TableDescriptor, TableId, Timestamp,
};
use trivet_client::Client;

use super::failure::MirrorFailure;
use super::pairing::{TablePairing, pair_tables};
use super::peer::check_primary;
use super::rows::TableSnapshot;
use super::schema::ClusterSchema;
use super::status::StatusReporter;
use super::store::{MirrorProgress, MirrorStore};
use super::tables;
use super::transfer::{TABLES_MAX, Transfer, TransferTarget};
use super::witness;
use super::writer::MirrorWriter;

/// How often a round begins again at once because the schema of the primary has changed.
const RESTARTS_MAX: usize = 5;
/// Maximum number of dropped tables that the status names.
const DROPPED_MAX: usize = 100;
/// The primary may have restarted during a transfer that took this long, so its witness is checked again.
const SLOW_TRANSFER: Duration = Duration::from_secs(1);

/// Follows the primary for one role of the mirror.
pub struct Follower<'a> {
    /// A client of the mirror.
    pub local: &'a Client,
    /// Measures the lag and the duration of a transfer.
    pub clock: &'a Clock,
    /// Collects the progress and the failures for the status.
    pub reporter: &'a StatusReporter,
    /// The token of the runner's lease.
    pub lease: u64,
    /// The newest row of the role.
    pub row: MirrorRow,
    /// The schema of the mirror.
    pub ours: ClusterSchema,
    /// The schema of the primary. It must have been read before the first round.
    pub theirs: ClusterSchema,
    /// `None` unless the last round has succeeded.
    pub session: Option<FollowerSession>,
}

/// What one successful round leaves to the next.
pub struct FollowerSession {
    store: Arc<MirrorStore>,
    cut: Option<MirrorCut>,
    progress: MirrorProgress,
    writers: BTreeMap<TableId, MirrorWriter>,
    /// The fingerprints of both schemas when they were last aligned.
    aligned: Option<[Option<u64>; 2]>,
    /// Up to when the links of the primary had fed its tables at the last survey, by the mirror's clock.
    fed_until_ms: BTreeMap<TableId, u64>,
}

impl FollowerSession {
    /// Returns [`MirrorCut::fed_until_ms`]. A survey follows the snapshot of its round, so its ages hold for the next cut.
    fn note_survey(
        &mut self,
        survey: &ShardSurvey,
        requested_ms: u64,
        tables: &BTreeMap<TableId, TableId>,
    ) -> BTreeMap<TableId, Option<u64>> {
        let ages = &survey.source_ages_ms;
        let times = ages.iter().filter_map(|(&source, &age_ms)| Some((source, requested_ms.saturating_sub(age_ms?))));
        let earlier = std::mem::replace(&mut self.fed_until_ms, times.collect());

        // A link that has begun to copy again voids the earlier time.
        let until_ms = |source: &TableId| Some(ages.get(source)?.and(earlier.get(source).copied()));
        tables.iter().filter_map(|(&local, source)| Some((local, until_ms(source)?))).collect()
    }
}

impl Follower<'_> {
    /// Reads the mirror's schema and row. Returns false if the role has ended.
    pub async fn refresh(&mut self) -> Result<bool, MirrorFailure> {
        self.ours.refresh(self.local).await?;
        let row = self.ours.row.as_ref().filter(|row| (row.link, row.term) == (self.row.link, self.row.term));
        let Some(row) = row else { return Ok(false) };
        self.row.clone_from(row);
        Ok(true)
    }

    /// Stores a cut that has all writes which the primary has acknowledged before the call.
    pub async fn round(&mut self, primary: &Client) -> Result<(), MirrorFailure> {
        let mut restarts = 0;
        loop {
            let fingerprint = self.theirs.fingerprint;
            let Err(failure) = Box::pin(self.attempt(primary)).await else { return Ok(()) };

            // Begin again only if the schema of the primary has changed, which may explain the failure.
            restarts += 1;
            if restarts > RESTARTS_MAX
                || self.theirs.refresh(primary).await.is_err()
                || self.theirs.fingerprint == fingerprint
            {
                return Err(failure);
            }
        }
    }

    async fn attempt(&mut self, primary: &Client) -> Result<(), MirrorFailure> {
        check_primary(&self.row, self.theirs.row.as_ref())?;
        // A new session reads the witness, so that a recovery and the witness that it has lowered cause a single stop.
        let knows_recovery =
            |session: &FollowerSession| session.progress.source_recovered_ms >= self.theirs.recovered_ms;
        let mut session = match self.session.take().filter(knows_recovery) {
            Some(session) => session,
            None => self.open(primary).await?,
        };
        self.require_role().await?;

        let requested = self.clock.now();
        let requested_ms = self.ours.now_ms;
        let pairing = self.prepare(&mut session).await?;
        let source = self.theirs.snapshot(primary).await?;
        // Only shards remember a snapshot. Without tables, a node with a slower clock may choose an earlier one.
        let source = session.cut.as_ref().map_or(source, |cut| source.max(cut.source));

        let (tables, survey) =
            try_join(self.transfer(&mut session, pairing, primary, source), self.confirm(primary)).await?;

        let schema = tables::describe(&self.theirs, &tables);
        let fingerprints = Some([self.ours.fingerprint, self.theirs.fingerprint]);
        if session.aligned != fingerprints {
            // Changes of the schema carry no token, so this write checks that no other runner has taken over.
            session.store.save(&session.progress, None).await?;
            tables::align(self.local, self.row.link, &mut self.ours, &schema).await.map_err(obstacle)?;
            session.aligned = fingerprints;
        }

        let written = session.writers.values().map(MirrorWriter::written).max().unwrap_or_default();
        let local = MirrorCut::mark(self.ours.snapshot(self.local).await?, written);
        let local = session.cut.as_ref().map_or(local, |cut| local.max(cut.local));
        let fed_until_ms = session.note_survey(&survey, requested_ms, &tables);
        let requests = survey.requests;
        let cut = MirrorCut { source, local, requested_ms, tables, schema, fed_until_ms, requests, restored: None };
        self.assert_complete(&cut, &session.progress);

        // The cut covers all tables, so the next runner has nothing to resume.
        session.progress.copies.clear();
        session.progress.dropped.clear();
        session.progress.is_sweeping = false;

        // This write commits the round: readers now see the new cut.
        session.store.save(&session.progress, Some(&cut)).await.map_err(obstacle)?;
        self.reporter.note_cut(&cut, session.progress.sweeps, requested);

        tables::drop_outgoing(self.local, self.row.link, &self.ours, &cut.tables).await?;
        self.session = Some(FollowerSession { cut: Some(cut), ..session });
        Ok(())
    }

    /// Ends the runner rather than let readers see, or a promotion keep, an incomplete cut.
    fn assert_complete(&self, cut: &MirrorCut, progress: &MirrorProgress) {
        let sources = BTreeSet::from_iter(self.theirs.tables().into_iter().map(|table| &table.id));
        assert_eq!(BTreeSet::from_iter(cut.tables.values()), sources, "a cut has all tables of the primary");
        assert_eq!(cut.tables.len(), sources.len(), "each table has one copy");
        assert!(cut.schema.names.keys().eq(cut.tables.keys()), "each table of a cut has a name");

        for (local, &source) in &cut.tables {
            let copy = progress.copies.get(local).map(|copy| (copy.source, copy.at, copy.pending.len()));
            assert_eq!(copy, Some((source, cut.source, 0)), "{local} has all rows of the snapshot");
        }
    }

    /// Like [`Follower::refresh`], but fails if the role has ended.
    async fn require_role(&mut self) -> Result<(), MirrorFailure> {
        if self.refresh().await? { Ok(()) } else { Err(MirrorFailure::passing("the role of this cluster has changed")) }
    }

    /// Claims and reads the stored state. Begins a comparison of all tables if a cluster has gone back in time.
    async fn open(&mut self, primary: &Client) -> Result<FollowerSession, MirrorFailure> {
        let store = Arc::new(MirrorStore::claim(self.local, &self.row, self.lease).await?);
        *self.reporter.store.lock() = store.clone();
        let (cut, mut progress) = store.load().await?;

        let found = witness::current(primary, &self.row).await.map_err(obstacle)?;
        if found < progress.witness {
            progress.note_loss(found, self.recoveries_until_ms(primary).await?);
            // The calls above may have waited through the outage. A resume from that time does not accept this loss.
            self.require_role().await?;
            progress.stopped_at = cut.is_some().then_some(self.row.resumes);
            store.save(&progress, None).await?;
        } else if progress.witness == 0 && cut.is_some() {
            progress.is_sweeping |= witness::lacks_own_writes(self.local, primary, &self.row).await?;
        }
        Ok(FollowerSession {
            store,
            cut,
            progress,
            writers: BTreeMap::new(),
            aligned: None,
            fed_until_ms: BTreeMap::new(),
        })
    }

    /// A time that separates the past recoveries of the primary from its future ones.
    ///
    /// A recovered primary serves requests shortly before its catalog shows the recovery. But a recovery has the time
    /// of its plan, and no node runs between the plan and its application.
    async fn recoveries_until_ms(&self, primary: &Client) -> Result<u64, MirrorFailure> {
        let schema = primary.admin().mirror_schema(self.theirs.fingerprint).await?;
        Ok(schema.now_ms.max(schema.recovered_ms))
    }

    /// Pairs the tables. Stops if the round would delete rows that the primary has dropped or lost.
    async fn prepare(
        &self,
        FollowerSession { store, cut, progress, .. }: &mut FollowerSession,
    ) -> Result<TablePairing<'_>, MirrorFailure> {
        let saved = progress.clone();
        self.note_sweep(progress, cut.is_some());

        let mut followed = cut.as_ref().map(|cut| cut.tables.clone()).unwrap_or_default();
        followed.extend(progress.copies.iter().map(|(&local, copy)| (local, copy.source)));
        let pairing = pair_tables(&self.theirs.tables(), &self.ours.tables(), &followed, &progress.dropped);
        let dropped = match cut {
            Some(cut) => self.last_copies(&pairing, cut, progress).await?,
            None => Vec::new(),
        };

        progress.dropped.extend(dropped.iter().map(|table| table.id));
        if *progress != saved {
            store.save(progress, None).await?;
        }

        let names: Vec<String> = dropped.iter().take(DROPPED_MAX).map(|table| table.name.clone()).collect();
        self.reporter.status.lock().dropped.clone_from(&names);
        if progress.stopped_at == Some(self.row.resumes) {
            let text = "the primary was recovered from a lost quorum or started from old copies of its disks, and may \
                        lack writes that the mirror has: on the mirror, run `trivet mirror promote` to keep them, or \
                        `trivet mirror resume` to give them up";
            return Err(MirrorFailure::stop(MirrorCause::WritesLost, text));
        }
        if !names.is_empty() {
            return Err(MirrorFailure::stop(
                MirrorCause::TablesDropped,
                format!(
                    "the primary has dropped {}, and the mirror keeps its copy: save the rows that you need, then run \
                 `trivet mirror resume --drop {}` on the mirror",
                    names.join(", "),
                    names.join(" --drop ")
                ),
            ));
        }
        Ok(pairing)
    }

    /// The copies of dropped tables that only an operator may give up. Notes the empty ones in the status.
    async fn last_copies<'t>(
        &self,
        pairing: &TablePairing<'t>,
        cut: &MirrorCut,
        progress: &MirrorProgress,
    ) -> Result<Vec<&'t TableDescriptor>, Error> {
        let mut kept = Vec::new();
        let mut empty = self.reporter.status.lock().dropped_empty.clone();
        empty.retain(|name| self.theirs.named(name).is_none());

        for &table in &pairing.orphans {
            if !cut.tables.contains_key(&table.id) || self.row.drops.contains(&table.id) {
                continue;
            }
            empty.retain(|name| *name != table.name);
            if progress.dropped.contains(&table.id) || !tables::is_empty(self.local, table, cut.local).await? {
                kept.push(table);
            } else {
                empty.insert(0, table.name.clone());
            }
        }

        empty.truncate(DROPPED_MAX);
        self.reporter.status.lock().dropped_empty = empty;
        Ok(kept)
    }

    /// Begins a comparison of all tables on request, and after a recovery, which loses writes without any change.
    fn note_sweep(&self, progress: &mut MirrorProgress, has_cut: bool) {
        let raise = |known: &mut u64, now: u64| std::mem::replace(known, now.max(*known)) < now;
        let has_lost = raise(&mut progress.source_recovered_ms, self.theirs.recovered_ms);
        let is_recovered = raise(&mut progress.local_recovered_ms, self.ours.recovered_ms);
        let is_requested = raise(&mut progress.sweeps, self.row.sweeps);

        if is_requested || has_lost || is_recovered {
            progress.copies.clear();
            progress.is_sweeping = true;
        }
        if has_lost && has_cut {
            progress.stopped_at = Some(self.row.resumes);
        }
    }

    /// Checks that the primary still has the role and the schema that it had before the snapshot, and surveys its shards.
    async fn confirm(&self, primary: &Client) -> Result<ShardSurvey, MirrorFailure> {
        let now = primary.admin().mirror_survey(self.theirs.fingerprint).await?;
        if Some(now.fingerprint) != self.theirs.fingerprint {
            return Err(MirrorFailure::passing("the tables of the primary are changing; the mirror tries again"));
        }
        check_primary(&self.row, now.row.as_ref()).map(|()| now.survey)
    }

    /// Brings the rows to the snapshot `at`. Returns the source of each local table.
    async fn transfer(
        &self,
        FollowerSession { store, cut, progress, writers, .. }: &mut FollowerSession,
        pairing: TablePairing<'_>,
        primary: &Client,
        at: Timestamp,
    ) -> Result<BTreeMap<TableId, TableId>, MirrorFailure> {
        let local = self.local;
        let link = self.row.link;
        let token = store.token();

        let mut claims = Vec::new();
        for (source, table) in pairing.pairs {
            let source = TableSnapshot::new(primary, source, at);
            let table = match table {
                Some(table) => table.clone(),
                None => tables::create(local, link, &self.ours, &source).await.map_err(obstacle)?,
            };
            let known = writers.remove(&table.id).filter(|writer| writer.name() == table.name);
            claims.push(async move {
                let writer = match known {
                    Some(writer) => writer,
                    None => MirrorWriter::claim(local, &table, link, token).await?,
                };
                Ok::<_, Error>(TransferTarget { source, table, writer })
            });
        }
        let mut targets: Vec<TransferTarget> = stream::iter(claims).buffer_unordered(TABLES_MAX).try_collect().await?;

        let cut = cut.as_ref().filter(|_| !progress.is_sweeping);
        let clock = self.clock;
        let known = progress.witness;
        let began = clock.now();
        let progress = Mutex::new((progress, began));
        let transfer = Transfer { local, clock, reporter: self.reporter, store, cut, progress };
        let raise = async {
            let raised = witness::raise(primary, &self.row, known).await?;
            transfer.progress.lock().0.witness = raised;
            Ok(raised)
        };
        let (raised, ()) = try_join(Box::pin(raise), transfer.run(&mut targets)).await.map_err(obstacle)?;

        if clock.now() > began + SLOW_TRANSFER {
            witness::check(primary, &self.row, raised).await?;
        }
        let sources = targets.iter().map(|target| (target.table.id, target.source.table.id)).collect();
        *writers = targets.into_iter().map(|target| (target.table.id, target.writer)).collect();
        Ok(sources)
    }
}

/// Stops the mirror at an error that only an operator can remove.
fn obstacle(error: Error) -> MirrorFailure {
    use Reason::{ApprovalRequired, KeyTooLarge, PermissionDenied, TableInUse, ValueTooLarge};
    MirrorFailure::stop_if(error, &[ApprovalRequired, KeyTooLarge, PermissionDenied, TableInUse, ValueTooLarge])
}
