//! Takes a backup: decides what it contains, and which earlier backup it continues or which unfinished one it completes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use trivet_base::catalog::change::name_of_next;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::text;
use trivet_base::types::{LINKS_TABLE, TableId, Timestamp};
use trivet_client::Client;
use trivet_client::leftovers::is_staging;
use trivet_wire::admin::TableDetails;

use crate::check::ChainChecker;
use crate::cipher::{self, PublicKey};
use crate::claim::{self, PlaceClaim};
use crate::copy::{BackupRun, RunFailure, with_periodic_task};
use crate::error::{BackupError, Cause, Result};
use crate::hold::BackupHold;
use crate::listing::Backups;
use crate::manifest::{self, Backup, FORMAT, Manifest, TableEntry, TableSettings, ViewEntry};
use crate::meter::Meter;
use crate::origin::{BackupMoment, BackupOrigin};
use crate::place::Place;
use crate::progress::{BackupPart, BackupProgress, BackupScope, SavedProgress};
use crate::time;
use crate::{extras, habits, keep, outage, sets};

/// How often one command begins or continues a backup, if tables are replaced while it runs.
const ATTEMPTS_MAX: u32 = 4;
/// How often a backup chooses its version while the tables keep changing, and its pause between two choices.
const CHOICES_MAX: u32 = 20;
const CHOICE_PAUSE: Duration = Duration::from_millis(250);
/// If a continued backup began longer ago than this, in milliseconds, a backup of the present follows it. So a nightly
/// run never ends with only the state of the night before.
const CONTINUED_AGE_MS_MAX: u64 = 15 * 60_000;

/// The options of a backup. By default, it contains the whole cluster, and is not encrypted.
#[derive(Clone, Debug, Default)]
pub struct BackupOptions {
    /// The names of the tables and views; none for all. A table of a set stands for all members of that set.
    pub tables: Vec<String>,
    /// Whether to take all rows, even of tables that are in an earlier backup.
    pub full: bool,
    /// The keys with which the files are encrypted.
    pub keys: Vec<PublicKey>,
    /// How long the history is kept for the next backup. `None`: as for the last backup in the place, or else a day.
    pub hold: Option<Duration>,
    /// How long backups are kept.
    pub keep: Option<Duration>,
    /// Whether the backup must have roles, users and tokens: also with `tables`, and by failing if it cannot read them.
    pub users: bool,
}

/// Takes a backup, or completes the unfinished one in the place.
pub async fn take(client: &Client, place: &Place, options: &BackupOptions, meter: &Meter) -> Result<Backup> {
    take_until(client, place, options, meter, Clock::system(), Box::pin(std::future::pending())).await
}

/// Like [`take`], but releases the place and fails if `stopped` ends first.
pub fn take_until<'a>(
    client: &'a Client,
    place: &'a Place,
    options: &'a BackupOptions,
    meter: &'a Meter,
    clock: Clock,
    stopped: BoxFuture<'static, BackupError>,
) -> BoxFuture<'a, Result<Backup>> {
    Box::pin(async move {
        match claim_and_take(client, place, options, meter, clock, stopped).await {
            Ok(backup) => Ok(backup),
            Err(error) => Err(outage::explain(client, error).await),
        }
    })
}

async fn claim_and_take(
    client: &Client,
    place: &Place,
    options: &BackupOptions,
    meter: &Meter,
    clock: Clock,
    mut stopped: BoxFuture<'static, BackupError>,
) -> Result<Backup> {
    meter.set(format!("reading the backups in {}", place.shown()));
    let claim = tokio::select! {
        claim = PlaceClaim::acquire(place, clock.clone()) => claim?,
        error = &mut stopped => return Err(error),
    };

    let taken = async {
        let origin = BackupOrigin::probe(client, meter).await;
        BackupCommand { client, place, options, clock, claim: &claim, meter, origin }.take().await
    };
    let work = async {
        tokio::select! {
            backup = Box::pin(taken) => backup,
            error = stopped => Err(error),
        }
    };
    let backup = with_periodic_task(work, claim::RENEW_EVERY, || claim.renew()).await;
    claim.release().await;
    backup
}

/// A command that has claimed its place.
struct BackupCommand<'a> {
    client: &'a Client,
    place: &'a Place,
    options: &'a BackupOptions,
    clock: Clock,
    claim: &'a PlaceClaim<'a>,
    meter: &'a Meter,
    origin: BackupOrigin<'a>,
}

/// What a backup contains.
struct BackupSelection {
    tables: Vec<TableDetails>,
    views: Vec<ViewEntry>,
    /// The views that are left out, because they are being built to replace others.
    replacements: Vec<String>,
    /// The views that read tables outside the backup, each with these tables.
    lacking: Vec<(String, BTreeSet<String>)>,
    /// The tables and views that the options do not name, by the set that brings them.
    added: BTreeMap<String, Vec<String>>,
    /// The names of all tables of the cluster.
    existing: Vec<String>,
}

impl BackupSelection {
    fn identities(&self) -> impl Iterator<Item = (u32, &String)> {
        self.tables.iter().map(|details| (details.table.id.0, &details.table.name))
    }

    /// Whether these are the tables of a manifest.
    fn matches(&self, manifest: &Manifest) -> bool {
        self.identities().eq(manifest.tables.iter().map(|table| (table.id, &table.name)))
    }
}

impl BackupCommand<'_> {
    async fn take(&self) -> Result<Backup> {
        let mut selection = self.select().await?;
        let mut backups = Backups::load(self.place).await?;
        let cluster = self.client.cluster().to_string();
        habits::check_keys(&backups, self.place, self.options)?;
        habits::check_selection(&backups, self.place, self.options, &cluster, &self.client.admin().tables().await?)?;
        let hold = self.options.hold.or_else(|| habits::hold(&backups));

        for (set, names) in &selection.added {
            self.meter.note(&format!("the backup takes the set {set} whole, so it also has {}", names.join(", ")));
        }
        for (name, set) in sets::missing_tables(&selection.tables) {
            self.meter
                .note(&format!("the backup lacks {name} of the set {set}: it was dropped, or you may not see it"));
        }
        for name in &selection.replacements {
            self.meter.note(&format!("{name} is left out, because it has not replaced its view yet"));
        }
        for (view, tables) in &selection.lacking {
            let options: Vec<String> = tables.iter().map(|table| format!("--table {table}")).collect();
            self.meter.note(&format!(
                "the backup has only the definition of the view {view}, and lacks tables that its restore needs: add {}",
                options.join(" ")
            ));
        }
        for name in selection.existing.iter().filter(|name| self.options.tables.is_empty() && is_staging(name)) {
            self.meter.note(&format!("{name} is left out, because its restore has not finished"));
        }

        for damaged in backups.damaged() {
            self.meter.note(&damaged.message);
        }
        // The last run may have ended between its manifest and this step.
        if let Some(last) = backups.iter().max_by_key(|backup| backup.manifest.sequence) {
            BackupProgress::remove(self.place, &last.name).await;
        }

        let mut unfinished = self.unfinished(&backups, &selection).await?;
        let mut full = self.options.full;
        for _ in 0..ATTEMPTS_MAX {
            let is_continued = unfinished.is_some();
            let (name, progress) = match unfinished.take() {
                Some(unfinished) => unfinished,
                None => self.begin(&backups, &mut selection, full).await?,
            };

            let began = progress.manifest.clone();
            let started_ms = self.clock.wall_ms();
            match self.copy(name.clone(), progress, &selection, hold).await {
                Ok(backup) if is_continued && backup.time_ms() + CONTINUED_AGE_MS_MAX < started_ms => {
                    self.meter.note("the continued backup is complete; a backup of the changes since then follows");
                    selection = self.select().await?;
                    full = false;
                }
                Ok(backup) => {
                    self.remove_obsolete(&backup, &selection).await;
                    return Ok(backup);
                }
                Err(RunFailure::Outdated(error)) => {
                    self.abandon(&name).await;
                    selection = self.select().await?;

                    // If a new backup fails although its tables are the same, their history is too short. Another
                    // attempt would fail too.
                    if !is_continued && selection.matches(&began) {
                        return Err(error);
                    }
                    self.meter.note("the backup starts again, because its tables can no longer be read at its version");
                }
                Err(RunFailure::Other(error)) => return Err(error),
            }
            backups = Backups::load(self.place).await?;
        }

        Err(BackupError::new(
            Cause::Conflict,
            "tables were dropped, renamed or truncated during each attempt: run the backup again later",
        ))
    }

    /// The tables and views that the options name, or all.
    async fn select(&self) -> Result<BackupSelection> {
        let admin = self.client.admin();
        let mut all = admin.tables().await?;
        let added = sets::other_members(&self.options.tables, &all);
        let names: Vec<String> = self.options.tables.iter().chain(added.values().flatten()).cloned().collect();
        let is_selected = |name: &String| (names.is_empty() && !is_staging(name)) || names.contains(name);
        // The positions of links are useless without the links, and their short history would limit `restore --as-of`.
        all.retain(|details| details.table.name != LINKS_TABLE || !names.is_empty());

        // A mirror is read at its cut, at which its own tables and those that it is still copying may not exist.
        let mut after_cut: Vec<TableDetails> = Vec::new();
        if let Some(cut) = self.origin.cut().await?.filter(|_| names.is_empty()) {
            (all, after_cut) = all
                .into_iter()
                .partition(|TableDetails { table, .. }| table.view.is_some() || cut.tables.contains_key(&table.id));
        }
        let is_in_cut = |name: &String| after_cut.iter().all(|details| details.table.name != *name);
        let is_selected = |name: &String| is_selected(name) && is_in_cut(name);

        let existing: Vec<String> = all.iter().map(|details| details.table.name.clone()).collect();
        if let Some(name) = names.iter().find(|name| !existing.contains(name)) {
            return Err(BackupError::new(Cause::NotFound, format!("there is no table or view '{name}'")));
        }
        if all.is_empty() {
            return Err(BackupError::new(Cause::NotFound, "the cluster has no tables to back up"));
        }

        let has_views = all.iter().any(|details| details.table.view.is_some());
        let found = if has_views { admin.views().await? } else { Vec::new() };
        let next: BTreeSet<String> = found.iter().map(|view| name_of_next(&view.table.table.name)).collect();
        let mut views = Vec::new();
        let mut replacements = Vec::new();
        let mut lacking = Vec::new();
        for view in found {
            if !is_selected(&view.table.table.name) || !view.sources.iter().all(is_in_cut) {
                continue;
            }

            let absent: BTreeSet<String> = view.sources.iter().filter(|table| !is_selected(table)).cloned().collect();
            // The definition of a replacement has the name of the view that it replaces.
            let view = ViewEntry::from_details(view)?;
            if next.contains(&view.name) && view.definition["name"] != view.name.as_str() {
                replacements.push(view.name);
            } else {
                lacking.extend((!absent.is_empty()).then(|| (view.name.clone(), absent)));
                views.push(view);
            }
        }
        if let Some(name) = replacements.iter().find(|name| names.contains(name)) {
            return Err(BackupError::new(
                Cause::Refused,
                format!("{name} has not replaced its view yet: back up that view instead"),
            ));
        }

        let is_stored = |details: &TableDetails| details.table.view.is_none() && details.table.id != TableId::SYSTEM;
        let tables = all.into_iter().filter(|details| is_stored(details) && is_selected(&details.table.name)).collect();
        Ok(BackupSelection { tables, views, replacements, lacking, added, existing })
    }

    fn scope(&self, full: bool) -> BackupScope {
        BackupScope { tables: self.options.tables.iter().cloned().collect(), full }
    }

    /// Finds the unfinished backup that this run continues, and removes the others.
    async fn unfinished(
        &self,
        backups: &Backups,
        selection: &BackupSelection,
    ) -> Result<Option<(String, BackupProgress)>> {
        let mut continued = None;
        for name in backups.unfinished().iter().rev() {
            let progress = match BackupProgress::read(self.place, name).await? {
                SavedProgress::Absent => continue,
                SavedProgress::Unusable => None,
                SavedProgress::Usable(progress) => Some(*progress),
            };

            // A folder that a backup continues was complete, and has lost its manifest.
            if backups.iter().flat_map(Backup::continued).any(|needed| needed == name) {
                continue;
            }
            let is_last = backups.unfinished().last() == Some(name);
            let Some(progress) = progress.filter(|progress| is_last && backups.are_before(&progress.manifest)) else {
                // In a place that forbids deleting, this fails in every run, and is worth no note.
                let _ = self.place.remove_folder(name).await;
                continue;
            };

            if let Some(why) = self.obstacle(name, &progress, backups, selection).await? {
                self.meter.note(&format!("the interrupted backup starts again, because {why}"));
                self.abandon(name).await;
            } else {
                self.meter.milestone(&format!("continuing the backup as of {}", progress.manifest.time));
                continued = Some((name.clone(), progress));
            }
        }
        Ok(continued)
    }

    /// Why an unfinished backup cannot be continued.
    async fn obstacle(
        &self,
        name: &str,
        progress: &BackupProgress,
        backups: &Backups,
        selection: &BackupSelection,
    ) -> Result<Option<String>> {
        let manifest = &progress.manifest;
        if progress.scope != self.scope(self.options.full) || manifest.keys != cipher::fingerprints(&self.options.keys)
        {
            return Ok(Some("it had other options".to_owned()));
        }
        if manifest.cluster != self.client.cluster().to_string() || !selection.matches(manifest) {
            return Ok(Some("it had other tables".to_owned()));
        }

        // Files may have been lost since the interruption, both in the earlier backups and in this one.
        let mut checker = ChainChecker::new(self.place, self.meter);
        for table in &manifest.tables {
            let Some(base) = &table.continues else { continue };
            let fault = match backups.named(base) {
                Some(base) => checker.chain(backups, base, &table.name).await?,
                None => Some(format!("the backup {base} is missing or damaged")),
            };
            if fault.is_some() {
                return Ok(fault);
            }
        }
        checker.files(name, manifest.files().collect()).await
    }

    /// Removes an unfinished backup, if the place allows it.
    async fn abandon(&self, name: &str) {
        if let Err(error) = self.place.remove_folder(name).await {
            self.meter.note(&format!("the unfinished backup {name} stays, and can be removed by hand: {error}"));
        }
    }

    /// For each table, the backup that the new one can continue.
    async fn bases<'b>(&self, backups: &'b Backups, tables: &[TableDetails]) -> Result<Vec<Option<&'b Backup>>> {
        let cluster = self.client.cluster().to_string();
        let newest = |details: &TableDetails| {
            let is_same = |table: &TableEntry| table.id == details.table.id.0;
            let mut own = backups.iter().filter(|backup| backup.manifest.cluster == cluster);
            own.rfind(|backup| backup.table(&details.table.name).is_some_and(is_same))
        };
        let mut bases: Vec<Option<&Backup>> = tables.iter().map(newest).collect();

        let is_too_old =
            |keep| keep::is_chain_too_old(backups, bases.iter().flatten().copied(), keep, self.clock.wall_ms());
        if self.options.keep.is_some_and(is_too_old) {
            self.meter.note(
                "this backup contains all rows, so that --keep can remove the earlier ones later; moments between the \
                 last backup and this one cannot be restored",
            );
            return Ok(vec![None; tables.len()]);
        }

        let mut checker = ChainChecker::new(self.place, self.meter);
        let mut faults = Vec::new();
        for (details, base) in tables.iter().zip(&mut bases) {
            let (name, Some(last)) = (&details.table.name, *base) else { continue };
            let fault = if self.has_other_keys(backups, last, name) {
                Some("the earlier backups were taken with another --encrypt-to".to_owned())
            } else {
                checker.chain(backups, last, name).await?
            };
            if let Some(fault) = fault {
                faults.push((name, fault));
                *base = None;
            }
        }

        // One lost folder breaks the chains of all tables, so only the first fault is shown.
        if let Some(((name, fault), rest)) = faults.split_first() {
            let others = if rest.is_empty() {
                String::new()
            } else {
                format!(" and {}", text::count(rest.len(), "other table"))
            };
            self.meter.note(&format!("this backup contains all rows of {name}{others}, because {fault}"));
        }
        Ok(bases)
    }

    /// Whether a key of this backup, or the lack of one, would not be enough to restore a table from this chain.
    fn has_other_keys(&self, backups: &Backups, last: &Backup, table: &str) -> bool {
        let keys = cipher::fingerprints(&self.options.keys);
        backups.chain(last, table).unwrap_or_default().iter().any(|(backup, entry)| {
            // Backups of 0.3.0 do not name their keys.
            let lacks_key = backup.is_numbered() && !keys.is_subset(&backup.manifest.keys);
            entry.files.iter().any(|file| file.encrypted == keys.is_empty() || lacks_key)
        })
    }

    /// Chooses the version of a new backup, and plans the work.
    async fn begin(
        &self,
        backups: &Backups,
        selection: &mut BackupSelection,
        full: bool,
    ) -> Result<(String, BackupProgress)> {
        let checked = if full { Vec::new() } else { self.bases(backups, &selection.tables).await? };
        let identity = |details: &TableDetails| (details.table.id, details.table.name.clone());
        let bases: BTreeMap<_, _> = selection.tables.iter().map(identity).zip(checked).collect();

        // The check of the chains can take minutes, so the tables may be others by now.
        *selection = self.select().await?;
        let BackupMoment { version, primary_ms, mirror_since_ms, history_from, mirrored_by, incomplete, .. } =
            self.choose_moment(selection).await?;

        let mut localities = self.client.admin().declared_localities().await?;
        let mut entries = Vec::new();
        let mut parts = Vec::new();
        for (at, details) in selection.tables.iter().enumerate() {
            let base = bases.get(&identity(details)).copied().flatten().filter(|base| base.version <= version);
            match base {
                Some(base) => parts.push(BackupPart::changes(at, &base.manifest.version)),
                None => parts.extend(BackupPart::rows(at, details)),
            }
            let name = details.table.name.clone();
            let id = details.table.id.0;
            let continues = base.map(|base| base.name.clone());
            entries.push(TableEntry {
                name,
                id,
                settings: TableSettings::from_details(
                    details,
                    localities.remove(&details.table.name).unwrap_or_default(),
                ),
                continues,
                files: Vec::new(),
            });
        }

        let views = self.origin.with_editions(selection.views.clone()).await?;
        let time_ms = backups.next_time_ms(version, self.clock.wall_ms());
        let manifest = Manifest {
            format: FORMAT,
            trivet: env!("CARGO_PKG_VERSION").to_owned(),
            cluster: self.client.cluster().to_string(),
            version: version.to_string(),
            time: time::show_time_ms(primary_ms.unwrap_or(time_ms)),
            of_mirror: primary_ms.is_some(),
            mirror_since_ms,
            history_from: history_from.map(|version| version.to_string()),
            mirrored_by: mirrored_by.map(|cluster| cluster.to_string()),
            incomplete,
            sequence: backups.next_sequence(),
            follows: backups.unnumbered(),
            keys: cipher::fingerprints(&self.options.keys),
            tables: entries,
            views,
            ..Manifest::default()
        };
        Ok((manifest::folder_name(time_ms), BackupProgress::new(self.scope(full), manifest, parts)))
    }

    /// Chooses a moment, and updates the selection until it has the tables of that moment. Without a table that was just
    /// created, the backup could contain a part of a transaction.
    async fn choose_moment(&self, selection: &mut BackupSelection) -> Result<BackupMoment> {
        let mut obstacle = "";
        for _ in 0..CHOICES_MAX {
            if selection.tables.is_empty() {
                return Ok(BackupMoment {
                    version: Timestamp::from_millis(self.clock.wall_ms()),
                    ..BackupMoment::default()
                });
            }

            let moment = self.origin.moment(&selection.tables).await?;
            let later = self.select().await?;
            obstacle = if !later.identities().eq(selection.identities()) {
                "tables were created, dropped or renamed during each attempt: run the backup again later"
            } else if moment.has_other_names {
                "the mirror has renamed tables since its last cut: run `trivet mirror wait`, then the backup again"
            } else {
                moment.notes.iter().for_each(|note| self.meter.note(note));
                return Ok(moment);
            };

            sleep(CHOICE_PAUSE).await;
            *selection = self.select().await?;
        }
        Err(BackupError::new(Cause::Conflict, obstacle))
    }

    /// Does the remaining work of a backup.
    async fn copy(
        &self,
        name: String,
        mut progress: BackupProgress,
        selection: &BackupSelection,
        hold: Option<Duration>,
    ) -> Result<Backup, RunFailure> {
        let BackupCommand { client, place, claim, meter, options, .. } = *self;
        let version = time::parse_version(&progress.manifest.version).map_err(BackupError::internal)?;
        let names = selection.tables.iter().map(|details| details.table.name.clone()).collect();

        let extras = extras::collect(client, options, self.origin.is_catalog_silent).await?;
        for (kind, why) in &extras.lacks {
            meter.note(&format!("the backup lacks {}, so its restore will need --yes: {why}", extras::title(kind)));
        }
        progress.manifest.lacks = extras.lacks;
        progress.manifest.selection = Some(options.tables.iter().cloned().collect());
        progress.manifest.hold_ms = hold.map(|hold| u64::try_from(hold.as_millis()).unwrap_or(u64::MAX));

        let run = BackupRun {
            client,
            place,
            claim,
            meter,
            clock: self.clock.clone(),
            name,
            version,
            tables: &selection.tables,
            keys: &options.keys,
            extras: extras.files,
            hold: BackupHold::new(client, place, names, hold, self.origin.is_catalog_silent),
            progress: Mutex::new(progress),
            rows: AtomicU64::new(0),
        };
        let manifest = run.complete().await?;
        Ok(Backup { name: run.name, version, manifest })
    }

    /// Applies `--keep`. The new backup is complete, so a failure is only a note.
    async fn remove_obsolete(&self, backup: &Backup, selection: &BackupSelection) {
        let Some(keep) = self.options.keep else { return };
        // The clock of this machine alone cannot make backups old.
        let now_ms = self.clock.wall_ms().min(backup.time_ms());
        if let Err(error) = keep::remove_obsolete(self.place, &selection.existing, keep, now_ms, self.meter).await {
            self.meter.note(&format!(
                "old backups stay: {error}; allow this job to delete them, or remove them in another way"
            ));
        }
    }
}
