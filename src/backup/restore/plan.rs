//! Selects the tables and views of a restore, and chooses their names and settings.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sha2::{Digest, Sha256};
use trivet_base::catalog::change::name_of_next;
use trivet_base::catalog::tables_of_view;
use trivet_base::text;
use trivet_base::types::{
    DeclaredLocality, Edition, Level, Partitioning, SHARDS_MAX, SetMember, TABLE_NAME_BYTES_MAX, TableDescriptor,
    TableId, Timestamp,
};
use trivet_client::leftovers::{REPLACED, STAGING, is_leftover, is_staging};
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_wire::admin::{NewTable, NewView, Renaming, TableChange, ViewDetails};
use trivet_wire::proto::v1::CreateTableRequest;

use super::extras::PlannedExtras;
use super::fingerprint::settings_text;
use super::sets::KnownSets;
use super::state::{StateAtMoment, is_replacement, time_of, with_sources};
use super::{Restore, RestoreRequest, between};
use crate::error::{BackupError, Cause, Result};
use crate::listing::Backups;
use crate::manifest::{Backup, TableEntry, TableSettings, ViewEntry};
use crate::time;

/// The tables that a restore of all tables leaves alone if the cluster has them, each with the reason.
const INTERNAL_TABLES: [(&str, &str); 5] = [
    (trivet_base::types::ERASURES_TABLE, "the erasures since the backup must hold"),
    (LEASES_TABLE, "running programs hold the cluster's leases"),
    (trivet_base::types::LINKS_TABLE, "it has the positions of the cluster's own links"),
    (trivet_base::types::QUOTAS_TABLE, "it has the cluster's own counts of today"),
    ("trivet.idempotency", "callers may still repeat the cluster's own idempotency keys"),
];

/// Maximum number of names in the note about tables and queues that the backup lacks.
const KEPT_SHOWN_MAX: usize = 10;
/// Bytes of the digest in a staging name.
const DIGEST_BYTES: usize = 5;
/// Voters per shard if a request does not set a number.
const VOTERS_DEFAULT: u32 = 3;

/// The tables and views of the cluster, by name.
pub(super) type ExistingTables = BTreeMap<String, TableDescriptor>;

/// What a restore creates.
#[derive(Default)]
pub struct RestorePlan<'a> {
    /// The time of the restored state, in milliseconds since 1970.
    pub time_ms: u64,
    /// The selected tables, in the order in which they are filled.
    pub tables: Vec<PlannedTable<'a>>,
    /// The selected views, and the cluster's own views of the replaced tables.
    pub views: Vec<PlannedView>,
    /// The rules, users, settings and links.
    pub extras: PlannedExtras,
    /// What the restore leaves out, and where it differs from the request.
    pub notes: Vec<String>,
    /// A sentence for each part that the restored cluster would lack, and for each revocation that it would undo.
    pub gaps: Vec<String>,
    /// Whether the plan may be executed despite its gaps.
    pub(super) accepts_gaps: bool,
    /// A sentence for each view of the backup that cannot be created.
    pub failed_views: Vec<String>,
    /// Whether a change needs an approval that it does not have.
    pub lacks_approval: bool,
}

/// The names of a restored table or view.
pub struct Names {
    /// Its name in the backup.
    pub original: String,
    /// Its name after the restore.
    pub name: String,
    /// The temporary name while the restore fills the table. It contains a digest of the data to restore, so a second
    /// run resumes a half-filled table only if it restores the same data.
    pub staging: String,
    /// Its id, if an interrupted run has created it.
    pub begun: Option<TableId>,
    /// The table or view that has the name now.
    pub former: Option<TableId>,
    /// The mark that it gets with its name, if the restore has its set.
    pub(super) set: Option<SetMember>,
    /// The free name that `former` gets.
    aside: String,
}

/// A table that the restore creates, and the backups that contain its rows.
pub struct PlannedTable<'a> {
    /// The table's names before, during and after the restore.
    pub names: Names,
    /// The request that creates the table, without its name.
    pub settings: NewTable,
    /// The default time to live that an interrupted run has given to the staging table.
    staged_ttl: Option<Duration>,
    /// The default time to live.
    pub default_ttl: Option<Duration>,
    /// The family and the owner that the backup records.
    pub(super) locality: DeclaredLocality,
    /// The table whose family the staging table has yet to join.
    pub(super) pending_beside: Option<String>,
    /// The owner that the staging table still lacks.
    pub(super) pending_owner: Option<String>,
    /// The backups that contain the table, oldest first.
    pub chain: Vec<(&'a Backup, &'a TableEntry)>,
    /// The version up to which rows are restored.
    pub upto: Timestamp,
    /// Number of rows, as the check has counted them.
    pub rows: u64,
}

/// A view that the restore creates. The cluster builds its rows, because a backup contains none.
pub struct PlannedView {
    /// The view's names before, during and after the restore.
    pub names: Names,
    /// The view. Its definition uses the names that the sources have after the restore.
    pub(super) view: ViewEntry,
}

impl Names {
    fn new(original: &str, name: &str, content: &str, existing: &ExistingTables) -> Names {
        let digest = Sha256::digest(format!("{name} {content}"));
        let staging = suffixed(name, &format!("{STAGING}{}", text::hex(&digest[..DIGEST_BYTES])));
        let id = |name: &str| existing.get(name).map(|table| table.id);
        let begun = id(&staging);
        let former = id(name);

        // A table that was restored from another cluster can have the name with this id already.
        let mut asides = (u64::from(former.map_or(0, |id| id.0))..).map(|n| suffixed(name, &format!("{REPLACED}{n}")));
        let aside = asides.find(|aside| !existing.contains_key(aside)).expect("few names are taken");
        Names { original: original.to_owned(), name: name.to_owned(), begun, former, set: None, aside, staging }
    }

    /// Whether only its service may write the table after the restore.
    pub(super) fn is_protected(&self) -> bool {
        self.set.as_ref().is_some_and(|member| member.protected)
    }

    /// The renaming that frees the name. `None` if no table or view has it.
    pub fn aside(&self) -> Option<Renaming> {
        Some(Renaming {
            name: self.name.clone(),
            id: self.former?,
            new_name: self.aside.clone(),
            restart_history: false,
            set: None,
        })
    }
}

impl PlannedTable<'_> {
    /// The request that creates the staging table. That is placed with its set, but has no protection yet.
    pub(super) fn creation(&self) -> CreateTableRequest {
        let set = self.names.set.clone().map(|member| member.unprotected().into());
        CreateTableRequest { name: self.names.staging.clone(), set, ..self.settings.clone().encode() }
    }

    /// The default time to live that the staging table still lacks. An approval covers only one such change.
    pub(super) fn pending_ttl(&self) -> Option<Duration> {
        self.default_ttl.filter(|ttl| self.names.begun.is_none() || self.staged_ttl != Some(*ttl))
    }

    /// The request that carries the default time to live to the staging table.
    pub(super) fn alteration(&self) -> TableChange {
        TableChange { table: self.names.staging.clone(), ..TableChange::default() }
    }
}

/// Whether this is one of the cluster's own tables.
pub fn is_internal_table(name: &str) -> bool {
    INTERNAL_TABLES.iter().any(|(kept, _)| name == *kept)
}

/// A name with a suffix. A long name is truncated.
fn suffixed(name: &str, suffix: &str) -> String {
    name.chars().take(TABLE_NAME_BYTES_MAX - suffix.len()).chain(suffix.chars()).collect()
}

impl<'a> RestorePlan<'a> {
    /// Plans the tables and views of a restore.
    pub async fn new(
        job: &Restore<'_>,
        backups: &'a Backups,
        state: &StateAtMoment<'a>,
        request: &RestoreRequest,
    ) -> Result<RestorePlan<'a>> {
        check_names(backups, state, request)?;
        let listed = job.client.admin().tables().await?;
        let existing: ExistingTables =
            listed.into_iter().map(|known| (known.table.name.clone(), known.table)).collect();

        let mut plan = RestorePlan { time_ms: state.time_ms, ..RestorePlan::default() };
        for name in backups.unfinished().iter().filter(|name| request.as_of.is_none() && **name > state.base.name) {
            plan.notes.push(format!("the newer folder {name} is not used: it is unfinished, or its manifest was lost"));
        }

        let sets = KnownSets::of(state, &existing);
        let request = &sets.complete(request, &mut plan.notes);
        plan.add_tables(backups, state, request, &existing)?;
        sets.check_whole(&mut plan, request)?;
        between::check_new_tables(job, state, request).await?;
        if let Some(moment) = request.as_of {
            plan.notes.extend(between::check_unrecorded_role(job, backups, state, moment).await?);
        }

        plan.add_views(state, request, &existing, Edition::of_level(job.client.level()))?;
        plan.check_free(request, &existing)?;

        // The cluster's other views of a replaced table are created again, over the restored table.
        for view in plan.views_to_move(job).await? {
            let view = ViewEntry::from_details(view)?;
            let name = view.name.clone();
            plan.add_view(view, &name, &existing);
        }

        if job.client.level() >= Level::TABLE_SETS {
            sets.mark(&mut plan);
        }
        plan.note_left_out(state, request, &existing);
        Ok(plan)
    }

    /// The names of all views and tables, views first.
    pub fn names(&self) -> impl Iterator<Item = &Names> {
        self.views.iter().map(|view| &view.names).chain(self.tables.iter().map(|table| &table.names))
    }

    /// The changes of names that complete the restore. `id_of` returns the id of a staging table or view.
    pub(super) fn renamings(&self, id_of: impl Fn(&Names) -> TableId) -> Vec<Renaming> {
        let mut renamings = Vec::new();
        for names in self.names().filter(|names| names.staging != names.name) {
            renamings.extend(names.aside());
            renamings.push(Renaming {
                id: id_of(names),
                name: names.staging.clone(),
                new_name: names.name.clone(),
                restart_history: true,
                set: names.set.clone(),
            });
        }
        renamings
    }

    /// The marks of the tables and views that are filled under their own names, so that no renaming brings them.
    pub(super) fn marks_in_place(&self) -> Vec<(&str, SetMember)> {
        let in_place = self.names().filter(|names| names.staging == names.name);
        in_place.filter_map(|names| Some((names.name.as_str(), names.set.clone()?))).collect()
    }

    /// Number of rows of all tables.
    pub fn rows(&self) -> u64 {
        self.tables.iter().map(|table| table.rows).sum()
    }

    /// The request that creates a view under its staging name, over the staging tables.
    pub fn new_view(&self, planned: &PlannedView) -> NewView {
        let mut definition = self.over_staging_tables(&planned.view);
        if let Some(fields) = definition.as_object_mut() {
            fields.insert("name".to_owned(), planned.names.staging.as_str().into());
        }
        let replication = voters_to_request(planned.view.replication);
        let history_ms = Some(planned.view.history_ms);
        NewView { replication, history_ms, ..NewView::of(&definition.to_string()) }
    }

    /// The views of the cluster that are derived from a replaced table, but are not part of the plan.
    pub async fn views_to_move(&self, job: &Restore<'_>) -> Result<Vec<ViewDetails>> {
        let tables = self.tables.iter().map(|table| &table.names);
        let replaced: BTreeSet<&String> =
            tables.filter(|names| names.former.is_some()).map(|names| &names.name).collect();
        if replaced.is_empty() {
            return Ok(Vec::new());
        }

        let mut views = job.client.admin().views().await?;
        views.retain(|view| {
            let name = &view.table.table.name;
            let is_in_use = !is_leftover(name);
            let is_planned = self.views.iter().any(|planned| planned.names.name == *name);
            is_in_use && !is_planned && view.sources.iter().any(|source| replaced.contains(source))
        });

        // The renaming of a view ends its automatic replacement, and is refused during any other.
        let moved = views.iter().map(|view| &view.table.table.name);
        let renamed = moved.chain(self.views.iter().map(|planned| &planned.names.name));
        let replacements: BTreeSet<String> = renamed.map(|name| name_of_next(name)).collect();
        let ends_with_renaming = |view: &ViewDetails| {
            replacements.contains(&view.table.table.name)
                && ViewEntry::from_details(view.clone()).is_ok_and(|entry| is_replacement(&entry))
        };
        views.retain(|view| !ends_with_renaming(view));
        Ok(views)
    }

    fn over_staging_tables(&self, view: &ViewEntry) -> serde_json::Value {
        let names = self.tables.iter().map(|table| (table.names.name.as_str(), table.names.staging.as_str()));
        with_sources(&view.definition, &names.collect())
    }

    fn add_view(&mut self, view: ViewEntry, name: &str, existing: &ExistingTables) {
        let content = self.over_staging_tables(&view).to_string();
        let names = Names::new(&view.name, name, &content, existing);
        self.views.push(PlannedView { names, view });
    }

    /// Adds the selected tables of the backup.
    fn add_tables(
        &mut self,
        backups: &'a Backups,
        state: &StateAtMoment<'a>,
        request: &RestoreRequest,
        existing: &ExistingTables,
    ) -> Result<()> {
        for source in &state.tables {
            let is_meant = |name: &str| state.table(name).is_some_and(|meant| meant.name == source.name);
            let Some(name) = new_name(request, &source.name, is_meant) else { continue };
            let kept = INTERNAL_TABLES.iter().find(|(kept, _)| name == *kept);
            if let Some((_, why)) = kept.filter(|_| request.tables.is_empty() && existing.contains_key(name)) {
                self.notes.push(format!("{name} is left out, because {why}"));
                continue;
            }

            self.notes.extend(between::check_table(state, source)?);
            if state.base.manifest.incomplete.contains(&source.name) {
                self.gaps.push(format!("{name} may lack rows, because its link had not finished copying"));
            }

            // The staging name depends on the files, the moment and the settings. So only the same restore resumes a
            // half-filled table.
            let chain = backups.chain(source.backup, &source.entry.name)?;
            let files = chain.iter().flat_map(|(_, entry)| &entry.files).map(|file| file.sha256.as_str());
            let files = files.collect::<String>();
            let settings = new_table(source.settings, request.shards)?;
            let content = format!("{files} {} {}", source.upto, settings_text(&settings));
            let names = Names::new(&source.name, name, &content, existing);

            let staged_ttl =
                existing.get(&names.staging).and_then(|table| table.default_ttl_ms).map(Duration::from_millis);
            let default_ttl = source.settings.default_ttl_ms.map(Duration::from_millis);
            self.tables.push(PlannedTable {
                names,
                settings,
                staged_ttl,
                default_ttl,
                locality: source.settings.locality.clone(),
                pending_beside: None,
                pending_owner: None,
                chain,
                upto: source.upto,
                rows: 0,
            });
        }
        Ok(())
    }

    /// Adds the selected views of the backup.
    fn add_views(
        &mut self,
        state: &StateAtMoment<'_>,
        request: &RestoreRequest,
        existing: &ExistingTables,
        edition: Edition,
    ) -> Result<()> {
        let is_named = !request.tables.is_empty();
        for view in &state.views {
            let Some(name) = new_name(request, &view.name, |name| name == view.name) else { continue };
            if is_replacement(view) && name == view.name {
                let advice = "it was an unfinished replacement; repeat `view create --replace` or `view rebuild`";
                self.notes.push(format!("the view {name} is left out: {advice}"));
                continue;
            }

            let restored: BTreeMap<&str, &str> =
                self.tables.iter().map(|table| (table.names.original.as_str(), table.names.name.as_str())).collect();
            let is_restored = |source: &str| restored.contains_key(source);
            // A view does not follow a table that the restore leaves out, unless it has restored sources too.
            let may_use_existing = is_named || tables_of_view(&view.definition).any(is_restored);
            let is_left_out = |source: &str| state.table(source).is_some() || state.is_absent(source);
            let is_usable = |source: &str| {
                let exists = existing.get(source).is_some_and(|table| table.view.is_none());
                is_restored(source) || (exists && (may_use_existing || !is_left_out(source)))
            };

            let unusable = tables_of_view(&view.definition).find(|source| !is_usable(source));
            match unusable {
                Some(source) if is_named => {
                    let advice = "restore or create that table too, or leave the view out";
                    let message = format!("the view {} needs the table {source}: {advice}", view.name);
                    return Err(BackupError::new(Cause::NotFound, message));
                }
                Some(source) if !is_left_out(source) => {
                    let why = format!("neither the backup nor the cluster has its source {source}");
                    self.failed_views.push(format!("the view {name} is left out: {why}"));
                }
                Some(source) => self.notes.push(format!("the view {name} is left out with its source {source}")),
                None => {
                    let definition = view.definition.clone();
                    if view.edition.is_none_or(|recorded| recorded < edition) {
                        self.notes.push(format!(
                            "the view {name} gets the results of this release, which can differ from those of the \
                             release that made the backup"
                        ));
                    }

                    let definition = with_sources(&definition, &restored);
                    self.notes.extend(between::view_note(state, &view.name));
                    self.add_view(ViewEntry { definition, ..view.clone() }, name, existing);
                }
            }
        }
        Ok(())
    }

    /// Checks that the restore takes no name that is in use, except to replace a table by a table or a view by a view.
    fn check_free(&self, request: &RestoreRequest, existing: &ExistingTables) -> Result<()> {
        let taken: Vec<&Names> = self.names().filter(|names| names.former.is_some()).collect();
        if let Some(Names { original, .. }) = taken.last().filter(|_| !request.replace) {
            let names: Vec<&str> = taken.iter().map(|names| names.name.as_str()).collect();
            let without = if request.tables.is_empty() {
                format!(", leave it out with --without {original}")
            } else {
                String::new()
            };
            return Err(BackupError::new(
                Cause::Refused,
                format!(
                    "{} already {}: choose another name with --table {original}=NEW_NAME{without}, or use --replace",
                    names.join(", "),
                    if names.len() == 1 { "exists" } else { "exist" }
                ),
            ));
        }

        for Names { name, .. } in taken {
            let is_view = self.views.iter().any(|view| view.names.name == *name);
            if existing.get(name).is_some_and(|table| table.view.is_some() != is_view) {
                let (there, here) = if is_view { ("table", "view") } else { ("view", "table") };
                return Err(BackupError::new(
                    Cause::Refused,
                    format!("{name} is a {there} in the cluster, but a {here} in the backup: rename or drop it first"),
                ));
            }
        }
        Ok(())
    }

    /// Adds notes about the tables and views that the restore does not touch.
    fn note_left_out(&mut self, state: &StateAtMoment<'_>, request: &RestoreRequest, existing: &ExistingTables) {
        if request.tables.is_empty() {
            let unexpected = state.absent.iter().filter(|(name, _)| !request.without.contains(name));
            self.notes.extend(unexpected.map(|(_, why)| why.clone()));
            if request.replace {
                let is_stored = |table: &&TableDescriptor| table.view.is_none() && table.id != TableId::SYSTEM;
                let names = existing.values().filter(is_stored).map(|table| table.name.as_str());
                self.notes.extend(kept_note(names.filter(|name| state.tables.iter().all(|it| it.name != *name))));
            }
        } else {
            let is_restored = |name: &str| self.names().any(|names| names.original == name);
            let is_left_out = |view: &&ViewEntry| {
                !is_replacement(view) && !is_restored(&view.name) && tables_of_view(&view.definition).any(is_restored)
            };
            let views: Vec<&str> = state.views.iter().filter(is_left_out).map(|view| view.name.as_str()).collect();
            if !views.is_empty() {
                self.notes.push(format!("views that are left out, because --table lacks them: {}", views.join(", ")));
            }
        }

        // A staging table that this plan does not use belongs to another restore.
        let is_other = |name: &&String| is_staging(name) && self.names().all(|names| names.staging != **name);
        let others: Vec<&str> = existing.keys().filter(is_other).map(String::as_str).collect();
        if !others.is_empty() {
            let advice = "drop these unless it is to continue";
            self.notes.push(format!("another restore has not finished {}: {advice}", others.join(", ")));
        }
    }
}

/// The note about tables of the cluster that the backup lacks. It omits [`INTERNAL_TABLES`] and the tables of restores.
fn kept_note<'n>(tables: impl Iterator<Item = &'n str>) -> Option<String> {
    let queue_prefix = table_of_queue("");
    let mut kept: Vec<String> = tables
        .filter(|name| !is_internal_table(name) && !is_leftover(name))
        .map(|name| match name.strip_prefix(queue_prefix.as_str()) {
            Some(queue) => format!("queue {queue}"),
            None => format!("table {name}"),
        })
        .collect();

    if kept.len() > KEPT_SHOWN_MAX {
        let more = kept.len() - KEPT_SHOWN_MAX;
        kept.truncate(KEPT_SHOWN_MAX);
        kept.push(format!("and {more} more"));
    }
    (!kept.is_empty()).then(|| format!("the backup lacks these, so they stay as they are: {}", kept.join(", ")))
}

/// The name that a table or view gets, or `None` if it is not selected. `is_meant` recognizes its names.
fn new_name<'r>(request: &'r RestoreRequest, own: &'r str, is_meant: impl Fn(&str) -> bool) -> Option<&'r str> {
    if request.tables.is_empty() {
        return (!request.without.iter().any(|name| is_meant(name))).then_some(own);
    }
    request.tables.iter().find(|(name, _)| is_meant(name)).map(|(_, new)| new.as_str())
}

/// Checks that the options name tables and views of the backup, and give each one name of its own.
fn check_names(backups: &Backups, state: &StateAtMoment<'_>, request: &RestoreRequest) -> Result<()> {
    let own_name = |name: &String| {
        let view = || state.views.iter().find(|view| view.name == *name).map(|view| view.name.clone());
        state.table(name).map(|table| table.name.clone()).or_else(view).ok_or_else(|| {
            let advice = match backups.iter().rfind(|backup| backup.contains(name)) {
                Some(backup) => format!("--as-of {} restores it from its last backup", time_of(backup)),
                None => "`trivet backup list` shows the tables".to_owned(),
            };
            let time = time::show_time_ms(state.time_ms);
            let message = format!("the backup as of {time} has no table or view '{name}'; {advice}");
            BackupError::new(Cause::NotFound, message)
        })
    };

    for name in request.without.iter().filter(|name| !state.is_absent(name)) {
        own_name(name)?;
    }

    let mut new_by_own = BTreeMap::new();
    let mut own_by_new = BTreeMap::new();
    for (name, new) in &request.tables {
        let own = own_name(name)?;
        if let Some(other) = new_by_own.insert(own.clone(), new).filter(|other| *other != new) {
            return Err(BackupError::new(
                Cause::InvalidOptions,
                format!("--table restores {name} as {other} and as {new}: run two restores"),
            ));
        }
        if let Some(other) = own_by_new.insert(new, own.clone()).filter(|other| *other != own) {
            return Err(BackupError::new(
                Cause::InvalidOptions,
                format!("--table gives {other} and {name} the same name {new}: change one"),
            ));
        }
    }
    Ok(())
}

/// The request for a table with these settings. A table that was split very often begins with fewer shards.
pub fn new_table(settings: &TableSettings, shards: Option<u32>) -> Result<NewTable> {
    let base = match settings.partitioning {
        Partitioning::Hash => NewTable::hash("", shards.unwrap_or(settings.shards).min(SHARDS_MAX)),
        Partitioning::Range { .. } => {
            let had = settings.split_points.len() + 1;
            let gets = had.min(shards.unwrap_or(SHARDS_MAX) as usize);
            let points = (1..gets).map(|shard| text::unhex(&settings.split_points[shard * had / gets - 1]));
            NewTable::range("", points.collect::<Result<_, _>>().map_err(BackupError::internal)?)
        }
    };

    Ok(NewTable {
        partitioning: settings.partitioning.clone(),
        replication: voters_to_request(settings.replication),
        read_replicas: settings.read_replicas,
        // A table keeps its zone when it loses its read replicas, but a new table cannot have only a zone.
        read_replica_zone: settings.read_replica_zone.clone().filter(|_| settings.read_replicas > 0),
        history_ms: settings.history_ms,
        ..base
    })
}

/// The number of voters to request for a table or view. Without a number, it gets the default, which also works in a
/// cluster that is still too small for it.
fn voters_to_request(voters: u32) -> Option<u32> {
    Some(voters).filter(|&voters| voters != VOTERS_DEFAULT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_note_about_kept_tables_is_bounded_and_omits_those_of_restores() {
        assert_eq!(kept_note(["t.replaced-13", "t.restoring-0a", LEASES_TABLE].into_iter()), None);
        let note = kept_note(["queue.late", "t"].into_iter()).expect("a note");
        assert!(note.ends_with(": queue late, table t"), "{note}");
        let note = kept_note(["t"; KEPT_SHOWN_MAX + 2].into_iter()).expect("a note");
        assert!(note.matches("table t").count() == KEPT_SHOWN_MAX && note.ends_with("and 2 more"), "{note}");
    }
}
